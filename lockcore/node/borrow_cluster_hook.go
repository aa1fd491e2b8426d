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

// exit is a hook at the end of the hooks of a program's cluster client. It intercepts the node's requests after the
// program's hooks have seen them, and sends them by the node's own routing instead of that of go-redis. The program's
// own requests pass through. This detour is needed because a cluster client's hooks cannot be copied to another client,
// as a plain client's hooks can.
type exit struct {
	relay
	chained atomic.Int32 // calls of DialHook; above 1, another hook was added after the exit
}

// DialHook counts its calls. go-redis calls it on every hook whenever a hook is added.
func (e *exit) DialHook(next redis.DialHook) redis.DialHook {
	e.chained.Add(1)
	return next
}

// departure tells an [exit] which request to intercept, and with which function to send it. It is stored in the
// request's context, with the exit as its key.
type departure struct {
	request
	send sender
}

func (e *exit) divert(ctx context.Context, r request, next sender) error {
	// The context alone does not identify the node's request, since a program's hook may send other commands with it.
	if d, ok := ctx.Value(e).(departure); ok && d.within(r) {
		return d.send(ctx, r)
	}
	return next(ctx, r)
}

// exits makes sure that the last hook of a program's cluster client is an [exit]: if the program has added a hook after
// the exit, it appends a new exit. Hooks cannot be removed, so all nodes of a client share one exit instead of each
// adding its own.
type exits struct {
	mu   sync.Mutex
	last *exit
}

var allExits sync.Map // from a weak pointer to the client to *exits

func exitsOf(c *redis.ClusterClient) *exits {
	// Use a *byte, since weak.Make for a *redis.ClusterClient would make the compiler generate 1,200 method wrappers.
	start := (*byte)(unsafe.Pointer(c))
	key := weak.Make(start)
	all, known := allExits.LoadOrStore(key, new(exits))
	if !known {
		runtime.AddCleanup(start, allExits.Delete, any(key))
	}
	return all.(*exits)
}

// through returns a hook that runs each request through c's current hooks. The [exit] then hands the request back to
// the node's next hook, so c itself never sends it.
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
