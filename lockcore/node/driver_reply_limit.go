package node

import (
	"bytes"
	"context"
	"errors"
	"net"
	"runtime"
	"strings"
)

// go-redis allocates as many elements as a reply announces, so a broken proxy can
// make it panic or run out of memory.

// These are the longest string and the longest list that a reply may announce. maxStringLength is the default
// proto-max-bulk-len of Redis.
const maxStringLength, maxElements = 512 << 20, 1 << 24

var errHugeReply = errors.New("invalid reply: it announces an impossible length; " +
	"check any proxy in front of the server")

// replyLimits parses just enough of the RESP stream of a connection to see each announced length, and to reject an
// excessive one before go-redis allocates memory for it.
type replyLimits struct {
	kind    byte  // first byte of the current line, 0 between lines
	length  int64 // the number in the line's digits that were read so far; negative for a nil reply
	payload int64 // bytes that are left of a string, with its CRLF
}

// check parses b, the next bytes of the stream, and returns errHugeReply if they announce a length above the limits.
func (l *replyLimits) check(b []byte) error {
	for len(b) > 0 {
		if l.payload > 0 {
			skipped := min(l.payload, int64(len(b)))
			b = b[skipped:]
			l.payload -= skipped
			continue
		}

		if l.kind == 0 {
			l.kind = b[0]
			l.length = 0
		}
		var limit int64
		switch l.kind {
		case '$', '=', '!':
			limit = maxStringLength
		case '*', '%', '~', '>', '|':
			limit = maxElements
		}

		line, rest, ended := bytes.Cut(b, []byte{'\n'})
		for i := 0; limit > 0 && l.length >= 0 && i < len(line); i++ {
			if c := line[i]; c == '-' {
				l.length = -1
			} else if '0' <= c && c <= '9' {
				l.length = 10*l.length + int64(c-'0')
				if l.length > limit {
					return errHugeReply
				}
			}
		}

		b = rest
		if ended {
			l.kind = 0
			if limit == maxStringLength && l.length >= 0 {
				l.payload = l.length + int64(len("\r\n"))
			}
		}
	}
	return nil
}

// limitingReplies returns options whose dialer checks the replies on each connection.
func (o Options) limitingReplies() Options {
	dial := o.Dialer
	o.Dialer = func(ctx context.Context, network, addr string) (net.Conn, error) {
		conn, err := dial(ctx, network, addr)
		if err != nil {
			return nil, err
		}
		return withSocket(&limitedConn{Conn: conn}, conn), nil
	}
	return o
}

type limitedConn struct {
	net.Conn
	limits replyLimits
}

func (c *limitedConn) Read(b []byte) (int, error) {
	n, err := c.Conn.Read(b)
	if err := c.limits.check(b[:n]); err != nil {
		_ = c.Close() // a subscription would otherwise read on, in the middle of the rejected reply
		return 0, err
	}
	return n, err
}

// CatchHugeReply calls read, and returns an error if go-redis panics because a reply announces a huge length. It is for
// a program's own connections, whose bytes cannot be checked beforehand.
// Commands of [Node.Client] are covered already, but the messages of a subscription are not.
func CatchHugeReply(read func() error) (err error) {
	defer func() {
		cause := recover()
		if fault, ok := cause.(runtime.Error); ok && strings.Contains(fault.Error(), "makeslice") {
			err = errHugeReply
		} else if cause != nil {
			panic(cause)
		}
	}()
	return read()
}

// recoverHugeReply is [CatchHugeReply] as a [relay].
func recoverHugeReply(ctx context.Context, r request, next sender) error {
	err := CatchHugeReply(func() error { return next(ctx, r) })
	if errors.Is(err, errHugeReply) {
		return r.fail(err)
	}
	return err
}
