package lanes

import (
	"cmp"
	"slices"
	"time"

	"dlock/inspect"
	"dlock/inspect/evidence"
	"dlock/inspect/timeorder"
	"dlock/inspect/trace"
	"dlock/inspect/who"
	"dlock/ui/internal/text"
)

// FromTrace returns the chart of one lock of a report, with a lane for each host. If the report was joined
// with polling, the chart has what [FromSnapshot] would draw as well.
func FromTrace(r who.Report, l who.Lock) Chart {
	lock := *cmp.Or(l.State, new(inspect.Lock))
	now := timeorder.Later(r.At, l.At)
	// The report does not say when its samples were taken, so they count as observation only if they
	// had next to no gaps.
	sampledThroughout := l.TracedFor > 0 && l.TracedFor >= r.At.Sub(r.Began)*9/10
	var c Chart
	if r.Polling == nil {
		c = Chart{Name: text.Clean(l.Key), Now: now}
		c.addTraced(nil, time.Time{}, l.Traced(), &lock)
		c.addVerdict(&lock)
	} else {
		s := &r.Polling.Last
		if i := slices.IndexFunc(s.Locks, func(polled *inspect.Lock) bool { return polled.ID.Key == l.Key }); i >= 0 {
			lock = *s.Locks[i]
		}
		lock.Traced = l.Traced()
		c = FromSnapshot(s, &lock, r.Began, now)
	}

	if sampledThroughout && !c.hasOutage() && c.Undecided == "" {
		c.Observed = []Period{{From: r.Began}}
		c.PollInterval = 0
		if len(l.Holds) == trace.MaxHistory { // earlier ones have been dropped
			c.startAt(l.Holds[0].Start)
		}
	}
	c.Dated = true
	c.MinSpan = 0
	c.WaitsUnknown = l.TracedFor == 0 && r.Polling != nil && hidesWaiters(&lock) // l has polled holds even without a sample
	return c
}

func (c *Chart) hasOutage() bool { return len(c.Outages)+len(c.NoQuorum) > 0 }

// startAt removes the holds that began before a time, and marks the time before it as not observed.
func (c *Chart) startAt(start time.Time) {
	c.Holds = slices.DeleteFunc(c.Holds, func(h Hold) bool {
		return h.From.Before(start) && h.activeUntil(c.Now).Before(start)
	})
	c.Busy = nil
	c.unobserve(Period{To: start})
}

// unobserve takes a period out of the observed ones.
func (c *Chart) unobserve(gap Period) {
	var rest []Period
	for _, p := range c.Observed {
		if p.From.Before(gap.From) {
			rest = append(rest, Period{p.From, timeorder.Earlier(p.end(c.Now), gap.From)})
		}
		if to := gap.end(c.Now); p.end(c.Now).After(to) {
			rest = append(rest, Period{timeorder.Later(p.From, to), p.To})
		}
	}
	c.Observed = rest
}

func hostOf(addr string) text.Safe { return text.Clean(who.Client{Addr: addr}.Host()) }

// observedHold is a hold with the hash of its token, by which two sources' observations of one hold are matched.
type observedHold struct {
	Hold
	// outlasted says that another holder of a shared lock has left during it.
	outlasted bool
	tokenHash string
	// lastRead is a time at which polling still found the token stored, or zero.
	lastRead time.Time
}

func (s observedHold) record() inspect.PolledHold {
	h := trace.Hold{TokenHash: s.tokenHash, Start: s.From, End: s.To, StartSeen: !s.StartUnseen}
	// Merging asks only whether the ending is known. The chart takes its kind from the observation.
	if s.Ending == Unknown {
		h.Ending = trace.Unknown
	} else if s.Ending != StillHeld {
		h.Ending = trace.Released
	}
	return inspect.PolledHold{Hold: h, LastRead: s.lastRead}
}

// dropAcquisitions drops the first renewal after each traced removal of the token, since that was the next acquisition.
func (s *observedHold) dropAcquisitions(traced []inspect.TracedHold, pollInterval time.Duration) {
	var renewals []time.Time
	since := s.From
	if s.StartUnseen { // the renewal may be its first event, which follows an earlier read
		since = since.Add(-2 * pollInterval)
	}
	for _, at := range s.Renewals {
		reacquired := slices.ContainsFunc(traced, func(h inspect.TracedHold) bool {
			removed := h.Ending == trace.Released || h.Ending == trace.Deleted
			inBetween := h.End.After(since) && h.End.Before(at)
			return removed && h.TokenHash == s.tokenHash && inBetween
		})
		if !reacquired {
			renewals = append(renewals, at)
		}
		since = at
	}
	s.Renewals = renewals
}

