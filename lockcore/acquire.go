package lockcore

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"time"

	"dlock/lockcore/node"
)

// TryAcquire makes one attempt to acquire a lock. It returns a *NotAcquiredError if another
// client holds the lock, or a *NoQuorumError if too few nodes replied.
func (l *Locker) TryAcquire(ctx context.Context, resource string, opts ...Option) (*Lock, error) {
	return l.Acquire(ctx, resource, append(opts[:len(opts):len(opts)], WithWait(0))...)
}

// Acquire acquires the lock on a resource. It waits until the wait limit is reached (see
// [WithWait]) or ctx is done, and then returns the error of the last attempt, joined with
// the cause of ctx if that is done. A later deadline of ctx does not extend the wait. ctx
// applies to the acquisition only: canceling it later does not release the lock.
func (l *Locker) Acquire(ctx context.Context, resource string, opts ...Option) (*Lock, error) {
	cfg := &l.cfg
	if len(opts) > 0 {
		changed := l.cfg.with(opts)
		cfg = &changed
	}
	asked := cfg.now()
	k, attempts, err := l.acquire(ctx, cfg, resource, asked)
	if len(cfg.observer) > 0 {
		cfg.observer.acquired(ctx, &l.reporter, Acquisition{Resource: resource, Waited: cfg.now().Sub(asked), Attempts: attempts, Err: err})
	}
	return k, err
}

// acquire is Acquire; it also tells how many tokens were used.
func (l *Locker) acquire(ctx context.Context, cfg *config, resource string, asked time.Time) (k *Lock, attempts int, err error) {
	if err := l.check(cfg, resource); err != nil {
		return nil, attempts, err
	}

	if cfg.wait > 0 {
		l.startSubscriptions()
	}
	limit := waitLimit{until: asked.Add(cfg.wait), length: cfg.wait + cfg.waitedBefore, inQuarantine: cfg.quarantineWait}
	queued, lead := asked, l.ticketLead()
	ticket := ticketAt(queued, lead)
	sequencers := make([]sequencer, len(l.voters))
	for i := range sequencers {
		sequencers[i].unordered = cfg.faults.noSequencer
	}
	token, values := newToken(ticket, cfg.owner).withListedNodes(len(l.voters)), valuesOf(ctx)
	least := int64(0)
	var last error
	var skip skipState
	var again revotes
	var withoutMarker bool
	for yields := 0; ; {
		// Checked here rather than in a select, which could pick another
		// ready case first.
		if err := context.Cause(ctx); err != nil {
			return nil, attempts, joined(last, err)
		}
		select {
		case <-l.closing:
			return nil, attempts, joined(last, ErrClosed)
		default:
		}
		attempts++
		att := l.newAttempt(cfg, resource, token, least, sequencers)
		att.skipState, att.entry.values, att.lead = skip, values, lead
		if withoutMarker {
			att.entry.terms.marker = ""
		}
		won, end, err := att.run(ctx, &limit, last)
		if end == held {
			return l.hold(ctx, att, won), attempts, nil
		}
		att.abandon()
		if end == unmarkedProbe {
			withoutMarker = true
			token = newToken(ticket, cfg.owner).withListedNodes(len(l.voters))
			continue
		}
		if pause, ok := again.pause(att, err, asked); ok {
			last = err
			_ = l.sleep(ctx, pause) // the top of the loop tells what cut it short
			token = newToken(ticket, cfg.owner).withListedNodes(len(l.voters))
			continue
		}
		if end == failed || cfg.wait == 0 {
			return nil, attempts, err
		}
		last = err
		least = max(least, att.highest()+1)
		var pause time.Duration
		skip = skipState{}
		switch end {
		case rejoin:
			// A waiter that reaches too few nodes must not stay first in
			// line on those few.
			pause = shortestPause + rand.N(longestPause)
		case yield:
			if yields > 0 {
				pause = pollPause(yields)
			}
			yields++
			skip = att.skipState
		}
		pause = min(pause, limit.until.Sub(cfg.now()))
		if pause > 0 {
			if err := l.sleep(ctx, pause); err != nil {
				return nil, attempts, joined(last, err)
			}
		}
		if cfg.now().After(limit.until) {
			return nil, attempts, l.atWaitLimit(last, limit)
		}
		if end == rejoin {
			queued = cfg.now()
		}
		if att.isMisplaced() {
			lead = l.ticketLead()
		}
		ticket = ticketAt(queued, lead)
		if !cfg.faults.reuseToken {
			token = newToken(ticket, cfg.owner).withListedNodes(len(l.voters))
		}
	}
}

// check says what is wrong with a request before anything is sent.
func (l *Locker) check(cfg *config, resource string) error {
	if cfg != &l.cfg { // which New has looked at
		if err := cfg.validate(); err != nil {
			return err
		}
		if cfg.prefix != l.cfg.prefix || cfg.durable != l.cfg.durable {
			return errors.New("lockcore: the prefix and durability apply to the whole Locker; pass these options to New")
		}
	}
	if err := checkResource(cfg.prefix, resource); err != nil {
		return fmt.Errorf("lockcore: %w", err)
	}
	if l.voters[0].Topology() == node.Cluster && !sharesSlot(Key(cfg.prefix, resource)) {
		return fmt.Errorf("lockcore: on a cluster a resource name with a '}' needs a hash tag, " +
			"such as {orders}:42, so that all of the lock's keys are on one shard")
	}
	return nil
}

