package judge

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"dlock/inspect/dialect"
	"dlock/inspect/evidence"
)

// TraceResult is what MONITOR samples have shown of a lock. An Inspector takes no samples; the
// live view adds them with [Lock.WithTraceResult].
type TraceResult struct {
	// At is the end of the last sample, and For the length of all samples together.
	At  time.Time
	For time.Duration
	// Holders has the owners that could be named. Waiters has the certain ones first, and is then sorted by host.
	// Those that sleep or retry rarely may be missing.
	Holders, Waiters             []TracedClient
	Acquisitions, FailedAttempts int
	// Counted says that Lock.Waiters is the number of certain waiters, which is a lower bound.
	Counted bool
	// Continuous says that the trace is running, and has missed no command for longer than waiters take to retry.
	Continuous bool
	// Wait is the median time from a failed attempt to the acquisition, or zero if too few were seen.
	Wait time.Duration
}

// TracedClient is a connection as the server sees it in a trace. Its texts are raw bytes.
type TracedClient struct {
	// Addr is ip:port. Behind a proxy it is the proxy's.
	Addr string
	// User, Name and Library are from CLIENT LIST, and may be empty.
	User, Name, Library string
	// Certain is false for a client that is only likely. Closed says that the connection was
	// gone at the last sample, which does not prove that its process is.
	Certain, Closed bool
	// Unchecked says that it is not known whether the client still runs, since its node has failed or is no longer traced.
	Unchecked bool
	// At is when the client was last seen.
	At time.Time
	// Token is the Owner.Token of a holder, and Count how many waiters share the connection.
	Token string
	Count int
}

// Host is the address without its port.
func (c TracedClient) Host() string {
	if host, _, found := strings.CutLast(c.Addr, ":"); found {
		return strings.Trim(host, "[]")
	}
	return c.Addr
}

// compareClients puts the certain clients first, and then goes by host and name. Clients that retry form no queue,
// and an order by the start of their waits would change whenever one of them begins again. A shorter host comes
// first, so that 10.0.0.9 precedes 10.0.0.10.
func compareClients(a, b TracedClient) int {
	switch {
	case a.Certain && !b.Certain:
		return -1
	case b.Certain && !a.Certain:
		return 1
	}
	return cmp.Or(
		cmp.Compare(len(a.Host()), len(b.Host())),
		cmp.Compare(a.Host(), b.Host()),
		cmp.Compare(a.Name, b.Name),
		cmp.Compare(a.Addr, b.Addr),
	)
}

// TracedHolder returns the client that was seen using an owner's token.
func (l *Lock) TracedHolder(token string) (TracedClient, bool) {
	if l.TraceResult != nil && l.State != Expired {
		for _, c := range l.TraceResult.Holders {
			if c.Token == token {
				return c, true
			}
		}
	}
	return TracedClient{}, false
}

// WaitersAreTraced reports whether Waiters is a lower bound from samples.
func (l *Lock) WaitersAreTraced() bool { return l.TraceResult != nil && l.TraceResult.Counted }

// TracedWithoutWaiters reports whether a running trace without gaps shows that no client waits for the lock.
func (l *Lock) TracedWithoutWaiters() bool {
	hasOtherEvidence := l.Waiters.Known || l.LikelyAwaited()
	tracedNone := l.TraceResult != nil && l.TraceResult.Continuous && len(l.TraceResult.Waiters) == 0
	// A client may be blocked on an unreachable node, and send nothing to the traced one.
	return tracedNone && !hasOtherEvidence && l.State != Unknown
}

// WithTracedRenewal returns the lock with a renewal of its present hold, if polling has seen none. That renewal is
// often what shows the key to be a lock, so that polling begins only after it.
func (l *Lock) WithTracedRenewal(at time.Time) *Lock {
	if l.State != Held || l.Renewals > 0 || len(l.Holders()) != 1 {
		return l
	}
	// A library that keeps its key after the work releases it by changing the TTL, which looks like a renewal.
	if l.Habits.Lingers {
		return l
	}
	out := *l
	out.Renewals = 1
	out.LastRenewal = at
	return &out
}

