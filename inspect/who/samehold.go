package who

import (
	"maps"
	"slices"
	"time"

	"dlock/inspect"
	"dlock/inspect/evidence"
)

// A trace follows one node of a Redlock. When that node fails or restarts, the others still store the token, so what
// was known of the hold stays true. The trace of the next node begins after the acquisition, and cannot find it again.

// keepHolder takes the confirmed holder of an earlier result for as long as the hold lasts, unless the trace knows better.
func (l *Lock) keepHolder(old *Lock) {
	if l.State == nil || old.State == nil || len(old.Holders) != 1 || !old.hasCertainHolder(l.State) {
		return
	}
	h := old.Holders[0]
	hasLostCopy := slices.ContainsFunc(l.State.Copies, func(c inspect.Copy) bool {
		return c.Node == l.Node && c.Answer != inspect.AnswerHeld
	})
	// Otherwise the trace has withdrawn the holder for a reason of its own.
	isDueToNode := old.server != l.server || h.isKept || hasLostCopy && len(l.State.Copies) > 1
	isOfOtherHost := func(other Holder) bool { return other.Host() != h.Host() }
	wasPassedOn := slices.ContainsFunc(l.Holders, func(other Holder) bool {
		return other.Evidence == Renewed && isOfOtherHost(other)
	})
	if !isDueToNode || l.hasCertainHolder(l.State) || wasPassedOn {
		return
	}

	expiry := l.State.Expiry.At
	hasSameExpiry := !expiry.IsZero() && expiry.Sub(old.State.Expiry.At).Abs() <= evidence.LatencySlack
	mayHaveChangedHands := l.Acquisitions > old.Acquisitions || slices.ContainsFunc(l.Holders, isOfOtherHost)
	if !hasSameExpiry && (!old.unique || mayHaveChangedHands) {
		return
	}

	h.isKept = true
	if h.Connection != Closed {
		h.Connection = Unchecked
	}
	l.setAcquirer(h)
	l.unique = old.unique
}

// counts is what the samples of one server have counted of a lock.
type counts struct {
	tracedFor, waited            time.Duration
	acquisitions, failedAttempts int
	acquirers                    map[string]int // by host
}

// moveTo returns the lock as it is followed on another node of a Redlock.
func (f *followed) moveTo(srv *server) *followed {
	moved := &followed{server: srv, countsFrom: srv.sampledBefore, last: f.last, elsewhere: f.elsewhere, tallies: f.tallies}
	if moved.elsewhere == nil {
		moved.elsewhere = make(map[*server]counts)
	}
	moved.elsewhere[f.server] = counts{
		tracedFor:      f.server.TracedFor - f.countsFrom,
		waited:         f.replayed.Waited,
		acquisitions:   f.replayed.Acquisitions,
		failedAttempts: f.replayed.FailedAttempts,
		acquirers:      f.replayed.Acquirers,
	}
	delete(moved.elsewhere, srv) // its replay still has its own counts
	return moved
}

// tracedFor is the sampled time that the lock's counts cover.
func (f *followed) tracedFor() time.Duration {
	sum := f.server.TracedFor - f.countsFrom
	for _, c := range f.elsewhere {
		sum += c.tracedFor
	}
	return sum
}

func (l *Lock) addCounts(c counts) {
	l.Waited += c.waited
	l.Acquisitions += c.acquisitions
	l.FailedAttempts += c.failedAttempts
	byHost := make(map[string]int)
	maps.Copy(byHost, c.acquirers)
	for _, a := range l.Acquirers {
		byHost[a.Host] += a.Count
	}
	l.Acquirers = sortedAcquirers(byHost)
}
