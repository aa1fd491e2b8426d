package inspect

import (
	"slices"
	"time"
)

// Rules are what locks are judged by. Config in package poll says what each means.
type Rules struct {
	Quorum                int
	Prefix                string
	StuckAfter, Tombstone time.Duration
	EventRing             int
	Earlier               func(id ID, token string, ends Expiry, used time.Time) (own, word time.Time)
}

// Case is one lock while it is judged. Every rule reads the case and nothing else.
type Case struct {
	*tracker
	id      ID
	track   *track
	ballots Ballots
	answers []Observation // what each ballot amounts to
	news    bool          // a node was asked since the last step
	verdict Verdict
	lock    *Lock // nil before it is filled in
}

// Ruling is a judged lock.
type Ruling struct {
	Lock *Lock
	// Due is when time alone may change the lock, zero for never. With AskFirst the nodes
	// must be asked before that is believed.
	Due      time.Time
	AskFirst bool
	// Disputed says that the nodes disagree in another way than before.
	Disputed bool
	// Passed says that the lock has been over for too long to be worth a row, and Over
	// that its key is gone too, so that nothing is left to remember.
	Passed, Over bool
}

// step judges one lock by what the nodes say, and moves its track on. A track is zero
// before its first step.
func (t *tracker) step(tr *track, id ID, ballots Ballots) Ruling {
	if tr.nodes == nil {
		tr.nodes = t.room.nodes.take(len(ballots))
	}
	c := &t.current
	*c = Case{tracker: t, id: id, track: tr, ballots: ballots, answers: slices.Grow(c.answers[:0], len(ballots))}
	for n, b := range ballots {
		c.answers = append(c.answers, b.observe())
		b.observed = &c.answers[n]
		tr.there = tr.there || b.sampled && b.observed.Reply != Free && b.sample.presence != absent
	}
	c.news = c.askedAnew()

	c.decide()   // verdict.go: who holds the lock
	c.events()   // events.go: what happened since the last step
	c.remember() // track.go: what the next step compares with
	c.fill()     // fill.go: the Lock, with its flags and findings

	cont, dispute := tr.contention(), ballots.dispute()
	r := Ruling{Lock: c.lock, Disputed: dispute != "" && dispute != cont.dispute}
	cont.dispute = dispute
	tr.contend(cont)
	if c.verdict.State != Expired || tr.there && t.now.Sub(tr.goneAt.time()) < t.Tombstone {
		r.Due, r.AskFirst = c.nextChange()
	} else {
		r.Passed, r.Over = true, !ballots.anyPresent()
	}
	return r
}
