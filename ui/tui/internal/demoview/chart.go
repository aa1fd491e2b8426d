package demoview

import (
	"cmp"
	"slices"
	"time"

	"dlock/demo"
	"dlock/demo/lab"
	"dlock/inspect/timeorder"
	"dlock/ui/internal/lanes"
	"dlock/ui/internal/text"
	"dlock/ui/internal/words"
	"dlock/ui/tui/internal/fn"
	"dlock/ui/tui/internal/screen"
)

// This file turns the demo's status into the data of lane charts.

// chartSpans are how far back a chart may go.
var chartSpans = []time.Duration{20 * time.Second, 5 * time.Second, time.Second}

// fullVisits is about how many visits the demo remembers. Where there are so
// many, they do not go back for the whole span.
const fullVisits = 1900

// chartSpan is the longest span for which the demo remembers all visits, or else the shortest.
func (m *demoStatus) chartSpan() time.Duration {
	for _, span := range chartSpans {
		if !m.forgottenUntil().After(timeorder.Later(m.Since, m.now.Add(-span))) {
			return span
		}
	}
	return chartSpans[len(chartSpans)-1]
}

// forgottenUntil is the time up to which visits may be missing, zero if none is.
func (m *demoStatus) forgottenUntil() time.Time {
	if len(m.Inside) < fullVisits {
		return time.Time{}
	}
	return m.Inside[0].To
}

func (m *demoStatus) charts(locks []lockRow) []lanes.Chart {
	// Before the first mode nothing was held. The holds of an earlier mode are left out.
	began := m.now.Add(-2 * chartSpans[0])
	if len(m.Table) > 1 {
		began = m.Since
	}
	known := timeorder.Later(m.forgottenUntil(), began)
	outages := m.outages()
	common := lanes.Chart{
		Now: m.now, Observed: []lanes.Period{{From: known}}, Shared: !m.modeInfo.Excludes,
		NoQuorum: m.withoutQuorum(outages),
		Outages: fn.Map(outages, func(f demo.HealedFault) lanes.Outage {
			return lanes.Outage{Period: lanes.Period{From: f.Since, To: f.Until}, Node: text.Name(f.Target)}
		}),
	}
	return fn.Map(locks, func(l lockRow) lanes.Chart {
		c := common
		c.Name = text.Name(l.name)
		c.Waits = m.waits(l)
		c.Overlaps = m.overlaps(l)
		for i := range l.visits {
			c.Holds = append(c.Holds, m.hold(l.visits[i], l.visits[i+1:]))
		}
		return c
	})
}

// hold describes a visit. later are the visits that began after it.
func (m *demoStatus) hold(x *demo.Visit, later []*demo.Visit) lanes.Hold {
	index := screen.WorkerIndex(x.Worker)
	ending := lanes.Released
	if x.To.IsZero() {
		ending = lanes.StillHeld
	}
	h := lanes.Hold{
		Period:   lanes.Period{From: x.From, To: x.To},
		Ending:   ending,
		Holder:   text.Name(x.Worker),
		Tag:      "w" + words.Number(index+1),
		Series:   index + 1,
		Renewals: m.renewals(x),
	}
	if !x.StoppedAt.IsZero() {
		h.Pauses = []lanes.Period{{From: x.StoppedAt, To: x.WokenAt}}
	}
	outlivedKey := !x.Expires.IsZero() && x.Expires.Before(m.end(x))
	switch {
	case !x.LeaseEnded.IsZero():
		h.To = x.LeaseEnded
		h.Ending = lanes.Lost
		if x.Expired {
			h.Ending = lanes.ExpiredUnreleased
		}
	case outlivedKey:
		h.To = x.Expires
		h.Ending = lanes.ExpiredUnreleased
	case x.Died:
		h.Problem = "crashed"
		h.To, h.Ending = m.endAfterCrash(x, later)
		return h
	default:
		return h
	}
	// A running worker that notices the end of its lock leaves at once.
	if h.Pauses != nil || outlivedKey {
		h.WorkedUntil = m.end(x)
		if x.Outcome.At.After(h.To) {
			if x.Outcome.RefusedFor > 0 {
				h.Afterwards = lanes.RejectedWrite
			} else {
				h.Afterwards = lanes.StaleWrite
			}
		}
	}
	return h
}

