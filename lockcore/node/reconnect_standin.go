package node

import (
	"context"
	"fmt"
	"math/rand/v2"
	"sync"
	"sync/atomic"
	"time"

	"github.com/redis/go-redis/v9"
)

// A holder needs two connections, and a TLS server with a queue of handshakes can hardly afford one. After a failure, the
// dedicated connection gets the first, since it checks in soonest. If the server was late, that connection stands in for
// the pool, whose handshake waits for a random time. A node behind sentinels has no stand-in, which would miss a switch.

const shortestStandIn, longestStandIn = 10 * time.Second, time.Minute

// standIn is a dedicated connection that carries the pool's requests.
type standIn struct {
	conn       *DedicatedConn
	generation int64 // see [demotion]
	// poolWaits ends when the pool may dial.
	poolWaits   context.Context
	endPoolWait context.CancelFunc
}

// isUsable takes a stand-in that may be nil. After a demotion, its connection may lead to the former primary.
func (s *standIn) isUsable() bool {
	return s != nil && !s.conn.isBroken() && s.generation == s.conn.dialer.generation()
}

// standInHook is the hook next to the wire of a single TLS server.
type standInHook struct {
	connecting atomic.Int32 // dedicated connections, from their dial until [DedicatedConn.Settle]
	current    atomic.Pointer[standIn]
}

// dedicatedKey marks the context of a dedicated connection's dial, and that of a request for a stand-in.
type dedicatedKey struct{}

// reserveDial has other dials wait for that of a dedicated connection, until done is called.
func (n *Node) reserveDial() (done func()) {
	n.standIn.connecting.Add(1)
	return sync.OnceFunc(func() { n.standIn.connecting.Add(-1) })
}

// defersToDedicated reports whether a dial must leave the server to a dedicated connection.
func (n *Node) defersToDedicated(ctx context.Context, d *tlsDialer) bool {
	if ctx.Value(dedicatedKey{}) != nil || d != n.mainDialer() {
		return false
	}
	if n.standIn.connecting.Load() > 0 && n.IsInDoubt() {
		return true
	}
	s := n.standIn.current.Load()
	return s.isUsable() && s.poolWaits.Err() == nil
}

// Settle lets other dials go on. If the server is busy and mayStandIn is set, the connection stands in for the pool
// instead, see [DedicatedConn.Carry]. It must then have done what [Driver.OnConnect] would do.
func (t *DedicatedConn) Settle(mayStandIn bool) {
	defer t.endReservation()
	n := t.node
	if !mayStandIn || n.topology != Single || !n.IsBusy() || t.isOnReplica.Load() {
		return
	}
	if DriverOf(n).isShared() { // the other Lockers check in only on connections of the pool and of subscriptions
		return
	}

	s := &standIn{conn: t, generation: t.dialer.generation()}
	s.poolWaits, s.endPoolWait = context.WithTimeout(n.life, shortestStandIn+rand.N(longestStandIn-shortestStandIn))
	if !n.standIn.current.CompareAndSwap(nil, s) {
		s.endPoolWait()
		return
	}
	go func() {
		defer n.standIn.current.Store(nil)
		s.awaitPool()
	}()
}

// awaitPool returns when the pool has a connection, or the stand-in has become unusable. After an outage,
// go-redis fails all requests until a dial of its own has succeeded, which it tries once a second.
func (s *standIn) awaitPool() {
	n := s.conn.node
	defer s.endPoolWait()
	for s.isUsable() {
		if s.poolWaits.Err() != nil && n.Ping(n.life) == nil {
			return
		}
		select {
		case <-time.After(time.Second):
		case <-s.conn.broken:
		}
	}
}

// StandsIn reports whether requests should go over the connection, which may be nil.
func (t *DedicatedConn) StandsIn() bool {
	if t == nil {
		return false
	}
	s := t.node.standIn.current.Load()
	return s.isUsable() && s.conn == t
}

// Carry returns a context whose requests go over the connection while it stands in. Their replies must be numbers,
// strings or lists of strings. Any other request ends the pool's wait.
func (t *DedicatedConn) Carry(ctx context.Context) context.Context {
	return context.WithValue(ctx, dedicatedKey{}, t)
}

// carrier returns the connection for a request, or nil for the pool.
func (h *standInHook) carrier(ctx context.Context) *DedicatedConn {
	s := h.current.Load()
	if !s.isUsable() {
		return nil
	}
	if ctx.Value(dedicatedKey{}) != s.conn {
		s.endPoolWait()
		return nil
	}
	return s.conn
}

func (*standInHook) DialHook(next redis.DialHook) redis.DialHook { return next }

// ProcessHook is no [relay], which would allocate for each command of a lock.
func (h *standInHook) ProcessHook(next redis.ProcessHook) redis.ProcessHook {
	return func(ctx context.Context, cmd redis.Cmder) error {
		if t := h.carrier(ctx); t != nil {
			return t.process(ctx, request{cmds: []redis.Cmder{cmd}})
		}
		return next(ctx, cmd)
	}
}

func (h *standInHook) ProcessPipelineHook(next redis.ProcessPipelineHook) redis.ProcessPipelineHook {
	return func(ctx context.Context, cmds []redis.Cmder) error {
		if t := h.carrier(ctx); t != nil {
			return t.process(ctx, request{cmds: cmds})
		}
		return next(ctx, cmds)
	}
}

// process returns the first error, as a pipeline does. It returns when ctx ends, but the connection goes on
// waiting for the replies, so that no later request can get them.
func (t *DedicatedConn) process(ctx context.Context, r request) (first error) {
	select {
	case t.calling <- struct{}{}:
	case <-ctx.Done():
		return r.fail(ctx.Err())
	}
	if ctx.Err() != nil { // a late script could shorten a TTL
		<-t.calling
		return r.fail(ctx.Err())
	}

	commands := r.words()
	var replies []dedicatedReply
	finished := make(chan error, 1)
	go func() {
		defer func() { <-t.calling }()
		var err error
		replies, err = t.call(commands...)
		finished <- err
	}()
	select {
	case err := <-finished:
		if err != nil {
			return r.fail(err)
		}
	case <-ctx.Done():
		return r.fail(ctx.Err())
	}

	for i, reply := range replies {
		reply.storeIn(r.cmds[i])
		if first == nil {
			first = reply.err
		}
	}
	return first
}

// words returns the commands as go-redis would send them.
func (r request) words() [][]string {
	r.dereferenceArgs()
	commands := make([][]string, len(r.cmds))
	for i, cmd := range r.cmds {
		for _, arg := range cmd.Args() {
			switch arg {
			case true:
				arg = 1
			case false:
				arg = 0
			}
			commands[i] = append(commands[i], fmt.Sprint(arg))
		}
	}
	return commands
}

func (r dedicatedReply) storeIn(cmd redis.Cmder) {
	cmd.SetErr(r.err)
	switch cmd := cmd.(type) {
	case *redis.StringCmd:
		cmd.SetVal(r.text)
	case *redis.Cmd:
		if r.list != nil {
			cmd.SetVal(r.list)
		} else if r.err == nil {
			cmd.SetVal(r.text)
		}
	}
}