// addTraced adds the holds that polling has seen until a time. If t is not nil, it also adds the holds, waits and
// refused attempts of that trace.
func (c *Chart) addTraced(polled []observedHold, at time.Time, t *inspect.Traced, l *inspect.Lock) {
	t = cmp.Or(t, new(inspect.Traced))
	var traced []trace.Hold
	for _, h := range t.Holds {
		if h.Refused > 0 {
			c.Refusals = append(c.Refusals, Refusal{Period{h.FirstRefused, h.LastRefused}, h.Refused})
		}
		traced = append(traced, trace.Hold{
			Addr: h.Addr, TokenHash: h.TokenHash, Start: h.Start, End: h.End, StartSeen: h.StartSeen, Ending: h.Ending,
			Constant: h.Constant, LateRelease: h.LateRelease, Overwritten: h.Overwritten,
		})
	}

	p := inspect.PolledHolds{HeldSince: l.HeldSince, At: at, Shared: l.Shared, Redlock: l.Votes.Need > 1}
	for i := range polled {
		s := &polled[i]
		s.dropAcquisitions(t.Holds, c.PollInterval)
		// The trace may no longer list the hold that was taken over.
		wasTakenOver := s.From.Before(t.TakenOver) && s.To.After(t.TakenOver)
		if wasTakenOver && s.Ending == Released {
			s.Ending = HandedOver
		}
		p.Sightings = append(p.Sightings, s.record())
	}
	for _, o := range l.Holders() {
		p.Stored = append(p.Stored, trace.TokenHash(o.Token))
	}

	var acquired time.Time
	for _, m := range inspect.MergeHolds(traced, p) {
		c.Holds = append(c.Holds, mergedHold(m, t.Holds, polled))
		if m.StartSeen && m.Addr != "" {
			acquired = timeorder.Later(acquired, m.Start)
		}
	}
	c.addTracedWaits(t.Waits, acquired)
}

// addTracedWaits counts the waiters only since the last acquisition. Those that have had the lock since are
// not listed, so earlier counts would show any queue as growing.
func (c *Chart) addTracedWaits(waits []inspect.TracedWait, acquired time.Time) {
	for _, w := range waits {
		c.Waits = append(c.Waits, Wait{Period: Period{w.First, w.Last}, Holder: hostOf(w.Addr), Addr: w.Addr})
		if w.Count > 0 {
			from := timeorder.Earlier(timeorder.Later(w.First, acquired), w.Last)
			c.Waits = append(c.Waits, Wait{Period: Period{from, w.Last}, Count: w.Count})
		}
	}
}

// mergedHold takes the holder's own name and the renewals from polling, and the ending from the source that saw it.
func mergedHold(m inspect.MergedHold, traced []inspect.TracedHold, polled []observedHold) Hold {
	out := Hold{
		Period: Period{m.Start, m.End}, Holder: hostOf(m.Addr), Addr: m.Addr, TokenHash: m.TokenHash,
		StartUnseen: !m.StartSeen, Ending: tracedEndings[m.Ending],
	}
	if m.Polled >= 0 {
		s := &polled[m.Polled]
		out.Renewals = s.Renewals
		if s.Holder != "" {
			out.Holder = s.Holder
			out.Addr = s.Addr
		}
	}
	switch {
	case m.Overwritten && m.Ending == trace.Unknown:
		out.Ending = HandedOver
	case m.EndPolled >= 0:
		out.Ending = polled[m.EndPolled].Ending
		out.EndUnseen = polled[m.EndPolled].EndUnseen
	case m.EndTraced < 0:
	case traced[m.EndTraced].Forced:
		out.Ending = Forced
	case traced[m.EndTraced].MayBeEvicted:
		out.Ending = Unknown
	case traced[m.EndTraced].Unreleased:
		out.Ending = ExpiredUnreleased
	}
	if !m.LateRelease.IsZero() {
		out.WorkedUntil = m.LateRelease
		out.Afterwards = LateRelease
	}
	return out
}

var tracedEndings = map[trace.Ending]Ending{
	trace.StillHeld: StillHeld,
	trace.Released:  Released,
	trace.Expired:   Expired,
	trace.Deleted:   Deleted,
	trace.Lost:      Lost,
	trace.Unknown:   Unknown,
}

// addVerdict marks what the lock's status says about its running hold and its waiters. It follows the holds.
func (c *Chart) addVerdict(l *inspect.Lock) {
	status := l.Status()
	c.Shared = l.Shared
	blocks := status.Name == inspect.StatusBlocking || status.Name == inspect.StatusDeadlock
	c.Congested = blocks || status.Name == inspect.StatusConvoy
	for i := range c.Holds {
		if c.Holds[i].Ending == StillHeld && (blocks || status.Name == inspect.StatusOverdue) {
			c.Holds[i].Problem = text.Clean(status.String())
		}
	}
}

// endAtNext ends each hold where the next begins at the latest. A poll sees an end late, and a key has one holder.
func (c *Chart) endAtNext() {
	holds := c.sortedHolds()
	for i := 1; i < len(holds); i++ {
		h := holds[i-1]
		next := holds[i]
		// A running hold is dated again with each sample, by an estimate of the server's clock that varies.
		cameJustBefore := next.Ending != StillHeld && next.To.Sub(h.From) < evidence.LatencySlack
		if h.Ending == StillHeld && cameJustBefore {
			h.From = next.To
			holds[i-1], holds[i] = next, h
			continue
		}
		if h.Ending == StillHeld {
			h.Ending = Unknown
		}
		h.To = timeorder.Earlier(h.end(c.Now), next.From)
	}
}