// endAfterCrash is when and how the lock of a crashed worker ended.
func (m *demoStatus) endAfterCrash(x *demo.Visit, later []*demo.Visit) (time.Time, lanes.Ending) {
	if !m.leased() {
		return x.To, lanes.Lost
	}
	if m.isStuckVisit(x) {
		switch {
		case m.Stuck.Held():
			return time.Time{}, lanes.StillHeld
		case m.Stuck.Expired:
			return m.Stuck.Ended, lanes.ExpiredUnreleased
		case m.Stuck.Lost:
			return m.Stuck.Ended, lanes.Lost
		}
		return m.Stuck.Ended, lanes.Released
	}
	end := x.Expires
	ending := lanes.ExpiredUnreleased
	if end.IsZero() { // a lock service does not tell how long the session lasts
		end = x.To.Add(m.TTL)
		ending = lanes.Unknown
	}
	switch {
	case len(later) > 0 && later[0].From.Before(end):
		return timeorder.Later(x.To, later[0].From), lanes.Unknown
	case end.After(m.now):
		return time.Time{}, lanes.StillHeld
	}
	return end, ending
}

// overlaps are the times with two workers in the critical section of a lock.
func (m *demoStatus) overlaps(l lockRow) (all []lanes.Overlap) {
	if !m.modeInfo.Locks() {
		return nil
	}
	var occupiedUntil time.Time
	for _, x := range l.visits {
		if x.Double && occupiedUntil.After(x.From) {
			end := occupiedUntil
			if m.end(x).Before(occupiedUntil) {
				end = m.end(x)
			}
			all = append(all, lanes.Overlap{Period: lanes.Period{From: x.From, To: end}})
		}
		occupiedUntil = timeorder.Later(occupiedUntil, m.end(x))
	}
	return all
}

func (m *demoStatus) waits(l lockRow) (all []lanes.Wait) {
	// A shorter wait is only the round trip of an acquisition.
	const shortest = 50 * time.Millisecond
	add := func(worker string, from, to time.Time) {
		if cmp.Or(to, m.now).Sub(from) >= shortest && !from.Before(m.Since) {
			all = append(all, lanes.Wait{
				Period: lanes.Period{From: from, To: to},
				Holder: text.Name(worker),
				Count:  1,
			})
		}
	}
	for _, w := range m.Waits {
		if w.Resource == l.name {
			add(w.Worker, w.From, w.To)
		}
	}
	for _, w := range l.waiting {
		add(w.Name, w.Since, time.Time{})
	}
	return all
}

// outageStates are the faults that keep workers from a node, with the state in which they leave it.
var outageStates = map[string]lab.State{"kill": lab.Down, "pause": lab.Paused, "cut": lab.Up}

// outages are those faults on the nodes that keep the locks. Until is zero while one lasts.
func (m *demoStatus) outages() []demo.HealedFault {
	active := fn.Map(m.Faults, func(f demo.ActiveFault) demo.HealedFault { return demo.HealedFault{ActiveFault: f} })
	return slices.DeleteFunc(slices.Concat(m.Healed, active), func(f demo.HealedFault) bool {
		_, isOutage := outageStates[f.Name]
		return !isOutage || !slices.ContainsFunc(m.voters, func(n lab.Status) bool { return n.Name == f.Target })
	})
}

// withoutQuorum has the times in which the outages left too few votes.
func (m *demoStatus) withoutQuorum(outages []demo.HealedFault) (all []lanes.Period) {
	var changes []time.Time
	for _, f := range outages {
		changes = append(changes, f.Since, f.Until)
	}
	changes = slices.DeleteFunc(changes, time.Time.IsZero)
	slices.SortFunc(changes, time.Time.Compare)
	changes = append(changes, time.Time{})
	for i, at := range changes[:len(changes)-1] {
		missing := map[string]bool{}
		stopped := map[string]bool{}
		for _, f := range outages {
			if !f.Since.After(at) && (f.Until.IsZero() || f.Until.After(at)) {
				missing[f.Target] = true
				if outageStates[f.Name] != lab.Up {
					stopped[f.Target] = true
				}
			}
		}
		if m.votesLeft(len(missing), len(stopped)) < m.quorum() {
			all = append(all, lanes.Period{From: at, To: changes[i+1]})
		}
	}
	return all
}
