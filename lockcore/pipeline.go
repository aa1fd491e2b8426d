package lockcore

import (
	"context"
	"runtime"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/redis/go-redis/v9"

	"dlock/lockcore/node"
)

// pipeliner sends scripts to one node. Calls that arrive while others are in flight
// share a pipeline, so that many concurrent callers cost few round trips; a single call
// is sent at once. The number of pipelines in flight depends on the round-trip time: up
// to three on a fast link (see mayStart), so that they fill up, and more on a slow link,
// so that no call waits a whole round trip to be sent. Within a pipeline, calls of one
// script share a run; see scriptBatch.
//
// Calls are not ordered; a sequencer orders those that must be.
type pipeliner struct {
	client       redis.UniversalClient
	timeout      time.Duration // of a call
	dialing      time.Duration // for a connection that has to be made first
	node         *node.Node    // nil in tests
	background   *background
	restartGuard *restartGuard // nil for none
	reloadGuard  *restartGuard // nil for none, see guardFor
	single       *singleServer // nil for none
	borrowedPool *borrowedPool // nil for none
	health       *nodeHealth   // nil for none
	full         int           // fullPipe for this node
	batchSize    atomic.Int32  // calls that one command may carry
	// checkIn must succeed once before anything is sent; nil if it has, or need not.
	checkIn atomic.Pointer[func(context.Context) error]

	mu       sync.Mutex
	queue    []*call     // what waits to be sent
	inFlight []*pipeline // what is on its way
	usual    int         // calls in recent pipelines
	pool     sync.Pool   // finished pipelines, for reuse
	// The round trip, and what it is taken from; see observe.
	rtt, lately, before time.Duration
	since               time.Time
	newest              roundTrip // the finished pipeline that was sent last
}

// pipeline is the calls of one round trip, in flight or about to be sent. Later
// pipelines reuse its buffers to save allocations.
type pipeline struct {
	started time.Time
	size    int

	calls   []*call
	batches []*scriptBatch
	client  redis.UniversalClient
	pipe    redis.Pipeliner // nil until first needed: a single command is sent without it
	limit   limit
}

func (p *pipeliner) newPipeline(left time.Time, calls int) *pipeline {
	pl, _ := p.pool.Get().(*pipeline)
	if pl == nil {
		pl = new(pipeline)
	}
	pl.started = left
	pl.size = calls
	return pl
}

// call is one request to run a script. done is called once, on a goroutine of the
// pipeliner or of the caller, and must not block.
type call struct {
	script  *luaScript
	entry   *entry   // the lock, for a script on locks
	numbers [3]int64 // the script's arguments after the token
	window  int64    // how long to stay queued without asking again, ms; 0 is not to queue
	channel *string  // on which a queued token is notified
	floor   string   // the key that a script with floor.lua gets besides, "" for none
	args    []any    // those after the numbers; for any other script, the arguments of EVAL after the script

	queued time.Time
	done   func(reply string, sent bool, err error)
}

// errNotSent is the error of a call that waited for so long behind a node
// that hangs that it was not sent any more.
var errNotSent = context.DeadlineExceeded

const (
	slowestFast = time.Millisecond      // round trip up to which a link counts as fast
	longestFast = 20 * time.Millisecond // a pipeline on a fast link counts as hanging after this time
	mostHanging = 8                     // no pipeline starts while this many hang
	rttSpan     = 5 * time.Second       // how far back the round trip is remembered, and up to twice that
	fastWindow  = 3                     // pipelines in flight on a fast link, not counting those that hang
	slowWindow  = 32                    // pipelines in flight on a slow link
	largestPipe = 512                   // calls in one pipeline
	fullPipe    = 32                    // calls that are worth a pipeline of their own on a fast link

	// Bounds of gather. In a program that keeps its processors busy one yield takes long.
	mostYields    = 5
	longestGather = time.Millisecond
)

func newPipeliner(v voter, b *background) *pipeliner {
	p := &pipeliner{
		client:       v.Client(),
		timeout:      v.Timeout(),
		dialing:      v.DialTimeout(),
		node:         v.Node,
		background:   b,
		restartGuard: v.restartGuard,
		borrowedPool: newBorrowedPool(v, b),
		full:         fullPipe,
	}
	if !v.alone {
		p.full *= 2 // the client has work for the other nodes while this one is busy
	}
	p.batchSize.Store(maxBatchSize)
	if v.Topology() == node.Cluster {
		p.batchSize.Store(1)
	}
	return p
}

