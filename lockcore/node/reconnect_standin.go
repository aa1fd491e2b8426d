package node

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"sync"
	"sync/atomic"
	"time"

	"github.com/redis/go-redis/v9"
)

// A holder needs two connections: the watch and one in the pool. A TLS server with a queue of handshakes is already
// overloaded by one handshake per client. So after a failure the watch connects first, since it runs the check-in
// sooner than the pool would. If the server was slow to reply, the watch's connection becomes a stand-in: the pool's
// requests are sent over it, and the pool puts off its own handshake for a random time. A node behind sentinels uses no
// stand-in, since that connection would stay on the old primary after a failover.

const shortestStandIn, longestStandIn = 10 * time.Second, time.Minute

// standIn is a dedicated connection that carries the pool's requests.
type standIn struct {
	since      time.Time
	conn       *DedicatedConn
	generation int64 // demotion.generation when the stand-in began; it is retired once that changes
	// poolWaits ends when the pool may dial.
	poolWaits   context.Context
	endPoolWait context.CancelFunc
}

// isUsable reports whether s, which may be nil, can carry requests. It cannot if its connection has broken, or if the
// node has retired its connections since, because s may then lead to a former primary.
func (s *standIn) isUsable() bool {
	return s != nil && !s.conn.isBroken() && s.generation == s.conn.dialer.generation()
}

// standInHook diverts requests from the pool to the stand-in, if there is one. It is the last hook on the client of a
// single TLS server, so all other hooks still see those requests.
type standInHook struct {
	connecting atomic.Int32 // how many dedicated connections are between their dial and [DedicatedConn.Settle]
	current    atomic.Pointer[standIn]
}

// dedicatedKey is a context key. Its value is true in the dial of a dedicated connection, and the *DedicatedConn in a
// request that is to go over that connection, see [DedicatedConn.Carry].
type dedicatedKey struct{}

// reserveDial announces that a dedicated connection is being opened. Until done is called, the node's other dials wait
// if [Node.IsInDoubt] is true.
func (d *Driver) reserveDial() (done func()) {
	d.standIn.connecting.Add(1)
	return sync.OnceFunc(func() { d.standIn.connecting.Add(-1) })
}

// defersToDedicated reports whether the dial with the context ctx must wait, because a dedicated connection is
// connecting first after a failure, or is standing in for the pool.
func (d *Driver) defersToDedicated(ctx context.Context, dialer *tlsDialer) bool {
	n := d.node
	if ctx.Value(dedicatedKey{}) != nil || dialer != n.mainDialer() {
		return false
	}
	if d.standIn.connecting.Load() > 0 && n.IsInDoubt() {
		return true
	}
	if isForWaiter(ctx) { // a stand-in carries no subscription, and a release skips each waiter that has none
		return false
	}
	s := d.standIn.current.Load()
	return s.isUsable() && s.poolWaits.Err() == nil
}

var errStoodIn = errors.New("another connection has taken over the requests")

// hasStandInSince reports whether a stand-in has begun after t. A dial that has waited since then ends at once, so that
// its request can be repeated on the stand-in while the lease is still valid.
func (d *Driver) hasStandInSince(t time.Time) bool {
	s := d.standIn.current.Load()
	return s.isUsable() && s.since.After(t)
}

// Settle lets the node's other dials go ahead; after a failure, they wait from [Driver.OpenDedicatedConn] until this
// call. But if the server is busy and mayStandIn is true, the pool's dials go on waiting, and its requests can be sent
// over t instead; see [DedicatedConn.Carry]. Pass true only if the check-in has been run on t, since the functions of
// [Driver.OnConnect], which run it on pooled connections, do not run on t.
func (t *DedicatedConn) Settle(mayStandIn bool) {
	defer t.endReservation()
	n := t.node
	if !mayStandIn || n.topology != Single || !n.IsBusy() || t.isOnReplica.Load() {
		return
	}
	if DriverOf(n).isShared() { // other Lockers on this node cannot check in over t, so the pool must connect
		return
	}

	s := &standIn{since: time.Now(), conn: t, generation: t.dialer.generation()}
	s.poolWaits, s.endPoolWait = context.WithTimeout(n.life, shortestStandIn+rand.N(longestStandIn-shortestStandIn))
	if !DriverOf(n).standIn.current.CompareAndSwap(nil, s) {
		s.endPoolWait()
		return
	}
	t.dialer.mu.Lock()
	t.dialer.wakeDials()
	t.dialer.mu.Unlock()
	go func() {
		defer DriverOf(n).standIn.current.Store(nil)
		s.awaitPool()
	}()
}

// awaitPool returns when the pool may dial and a PING through it succeeds, or when the stand-in has become unusable.
// The PING may need several tries: after an outage, go-redis fails all requests until its own test dial has succeeded,
// which it attempts once a second.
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

// StandsIn reports whether t is carrying the pool's requests at present. t may be nil.
func (t *DedicatedConn) StandsIn() bool {
	if t == nil {
		return false
	}
	s := DriverOf(t.node).standIn.current.Load()
	return s.isUsable() && s.conn == t
}

// Carry returns a context whose requests are sent over t instead of the pool, for as long as [DedicatedConn.StandsIn]
// is true. The replies to those requests must be numbers, strings or lists of strings. A request with any other context
// still uses the pool, and ends the delay of the pool's dials.
func (t *DedicatedConn) Carry(ctx context.Context) context.Context {
	return context.WithValue(ctx, dedicatedKey{}, t)
}

// carrier returns the stand-in's connection if ctx is from its [DedicatedConn.Carry]. Otherwise it returns nil, which
// means that the request uses the pool, and it lets the pool dial at once.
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

// ProcessHook is written out instead of using [relay], which would allocate memory for each command of a lock.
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

// process sends r over t, and returns the first error among the replies, as a pipeline does. If ctx ends first, process
// returns, but a goroutine still reads the replies, so that no later request mistakes them for its own.
func (t *DedicatedConn) process(ctx context.Context, r request) (first error) {
	select {
	case t.calling <- struct{}{}:
	case <-ctx.Done():
		return r.fail(ctx.Err())
	}
	if ctx.Err() != nil { // send nothing now: a late renewal could shorten a TTL that was extended since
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

// words returns each command as a list of strings, its name and arguments, formatted as go-redis would send them.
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
