package demoview

import (
	"slices"
	"time"

	"dlock/demo"
	"dlock/demo/lab"
	"dlock/inspect"
	"dlock/ui/text"
	"dlock/ui/tui/draw"
	"dlock/ui/tui/internal/fn"
	"dlock/ui/tui/internal/screen"
	"dlock/ui/words"
)

// StuckGuide leads from a stuck lock to its release, in a few lines below the demo or the inspector's views.
type StuckGuide struct {
	Status *demo.Status
	// Lock is the stuck hold as the inspector has it, or nil. The inspector flags it at the age StuckAfter.
	Lock       *inspect.Lock
	StuckAfter time.Duration
	// OnDemo says that the demo's own view is shown, and Selected that X would release this lock.
	OnDemo, Selected, ReadOnly bool
}

// Lines draws the guide in at most h lines, and at least one.
func (g StuckGuide) Lines(sc *screen.Context, h int) []string {
	w := sc.Layout.Width
	paragraph := func(st draw.Style, s text.Safe) []string { return draw.Hanging(draw.NewLine(w), 1, st, s) }
	fact, step, brief := g.sentences(w - 1)
	lines := slices.Concat(paragraph(sc.Plain, fact), paragraph(sc.Key, step))
	whole := fact + " " + step
	if !g.Status.Stuck.Ended.IsZero() {
		lines = append(lines, paragraph(sc.Plain, g.closing())...)
		whole = screen.FirstWithin(w-3, step+" "+g.closing(), g.closing())
	}
	if len(lines) > h {
		return []string{sc.MessageLine(sc.Key, screen.FirstWithin(w-3, whole, brief))}
	}

	if g.Status.Stuck.Held() {
		commands := g.secondTerminal(sc)
		if len(lines)+len(commands) <= h {
			lines = append(lines, commands...)
		}
	}
	if len(lines) < h {
		remark := fn.OnlyIf(g.Status.Stuck.Active(), "the demo uses --stuck-after "+words.Interval(g.StuckAfter))
		lines = slices.Insert(lines, 0, sc.Rule(w, "Demo: a stuck lock", remark))
	}
	return lines
}

// sentences say what has happened and what follows, if possible in w cells each. brief fits the narrowest screen.
func (g StuckGuide) sentences(w int) (fact, step, brief text.Safe) {
	s := g.Status.Stuck
	worker := words.Name(s.Worker)
	ttl := text.Duration(s.TTL)
	if s.Since.IsZero() {
		if s.Worker == demo.Holder {
			worker = "A worker"
		}
		const wait = "Wait for a worker to crash with its lock."
		return worker + " is about to acquire a lock with a TTL of " + ttl + ".", wait, wait
	}

	if !s.Held() {
		return g.outcome(), g.lesson(), "Lock gone; " + worker + " restarts." + fn.OnlyIf(!g.OnDemo, " Press 4.")
	}

	lock := words.Name(s.Resource)
	waiting := g.waiting()
	fact = screen.FirstWithin(w,
		worker+" crashed while holding "+lock+", which has a TTL of "+ttl+". "+
			words.Plural(waiting, "worker is", "workers are")+" waiting for it.",
		worker+" crashed holding "+lock+" (TTL "+ttl+"); "+words.Number(waiting)+" waiting.",
		worker+" crashed holding "+lock+".")
	step, brief = g.nextStep()
	return fact, screen.FirstWithin(w, step, brief), brief
}

func (g StuckGuide) nextStep() (step, brief text.Safe) {
	action := text.Safe("Press X to release it.")
	switch {
	case g.ReadOnly:
		action = "Read-only: press H to heal it."
	case !g.Selected:
		action = "Select it; X releases it."
	}

	switch {
	case g.lacksQuorum():
		return "No quorum, so it cannot be released. Press F to restart or resume the nodes.",
			"No quorum. Press F to restore the nodes."
	case g.OnDemo:
		return "Press 1 to see it as dlock shows your own locks. " + action, "A lock is stuck. " + action
	case g.Lock == nil || !g.Lock.Has(inspect.Stuck):
		after := words.Interval(g.StuckAfter)
		return "dlock cannot see the crash, so wait: in this demo it flags a hold after " + after + ".",
			"Holder crashed. dlock flags a hold after " + after + "."
	case g.Lock.Status() == inspect.Status{Name: inspect.StatusBlocking}:
		return "It is BLOCKING. Only the demo knows its holder is dead. " + action, "It is BLOCKING. " + action
	case g.waiting() == 0:
		return "It is stuck, and will block the next worker. " + action, "It is stuck. " + action
	}
	return "It is stuck. Only the demo knows its holder is dead. " + action, "It is stuck. " + action
}