// hold turns an attempt that won into a Lock and starts its watchdog.
func (l *Locker) hold(ctx context.Context, att *attempt, won lease) *Lock {
	k := l.newLock(ctx, att, won)
	// Nodes that were skipped are free, and no handover will fill them.
	k.fill.Store(att.missedAny())
	k.start()
	l.lists.noteGrant()
	k.followLateReplies()
	return k
}

type waitLimit struct {
	until        time.Time
	length       time.Duration // of the whole wait, as the caller has set it
	inQuarantine time.Duration // added once, if a quarantine prevents a quorum
}

// atWaitLimit returns the error of the last attempt as that of an acquisition whose wait is over.
// It changes a copy, since observers may still read the original.
func (l *Locker) atWaitLimit(last error, limit waitLimit) error {
	switch e := last.(type) {
	case *NotAcquiredError:
		final := *e
		final.waited, final.ownLock = limit.length, limit.length > 0 && l.handoffs.isRegistered(e.Holder)
		return &final
	case *NoQuorumError:
		final := *e
		final.waited = limit.length
		return &final
	}
	return last
}

// How long a waiter skips the nodes that the holder lacks, see skipGranted.
const (
	// shortSkip leaves a new holder the time to put its entry back.
	shortSkip = 2 * fillAfter
	// longSkipPolls is the number of polls in a long skip: some seconds in all.
	longSkipPolls = 8
)

// wakeReason is why waits.next returned.
type wakeReason int

const (
	eventArrived wakeReason = iota
	stepOver                // the time for answers, or the pause before asking again
	waitOver
	contextEnded
	lockerClosed
)

// waits holds the timers of an attempt. They are created on first use, because replies
// that arrive at once need none.
type waits struct {
	timers *timers
	until  time.Time     // when the wait is over
	first  time.Duration // of step, while there is none yet
	step   *time.Timer
	over   *time.Timer
}

// set has stepOver happen once, d from now.
func (w *waits) set(d time.Duration) {
	if w.step == nil {
		w.first = d
		return
	}
	w.step.Reset(d)
}

// next blocks until the attempt has something to do. It returns waitOver only if limited is set.
func (w *waits) next(ctx context.Context, att *attempt, limited bool) wakeReason {
	select {
	case <-att.box.signal:
		return eventArrived
	default:
	}
	if w.step == nil {
		w.step = w.timers.start(w.first)
	}
	var over <-chan time.Time
	if att.cfg.wait > 0 && limited {
		if w.over == nil {
			w.over = w.timers.start(w.until.Sub(att.cfg.now()))
		}
		over = w.over.C
	}
	select {
	case <-att.box.signal:
		return eventArrived
	case <-w.step.C:
		return stepOver
	case <-over:
		return waitOver
	case <-ctx.Done():
		return contextEnded
	case <-att.locker.closing:
		return lockerClosed
	}
}

func (w *waits) stop() {
	for _, t := range []*time.Timer{w.step, w.over} {
		if t != nil {
			w.timers.stop(t)
		}
	}
}

// Times of the safety net under the hand-over.
const (
	// shortestWindow is the least time for which a node keeps a waiter that
	// does not ask again. serve in common.lua derives a record's age from it.
	shortestWindow = time.Second
	pollPeriod     = 250 * time.Millisecond
	// longestPoll is well below the silence after which serve in common.lua skips a waiter.
	longestPoll = 2 * time.Second
	// verifyPeriod is how soon a waiter that was handed some nodes, but no
	// quorum, asks what became of the others.
	verifyPeriod = 8 * time.Millisecond
)

// nextPoll is how long to wait before asking again. Only the first waiter
// polls often. The others poll less often the further back they are, so
// that a thousand waiters cost a node no more than a few. A grant that is
// handed over counts from the last poll, so no pause is longer than about
// a third of the TTL, or than longestPoll.
func (a *attempt) nextPoll(s roundSummary, try int) time.Duration {
	period := min(pollPeriod+pollPeriod*time.Duration(s.ahead)/8, a.cfg.ttl/3, longestPoll)
	period = period*9/10 + rand.N(period/5+1)
	if s.queued < a.locker.quorum || s.foreign || len(s.uninitialized) > 0 {
		// No handover will come: we are not queued yet, or the holder uses
		// another library.
		period = min(period, pollPause(try))
	}
	if s.granted > 0 {
		// The other nodes may be handed to an older waiter, who then waits for us to yield.
		period = min(period, pollPause(a.splits))
		a.splits++
	}
	if s.ahead == 0 && s.foreign && s.holder != a.foreignHolder {
		// Clients that do not queue take turns, and some of them leave the lock free
		// for an instant only.
		period = min(period, pollPause(0))
		a.foreignHolder = s.holder
	}
	if a.isHandedAny() {
		period = min(period, verifyPeriod)
	}
	if left := a.shortSkipLeft(); left >= 0 {
		period = min(period, left)
	}
	if s.ahead == 0 && s.left >= 0 {
		period = min(period, s.left+time.Millisecond+rand.N(2*time.Millisecond))
	}
	return period
}