// onlyFails reports whether clients have tried to acquire the lock, and none was seen to succeed.
func (h *TraceResult) onlyFails() bool { return h.Acquisitions == 0 && h.FailedAttempts > 0 }

// doubtData makes a possible lock of a key that has the flag Data. The slice that l shares with the original is replaced.
func (l *Lock) doubtData() {
	l.Flags = slices.Clone(l.Flags)
	l.Flags[slices.Index(l.Flags, Data)] = Perhaps
}

// WithUseOverName follows [Lock.WithTraceResult] if the clients try random tokens, and never read the key. One that
// refuses them and stores such a token is then a possible lock, even under a name of data. It raises no alarm, since
// a key that is written once can look the same.
func (l *Lock) WithUseOverName() *Lock {
	if !l.Has(Data) || l.TraceResult == nil || !l.TraceResult.onlyFails() {
		return l
	}
	if l.ValueKind() != dialect.RandomValue || l.StoresRecord() {
		return l
	}
	out := *l
	out.doubtData()
	return &out
}

// WithTraceResult returns a copy of the lock with the result of samples, which must be of the
// present hold. Certain waiters count as the lock's, unless its library records its own.
// A key that looks like data becomes a possible lock if clients only fail to acquire it.
func (l *Lock) WithTraceResult(h TraceResult) *Lock {
	out := *l
	certain := 0
	for _, w := range h.Waiters {
		if w.Certain {
			certain += w.Count
		}
	}

	const mostListed = 50 // each snapshot of a recording has the list
	h.Waiters = slices.Clone(h.Waiters[:min(len(h.Waiters), mostListed)])
	slices.SortStableFunc(h.Waiters, compareClients)
	leftQueue := l.LacksQuorum() && certain >= l.Waiters.Value // clients leave it after each attempt without a quorum
	lacksOwnCount := !l.Waiters.Known || l.LikelyAwaited() || leftQueue
	mayHaveWaiters := l.State != Expired || l.Status().Name == StatusConvoy // it is only free between two holds
	h.Counted = certain > 0 && mayHaveWaiters && lacksOwnCount

	mayBeConfirmed := l.Has(Perhaps) && !l.onlyIsolated && l.State != Expired
	// Clients also repeat SET NX to make sure that data exists. One refusal is enough for a key that is a lock by itself.
	isRefused := certain > 0 || h.FailedAttempts > 0 && l.SeemsRecord()
	if isRefused && mayBeConfirmed {
		out.confirm(h.At)
	}
	if l.Has(Data) && h.onlyFails() && !dialect.NamedLikeData(l.ID.Key) {
		out.doubtData()
	}

	out.TraceResult = &h
	if !h.Counted {
		return &out
	}
	out.Waiters.Value = certain
	out.Waiters.Known = true
	if l.State == Expired { // the findings below are about a hold
		return &out
	}
	out.Findings = slices.DeleteFunc(slices.Clone(out.Findings), func(f Finding) bool {
		return f.ID == evidence.FindingLikelyWaiters || l.isKeptWaiters(f)
	})
	if out.unrenewedWithWaiters(h.At) && !l.chained() && !l.hasFinding(evidence.FindingUnrenewed) {
		out.Findings = append(out.Findings, Finding{
			ID:       evidence.FindingUnrenewed,
			Severity: Medium,
			Text:     unrenewedText,
			Advice:   unrenewedAdvice,
		})
		slices.SortStableFunc(out.Findings, bySeverity)
	}

	text := fmt.Sprintf("At least %d %s seen waiting for %s.",
		certain, plural(certain, "client was", "clients were"), clip(l.ID.Key))
	switch {
	case out.hasFinding(evidence.FindingBlocking), l.chained():
	case out.blocks():
		out.Findings = slices.Insert(out.Findings, 0, Finding{
			ID:       evidence.FindingBlocking,
			Severity: High,
			Text:     text,
			Advice:   seeProgress,
		})
	default: // however short the wait: the finding replaces the hint that it confirms
		out.Findings = append(out.Findings, Finding{
			ID:       evidence.FindingWaiting,
			Severity: Low,
			Text:     text,
			Advice:   seeProgress,
		})
	}
	out.raiseBlocking()
	return &out
}
