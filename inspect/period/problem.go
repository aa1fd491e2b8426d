package period

import (
	"cmp"
	"iter"
	"maps"
	"slices"
	"strings"
	"time"

	"dlock/inspect"
)

// MinDuration is longer than what a healthy system passes through, such as a race between two clients.
const MinDuration = 10 * time.Second

// Sighting is a lock that needs attention in one snapshot, or a whole leak.
type Sighting struct {
	// Lock is, for a leak, the one that has its alarm.
	Lock   *inspect.Lock
	Status inspect.Status
	// Group is the label under which the metrics count it, which may be that of all other groups.
	Group string
	// IsPastLimit says that it has passed a stated limit, for which the alert does not wait.
	IsPastLimit bool
	// Leak is the pattern that the locks of a leak share, and LeakSize their number. They are zero for other statuses.
	Leak     string
	LeakSize int
}

// Subject is what a problem is about. Statuses with the same subject continue one problem, as when waiters come and go.
type Subject uint8

// The subjects.
const (
	AboutHold Subject = iota
	AboutCopies
	AboutLoss // a holder may be running without its lock
	AboutLeak
)

// SubjectOf takes a status that is a problem.
func SubjectOf(s inspect.Status) Subject {
	switch s.Name {
	case inspect.StatusSplit, inspect.StatusPartial, inspect.StatusUnknown, inspect.StatusDegraded:
		return AboutCopies
	case inspect.StatusLost, inspect.StatusTwoHolders:
		return AboutLoss
	case inspect.StatusLeak:
		return AboutLeak
	}
	return AboutHold
}

type problemID struct {
	subject Subject
	name    string // the key, or the pattern of a leak, whose alarm passes from lock to lock
}

// Problem is one problem of a lock. The tracker updates it until it ends.
type Problem struct {
	Period
	Sighting // the latest
	Subject  Subject
	// IsEstablished says that it cannot be a passing state: it has lasted [MinDuration], or is certain from the start.
	IsEstablished bool
	// StatusSince is when it got its present status, and SeenAt the time of the latest sighting.
	StatusSince, SeenAt time.Time
	LargestLeak         int
	// After is the lock in the snapshot that has ended an established problem, or nil if that does not list it.
	After *inspect.Lock

	seenInPoll int
}

// FollowProblems takes the next snapshot with its problems. It calls seen with each of those, and returns the problems
// that have ended, by name.
func (t *Tracker) FollowProblems(s *inspect.Snapshot, sightings []Sighting, seen func(*Problem)) (ended []*Problem) {
	if t.problems == nil {
		t.problems = make(map[problemID]*Problem)
	}
	t.polls++
	for _, one := range sightings {
		seen(t.continueProblem(one, s.At))
	}
	return t.endProblems(s)
}

// Problems returns those that last, in no order. An outage or a worse status may be hiding some.
func (t *Tracker) Problems() iter.Seq[*Problem] { return maps.Values(t.problems) }

func (t *Tracker) continueProblem(seen Sighting, now time.Time) *Problem {
	id := problemID{SubjectOf(seen.Status), cmp.Or(seen.Leak, seen.Lock.ID.Key)}
	p := t.problems[id]
	if p == nil {
		p = &Problem{Subject: id.subject, From: now}
		t.problems[id] = p
	}
	if p.Status != seen.Status {
		p.StatusSince = now
	}
	p.Sighting = seen
	p.SeenAt = now
	p.seenInPoll = t.polls
	p.LargestLeak = max(p.LargestLeak, seen.LeakSize)
	isCertain := p.Subject == AboutLoss || p.IsPastLimit
	p.IsEstablished = p.IsEstablished || isCertain || now.Sub(p.From) >= MinDuration
	return p
}

// endProblems drops those that the snapshot lacks, unless it cannot show them.
func (t *Tracker) endProblems(s *inspect.Snapshot) (ended []*Problem) {
	end := func(id problemID, p *Problem) {
		delete(t.problems, id)
		p.To = s.At
		ended = append(ended, p)
	}
	var missing []problemID
	inOutage := !s.Quorum().CanRead()
	locks := make(map[string]*inspect.Lock)
	for id, p := range t.problems {
		switch {
		case p.seenInPoll == t.polls, !s.Scan.Covers(p.Lock):
		case !p.IsEstablished && !inOutage: // such problems pass all the time, and must not cost a search
			end(id, p)
		default:
			missing = append(missing, id)
			locks[p.Lock.ID.Key] = nil
		}
	}
	findLocks(s, locks)

	for _, id := range missing {
		p := t.problems[id]
		l := locks[p.Lock.ID.Key]
		if !p.mayContinue(l, inOutage) {
			p.After = l
			end(id, p)
		}
	}
	slices.SortFunc(ended, func(a, b *Problem) int {
		byName := strings.Compare(cmp.Or(a.Leak, a.Lock.ID.Key), cmp.Or(b.Leak, b.Lock.ID.Key))
		return cmp.Or(byName, cmp.Compare(a.Subject, b.Subject))
	})
	return ended
}

// findLocks fills in the locks of these keys.
func findLocks(s *inspect.Snapshot, byKey map[string]*inspect.Lock) {
	if len(byKey) == 0 {
		return
	}
	for _, l := range s.Locks {
		_, isWanted := byKey[l.ID.Key]
		if isWanted {
			byKey[l.ID.Key] = l
		}
	}
}

// mayContinue reports whether the problem may only be hidden, by an outage or a worse status. l is nil if it is not listed.
func (p *Problem) mayContinue(l *inspect.Lock, inOutage bool) bool {
	if l == nil {
		return inOutage
	}
	isUnread := l.Status().Name == inspect.StatusUnknown
	return isUnread || p.Subject == AboutLoss && l.Retaken() && l.Status().Problem()
}
