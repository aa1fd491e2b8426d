package who

import (
	"fmt"
	"maps"
	"slices"
	"sync"
	"time"

	"dlock/inspect"
	"dlock/inspect/evidence"
	"dlock/inspect/trace"
)

const (
	// turnoverTime is for how long the activity of a lock that keeps changing hands is shown.
	turnoverTime = 10 * time.Second
	// waiterTime is how long before the end of the last sample a waiter must have been seen.
	waiterTime = 20 * time.Second
	// findingTime is for how long a bug is shown after its last incident.
	findingTime = 5 * time.Minute
	// leastWaits is the number of waits from which their median is shown.
	leastWaits = 3
)

// Results keeps the latest samples of locks, and adds them to snapshots while the sampled
// hold lasts. Findings outlast the hold. The zero value is empty. It is safe for concurrent use.
type Results struct {
	mu       sync.Mutex
	locks    map[string]*result
	findings map[string][]trace.Finding // by key
	unused   Lock                       // see [Report.unusedLock]
}

type result struct {
	Lock
	// over says that a snapshot has shown the end of the hold. The same token may come back.
	over bool
	// earlier has the holds before those of the lock, which the log has dropped.
	earlier []inspect.TracedHold
	// released is the lock as a snapshot last listed it, or nil unless it was released then.
	released *inspect.Lock
}

// Set takes a session's newest report.
func (r *Results) Set(report Report) {
	r.mu.Lock()
	defer r.mu.Unlock()
	next := make(map[string]*result, len(report.Locks))
	for _, l := range report.Locks {
		old := r.locks[l.Key]
		x := &result{Lock: l, over: old != nil && old.over && old.At.Equal(l.At), earlier: old.holdsBefore(l)}
		if old != nil {
			x.keepHolder(&old.Lock) // which may be from [Results.AddNewHolds]
			x.released = old.released
		}
		next[l.Key] = x
	}
	r.locks = next
	r.findings = make(map[string][]trace.Finding)
	r.unused = report.unusedLock()
	for _, f := range report.Findings {
		r.findings[f.Key] = append(r.findings[f.Key], f)
	}
}

// Findings returns all bugs of the newest report, however old they are and whether or not their locks exist.
func (r *Results) Findings() (all []trace.Finding) {
	r.mu.Lock()
	defer r.mu.Unlock()
	for _, key := range slices.Sorted(maps.Keys(r.findings)) {
		all = append(all, r.findings[key]...)
	}
	return all
}

// AddTo returns the snapshot with the results in its locks. The original is not changed.
func (r *Results) AddTo(s inspect.Snapshot) inspect.Snapshot {
	r.mu.Lock()
	defer r.mu.Unlock()
	if len(r.locks)+len(r.findings) == 0 {
		return s
	}
	s.Locks = slices.Clone(s.Locks)
	for i, l := range s.Locks {
		if x := r.locks[l.ID.Key]; x != nil {
			if h, ok := x.traceResult(l, s.At); ok {
				s.Locks[i] = x.withResult(l, h)
			}
			s.Locks[i] = s.Locks[i].WithTriedTokens(x.triedTokens)
			if x.checksToken {
				s.Locks[i] = s.Locks[i].WithTokenCheck()
			}
		}
		s.Locks[i] = withFindings(s.Locks[i], r.findings[l.ID.Key], s.At)
	}
	return s
}

// withSamples returns the lock's state with its traced holders and waiters, as the live view has it.
func (l Lock) withSamples() *inspect.Lock {
	x := &result{Lock: l}
	h, applies := x.traceResult(l.State, l.At)
	if !applies {
		return l.State
	}
	return x.withResult(l.State, h)
}

// withResult adds the part of the result that applies to the lock's present hold.
func (x *result) withResult(l *inspect.Lock, h inspect.TraceResult) *inspect.Lock {
	l = x.withRenewal(l, h).WithTraceResult(h)
	if x.outweighsName {
		return l.WithUseOverName()
	}
	return l
}

// withRenewal adds the renewal by which the trace has named the lock's present holder, if there is one.
func (x *result) withRenewal(l *inspect.Lock, h inspect.TraceResult) *inspect.Lock {
	// Some libraries set the TTL again as they acquire. Polling sees the real renewals after a traced acquisition.
	if len(h.Holders) != 1 || x.Acquisitions > 0 {
		return l
	}
	hash := trace.TokenHash(h.Holders[0].Token)
	for _, holder := range x.Holders {
		if holder.TokenHash == hash && holder.Evidence == Renewed {
			return l.WithTracedRenewal(holder.At)
		}
	}
	return l
}

