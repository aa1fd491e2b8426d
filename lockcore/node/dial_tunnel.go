package node

import (
	"bufio"
	"context"
	"crypto/tls"
	"errors"
	"io"
	"net"
	"strings"
	"time"
)

// tunnel makes a connection with Options.Via, and returns it only once the server has replied through it. Otherwise the
// tunnel's start would count against the timeout of a command.
func (n *Node) tunnel(ctx context.Context, network, addr string, c *tls.Config) (net.Conn, error) {
	raw, err := n.options.Via(ctx, network, addr)
	if err != nil {
		return nil, &StageError{Via, err}
	}
	defer context.AfterFunc(n.life, func() { _ = raw.Close() })()
	defer context.AfterFunc(ctx, func() {
		// Close the connection only if ctx was canceled, and not if it timed out. The user may be typing a password for
		// the tunnel, and only the tunnel knows that, so it enforces its own time limit.
		if errors.Is(ctx.Err(), context.Canceled) {
			_ = raw.Close()
		}
	})()

	conn := raw
	stage := Hello
	first := &firstReply{Conn: raw, rest: n.options.DialTimeout}
	if c == nil {
		err = knock(first)
	} else {
		stage = TLS
		conn, err = handshake(n.life, first, addr, c)
		conn = withSocket(conn, raw)
	}
	if err == nil {
		err = raw.SetDeadline(time.Time{})
	}
	if err == nil {
		return conn, nil
	}

	_ = raw.Close()
	if !first.came && !ClosedByPeer(err) || errors.Is(err, errNoRedis) {
		stage = Via
	}
	if c == nil && ClosedByPeer(err) {
		err = n.plaintextFailure(err)
	}
	return nil, &StageError{stage, err}
}

// firstReply wraps a new connection through a tunnel. It sets no deadline until the first byte arrives, since the
// tunnel may be slow to start. From then on, the reply must be complete within the duration rest.
type firstReply struct {
	net.Conn
	rest time.Duration
	came bool
}

func (f *firstReply) Read(b []byte) (int, error) {
	n, err := f.Conn.Read(b)
	if n > 0 && !f.came {
		f.came = true
		_ = f.SetDeadline(time.Now().Add(f.rest))
	}
	return n, err
}

var errNoRedis = errors.New("the reply is not from Redis; " +
	"check the port, and that the command prints no extra output and uses no terminal (-t)")

// knock sends PING, and checks that the reply is from Redis. An error reply will do, since the client has not logged in
// yet.
func knock(conn net.Conn) error {
	if _, err := io.WriteString(conn, "*1\r\n$4\r\nPING\r\n"); err != nil {
		return err
	}
	line, err := bufio.NewReader(conn).ReadSlice('\n')
	switch reply := strings.TrimSpace(string(line)); {
	case len(line) > 0 && line[0] != '+' && line[0] != '-':
		return errNoRedis
	case strings.HasPrefix(reply, "-DENIED"), strings.HasPrefix(reply, "-"+tooManyClients):
		return farewell(reply[1:])
	}
	return err
}
