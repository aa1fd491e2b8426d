package record

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"dlock/inspect"
	"dlock/inspect/store"
)

// The slowest and the fastest that a Player plays.
const (
	MinSpeed = 0.25
	MaxSpeed = 60
)

// frameLeast is the shortest time between two snapshots that are emitted while
// playing: the screen shows no more, and each is put together from all locks.
const frameLeast = 100 * time.Millisecond

// growEvery is how often it is looked whether there is more of a recording.
const growEvery = 500 * time.Millisecond

// Position is where a Player stands: Moment is the time that is shown, From and
// To are the recording's ends, and Began is when it had begun if what was recorded
// before From is gone. Following says that the newest snapshot is shown, as they
// come; it counts as playing.
type Position struct {
	Moment, From, To   time.Time
	Began              time.Time
	Playing, Following bool
	Speed              float64
}

// Player shows a recording as a live inspection shows the present. It stands
// still at the beginning until it is told to play. Its methods are safe for
// concurrent use, return at once, and take effect with the next snapshot that
// Watch emits.
type Player struct {
	*clock
	rec   *Recording
	kick  chan struct{}
	again bool // the snapshot is to be emitted though it is the same; under mu
}

// Position tells where the player stands.
func (p *Player) Position() Position {
	p.mu.Lock()
	defer p.mu.Unlock()
	from, to := p.span()
	began, _ := p.rec.Gone()
	return Position{Moment: p.place(), From: from, To: to, Began: began, Playing: p.playing, Following: p.playing && p.follows, Speed: p.speed}
}

// place is the moment that is shown. It notices the end. p.mu is held.
func (p *Player) place() time.Time {
	if !p.playing {
		return p.moment
	}
	_, to := p.span()
	if p.follows {
		return to
	}
	at := p.moment.Add(time.Duration(float64(p.now().Sub(p.since)) * p.speed))
	if !at.Before(to) {
		p.moment, p.playing = to, false
		return to
	}
	return at
}

// settle fixes the moment, so that speed and direction can change. p.mu is held.
func (p *Player) settle() {
	p.moment = p.place()
	p.since = p.now()
}

func (p *Player) change(do func()) {
	p.mu.Lock()
	p.settle()
	p.follows = false
	do()
	p.mu.Unlock()
	for _, one := range p.players {
		store.Signal(one.kick)
	}
}

// Play goes on, or begins again at the start when the end is reached.
func (p *Player) Play() {
	p.change(func() {
		from, to := p.span()
		if !p.moment.Before(to) {
			p.moment = from
		}
		p.playing = from.Before(to)
	})
}

// Follow shows the newest snapshot, and those that are recorded from now on, until
// it is told to do anything else.
func (p *Player) Follow() { p.change(func() { p.playing, p.follows = true, true }) }

// Pause stands still.
func (p *Player) Pause() { p.change(func() { p.playing = false }) }

// Step moves by so many snapshots, back for a negative number, and stands still
// there.
func (p *Player) Step(n int) {
	p.change(func() {
		p.playing = false
		if len(p.players) > 1 {
			for step := cmp.Compare(n, 0); n != 0 && p.stopAt(p.nearest(p.moment, step, neighbour)); {
				n -= step
			}
			return
		}
		at := p.rec.Index(p.moment)
		if n < 0 && p.moment.After(p.rec.Time(at)) {
			n++ // back to the one that is shown, when it was new
		}
		p.moment = p.rec.Time(min(max(at+n, 0), p.rec.Len()-1))
	})
}

// Speed sets how fast time goes by, from MinSpeed to MaxSpeed; what is outside is
// the nearer of them.
func (p *Player) Speed(factor float64) {
	p.change(func() { p.speed = min(max(factor, MinSpeed), MaxSpeed) })
}

// JumpTo moves to a moment, or to the nearer end for one outside.
func (p *Player) JumpTo(at time.Time) {
	p.change(func() {
		from, to := p.span()
		switch {
		case at.Before(from):
			at = from
		case at.After(to):
			at = to
		}
		p.moment = at
	})
}

