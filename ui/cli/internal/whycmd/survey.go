package whycmd

import (
	"cmp"
	"slices"
	"time"

	"dlock/inspect"
	"dlock/inspect/dialect"
	"dlock/inspect/evidence"
	"dlock/inspect/trace"
	"dlock/ui/cli/internal/cmdutil"
	"dlock/ui/internal/lanes"
	"dlock/ui/internal/who"
	"dlock/ui/internal/wording"
)

// survey is what polling and tracing have shown so far. Its locks are as the live view would show them.
type survey struct {
	inspect.Snapshot
	report who.Report
	log    *inspect.HoldLog
	locks  map[string]*inspect.Lock
	// asked is the lock that the user has named, or nil.
	asked *inspect.Lock
	// problems has the locks to report, the most harmful first, and blockers the reasons why nodes grant no locks.
	problems    []*inspect.Lock
	blockers    []inspect.NodeFinding
	interrupted bool // by the user
}

func newSurvey(f *cmdutil.Factory, in *cmdutil.Connection, r who.Report, named []string) *survey {
	s := &survey{report: r, log: in.Holds, Snapshot: r.Polling.Last}
	// A lock that polling has never found is free, and may still have a bug.
	listed := cmdutil.LocksByKey(s.Locks)
	s.Locks = slices.Clone(s.Locks)
	for _, l := range r.Locks {
		if listed[l.Key] == nil {
			s.Locks = append(s.Locks, l.State)
		}
	}
	var results who.Results
	results.Set(tracedOnly(f, r))
	s.Snapshot = results.AddTo(s.Snapshot)
	s.locks = cmdutil.LocksByKey(s.Locks)
	s.blockers = slices.DeleteFunc(slices.Clone(s.Findings), func(found inspect.NodeFinding) bool { return !stopsLocking(found) })
	if len(named) == 0 {
		s.problems = slices.DeleteFunc(slices.Clone(s.Locks), func(l *inspect.Lock) bool { return !s.isProblem(l) })
		slices.SortStableFunc(s.problems, byHarm)
		return s
	}
	s.asked = s.locks[named[0]]
	if cause := s.causeOf(s.asked); s.isProblem(cause) {
		s.problems = []*inspect.Lock{cause}
	}
	return s
}

// tracedOnly leaves out of a report what the polled locks have already, and what the user has muted.
func tracedOnly(f *cmdutil.Factory, r who.Report) who.Report {
	r.Locks = slices.DeleteFunc(slices.Clone(r.Locks), func(l who.Lock) bool { return l.Heard == 0 })
	r.Findings = slices.DeleteFunc(slices.Clone(r.Findings), func(found trace.Finding) bool {
		muted := found.Confidence < trace.Confirmed && dialect.MatchesAny(f.Settings.Mute, found.Key)
		return muted || slices.Contains(who.StuckIDs(), found.ID)
	})
	return r
}

func stopsLocking(f inspect.NodeFinding) bool {
	return f.Severity == inspect.High && evidence.KindOf(f.ID).Is(evidence.Outage|evidence.StopsLocking)
}

// isProblem leaves out the locks that an outage hides, since the outage is the problem.
func (s *survey) isProblem(l *inspect.Lock) bool {
	if l.State == inspect.Unknown && !l.Contested() && len(s.blockers) > 0 {
		return false
	}
	return l.Status().Problem() || harmfulBug(l) != nil
}

// harmfulBug returns the worst bug that has let two clients work at once, or nil. A deadlock is a status instead.
func harmfulBug(l *inspect.Lock) *inspect.Finding {
	i := slices.IndexFunc(l.Findings, func(f inspect.Finding) bool {
		kind := evidence.KindOf(f.ID)
		return kind.Is(evidence.LockBug) && kind.Severity == evidence.High && f.ID != evidence.FindingDeadlock && !l.Muted
	})
	if i < 0 {
		return nil
	}
	return &l.Findings[i]
}

func byHarm(a, b *inspect.Lock) int {
	return cmp.Or(cmp.Compare(a.Status().Rank(), b.Status().Rank()), cmp.Compare(b.Waiters.Value, a.Waiters.Value), cmp.Compare(b.Refused, a.Refused))
}

// causeOf returns the lock that has the alarm for l: the root of its chain of waits, or the first of its leak.
func (s *survey) causeOf(l *inspect.Lock) *inspect.Lock {
	switch status := l.Status(); {
	case !status.Problem() && s.waitsFor(l.ID.Key) != "":
		seen := map[string]bool{l.ID.Key: true}
		for key := s.waitsFor(l.ID.Key); key != "" && !seen[key]; key = s.waitsFor(key) {
			if next := s.locks[key]; next != nil && !wording.HasAlarmElsewhere(next.Status()) && next.Status().Problem() {
				return next
			}
			seen[key] = true
		}
	case status.Name == inspect.StatusLeaked:
		for _, other := range s.Locks {
			if other.Status().Name == inspect.StatusLeak && s.groupOf(other) == s.groupOf(l) {
				return other
			}
		}
	}
	return l
}

