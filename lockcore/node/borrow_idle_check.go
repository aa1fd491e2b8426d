package node

import (
	"context"
	"errors"
	"sync"
	"time"

	"github.com/redis/go-redis/v9"
)

// Before go-redis reuses a pooled connection, it checks whether the server has closed it, but only if it can get at the
// socket. The node's own TLS connections expose their socket (wrappedSocket). The TLS connections of a program's client
// do not, so a request may get a closed connection. A lock's command cannot be retried after a failure, so a PING first
// tests a connection that may have been idle.

// shortestIdleTimeout is the shortest idle time after which a server can be configured to close a connection.
const shortestIdleTimeout = time.Second

// guardWire adds the hooks that a client needs if it sends on a program's connections: one turns a panic over a huge
// reply into an error, and with TLS another tests idle connections. Call it after all other hooks have been added.
func guardWire(client *redis.Client) {
	client.AddHook(relay(recoverHugeReply))
	if client.Options().TLSConfig != nil {
		check := &idleCheck{poolSize: client.Options().PoolSize, used: make(map[int]time.Time)}
		client.AddHook(relay(check.send))
	}
}

// idleCheck estimates which pooled connections may have been idle. A pool hands out its most recently used connection
// first, so the nth concurrent request gets the nth connection.
type idleCheck struct {
	poolSize int

	mu       sync.Mutex
	inFlight int
	used     map[int]time.Time // when each connection was last used; key 0 is the one that the pool hands out first
}

func (c *idleCheck) send(ctx context.Context, r request, next sender) (err error) {
	if ctx.Value(c) != nil { // a nested call: go-redis is logging a new connection in for this request
		return next(ctx, r)
	}
	ctx = context.WithValue(ctx, c, true)
	if r.piped && r.cmds[0].Name() == "multi" { // skip the PING: for a transaction, next expects MULTI ... EXEC
		return next(ctx, r)
	}

	c.mu.Lock()
	place := c.inFlight
	began := time.Now()
	idle := began.Sub(c.used[place]) >= shortestIdleTimeout
	c.inFlight++
	c.mu.Unlock()
	defer func() {
		c.mu.Lock()
		defer c.mu.Unlock()
		c.inFlight--
		if Classify(err).Unanswered() {
			clear(c.used)
		} else {
			c.used[place] = began
		}
	}()

	// Send PINGs until one gets a connection that is still open. A PING on a closed connection fails at once, and
	// go-redis then discards that connection.
	for closed := 0; idle && closed <= c.poolSize; closed++ {
		err := next(ctx, request{[]redis.Cmder{redis.NewStatusCmd(ctx, "ping")}, r.piped})
		_, inSetup := errors.AsType[*StageError](err)
		idle = ClosedByPeer(err) && !inSetup
		if !idle && (inSetup || Classify(err).Unanswered()) {
			return r.fail(err)
		}
	}
	return next(ctx, r)
}