// ToEvent moves to the nearest snapshot that has a new event, later with a step of
// 1 and earlier with -1, and stands still there. It reports whether there is one.
func (p *Player) ToEvent(step int) bool { return p.find(step, (*Recording).FindEvent) }

// ToFinding does the same for a new finding, of a lock or about nodes.
func (p *Player) ToFinding(step int) bool { return p.find(step, (*Recording).FindFinding) }

func (p *Player) find(step int, find finder) (found bool) {
	p.change(func() { found = p.stopAt(p.nearest(p.moment, step, find)) })
	return found
}

// stopAt stands still at a moment, if one was found. p.mu is held.
func (p *Player) stopAt(at time.Time, found bool) bool {
	if found {
		p.moment, p.playing = at, false
	}
	return found
}

// Watch emits the snapshot of the moment at once, and each time another one is to
// be shown, until ctx ends.
func (p *Player) Watch(ctx context.Context, emit func(inspect.Snapshot)) error {
	shown := notYet - 1
	timer, grow := time.NewTimer(0), time.NewTicker(growEvery)
	defer timer.Stop()
	defer grow.Stop()
	for {
		p.mu.Lock()
		at, again := p.place(), p.again
		p.again = false
		p.mu.Unlock()
		if n := p.index(at); n != shown || again {
			s, err := p.snapshot(n)
			if err != nil {
				return fmt.Errorf("the recording cannot be read: %w", err)
			}
			shown = n
			emit(s)
		}
		timer.Stop()
		if wait, ok := p.untilNext(shown); ok {
			timer.Reset(wait)
		}
		select {
		case <-ctx.Done():
			return ctx.Err()
		case <-p.kick:
		case <-timer.C:
		case <-grow.C:
			p.rec.Grow()
		}
	}
}

// untilNext is how long what is shown stays; ok is false while nothing moves.
func (p *Player) untilNext(shown int) (wait time.Duration, ok bool) {
	p.mu.Lock()
	defer p.mu.Unlock()
	at := p.place()
	if !p.playing || shown+1 >= p.rec.Len() {
		return 0, false
	}
	left := float64(p.rec.Time(shown+1).Sub(at)) / p.speed
	return max(time.Duration(left)+time.Millisecond, frameLeast), true
}

// Refresh emits the snapshot of the moment again.
func (p *Player) Refresh() {
	p.mu.Lock()
	p.again = true
	p.mu.Unlock()
	store.Signal(p.kick)
}

// SetInterval does nothing: a recording has its own.
func (p *Player) SetInterval(time.Duration) {}

// SetVisible does nothing: all locks are there.
func (p *Player) SetVisible([]string) {}

// Get returns the snapshot of the moment with these locks only. A key that is
// not in it is left out.
func (p *Player) Get(_ context.Context, keys ...string) (inspect.Snapshot, error) {
	s, err := p.snapshot(p.index(p.Position().Moment))
	return Only(s, keys), err
}

// Only leaves those locks of a snapshot that have one of the keys.
func Only(s inspect.Snapshot, keys []string) inspect.Snapshot {
	isWanted := make(map[string]bool, len(keys))
	for _, key := range keys {
		isWanted[key] = true
	}
	s.Locks = slices.DeleteFunc(slices.Clone(s.Locks), func(l *inspect.Lock) bool { return !isWanted[l.ID.Key] })
	return s
}

// ErrPast is why nothing can be released.
var ErrPast = errors.New("this is a recording: it is not live")

// Execute refuses: there is nobody to send anything to.
func (p *Player) Execute(_ context.Context, plan inspect.Plan, dryRun bool) inspect.Result {
	r := inspect.Result{Plan: plan, DryRun: dryRun, Outcome: inspect.OutRefused, At: p.now()}
	for _, s := range plan.Steps {
		r.Nodes = append(r.Nodes, inspect.NodeOutcome{Node: s.Node, Key: s.Key, Outcome: inspect.OutRefused, Detail: ErrPast.Error(), Expiry: s.Expiry})
	}
	return r
}