// withFindings returns a copy of the lock with the recent bugs, or the lock itself if there are none.
func withFindings(l *inspect.Lock, bugs []trace.Finding, now time.Time) *inspect.Lock {
	var added []inspect.Finding
	for _, f := range bugs {
		// A deadlock is the status of its first lock, for as long as it lasts.
		if now.Sub(f.Last) > findingTime || f.ID == evidence.FindingDeadlock && inDeadlock(l) {
			continue
		}
		added = append(added, inspect.Finding{
			ID:              f.ID,
			Severity:        inspect.Severity(f.AlarmSeverity()),
			Unconfirmed:     f.Confidence < trace.Confirmed,
			Advice:          f.Fix,
			RenewalsStopped: f.RenewalsStopped,
			SecondHolder:    f.SecondHolder,
			Text: fmt.Sprintf("%s A trace last saw this at %s (%s, %d in all).", f.Summary,
				f.Last.Format(time.TimeOnly), ConfidenceWord(f.Confidence), f.Count),
		})
	}
	if added == nil {
		return l
	}

	out := *l
	out.Findings = append(added, l.Findings...)
	if l.Muted {
		return out.Mute()
	}
	slices.SortStableFunc(out.Findings, func(a, b inspect.Finding) int { return a.Severity.Rank() - b.Severity.Rank() })
	return &out
}

func inDeadlock(l *inspect.Lock) bool {
	name := l.HoldStatus().Name
	return name == inspect.StatusDeadlock || name == inspect.StatusChained
}

// traceResult returns the part of the sampled result that still applies to the lock.
func (x *result) traceResult(l *inspect.Lock, now time.Time) (h inspect.TraceResult, ok bool) {
	h = inspect.TraceResult{At: x.At, For: x.TracedFor, Acquisitions: x.Acquisitions, FailedAttempts: x.FailedAttempts}
	const longestRound = 5 * time.Second // between two reports, on a slow link
	// Clients that went to sleep before the trace send nothing while they wait.
	h.Continuous = x.continuous && now.Sub(x.At) < longestRound && len(x.Blocked) == 0
	if x.Wait.N >= leastWaits {
		h.Wait = x.Wait.P50.Duration
	}

	// kept says that a sampled token is still stored, and same that it is still that hold.
	kept := false
	same := false
	expires := l.Expiry.IsKnown() && !l.Expiry.Never
	sameExpiry := !x.over && expires && l.Expiry.At.Sub(x.State.Expiry.At).Abs() <= evidence.LatencySlack
	sampled := storedTokens(x.State)
	held := l.State != inspect.Expired && x.State.State != inspect.Expired
	// Short holds of one value have nearly the same expiry, which then does not identify the holder.
	shortHolds := x.Hold.N > 1 && x.Hold.P50.Duration < 4*evidence.LatencySlack
	isIdentified := x.unique || sameExpiry && !shortHolds
	sameHolder := !x.over && isIdentified
	for _, o := range l.Owners {
		hash := trace.TokenHash(o.Token)
		if !held || !slices.Contains(sampled, hash) {
			continue
		}
		// Without a TTL nothing distinguishes one hold of a constant from the next, so it gets waiters and no name.
		kept = true
		mayBeSame := x.unique || sameExpiry || l.Expiry.Never
		same = !x.over && mayBeSame
		for _, c := range x.Holders {
			if c.TokenHash == hash && sameHolder {
				holder := c.traceResult(c.Certainty, c.At)
				holder.Token = o.Token
				holder.Unchecked = c.isKept && !holder.Closed
				h.Holders = append(h.Holders, holder)
			}
		}
	}
	if len(traceableOwners(l))+len(sampled) == 0 && held {
		// Its library stores no token, or the user may not read it.
		kept = true
		same = !x.over
	}
	if l.LacksQuorum() && now.Sub(x.At) < turnoverTime {
		// It cannot change hands, so its waiters still wait.
		kept = true
		same = true
	}

	// A snapshot can be older than the sample, if its lock was not read again since.
	isNewer := func(c inspect.Copy) bool { return c.SampledAt.After(x.At) }
	x.over = x.over || !kept && slices.ContainsFunc(l.Copies, isNewer)
	inUse := x.Acquisitions >= 2 || kept && !x.over
	if !same && (now.Sub(x.At) > turnoverTime || !inUse) {
		return h, false
	}
	// The queue of a convoy outlasts each hold.
	h.Waiters = x.retryingWaiters(same || l.Status().Name == inspect.StatusConvoy)
	return h, true
}

// retryingWaiters lists the certain waiters first. sameQueue says that the sampled queue still lasts.
func (x *result) retryingWaiters(sameQueue bool) (waiters []inspect.TracedClient) {
	for _, certainty := range []Certainty{Certain, Likely} {
		for _, w := range x.Waiters {
			if w.Certainty == certainty && w.retrying && x.At.Sub(w.Last) <= waiterTime {
				waiter := w.traceResult(certainty, w.Last)
				waiter.Count = w.Count
				// After a change of hands one of them may be the holder.
				waiter.Certain = waiter.Certain && sameQueue
				waiters = append(waiters, waiter)
			}
		}
	}
	return waiters
}

func (c Client) traceResult(certainty Certainty, at time.Time) inspect.TracedClient {
	return inspect.TracedClient{
		Addr:    c.Addr,
		User:    c.User,
		Name:    c.Name,
		Library: c.Library,
		Certain: certainty == Certain,
		Closed:  c.Connection == Closed,
		At:      at,
	}
}