// do sends a call on the caller's goroutine if the pipeliner is idle and the link is
// known to be fast; otherwise it is send. That saves two goroutine switches for a caller
// that would only wait. It waits for at most limit, and a later reply is lost with its
// connection, so it is not for a link on which that is likely.
func (p *pipeliner) do(c *call, limit time.Duration) {
	c.queued = time.Now()
	p.mu.Lock()
	isIdle := len(p.inFlight) == 0 && len(p.queue) == 0
	isFast := p.rtt != 0 && p.rtt <= slowestFast
	if !isIdle || !isFast {
		p.mu.Unlock()
		p.send(c)
		return
	}
	pl := p.newPipeline(c.queued, 1)
	p.inFlight = append(p.inFlight, pl)
	p.mu.Unlock()

	pl.calls = append(pl.calls, c)
	p.flush(pl, min(p.timeout, limit))

	p.mu.Lock()
	if len(p.queue) > 0 { // others have come meanwhile
		p.mu.Unlock()
		p.background.Go(func() { p.run(pl) })
		return
	}
	p.retire(pl)
	p.mu.Unlock()
}

// send queues a call and returns at once.
func (p *pipeliner) send(c *call) {
	c.queued = time.Now()
	p.mu.Lock()
	p.queue = append(p.queue, c)
	p.unlockAndStart(c.queued)
}

// unlockAndStart releases p.mu, and starts a pipeline for the queued calls if one may start.
func (p *pipeliner) unlockAndStart(now time.Time) {
	var pl *pipeline
	if len(p.queue) > 0 && p.mayStart(now) {
		pl = p.newPipeline(now, 0)
		p.inFlight = append(p.inFlight, pl)
	}
	p.mu.Unlock()
	if pl != nil {
		p.background.Go(func() { p.run(pl) })
	}
}

// mayStart reports whether what is queued is to be sent in a pipeline of its
// own, beside those on their way. On a fast link it waits until it is full or
// half as long as the others: else it is a trickle of single calls, each
// of which costs both sides as much as a pipeline. Pipelines that hang hold up
// no others, unless there are so many that the node must be what hangs.
func (p *pipeliner) mayStart(now time.Time) bool {
	if p.mustSpareServer() {
		return len(p.inFlight) == 0
	}
	if p.rtt > slowestFast {
		return len(p.inFlight) < slowWindow
	}

	active := 0
	calls := 0
	for _, pl := range p.inFlight {
		if now.Sub(pl.started) <= longestFast {
			if pl.size == 0 && len(p.queue) < p.full {
				return false // it has not been sent yet, and will take these calls
			}
			active++
			calls += pl.size
		}
	}

	if len(p.inFlight)-active >= mostHanging {
		return false
	}
	isWorthSending := 2*len(p.queue) >= calls || len(p.queue) >= p.full
	return active == 0 || active < fastWindow && isWorthSending
}

// retire returns a finished pipeline to the pool. p.mu must be held.
func (p *pipeliner) retire(pl *pipeline) {
	i := slices.Index(p.inFlight, pl)
	p.inFlight = slices.Delete(p.inFlight, i, i+1)
	clear(pl.calls)
	pl.calls = pl.calls[:0]
	p.pool.Put(pl)
}

// run sends pipelines until the queue is empty, one after the other.
func (p *pipeliner) run(pl *pipeline) {
	for {
		batch := pl.calls
		clear(batch)
		p.mu.Lock()
		pl.size = 0
		if p.usual > 1 {
			p.gather()
		}
		if len(p.queue) == 0 {
			p.retire(pl)
			p.mu.Unlock()
			return
		}

		batch = p.dequeue(batch[:0])
		pl.started = time.Now()
		pl.size = len(batch)
		pl.calls = batch
		p.usual = max(len(batch), p.usual/2)
		p.unlockAndStart(pl.started)
		p.flush(pl, p.timeout+p.dialing)
	}
}

