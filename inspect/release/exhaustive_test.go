package release

import (
	"cmp"
	"fmt"
	"slices"
	"testing"
	"time"

	"dlock/inspect"
	"dlock/inspect/judge"
)

// modelLock is a lock on a server, and what a front end keeps of it.
type modelLock struct {
	stored
	hold    Hold
	open    bool // it can be confirmed
	changed bool // its hold is no longer the one that was shown
	// written says that the server has seen a write since the guard began.
	written bool
}

// model is a front end with three locks, on a server that guards each key. Copying it forks a history.
type model struct {
	locks   [3]modelLock
	now     time.Time
	deleted int
}

// write lets a lock change hands, or else be renewed.
func (m *model) write(i int, handover bool) {
	l := &m.locks[i]
	if l.token == "" {
		return
	}
	if handover && l.token == unique {
		l.token = otherUnique
	}
	if !l.expires.IsZero() {
		l.expires = m.now.Add(2 * time.Hour)
	}
	l.changed, l.written = true, true
}

func (m *model) openLocks() (open []*modelLock) {
	for i := range m.locks {
		if m.locks[i].open {
			open = append(open, &m.locks[i])
		}
	}
	return open
}

func (m *model) read() {
	for _, l := range m.openLocks() {
		l.open = l.hold.Read(l.read(m.now), l.hold.Shown.Token) == nil
	}
}

func (m *model) poll() {
	for _, l := range m.openLocks() {
		l.open = l.hold.Polled(l.read(m.now), true) == nil
	}
}

// confirm answers the next question with yes. It returns the invariant that was broken, or "".
func (m *model) confirm() (broken string) {
	asked, _ := Next(m.openLocks(), func(l *modelLock) *Hold { return &l.hold })
	var holds []*Hold
	for _, l := range asked {
		holds = append(holds, &l.hold)
		if l.hold.MayBeInUse() != asked[0].hold.MayBeInUse() {
			return "one question covers unchanged holds and holds that may be in use"
		}
	}
	plans := Confirm(holds)
	stopsList := slices.ContainsFunc(m.locks[:], func(l modelLock) bool {
		return l.written && slices.ContainsFunc(plans, func(p inspect.Plan) bool {
			return p.Guard != nil && p.Guard.States[judge.NodeKey{Node: "n1", Key: l.key}] == judge.Watching
		})
	})
	for i, p := range plans {
		broken = cmp.Or(broken, m.send(asked[i], p, stopsList))
	}
	return broken
}

// send does what the inspector and the server do with a plan.
func (m *model) send(l *modelLock, p inspect.Plan, stopsList bool) (broken string) {
	c, warned := l.hold.Conditions, l.hold.MayBeInUse()
	change := p.ChangeIn(l.read(m.now))
	switch {
	case p.Token != l.hold.Shown.Token:
		return "the plan is for a token that was not shown"
	case !warned && (p.Guard == nil || !p.ComparesHold()):
		return "the plan compares less, although the question named no change"
	case c.NoExpiry && !p.NoExpiry:
		return "the plan has lost a condition"
	case p.Token != l.token:
		l.open = false
		return ""
	case change != inspect.ChangeNone:
	case p.Guard != nil && l.written:
		change = inspect.ChangeWritten
	case p.Guard != nil && stopsList:
		change = inspect.ChangeHeldBack
	}
	if change != inspect.ChangeNone {
		l.open = l.hold.Reopen(stoppedBy(p, change), true)
		return ""
	}
	l.token, l.open = "", false
	m.deleted++
	switch {
	case l.changed && !warned:
		return "a changed hold was deleted without a warning"
	case l.changed && c != Conditions{List: true}:
		return "a confirmation has overruled a condition"
	}
	return ""
}

func TestInvariantsOnAllShortSequencesOverThreeLocks(t *testing.T) {
	const depth = 4
	type event struct {
		name string
		do   func(*model)
	}
	events := []event{{"read", (*model).read}, {"poll", (*model).poll}, {"confirm", nil}}
	for i := range 3 {
		events = append(events, event{fmt.Sprint("handover of ", i), func(m *model) { m.write(i, true) }})
	}
	events = append(events, event{"renewal of 0", func(m *model) { m.write(0, false) }})
	var explore func(m model, path []string)
	explore = func(m model, path []string) {
		if len(path) == depth {
			// Whatever has happened, confirmations free the unchanged locks and come to an end.
			for n := 0; len(m.openLocks()) > 0; n++ {
				broken := m.confirm()
				if broken != "" || n > 4 {
					t.Fatalf("%+v, %q and %d confirmations: %s", m.locks[0].hold.Conditions, path, n+1, cmp.Or(broken, "the questions do not end"))
				}
			}
			if slices.ContainsFunc(m.locks[:], func(l modelLock) bool { return !l.changed && l.token != "" }) {
				t.Fatalf("%q: an unchanged lock is left", path)
			}
			return
		}
		for _, e := range events {
			next, broken := m, ""
			next.now = next.now.Add(2 * time.Second)
			if e.do != nil {
				e.do(&next)
			} else {
				broken = next.confirm()
			}
			if broken != "" {
				t.Fatalf("%+v, %q, %s: %s", m.locks[0].hold.Conditions, path, e.name, broken)
			}
			explore(next, append(slices.Clip(path), e.name))
		}
	}
	for _, c := range []Conditions{{}, {HeldFor: time.Minute}, {HolderGone: true}, {NoExpiry: true}} {
		c.List = true
		expires := start.Add(time.Hour)
		if c.NoExpiry {
			expires = time.Time{}
		}
		m, guard := model{now: start}, guardOf(judge.Watching, "a", "b", "c")
		for i, s := range []stored{{key: "a", token: unique, expires: expires}, {key: "b", token: constant, expires: expires}, {key: "c", token: constant}} {
			m.locks[i] = modelLock{stored: s, hold: *shownHold(t, c, guard, s), open: true}
		}
		explore(m, nil)
	}
}