// lacksQuorum reports whether too few nodes are up for a release. A partition affects only the workers.
func (g StuckGuide) lacksQuorum() bool {
	voters := g.Status.Voters()
	up := slices.DeleteFunc(slices.Clone(voters), func(n lab.Status) bool { return n.State != lab.Up })
	return len(up) <= len(voters)/2
}

// lesson is what the way in which the lock ended means for real locks.
func (g StuckGuide) lesson() text.Safe {
	switch s := g.Status.Stuck; {
	case s.Expired:
		return "Without a release, a dead holder keeps its lock for the whole TTL."
	case s.Lost:
		return "A fault deleted it, not a release. A running holder would have lost it too."
	}
	return "A release does not stop the holder, so always check first that it is dead."
}

// RestartNote explains why the dead worker's name appears again after its lock has ended.
func RestartNote(s demo.StuckLock) text.Safe {
	return words.Name(s.Worker) + " was dead, and restarts as a new process."
}

func (g StuckGuide) closing() text.Safe {
	return RestartNote(g.Status.Stuck) + fn.OnlyIf(!g.OnDemo, " Press 4 for the demo.")
}

// waiting counts the workers that wait because of the stuck lock. Those that came after its end do not.
func (g StuckGuide) waiting() (n int) {
	s := g.Status.Stuck
	for _, w := range g.Status.Workers {
		cameInTime := s.Held() || w.Since.Before(s.Ended)
		if w.State == demo.Waiting && w.Resource == s.Resource && cameInTime {
			n++
		}
	}
	return n
}

func (g StuckGuide) outcome() text.Safe {
	s := g.Status.Stuck
	ended := words.Name(s.Worker) + "'s lock was removed"
	if s.Expired {
		ended = words.Name(s.Worker) + "'s lock expired"
	} else if s.Lost {
		ended = words.Name(s.Worker) + "'s lock was lost"
	}
	ended += fn.OnlyIf(s.Next != "", " and "+words.Name(s.Next)+" was next")
	switch left := g.waiting(); {
	case s.Queued == 0:
		return ended + "; no worker was waiting."
	case left == 0:
		return ended + "; the old queue has drained." // the table may show newer waiters
	default:
		return ended + "; " + words.Number(left) + " of " + words.Number(s.Queued) + " still queued."
	}
}

// secondTerminal has the commands for the runbook. Lines break only inside the quotes or between
// commands, so that they can be pasted into a shell.
func (g StuckGuide) secondTerminal(sc *screen.Context) (lines []string) {
	var parts []text.Safe
	for _, n := range g.Status.Voters() {
		parts = append(parts, text.Clean(n.Addr))
	}
	if len(parts) == 0 {
		return nil
	}
	parts[0] = "export DLOCK_NODES='" + parts[0]
	parts[len(parts)-1] += "' DLOCK_STUCK_AFTER=" + words.Interval(g.StuckAfter) + ";"
	parts = append(parts, "dlock why")

	ln := draw.NewLine(sc.Layout.Width).Add(sc.Dim, " In a second terminal:")
	for _, part := range parts {
		if text.Width(part) >= ln.Room() {
			lines = append(lines, ln.String())
			ln = draw.NewLine(sc.Layout.Width)
		}
		ln.Add(sc.Plain, " "+part)
	}
	return append(lines, ln.String())
}

// NoStuckLock is why no lock can get stuck in the present mode, or "".
func (v *View) NoStuckLock() text.Safe {
	return fn.OnlyIf(!v.Latest.Mode.CanGetStuck(), "needs dlock's own lock; press "+modeKeys(demo.Redlock)+" first")
}

// isStuckVisit reports whether the worker's death in this visit has left the stuck lock.
func (m *demoStatus) isStuckVisit(x *demo.Visit) bool {
	s := &m.Stuck
	isInTime := !x.From.Before(s.Since) && (s.Held() || x.From.Before(s.Ended))
	return x.Died && x.Worker == s.Worker && x.Resource == s.Resource && isInTime
}

// withStuckVisit restores the stuck lock's visit, which the demo forgets long before the lock ends.
func (m *demoStatus) withStuckVisit(visits []*demo.Visit) []*demo.Visit {
	s := &m.Stuck
	if slices.ContainsFunc(visits, m.isStuckVisit) {
		return visits
	}
	return append(visits, &demo.Visit{Worker: s.Worker, Resource: s.Resource, From: s.Since, To: s.Since, Died: true})
}
