package exported

import (
	"cmp"
	"errors"
	"iter"
	"slices"
	"strings"
	"time"

	"dlock/inspect"
	"dlock/inspect/dialect"
	"dlock/inspect/judge"
	"dlock/inspect/period"
	"dlock/ui/cli/internal/shared"
)

// This file writes and reads the exporter's problems. overlay.go adds them to a command's locks.

const (
	// maxProblems keeps their list within what all releases read of a reply's head.
	maxProblems = 1000
	// A longer token is sent as its hash.
	maxTokenBytes = 128
)

var errManyProblems = errors.New("has more problems than the 1,000 that it sends; name a key or a narrower glob")

// Problem is one that the exporter has.
type Problem struct {
	Lock   *inspect.Lock
	Status inspect.Status
	Since  time.Time
}

// ProblemsOf copies those that commands take. A passing race can leave a token on a minority, and would stay in a view
// until its next query, so such a problem must have lasted.
func ProblemsOf(all iter.Seq[*period.Problem]) (taken []Problem) {
	for p := range all {
		if p.Status.Reportable() && (p.IsEstablished || p.Subject != period.AboutCopies) {
			taken = append(taken, Problem{Lock: p.Lock, Status: p.Status, Since: p.From})
		}
	}
	return taken
}

// Selection has the problems for one reply.
type Selection struct {
	problems []Problem
	// isCut says that the query asks about more.
	isCut bool
}

// SelectProblems returns the first of those that the query asks about, with their locks as serve masks them.
// There may be very many, so it masks only those, and never sorts all.
func (q Query) SelectProblems(all []Problem, serve func(*inspect.Lock) shared.Part) (s Selection) {
	compare := problemOrder()
	trim := func() {
		slices.SortFunc(s.problems, compare)
		s.isCut = s.isCut || len(s.problems) > maxProblems
		s.problems = s.problems[:min(len(s.problems), maxProblems)]
	}
	isAsked := q.lockMatcher()
	for _, p := range all {
		isTooLate := s.isCut && compare(p, s.problems[maxProblems-1]) > 0
		if isTooLate || !isAsked(p.Lock) {
			continue
		}
		s.problems = append(s.problems, p)
		if len(s.problems) == 2*maxProblems {
			trim()
		}
	}
	trim()

	for i := range s.problems {
		s.problems[i].Lock = serve(s.problems[i].Lock).Document().Locks[0]
	}
	s.problems = slices.DeleteFunc(s.problems, func(p Problem) bool { return len(p.Lock.ID.Key) > maxKeyBytes })
	return s
}

// problemOrder puts overlaps and losses first, since a command cannot find those itself, and then the worst.
func problemOrder() func(a, b Problem) int {
	statuses := inspect.Statuses()
	places := make(map[inspect.Status]int)
	for rank, status := range statuses {
		places[status] = rank
		if !(&judge.ReportedProblem{Status: status}).OutlastsHold() {
			places[status] += len(statuses)
		}
	}
	return func(a, b Problem) int {
		if a.Status != b.Status {
			return cmp.Compare(places[a.Status], places[b.Status])
		}
		return strings.Compare(a.Lock.ID.Key, b.Lock.ID.Key)
	}
}

// lockMatcher is [Query.matcher] for locks that are not masked yet.
func (q Query) lockMatcher() func(*inspect.Lock) bool {
	isAsked := q.matcher()
	return func(l *inspect.Lock) bool {
		switch {
		case len(q.Keys)+len(q.Globs) == 0, !l.OnRedis():
			return true
		case len(q.Globs) > 0: // with the real name, a client could guess it letter by letter
			return isAsked(dialect.MaskName(l.ID.Key))
		}
		return isAsked(l.ID.Key)
	}
}

// CheckProblems returns an error if the exporter has more problems for the query than it has sent.
func (e *Evidence) CheckProblems() error {
	if e.hasMoreProblems && !e.IsUnconfirmed {
		return errManyProblems
	}
	return nil
}

// writtenProblems is not nil, by which a reader knows that the exporter lists its problems.
func writtenProblems(all []Problem, at time.Time) []problem {
	list := []problem{}
	for _, p := range all {
		j := problem{Status: p.Status.String(), LastedMS: max(0, at.Sub(p.Since)).Milliseconds()}
		j.Key, j.KeyBytes = textOrBytes(p.Lock.ID.Key)
		owner, _ := p.Lock.Holder()
		token := p.Lock.ReleaseToken(owner.Token)
		if len(token) > maxTokenBytes {
			token = dialect.Mask(token)
		}
		j.Holder.Token, j.Holder.TokenBytes = textOrBytes(token)
		list = append(list, j)
	}
	return list
}

// problemList has the problems of one reply. It is immutable.
type problemList struct {
	byKey map[string][]*judge.ReportedProblem
	// beforeMasks has the beginnings of the masked keys, since masking each key of a snapshot would take long.
	beforeMasks []string
}

// takeProblems skips a status of a later release.
func (e *Evidence) takeProblems(all []problem) {
	e.ListsProblems = all != nil
	list := &problemList{byKey: make(map[string][]*judge.ReportedProblem)}
	statuses := inspect.Statuses()
	for _, j := range all[:min(len(all), maxProblems)] {
		key := raw(j.Key, j.KeyBytes)
		at := slices.IndexFunc(statuses, func(s inspect.Status) bool { return s.String() == j.Status && s.Reportable() })
		if at < 0 || key == "" || len(key) > maxKeyBytes {
			continue
		}
		list.byKey[key] = append(list.byKey[key], &judge.ReportedProblem{
			Status: statuses[at],
			Token:  raw(j.Holder.Token, j.Holder.TokenBytes),
			Since:  e.at.Add(-duration(j.LastedMS)),
			At:     e.at,
		})
		e.addKey(key, statuses[at].Name) // the reply's locks lack a key that is free just now
		before, isMasked := dialect.BeforeMask(key)
		if isMasked && !slices.Contains(list.beforeMasks, before) {
			list.beforeMasks = append(list.beforeMasks, before)
		}
	}
	if len(list.byKey) > 0 {
		e.problems.Store(list)
	}
}

// nameOf returns the name under which the list has a key, or "".
func (list *problemList) nameOf(key string) string {
	if list.byKey[key] != nil {
		return key
	}
	if !slices.ContainsFunc(list.beforeMasks, func(before string) bool { return strings.HasPrefix(key, before) }) {
		return ""
	}
	masked := dialect.MaskName(key)
	if list.byKey[masked] == nil {
		return ""
	}
	return masked
}

// HasProblems reports whether any deployment has some.
func (r *Reply) HasProblems() bool {
	return slices.ContainsFunc(r.deployments, func(e *Evidence) bool { return e.problems.Load() != nil })
}

// RenewProblems replaces the problems by those of a later reply, or drops them if later is nil. Overlays may be running.
func (e *Evidence) RenewProblems(later *Evidence) {
	if later == nil || later.name != e.name {
		e.problems.Store(nil)
		return
	}
	e.problems.Store(later.problems.Load())
}

// Deployment is the exporter's name for these servers.
func (e *Evidence) Deployment() string { return e.name }
