package node

import (
	"context"
	"errors"
	"strings"
	"sync"
	"time"

	"github.com/redis/go-redis/v9"
)

// borrowServer makes the node of one server of a borrowed cluster.
//
// Scripts use the program's client for that server. The program's slot map may be older than the node's and lack the
// server, so the node also opens a client of its own, which this file calls the spare. The spare sends the scripts
// until the program's client is found. All other commands and subscriptions always use the spare.
func (n *Node) borrowServer(t target, o Options) *Node {
	server := newNode(t, o)
	d := DriverOf(server)
	d.lender = DriverOf(n).lender
	o.Dialer = server.noting(d.lenderDialer())
	spare := d.newClient(serverOptions(t, o, nil))

	chooser := &clientChooser{server: server, viaSpare: hooksOf(spare), lookupPause: shortestPause}
	d.borrow(d.view(spare), chooser.send)
	return server
}

// clientChooser sends each request for one server with either the program's client or the spare, which is the node's
// own client of that server. It is a hook on a client that shares the spare's pool, so it chooses the spare by calling
// the next hook.
type clientChooser struct {
	server   *Node
	viaSpare relay

	mu          sync.Mutex
	viaProgram  relay         // nil until a lookup has found the program's client of the server
	lookupDone  chan struct{} // nil unless a lookup is running; closed when it ends
	lookupBegan time.Time
	lookupPause time.Duration // the least time between two lookups
}

func (c *clientChooser) send(ctx context.Context, r request, next sender) error {
	key, hasScript := firstScriptKey(r)
	if !hasScript {
		return c.viaSpare(ctx, r, next)
	}

	via := c.choose(ctx, key)
	err := via(ctx, r, next)
	if !errors.Is(err, redis.ErrClosed) {
		return err
	}

	// go-redis closes its client of a server some time after that server has vanished from the program's slot map. A
	// closed client has sent nothing, so a second attempt is safe.
	c.dropProgramClient()
	via = c.choose(ctx, key)
	return via(ctx, r, next)
}

func firstScriptKey(r request) (string, bool) {
	for _, cmd := range r.cmds {
		key, ok := scriptKey(cmd)
		if ok {
			return key, true
		}
	}
	return "", false
}

// choose returns a hook that sends with the program's client of this server, if that client is known or is found within
// half the dial timeout. Otherwise the hook sends with the spare client. choose waits no longer, since the lookup may
// be loading the slot map from a server that hangs.
func (c *clientChooser) choose(ctx context.Context, key string) relay {
	done, began := c.startLookupIfDue(key)
	if done != nil {
		ctx, cancel := context.WithDeadline(ctx, began.Add(c.server.options.DialTimeout/2))
		defer cancel()
		select {
		case <-done:
		case <-ctx.Done():
		}
	}

	c.mu.Lock()
	defer c.mu.Unlock()
	if c.viaProgram == nil {
		return c.viaSpare
	}
	return c.viaProgram
}

// startLookupIfDue starts a search for the program's client, unless that client is known, a search is running, or the
// last search was too recent. done is closed when the running search ends, and is nil if none is running.
func (c *clientChooser) startLookupIfDue(key string) (done <-chan struct{}, began time.Time) {
	c.mu.Lock()
	defer c.mu.Unlock()
	isNeeded := c.viaProgram == nil && c.lookupDone == nil
	if isNeeded && time.Since(c.lookupBegan) >= c.lookupPause {
		c.lookupDone = make(chan struct{})
		c.lookupBegan = time.Now()
		go func() { c.finishLookup(c.lookUp(key)) }()
	}
	return c.lookupDone, c.lookupBegan
}

func (c *clientChooser) finishLookup(found relay) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.viaProgram = found
	close(c.lookupDone)
	c.lookupDone = nil
	c.lookupPause = min(2*c.lookupPause, longestPause)
}

// dropProgramClient forgets the program's client of this server, so that the next script looks it up again at once.
func (c *clientChooser) dropProgramClient() {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.viaProgram = nil
	c.lookupBegan = time.Time{}
}

// lookUp finds the program's client of the server, or returns nil. go-redis cannot search by address, so lookUp needs a
// key that the server owns.
func (c *clientChooser) lookUp(key string) relay {
	server, d := c.server, DriverOf(c.server)
	client, err := d.lender.clientOfKey(server.life, key)
	switch {
	case errors.Is(err, redis.ErrClosed):
		// The program has closed its cluster client. Fail all scripts with that error, instead of sending them with the
		// node's own client.
		return endingIn(func(context.Context, request) error { return err })
	case err != nil:
		return nil
	case client.Options().Addr == server.addr || client.NodeAddress() == server.addr:
		return d.viaClient(client)
	case strings.HasPrefix(client.Options().Addr, ":"):
		// The cluster announced no host, so the program's client would wrongly connect to this machine. Run only its
		// hooks, and send on the spare client's connections.
		return hooksOf(client)
	default:
		// The program's slot map names another server for the key than the node's map does. Have the program's map
		// reloaded, and report that no client was found.
		d.lender.client.ReloadState(server.life)
		return nil
	}
}

// viaClient returns a hook that sends requests with the hooks and the pool of client, instead of passing them on.
func (d *Driver) viaClient(client *redis.Client) relay {
	view := d.view(client)
	d.watchStages(view, Single, view.Options().TLSConfig)
	view.AddHook(hooksOf(client))
	guardWire(view)
	return endingIn(func(ctx context.Context, r request) error { return r.sendBy(ctx, view) })
}