// waitsFor is the lock for which a key's holder waits, or "".
func (s *survey) waitsFor(key string) string {
	_, _, waits := s.log.Traced(key)
	return waits.WaitsFor
}

func (s *survey) groupOf(l *inspect.Lock) string {
	if g := s.Groups.Of(l.ID.Key); g != nil {
		return g.Pattern
	}
	return dialect.GroupOf(l.ID.Key)
}

func (s *survey) chartOf(l *inspect.Lock) lanes.Chart {
	traced, listed := s.report.Lock(l.ID.Key)
	if !listed {
		traced = who.Lock{Key: l.ID.Key, State: l}
	}
	return lanes.FromTrace(s.report, traced)
}

func (s *survey) count() int { return len(s.problems) + len(s.blockers) }

// checked counts the locks that were held or used.
func (s *survey) checked() (n int) {
	for _, l := range s.Locks {
		if l.Sure() && l.Companion == nil && (l != s.asked || s.exists(l)) {
			n++
		}
	}
	return n
}

// exists reports whether a lock is stored, or was used during the survey.
func (s *survey) exists(l *inspect.Lock) bool {
	traced, _ := s.report.Lock(l.ID.Key)
	return l.State != inspect.Expired || len(traced.Holds)+traced.Acquisitions+traced.FailedAttempts > 0
}

func (s *survey) elapsed() time.Duration { return s.report.At.Sub(s.report.Began) }

func (s *survey) scanned() bool { return s.Scan.Passes > 0 && !s.Scan.Cut }

func (s *survey) hasNodeTrouble() bool {
	return slices.ContainsFunc(s.Target.Nodes, cmdutil.NodeIncomplete)
}

const (
	// shortest lets the first samples show the clients that poll. Stores that report their waiters need none.
	shortest, shortestInStore = 3 * time.Second, time.Second
	// slowRetry is how long to wait for a client that tries every five seconds.
	slowRetry = 6500 * time.Millisecond
)

// isClear reports whether looking longer is unlikely to change the answer.
func (s *survey) isClear() bool {
	switch {
	case !s.Target.OnRedis():
		return s.elapsed() >= shortestInStore && s.scanned() && !slices.ContainsFunc(s.Locks, s.isOpen)
	case s.elapsed() < shortest:
		return false
	case s.asked != nil:
		return s.isAnswered(s.asked) && !s.isOpen(s.causeOf(s.asked))
	}
	return s.count() > 0 && s.scanned() && !slices.ContainsFunc(s.Locks, s.isOpen)
}

// isOpen reports whether more evidence could make a lock a problem, or change its problem.
func (s *survey) isOpen(l *inspect.Lock) bool {
	status := l.Status()
	awaited := l.Waiters.Value > 0 || l.Refused > 1 || l.LikelyAwaited()
	switch {
	case !l.OnRedis():
		return awaited && !status.Problem() && l.Kind != dialect.Election
	case status.Name == inspect.StatusDeadlock || status.Name == inspect.StatusConvoy || wording.HasAlarmElsewhere(status):
		return false
	case s.waitsFor(l.ID.Key) != "":
		return true
	case status.Name == inspect.StatusSplit || status.Name == inspect.StatusPartial: // an acquisition passes through these
		return s.elapsed() < shortest
	case status.Problem():
		return !awaited && s.elapsed() < slowRetry
	case l.Renewals > 1:
		return false
	}
	beganMeanwhile := !l.HeldIsMinimum && l.HeldSince.After(s.report.Began)
	return l.Suspect(s.At) && !beganMeanwhile || awaited || l.Hot()
}

// isAnswered reports whether the evidence shows what kind of lock this is.
func (s *survey) isAnswered(l *inspect.Lock) bool {
	const fewHolds = 3
	traced, _ := s.report.Lock(l.ID.Key)
	switch {
	case s.count() > 0 || l.Renewals > 1 || endings(traced.Holds, trace.Released) >= fewHolds:
		return true
	case !s.exists(l) || !l.Sure():
		return s.elapsed() >= slowRetry && traced.FailedAttempts == 0
	}
	return false
}

func endings(holds []trace.Hold, ending trace.Ending) (n int) {
	for _, h := range holds {
		if h.Ending == ending {
			n++
		}
	}
	return n
}
