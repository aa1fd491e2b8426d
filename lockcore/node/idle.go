package node

import (
	"context"
	"errors"
	"sync"
	"time"

	"github.com/redis/go-redis/v9"
)

// go-redis checks whether the server has closed a pooled connection only if that is a plain
// socket. Our own TLS connections show it their socket (wrappedSocket). Those of a program's
// client cannot, and a lock's command must not be sent twice, so a PING goes first.

// shortestIdleTimeout is the least that a server's timeout setting can be.
const shortestIdleTimeout = time.Second

// guardWire returns the last hook for the connections of a program's client with these options.
func guardWire(o *redis.Options) relay {
	if o.TLSConfig == nil {
		return recoverHugeReply
	}
	check := &idleCheck{poolSize: o.PoolSize, used: make(map[poolPlace]time.Time)}
	return func(ctx context.Context, r request, next sender) error {
		return recoverHugeReply(ctx, r, relay(check.send).before(next))
	}
}

// idleCheck knows which pooled connections may be idle. A pool hands out its most recently
// used connection, so the nth of concurrent requests gets the nth connection.
type idleCheck struct {
	poolSize int

	mu       sync.Mutex
	inFlight int
	used     map[poolPlace]time.Time
}

type poolPlace struct {
	piped bool // pipelines may have a pool of their own
	depth int
}

func (c *idleCheck) send(ctx context.Context, r request, next sender) (err error) {
	if ctx.Value(c) != nil { // the setup of a connection passes the hooks too
		return next(ctx, r)
	}
	ctx = context.WithValue(ctx, c, true)

	c.mu.Lock()
	place := poolPlace{r.piped, c.inFlight}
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

	// A closed connection fails at once, and go-redis discards it.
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