// Bounds of the pause between two polls when no handover is expected.
const (
	shortestPause = 10 * time.Millisecond
	longestPause  = 250 * time.Millisecond
)

// pollPause doubles from try to try, with jitter so that contenders who split
// the votes do not meet again.
func pollPause(try int) time.Duration {
	d := longestPause
	if try < 5 {
		d = min(longestPause, shortestPause<<try)
	}
	return d/2 + rand.N(d/2+1)
}

// worthRetrying reports whether nodes that were silent may answer a little
// later. A refusal that is about who we are or what the node is does not
// change by itself, and without a quorum of nodes that are open there is none to
// wait for.
func (a *attempt) worthRetrying(silent []NodeError) bool {
	shut, later := 0, len(silent) == 0
	for _, n := range silent {
		if isClientClosed(n.Err) {
			shut++
		}
		_, waits := n.Err.(*QuarantineError)
		later = later || waits || mayPass(n.Err)
	}
	return later && shut <= len(a.ballots)-a.locker.quorum
}

const mostRevotes = 8

// split reports whether the attempt was refused although no holder was seen on a quorum.
func (a *attempt) split(refusal error) bool {
	var taken *NotAcquiredError
	return errors.As(refusal, &taken) && a.refusedFor(taken.Holder) < a.locker.quorum
}

// leaseRecoveryWait is how long WithoutWait allows lease recovery to shorten a long
// quarantine.
const leaseRecoveryWait = roundLimit + leaseRecoveryPause + admissionPause

// revotes decides whether an acquisition of WithoutWait asks again.
type revotes struct {
	splits uint8
	stuck  bool     // the last attempt met a quarantine that could not end
	found  []string // what the nodes stored in the last attempt that a quarantine stopped
}

// pause returns how long to wait before the next attempt, or false if the refusal is final.
func (r *revotes) pause(att *attempt, refusal error, asked time.Time) (time.Duration, bool) {
	if att.cfg.revotes == 0 {
		return 0, false
	}
	if r.splits < att.cfg.revotes && att.split(refusal) {
		r.splits++
		return pollPause(int(r.splits) - 1), true
	}
	left, ok := quarantineLeft(refusal)
	longest := max(att.cfg.ttl, att.cfg.brief)
	waited := elapsed(asked, att.cfg.now())
	if !ok || waited > leaseRecoveryWait && waited+left > leaseRecoveryWait+longest+longest/100 {
		return 0, false
	}
	// One such attempt is not final: a witness may only have been slow, or be restarting.
	wasStuck := r.stuck
	r.stuck = lacksWitnesses(refusal)
	if r.stuck && wasStuck {
		return 0, false
	}
	// Other clients' attempts come and go. A value that stays may be the least hold of this
	// very tick, and to wait until it expires would run the job twice.
	before := r.found
	r.found = nil
	for i := range att.ballots {
		if b := &att.ballots[i]; !b.granted && b.vote.err == nil && b.vote.found != "" {
			if slices.Contains(before, b.vote.found) {
				return 0, false
			}
			r.found = append(r.found, b.vote.found)
		}
	}
	least := max(shortestPause, waited/100) // a node may await its admission for long
	if len(r.found) > 0 {
		least = longestPause
	}
	if r.stuck {
		least = admissionPause
	}
	return min(max(left, least), admissionPause), true
}

// awaitReplicas asks the nodes that granted how many replicas have it. WAIT
// concerns what was written before on the same connection, so it follows an
// extend in one pipeline.
func (l *Locker) awaitReplicas(ctx context.Context, att *attempt, nodes []int) int {
	answers := make(chan int, len(nodes)) // how many confirmed
	for _, i := range nodes {
		v := l.voters[i]
		l.background.Go(func() {
			ctx, cancel := context.WithTimeout(ctx, att.cfg.replicaWait+v.Timeout())
			defer cancel()
			e := att.entry
			server, err := v.ServerFor(ctx, e.keys[0])
			if err != nil {
				answers <- 0
				return
			}
			pipe := server.Client().Pipeline()
			extend := scriptBatch{calls: []*call{e.call(e.extend, att.fence, 0)}}
			extend.prepare(ctx, true)
			_ = pipe.Process(ctx, extend.cmd)
			// Less than the connection waits for an answer.
			limit := min(att.cfg.replicaWait, v.Timeout()*3/4)
			wait := pipe.Do(ctx, "WAIT", att.cfg.replicas, limit.Milliseconds())
			if _, err := pipe.Exec(ctx); err != nil {
				answers <- 0
				return
			}
			confirmed, _ := wait.Int()
			answers <- confirmed
		})
	}
	counts := make([]int, len(nodes))
	for i := range counts {
		counts[i] = <-answers
	}
	// The least of the quorum with the most is what the lock can count on.
	slices.Sort(counts)
	return counts[len(counts)-l.quorum]
}
