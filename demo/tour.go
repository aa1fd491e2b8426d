package demo

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"time"

	"dlock/demo/lab"
	"dlock/lockcore"
)

const (
	// tourNodes is how many nodes the tour has.
	tourNodes = 5
	// shortLease, and the pace on top, is a lease that is waited out. longLease
	// outlasts its step.
	shortLease = time.Second
	longLease  = time.Minute
	// tourTries is how often a step is begun on a machine that is too busy for it.
	tourTries = 3
	// tourPatience bounds each try. Only what hangs reaches it.
	tourPatience = time.Minute
)

// Step is one stop of the tour: something that is done on real nodes, and
// checked.
type Step struct {
	Name  string // one word, for links and tests
	Title string
	// Text says in a sentence or two what is going to be seen.
	Text string

	// main is the moment in which the title is true, counted from 0.
	main int
	// oneServer says that the step keeps its lock on the first node alone.
	oneServer bool
	// do reports line by line what it saw, and sets the stage's error if that differs from Text.
	// It is a pointer so that steps can be compared.
	do *func(*stage)
}

func (s Step) nodeCount() int {
	if s.oneServer {
		return 1
	}
	return tourNodes
}

// Seen is how a step went.
type Seen struct {
	// Step counts from 0, Of is how many there are.
	Step, Of    int
	Title, Text string
	// Lines are what was seen, a sentence each.
	Lines []string
	// Moments has, for each line, how things stood when the line was said.
	Moments []Moment
	// Main is the line in which the title is true, counted from 0.
	Main int
}

// TourConfig says how a tour goes. The zero value is usable.
type TourConfig struct {
	// Kind of the nodes; "" is [lab.Embedded], which needs nothing installed.
	Kind lab.Kind
	// Seed alone decides which nodes are killed.
	Seed uint64
	// Pace is for how long what was seen stays as it is, so that people can
	// look at the nodes meanwhile. 0 is not at all.
	Pace time.Duration
}

// TourStatus is the tour at a moment. It is a copy and safe to keep.
type TourStatus struct {
	// Seen is what has been seen of the present step so far.
	Seen
	// Running says that the step is being done; Err is why what its text
	// says was not to be seen, nil if it was.
	Running bool
	Err     error
	Nodes   []lab.Status
}

// Tour is a guided tour of what a lock does and does not do, on nodes
// of its own. Every step sets up what it needs, so that they can be
// gone through in any order and as often as one likes. It is safe for
// concurrent use; steps are done one at a time.
type Tour struct {
	config TourConfig
	lab    *lab.Lab

	mu sync.Mutex // held while a step is done
	// stage is that of the last step. It stays until the next, so that watchdogs go on.
	stage *stage

	telling sync.Mutex
	status  TourStatus // without the nodes
}

// StartTour starts the nodes of a tour; ctx bounds the start only. Close it
// when done.
func StartTour(ctx context.Context, c TourConfig) (*Tour, error) {
	l, err := lab.Start(ctx, lab.Config{Nodes: tourNodes, Kind: c.Kind})
	if err != nil {
		return nil, err
	}
	return &Tour{config: c, lab: l, status: TourStatus{Seen: seenOf(0)}}, nil
}

// Close stops the nodes.
func (t *Tour) Close() error {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.clearStage()
	return t.lab.Close()
}

// clearStage releases no lock: the nodes stay as the step left them, to be looked at.
func (t *Tour) clearStage() {
	if t.stage != nil {
		t.stage.unfollow()
		_ = t.stage.close() // it has only connections
		t.stage = nil
	}
}

// URLs are the addresses of the tour's nodes, for whoever wants to look.
func (t *Tour) URLs() []string { return t.lab.URLs() }

// LockURLs are the nodes on which the present step keeps its locks. Among all five, a lock on one
// server would seem to lack a quorum.
func (t *Tour) LockURLs() []string {
	t.telling.Lock()
	defer t.telling.Unlock()
	return t.URLs()[:Steps[t.status.Step].nodeCount()]
}

// Status tells how far the tour is. It does not wait for the step.
func (t *Tour) Status() TourStatus {
	t.telling.Lock()
	defer t.telling.Unlock()
	s := t.status
	s.Lines, s.Nodes = slices.Clone(s.Lines), t.lab.Status()
	s.Moments = slices.Clone(s.Moments)
	for i := range s.Moments {
		m := &s.Moments[i]
		m.Votes, m.Roles = slices.Clone(m.Votes), slices.Clone(m.Roles)
		if m.Acquisition != nil {
			a := *m.Acquisition
			a.Requests, a.Releases, m.Acquisition = slices.Clone(a.Requests), slices.Clone(a.Releases), &a
		}
	}
	return s
}

func (t *Tour) tell(change func(*TourStatus)) {
	t.telling.Lock()
	defer t.telling.Unlock()
	change(&t.status)
}

func seenOf(step int) Seen {
	return Seen{Step: step, Of: len(Steps), Title: Steps[step].Title, Text: Steps[step].Text, Main: Steps[step].main}
}

// Do does the step of a number, from 0 to the number of [Steps] less one. The
// end of ctx leaves it. Another error means that what the text says was not to
// be seen; what was is returned with it.
func (t *Tour) Do(ctx context.Context, step int) (Seen, error) {
	if step < 0 || step >= len(Steps) {
		return Seen{}, fmt.Errorf("the tour has steps 1 to %d, not %d", len(Steps), step+1)
	}
	t.mu.Lock()
	defer t.mu.Unlock()
	var err error
	for try := range tourTries {
		err = t.play(ctx, step, (shortLease+t.config.Pace)<<try)
		if ctx.Err() != nil || !tooBusy(err) {
			break
		}
	}
	if err != nil {
		err = fmt.Errorf("tour step %d (%s): %w", step+1, Steps[step].Name, err)
	}
	t.tell(func(s *TourStatus) { s.Running, s.Err = false, err })
	return t.Status().Seen, err
}

// play does a step from its beginning.
func (t *Tour) play(ctx context.Context, step int, lease time.Duration) error {
	t.clearStage()
	t.tell(func(s *TourStatus) { *s = TourStatus{Seen: seenOf(step), Running: true} })
	ctx, cancel := context.WithTimeout(ctx, tourPatience)
	defer cancel()
	t.stage = t.raise(ctx, step, lease)
	if t.stage.err == nil {
		(*Steps[step].do)(t.stage)
	}
	return t.stage.err
}

// tooBusy reports whether a step may have failed because its lease was over
// before the machine got round to it. A longer lease helps then.
func tooBusy(err error) bool {
	return errors.Is(err, errTooSlow) || errors.Is(err, lockcore.ErrNotAcquired) || errors.Is(err, lockcore.ErrLost) ||
		errors.Is(err, lockcore.ErrNoQuorum) || errors.Is(err, lockcore.ErrExpiredDuringAcquire)
}
