package node

import (
	"context"
	"errors"
	"io"
	"net"
	"sync/atomic"
	"time"

	"github.com/redis/go-redis/v9"
)

// errProxy is the error for a proxy like twemproxy, which closes the connection on HELLO. Leaving out HELLO would not
// help: such a proxy also closes the connection on SCAN, INFO and SUBSCRIBE, and it sends a script to the server of the
// script's first key, wherever the other keys are.
var errProxy = errors.New("this is a proxy such as twemproxy: " +
	"it replies to PING and closes the connection on HELLO; connect to the Redis server behind it")

// proxyHook finds out why a connection was closed on HELLO, and returns errProxy if the cause is a proxy like
// twemproxy. It needs a test connection for that, since a port that expects TLS closes the connection at the same
// point.
type proxyHook struct {
	options *redis.Options
	// greeted says that the server has replied to HELLO, and proxy that it is a proxy. Once either is set, no further
	// test connection is opened, which would burden an overloaded server.
	greeted, proxy atomic.Bool
}

func (*proxyHook) DialHook(next redis.DialHook) redis.DialHook { return next }

func (*proxyHook) ProcessPipelineHook(next redis.ProcessPipelineHook) redis.ProcessPipelineHook {
	return next
}

func (h *proxyHook) ProcessHook(next redis.ProcessHook) redis.ProcessHook {
	return func(ctx context.Context, cmd redis.Cmder) error {
		err := next(ctx, cmd)
		if h.greeted.Load() || cmd.Name() != "hello" {
			return err
		}
		if _, replied := errors.AsType[redis.Error](err); err == nil || replied {
			h.greeted.Store(true)
		} else if ClosedByPeer(err) && (h.proxy.Load() || h.behavesLikeProxy(ctx)) {
			h.proxy.Store(true)
			return errProxy
		}
		return err
	}
}

// behavesLikeProxy reports whether the server replies to PING and then closes the same connection on HELLO. One closed
// connection alone proves nothing, since it may have been cut by chance.
func (h *proxyHook) behavesLikeProxy(ctx context.Context) bool {
	ctx, cancel := context.WithTimeout(ctx, max(h.options.DialTimeout, time.Second))
	defer cancel()
	conn, err := h.options.Dialer(ctx, h.options.Network, h.options.Addr)
	if err != nil {
		return false
	}
	defer func() { _ = conn.Close() }()
	defer context.AfterFunc(ctx, func() { _ = conn.Close() })()
	return knock(conn) == nil && closesOnHello(conn)
}

func closesOnHello(conn net.Conn) bool {
	_, err := io.WriteString(conn, "*2\r\n$5\r\nHELLO\r\n$1\r\n2\r\n")
	if err == nil {
		_, err = conn.Read(make([]byte, 1))
	}
	return ClosedByPeer(err)
}
