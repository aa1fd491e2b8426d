package node

import (
	"context"
	"runtime"
	"sync"
	"sync/atomic"
	"unsafe"
	"weak"

	"github.com/redis/go-redis/v9"
)

// exit is a hook on a program's cluster client. It takes the node's requests out of that client after the program's
// hooks have run, and before go-redis routes them. All other requests pass through.
// It is needed because a cluster client's hooks cannot be copied, as those of a plain client can.
type exit struct {
	relay
	chained atomic.Int32 // calls of DialHook; above 1, another hook was added after the exit
}

// DialHook counts its calls. go-redis calls it on every hook whenever a hook is added.
func (e *exit) DialHook(next redis.DialHook) redis.DialHook {
	e.chained.Add(1)
	return next
}

// departure marks a request that the [exit] is to take out, and has the function that then sends it. It is stored in
// the request's context, with the exit as its key.
type departure struct {
	request
	send sender
}

func (e *exit) divert(ctx context.Context, r request, next sender) error {
	// A hook may send commands of its own with our context.
	if d, ok := ctx.Value(e).(departure); ok && d.within(r) {
		return d.send(ctx, r)
	}
	return next(ctx, r)
}

// exits keeps an [exit] after the last hook of one client, and adds a new one if the program adds a hook. Hooks cannot
// be removed, so all nodes of a client share the exit.
type exits struct {
	mu   sync.Mutex
	last *exit
}

var allExits sync.Map // from a weak pointer to the client to *exits

func exitsOf(c *redis.ClusterClient) *exits {
	// Instantiated for the client's own type, weak.Make would compile 1,200 method wrappers.
	start := (*byte)(unsafe.Pointer(c))
	key := weak.Make(start)
	all, known := allExits.LoadOrStore(key, new(exits))
	if !known {
		runtime.AddCleanup(start, allExits.Delete, any(key))
	}
	return all.(*exits)
}

// through returns a hook that passes each request through c's current hooks, and then takes it out at the exit.
func (all *exits) through(c *redis.ClusterClient) relay {
	return func(ctx context.Context, r request, next sender) error {
		all.mu.Lock()
		if all.last == nil || all.last.chained.Load() > 1 {
			all.last = new(exit)
			all.last.relay = all.last.divert
			c.AddHook(all.last)
		}
		e := all.last
		all.mu.Unlock()
		return r.sendBy(context.WithValue(ctx, e, departure{r, r.once(next)}), c)
	}
}