// capacity is how many calls the next pipeline may carry. If all callers on a fast link
// shared one pipeline, client and server would take turns instead of working at the same time.
func (p *pipeliner) capacity() int {
	if p.rtt > slowestFast {
		return largestPipe
	}
	calls := len(p.queue)
	for _, pl := range p.inFlight {
		calls += pl.size
	}
	return min(largestPipe, max(p.full, calls/fastWindow))
}

// dequeue returns the calls of the next pipeline, reusing the empty slice spare. If not all fit,
// it takes the oldest and others of the same script, which can share a run. p.mu must be held.
func (p *pipeliner) dequeue(spare []*call) (calls []*call) {
	most := p.capacity()
	if len(p.queue) <= most {
		calls = p.queue
		p.queue = spare
		return calls
	}

	calls = spare
	rest := p.queue[:0]
	script := p.queue[0].script
	for _, c := range p.queue {
		if c.script == script && len(calls) < most {
			calls = append(calls, c)
		} else {
			rest = append(rest, c)
		}
	}
	clear(p.queue[len(rest):])
	p.queue = rest
	return calls
}

// gather yields to other goroutines for as long as they add to the queue. Callers that
// have just got a reply may have more to send, and a pipeline costs as much as several
// calls in it. p.mu must be held, and is released during each yield.
func (p *pipeliner) gather() {
	began := time.Now()
	for range mostYields {
		queued := len(p.queue)
		if queued >= p.capacity() {
			return
		}
		p.mu.Unlock()
		runtime.Gosched()
		p.mu.Lock()
		if len(p.queue) <= queued || time.Since(began) > longestGather {
			return
		}
	}
}

// flush sends a pipeline's calls and delivers their replies, within limit.
func (p *pipeliner) flush(pl *pipeline, limit time.Duration) {
	start := time.Now()
	fresh := p.dropOverdue(pl.calls, start)
	if len(fresh) == 0 {
		return
	}

	if p.isInDoubt() { // the wait for its turn must not delay Close
		limit -= start.Sub(fresh[len(fresh)-1].queued)
	}

	// The sockets have time limits too, but not what else may take time: the
	// wait for a connection, and making one.
	ctx, err := p.connect(pl.limit.start(carried(fresh), start, limit), start)
	if err != nil {
		p.health.update(start, err)
		for _, c := range fresh {
			c.done("", false, err)
		}
		return
	}

	p.chooseClient(pl)
	pl.batches = p.groupCalls(fresh, pl.batches)
	for _, b := range pl.batches {
		p.prepare(ctx, b, false)
	}
	p.exec(ctx, pl, pl.batches)
	p.observe(start, time.Now(), !node.Classify(pl.batches[0].cmd.Err()).Unanswered())
	p.health.update(start, pl.batches[0].cmd.Err())

	if len(fresh) == 1 && pl.batches[0].cmd.Err() == nil {
		p.reopen(pl)
	}
	p.resend(ctx, pl, p.deliver(pl.batches))
}

func (p *pipeliner) prepare(ctx context.Context, b *scriptBatch, whole bool) {
	b.omitsMarker = p.single.omitsMarker()
	b.prepare(ctx, whole)
}

// dropOverdue fails the calls that were queued for longer than their timeout, and returns the
// others in the same slice.
func (p *pipeliner) dropOverdue(calls []*call, now time.Time) []*call {
	fresh := calls[:0]
	for _, c := range calls {
		if now.Sub(c.queued) > p.timeout {
			c.done("", false, errNotSent)
			continue
		}
		fresh = append(fresh, c)
	}
	return fresh
}

// deliver passes the replies to their calls, and returns the batches that must be sent again.
func (p *pipeliner) deliver(batches []*scriptBatch) (again []*scriptBatch) {
	for _, b := range batches {
		switch err := b.cmd.Err(); {
		case err != nil && strings.HasPrefix(err.Error(), "NOSCRIPT"):
			// The node was restarted, or its scripts were flushed.
			again = append(again, b)
		case p.single.hasFailedForMarker(b):
			again = append(again, b)
		case b.refused():
			if strings.HasPrefix(err.Error(), "CROSSSLOT") {
				p.batchSize.Store(1) // a cluster, although not configured as one
			}
			again = append(again, oneByOne(b.calls)...)
		default:
			again = append(again, oneByOne(b.finish())...)
		}
	}
	return again
}

