package metrics

import (
	"iter"
	"time"

	"dlock/inspect"
	"dlock/inspect/internal/lockcache"
)

// states are those that are counted: a lock that has expired is none.
var states = [...]inspect.State{inspect.Held, inspect.Split, inspect.Partial, inspect.Unknown}

var flags = [...]inspect.Flag{inspect.NoExpiry, inspect.Stuck, inspect.Expiring, inspect.Degraded, inspect.Leftover}

// tally is what the locks of one Snapshot add up to.
type tally struct {
	groups   map[string]*groupTally
	findings map[finding]int
	problems map[problem]int
	leaks    leaks
	leaked   map[string]int // by group
	// urgencies has the worst problem of each group that has one, even if it counts as "other".
	urgencies map[string]int
	// unreadSuspects has the last groupTally.suspect of the groups that are missing during a stall.
	unreadSuspects map[string]int
	// stated has the statements by glob, and statedProblems those of the problems for which a statement has the alert.
	stated         map[string]*statedTally
	statedProblems map[problem]int
}

type problem struct {
	group  string
	status inspect.Status
}

type groupTally struct {
	states  [len(states)]int
	flags   [len(flags)]int
	waiters inspect.Maybe[int]           // in sum, known where any lock tells
	oldest  inspect.Maybe[time.Duration] // hold

	blocking, silent, suspect, muted int
}

// finding is what is counted together.
type finding struct {
	id       string
	severity inspect.Severity
	about    string // "lock" or "node"
}

// count adds up a Snapshot from locks that each stand for n locks. Only groups that have a lock
// are in the tally.
func count(s *inspect.Snapshot, locks iter.Seq2[*inspect.Lock, int], groupOf func(name string) string) tally {
	t := tally{groups: make(map[string]*groupTally), findings: make(map[finding]int), problems: make(map[problem]int), urgencies: make(map[string]int)}
	leaking := make(leaks)
	for _, f := range s.Findings {
		t.findings[finding{f.ID, f.Severity, "node"}]++
	}
	for l, n := range locks {
		if !s.Watched(l) {
			if l.State != inspect.Expired {
				t.findings[finding{string(inspect.Perhaps), inspect.Low, "lock"}] += n
			}
			continue
		}
		for _, f := range l.Findings {
			t.findings[finding{f.ID, f.Severity, "lock"}] += n
		}
		status := l.Status()
		if status.Problem() {
			t.problems[problem{groupOf(resource(l.ID.Key)), status}] += n
			own := GroupOf(l.ID.Key)
			t.urgencies[own] = min(t.urgencyOf(own), urgency(status))
		}
		if pattern := leakOf(s, l); pattern != "" {
			k := leaking[pattern]
			k.size += n
			if status.Name == inspect.StatusLeak {
				k.group = groupOf(resource(l.ID.Key))
			}
			leaking[pattern] = k
		}
		if l.State == inspect.Expired {
			continue
		}
		name := groupOf(resource(l.ID.Key))
		g := t.groups[name]
		if g == nil {
			g = &groupTally{}
			t.groups[name] = g
		}
		g.add(l, n, s.At)
	}
	t.leaks = leaking
	t.leaked = leaking.byGroup()
	return t
}

// class is what count makes of one lock, apart from its age.
type class struct {
	watched, expired   bool
	findings, group    string
	problemGroup, leak string // which tell locks in "other" apart
	status             inspect.Status
	problem            inspect.Status // see [inspect.Lock.Alarm]
	sums               groupTally
}

func classOf(s *inspect.Snapshot, l *inspect.Lock, groupOf func(name string) string) class {
	c := class{watched: s.Watched(l), expired: l.State == inspect.Expired}
	if !c.watched {
		return c
	}
	for _, f := range l.Findings {
		c.findings += f.ID + "\x00" + string(f.Severity) + "\x00"
	}
	if c.status = l.Status(); !c.expired || c.status.Problem() {
		c.group = groupOf(resource(l.ID.Key))
	}
	if c.status.Problem() {
		c.problemGroup = GroupOf(l.ID.Key)
	}
	c.leak = leakOf(s, l)
	c.problem = l.Alarm(s.At)
	if !c.expired {
		c.sums.add(l, 1, s.At)
		c.sums.oldest.Value = 0
	}
	return c
}

func (g *groupTally) add(l *inspect.Lock, n int, now time.Time) {
	if l.State == inspect.Held && lockcache.Overdue(l, now) {
		return // it has probably expired
	}
	if l.Muted {
		g.muted += n
	}
	for i, state := range states {
		if l.Is(string(state), now) {
			g.states[i] += n
		}
	}
	for i, flag := range flags {
		if l.Is(string(flag), now) {
			g.flags[i] += n
		}
	}
	byDesign := l.Habits.Endless && l.State == inspect.Held && !l.Has(inspect.Stuck) && !l.Demand().Certain()
	if l.Has(inspect.NoExpiry) && !byDesign && l.Status().Problem() {
		g.suspect += n
	}
	if l.Blocking() {
		g.blocking += n
	}
	if l.Is(inspect.WordSilent, now) {
		g.silent += n
	}
	if l.Waiters.Known {
		g.waiters = inspect.Known(g.waiters.Value + n*l.Waiters.Value)
	}
	if l.State == inspect.Held && !l.HeldSince.IsZero() {
		g.oldest = inspect.Known(max(g.oldest.Value, now.Sub(l.HeldSince)))
	}
}
