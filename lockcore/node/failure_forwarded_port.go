package node

import (
	"context"
	"errors"
	"net"
	"slices"
	"sync/atomic"
)

// This file explains the failures that are typical of a forwarded port. Such a port accepts connections although its
// server is down, and it does not lead to the other servers of a deployment.

type dialFunc = func(ctx context.Context, network, addr string) (net.Conn, error)

// announcedError is a failed dial to an address that a sentinel or a cluster has announced, while no announced address
// has been reached yet. The user may have forwarded only the port in the URL.
type announcedError struct{ error }

func (e announcedError) Unwrap() error { return e.error }

// markingAnnounced wraps dial. given has the addresses in the URL. A failed dial to any other address returns an
// [announcedError], until a dial to one such address has succeeded.
func markingAnnounced(dial dialFunc, given []string) dialFunc {
	if dial == nil {
		dial = new(net.Dialer).DialContext
	}
	var anyReached atomic.Bool
	return func(ctx context.Context, network, addr string) (net.Conn, error) {
		conn, err := dial(ctx, network, addr)
		switch {
		case slices.Contains(given, addr):
		case err == nil:
			anyReached.Store(true)
		case !anyReached.Load():
			err = announcedError{err}
		}
		return conn, err
	}
}

func announcedHint(err error) string {
	if !errors.As(err, new(announcedError)) {
		return ""
	}
	return " (an announced address; from outside its network, use dlock --via)"
}

// plaintextError is a failure of the first command on a connection without TLS.
type plaintextError struct{ error }

func (e plaintextError) Unwrap() error { return e.error }

// plaintextFailure returns a [plaintextError], unless an earlier connection has shown that the server needs no TLS.
func (n *Node) plaintextFailure(err error) error {
	if n.made.Load() > 0 {
		return err
	}
	return plaintextError{err}
}

// redisHandshakeError says that a Redis server has closed the connection during the TLS handshake. The type lets
// explainEarlyClose suggest maxclients as a cause only for Redis: dlock's clients of other stores report the stage TLS
// too, but those stores have no such setting.
type redisHandshakeError struct{ error }

func (e redisHandshakeError) Unwrap() error { return e.error }

// explainEarlyClose lists the possible causes when a connection was closed before the server's first reply.
// They include maxclients, whose error does not always arrive. The server sends none over TLS, and on a Unix socket the
// first write can fail before the error is read.
func explainEarlyClose(s *StageError) string {
	const closed = "connection closed by the server or a tunnel (the server may be down behind the tunnel, "
	const full = "may have reached maxclients, "
	switch {
	case errors.As(s.Err, new(redisHandshakeError)):
		return closed + full + "or may not use TLS)"
	case s.Stage == TLS:
		return closed + "or may not use TLS)"
	case errors.As(s.Err, new(plaintextError)):
		return closed + full + "may require TLS, or may not be Redis)"
	}
	return closed + full + "or may not be Redis)"
}
