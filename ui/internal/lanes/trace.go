package lanes

import (
	"slices"
	"time"

	"dlock/inspect"
	"dlock/inspect/trace"
	"dlock/ui/internal/who"
	"dlock/ui/text"
)

// FromTrace returns the chart of one lock of a report, with a lane for each host.
func FromTrace(r who.Report, l who.Lock) Chart {
	c := Chart{Name: text.Clean(l.Key), Now: later(r.At, l.At), Dated: true}
	c.addHolds(l.Holds, l.Group)
	for _, w := range l.Waiters {
		wait := Wait{Period: Period{w.First(), w.Last}, Holder: hostOf(w.Addr)}
		if w.Certainty == who.Certain {
			wait.Count = w.Count
		}
		if w.Certainty == who.Certain && w.Retrying() {
			wait.To = time.Time{}
		}
		c.Waits = append(c.Waits, wait)
	}
	if l.State != nil {
		c.addVerdict(l.State)
	}
	c.observe(r, l)
	c.forgetBefore(l.Holds)
	return c
}

// observe takes the time that a report covers. It does not say when its samples were taken, so time between
// holds counts as observed only if they had next to no gaps, or if the lock was also polled.
func (c *Chart) observe(r who.Report, l who.Lock) {
	sampledThroughout := l.Heard >= r.At.Sub(r.Began)*9/10
	if sampledThroughout || r.Polling != nil && r.Polling.Blind == 0 {
		c.Observed = []Period{{From: r.Began}}
	}
	if !sampledThroughout && r.Polling != nil {
		c.PollInterval = r.Polling.Last.Interval
	}
}

// forgetBefore ends the observed time at the oldest hold of a full history: earlier ones have been dropped.
func (c *Chart) forgetBefore(history []trace.Hold) {
	if len(history) < trace.MaxHistory {
		return
	}
	oldest := history[0].Start
	c.Observed = slices.DeleteFunc(c.Observed, func(p Period) bool { return p.end(c.Now).Before(oldest) })
	for i := range c.Observed {
		c.Observed[i].From = later(c.Observed[i].From, oldest)
	}
}

func hostOf(addr string) text.Safe { return text.Clean(who.Client{Addr: addr}.Host()) }

// addHolds takes the record of a lock's holds. The group may be nil.
func (c *Chart) addHolds(history []trace.Hold, g *inspect.Group) {
	for _, h := range history {
		hold := Hold{Period: Period{h.Start, h.End}, Holder: hostOf(h.Addr), StartUnseen: !h.StartSeen, Ending: endingOf(h, g)}
		if !h.LateRelease.IsZero() {
			hold.WorkedUntil, hold.Afterwards = h.LateRelease, LateRelease
		}
		c.Holds = append(c.Holds, hold)
		if a := h.Refused; a.Count > 0 {
			c.Refusals = append(c.Refusals, Refusal{Period{a.First, a.Last}, a.Count})
		}
	}
}

func endingOf(h trace.Hold, g *inspect.Group) Ending {
	switch {
	case h.Ending == trace.StillHeld:
		return StillHeld
	case h.Ending == trace.Deleted, h.Ending == trace.Released && h.Forced:
		return Deleted
	case h.Ending == trace.Released:
		return Released
	case h.Ending == trace.Lost:
		return Lost
	case h.Ending != trace.Expired:
		return Unknown
	case !h.LateRelease.IsZero(), inspect.ExpiryIsAlarm(g, h):
		return ExpiredUnreleased
	case inspect.ExpiredByDesign(g, h):
		return ExpiredByDesign
	}
	return Expired
}

// addVerdict marks what the lock's status says about its running hold and its waiters.
func (c *Chart) addVerdict(l *inspect.Lock) {
	status := l.Status()
	c.Shared = l.Shared
	c.Congested = status.Name == inspect.StatusConvoy || status.Name == inspect.StatusBlocking || status.Name == inspect.StatusDeadlock
	stuck := status.Name == inspect.StatusOverdue || status.Name == inspect.StatusBlocking || status.Name == inspect.StatusDeadlock
	for i := range c.Holds {
		if stuck && c.Holds[i].Ending == StillHeld {
			c.Holds[i].Problem = text.Clean(status.String())
		}
	}
}