// resend sends batches with their scripts' sources, until every call has a reply.
func (p *pipeliner) resend(ctx context.Context, pl *pipeline, again []*scriptBatch) {
	for len(again) > 0 {
		batches := again
		again = nil
		for _, b := range batches {
			p.prepare(ctx, b, true)
		}
		p.exec(ctx, pl, batches)
		for _, b := range batches {
			if p.single.hasFailedForMarker(b) {
				again = append(again, b)
				continue
			}
			again = append(again, oneByOne(b.finish())...)
		}
	}
}

// reopen has a pipeline whose reply has come take the next calls. A reply often causes one, such as the
// release on a node that the quorum did not need, which then needs no other goroutine.
func (p *pipeliner) reopen(pl *pipeline) {
	p.mu.Lock()
	defer p.mu.Unlock()
	pl.size = 0
}

// exec sends the batches' commands. Errors are stored in the commands.
func (p *pipeliner) exec(ctx context.Context, pl *pipeline, batches []*scriptBatch) {
	p.execOnce(ctx, pl, batches)
	if p.borrowedPool != nil {
		p.resendToPrimary(ctx, pl, batches)
	}
}

// execOnce is one round trip of exec.
func (p *pipeliner) execOnce(ctx context.Context, pl *pipeline, batches []*scriptBatch) {
	if p.single != nil {
		p.single.exec(ctx, p, pl, batches)
		return
	}
	guard := p.guardFor(batches[0])
	if guard == nil {
		p.execPlain(ctx, pl, batches)
		return
	}

	checkIn := guard.queueCheckIn(ctx, p.pipeOf(pl))
	p.execPipe(ctx, pl, batches)
	guard.verifyCheckIn(checkIn, batches)
}

// execPlain is a round trip without a check-in.
func (p *pipeliner) execPlain(ctx context.Context, pl *pipeline, batches []*scriptBatch) {
	if len(batches) == 1 {
		_ = pl.client.Process(ctx, batches[0].cmd)
		return
	}
	p.execPipe(ctx, pl, batches)
}

func (p *pipeliner) pipeOf(pl *pipeline) redis.Pipeliner {
	if pl.pipe == nil {
		pl.pipe = pl.client.Pipeline()
	}
	return pl.pipe
}

// execPipe sends the batches behind what is in the pipeline already.
func (p *pipeliner) execPipe(ctx context.Context, pl *pipeline, batches []*scriptBatch) {
	pipe := p.pipeOf(pl)
	for _, b := range batches {
		_ = pipe.Process(ctx, b.cmd)
	}
	if _, err := pipe.Exec(ctx); err != nil {
		for _, b := range batches {
			// Each command has its own error, except where the connection
			// could not be set up: then go-redis tells only here.
			if b.cmd.Err() == nil && b.silent() {
				b.cmd.SetErr(err)
			}
		}
	}
}

// observe estimates the round trip of the link as the shortest time of a recent pipeline. Longer
// times include queueing on both sides, especially on a busy machine.
func (p *pipeliner) observe(start, end time.Time, answered bool) {
	took := end.Sub(start)
	p.mu.Lock()
	defer p.mu.Unlock()
	if start.After(p.newest.start) {
		p.newest = roundTrip{start: start, end: end, unanswered: !answered}
	}
	if !answered {
		return // a connection that is refused is no round trip
	}

	if end.Sub(p.since) > rttSpan {
		p.since = end
		p.before = p.lately
		p.lately = took
	}
	p.lately = min(p.lately, took)
	p.rtt = p.lately
	if p.before > 0 {
		p.rtt = min(p.rtt, p.before)
	}
}

type roundTrip struct {
	start, end time.Time
	unanswered bool
}

// isUnanswered reports whether the last pipeline got no reply, however long ago that was.
func (p *pipeliner) isUnanswered() bool {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.newest.unanswered
}

// isSlow reports whether the node has taken, or is taking, longer than limit. One
// connection that hangs does not count if a later pipeline returned in time.
func (p *pipeliner) isSlow(now time.Time, limit time.Duration) bool {
	p.mu.Lock()
	defer p.mu.Unlock()
	for _, pl := range p.inFlight {
		if now.Sub(pl.started) > limit && pl.started.After(p.newest.start) {
			return true
		}
	}
	return p.newest.end.Sub(p.newest.start) > limit && now.Sub(p.newest.end) < slowNodeSpan
}
