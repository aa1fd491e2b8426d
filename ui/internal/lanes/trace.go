package lanes

import (
	"cmp"
	"slices"
	"time"

	"dlock/inspect"
	"dlock/inspect/trace"
	"dlock/ui/internal/who"
	"dlock/ui/text"
)

// FromTrace returns the chart of one lock of a report, with a lane for each host. If the report was joined
// with polling, the chart has what [FromSnapshot] would draw as well.
func FromTrace(r who.Report, l who.Lock) Chart {
	lock := *cmp.Or(l.State, new(inspect.Lock))
	now := later(r.At, l.At)
	// The report does not say when its samples were taken, so they count as observation only if they had next to no gaps.
	sampledThroughout := l.Heard > 0 && l.Heard >= r.At.Sub(r.Began)*9/10
	var c Chart
	if r.Polling == nil {
		c = Chart{Name: text.Clean(l.Key), Now: now}
		c.addTraced(nil, l.Traced(), &lock)
		c.addVerdict(&lock)
	} else {
		s := &r.Polling.Last
		if i := slices.IndexFunc(s.Locks, func(polled *inspect.Lock) bool { return polled.ID.Key == l.Key }); i >= 0 {
			lock = *s.Locks[i]
		}
		lock.Traced = l.Traced()
		c = FromSnapshot(s, &lock, r.Began, now)
	}
	if sampledThroughout && !c.hasOutage() {
		c.Observed, c.PollInterval = []Period{{From: r.Began}}, 0
		if len(l.Holds) == trace.MaxHistory { // earlier ones have been dropped
			c.startAt(l.Holds[0].Start)
		}
	}
	c.Dated, c.MinSpan = true, 0
	c.WaitsUnknown = l.Heard == 0 && r.Polling != nil && hidesWaiters(&lock) // l has polled holds even without a sample
	return c
}

func (c *Chart) hasOutage() bool { return len(c.Outages)+len(c.NoQuorum) > 0 }

// startAt removes the holds that began before a time, and marks the time before it as not observed.
func (c *Chart) startAt(start time.Time) {
	c.Holds = slices.DeleteFunc(c.Holds, func(h Hold) bool { return h.From.Before(start) && h.activeUntil(c.Now).Before(start) })
	c.Busy = nil
	c.unobserve(Period{To: start})
}

// unobserve takes a period out of the observed ones.
func (c *Chart) unobserve(gap Period) {
	var rest []Period
	for _, p := range c.Observed {
		if p.From.Before(gap.From) {
			rest = append(rest, Period{p.From, earlier(p.end(c.Now), gap.From)})
		}
		if to := gap.end(c.Now); p.end(c.Now).After(to) {
			rest = append(rest, Period{later(p.From, to), p.To})
		}
	}
	c.Observed = rest
}

func hostOf(addr string) text.Safe { return text.Clean(who.Client{Addr: addr}.Host()) }

// sighting is a hold with the hash of its token, by which two sources' sightings of one hold are matched.
type sighting struct {
	Hold
	tokenHash string
	// lastRead is a time at which polling still found the token stored, or zero.
	lastRead time.Time
}

func (s sighting) record() trace.Hold {
	return trace.Hold{TokenHash: s.tokenHash, Start: s.From, End: s.To, StartSeen: !s.StartUnseen}
}

// addTraced adds the holds that polling has seen and those of a trace, which may be nil, with its waits and refused attempts.
func (c *Chart) addTraced(polled []sighting, t *inspect.Traced, l *inspect.Lock) {
	t = cmp.Or(t, new(inspect.Traced))
	for _, h := range t.Holds {
		if h.Refused > 0 {
			c.Refusals = append(c.Refusals, Refusal{Period{h.FirstRefused, h.LastRefused}, h.Refused})
		}
	}
	t = &inspect.Traced{Holds: corrected(t.Holds, polled, l), Waits: t.Waits}
	records, matched := make([]trace.Hold, len(t.Holds)), make([]bool, len(t.Holds))
	for i, h := range t.Holds {
		records[i] = trace.Hold{TokenHash: h.TokenHash, Start: h.Start, End: h.End, StartSeen: h.StartSeen, Constant: h.Constant}
		c.Holds = append(c.Holds, tracedHold(h))
	}
	for _, p := range polled {
		i := inspect.SameHold(records, p.record())
		// A value that is not unique may be stored again, and a trace may show one poll's hold to be several.
		if i < 0 || matched[i] && p.From.After(c.Holds[i].end(c.Now)) {
			c.Holds = append(c.Holds, p.Hold)
			continue
		}
		matched[i] = true
		c.Holds[i].complete(p.Hold)
	}
	c.addTracedWaits(t)
}

// addTracedWaits counts the waiters only since the last acquisition. Those that have had the lock since are
// not listed, so earlier counts would show any queue as growing.
func (c *Chart) addTracedWaits(t *inspect.Traced) {
	var acquired time.Time
	if n := len(t.Holds); n > 0 && t.Holds[n-1].StartSeen {
		acquired = t.Holds[n-1].Start
	}
	for _, w := range t.Waits {
		c.Waits = append(c.Waits, Wait{Period: Period{w.First, w.Last}, Holder: hostOf(w.Addr)})
		if w.Count > 0 {
			c.Waits = append(c.Waits, Wait{Period: Period{earlier(later(w.First, acquired), w.Last), w.Last}, Count: w.Count})
		}
	}
}

func tracedHold(h inspect.TracedHold) Hold {
	out := Hold{Period: Period{h.Start, h.End}, Holder: hostOf(h.Addr), StartUnseen: !h.StartSeen}
	switch {
	case h.Unreleased:
		out.Ending = ExpiredUnreleased
	case h.ByDesign:
		out.Ending = ExpiredByDesign
	default:
		out.Ending = tracedEndings[h.Ending]
	}
	if !h.LateRelease.IsZero() {
		out.WorkedUntil, out.Afterwards = h.LateRelease, LateRelease
	}
	return out
}

var tracedEndings = map[trace.Ending]Ending{
	trace.StillHeld: StillHeld, trace.Released: Released, trace.Expired: Expired, trace.Deleted: Deleted, trace.Lost: Lost, trace.Unknown: Unknown,
}

// complete adds what polling has seen of a traced hold. The trace has the exact times, and polling the holder's
// own name and what happened after the last sample.
func (h *Hold) complete(polled Hold) {
	h.Holder, h.Renewals = cmp.Or(polled.Holder, h.Holder), polled.Renewals
	if h.StartUnseen && polled.From.Before(h.From) {
		h.From, h.StartUnseen = polled.From, polled.StartUnseen
	}
	if h.Ending == StillHeld || h.Ending == Unknown {
		h.To, h.Ending, h.EndUnseen = polled.To, polled.Ending, polled.EndUnseen
	}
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
		h, next := holds[i-1], holds[i]
		if h.Ending == StillHeld {
			h.Ending = Unknown
		}
		h.To = earlier(h.end(c.Now), next.From)
	}
}
