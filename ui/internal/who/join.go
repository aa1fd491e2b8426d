package who

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"sync"
	"time"

	"dlock/inspect"
	"dlock/inspect/dialect"
	"dlock/inspect/trace"
)

// Join returns a session's report with the polled holds and findings. Of the locks that no sample
// has shown it adds the named ones and those with a finding, and without any sample all.
func (p *Polled) Join(r Report, named []string) Report {
	p.mu.Lock()
	defer p.mu.Unlock()
	r.Polling, r.Began, r.At, r.MoreFindings = new(p.polling), p.polling.Began, time.Now(), r.MoreFindings || p.dropped
	r.Locks, r.Findings = slices.Clone(r.Locks), slices.Clone(r.Findings)
	states, listed := locksByKey(p.polling.Last), make(map[string]bool)
	for _, l := range r.Locks {
		listed[l.Key] = true
	}
	keys := slices.Sorted(maps.Keys(p.keys))
	wanted := slices.Concat(named, slices.DeleteFunc(slices.Clone(keys), func(key string) bool { return len(p.keys[key].incidents) == 0 }))
	if !r.Sampled() {
		wanted = slices.Concat(wanted, p.storedKeys(maxLocks), keys)
	}
	for _, key := range wanted {
		if !listed[key] && len(r.Locks) < maxLocks+maxIncidents {
			gone := &inspect.Lock{ID: inspect.ID{Key: key}, State: inspect.Expired}
			listed[key], r.Locks = true, append(r.Locks, Lock{Key: key, State: cmp.Or(states[key], gone), At: r.At})
		}
	}
	for i := range r.Locks {
		l, k := &r.Locks[i], cmp.Or(p.keys[r.Locks[i].Key], new(polledKey))
		k.correctLosses(l, r.At)
		polled := slices.Clone(k.holds)
		if h, ok := storedHold(states[l.Key]); ok {
			polled = append(polled, h)
		}
		l.Holds = joinHolds(l.Holds, polled, r.At)
		l.raiseMax(l.Holds...)
	}
	releasing := sync.OnceValue(r.releasingGroups)
	for i := range r.Locks {
		l, k := &r.Locks[i], cmp.Or(p.keys[r.Locks[i].Key], new(polledKey))
		for id, in := range k.incidents {
			in.name(l.Holds, r.At)
			l.raiseMax(in.hold)
			// Polls miss short holds, so only samples can show that a group is never released.
			k.notMeantToExpire = k.notMeantToExpire || releasing()[dialect.GroupOf(l.Key)]
			if id != trace.IDOverrun || k.notMeantToExpire || !r.Sampled() {
				r.Findings = joinFinding(r.Findings, in.finding(id, l))
			}
		}
	}
	sortFindings(r.Findings)
	return r
}

// correctLosses checks the polled losses against the samples, and withdraws one of a released hold.
func (k *polledKey) correctLosses(l *Lock, now time.Time) {
	for i, h := range k.holds {
		k.holds[i] = l.correctLoss(h, now)
	}
	if in := k.incidents[trace.IDLost]; in != nil {
		if in.hold = l.correctLoss(in.hold, now); in.hold.Ending == trace.Released {
			if k.incidents[trace.IDLost] = in.earlier; in.earlier == nil {
				delete(k.incidents, trace.IDLost)
			}
		}
	}
}

// correctLoss handles a lock that was released between the last poll and a restart or failover. It
// returns the later hold that was stored when the sample's connection broke, or else the released one.
func (l *Lock) correctLoss(polled trace.Hold, now time.Time) trace.Hold {
	i := sameHold(l.Holds, polled, now)
	if polled.Ending != trace.Lost || i < 0 || l.Holds[i].Ending != trace.Released || l.Holds[i].End.After(polled.End) {
		return polled
	}
	for _, h := range l.Holds[i+1:] {
		endUnseen := h.Ending == trace.StillHeld || h.Ending == trace.Unknown && !h.End.Before(l.interrupted)
		if endUnseen && !h.Start.After(l.interrupted) {
			h.End, h.Ending = polled.End, trace.Lost
			return h
		}
	}
	return l.Holds[i]
}

// late is how long after a change a poll may see it.
const late = time.Second

// raiseMax makes the longest hold time cover holds that the samples may have missed.
func (l *Lock) raiseMax(holds ...trace.Hold) {
	for _, h := range holds {
		if least := h.End.Sub(h.Start) - late; (h.Ending == trace.Released || h.Ending == trace.Expired) && least > l.Hold.Max.Duration {
			l.Hold.Max = trace.Span{Duration: least, AtLeast: true}
		}
	}
}

// sameHold returns the index of the hold that a polled one is, or -1.
func sameHold(holds []trace.Hold, polled trace.Hold, now time.Time) int {
	best, most := -1, -late
	for i, h := range holds {
		from := slices.MaxFunc([]time.Time{h.Start, polled.Start}, time.Time.Compare)
		to := slices.MinFunc([]time.Time{cmp.Or(h.End, now), cmp.Or(polled.End, now)}, time.Time.Compare)
		sameToken := h.TokenHash == polled.TokenHash || (h.TokenHash == "" || polled.TokenHash == "") && to.After(from)
		if sameToken && to.Sub(from) > most {
			best, most = i, to.Sub(from)
		}
	}
	return best
}

// joinHolds makes one history. Samples have the exact times, and polls what happened between samples.
func joinHolds(sampled, polled []trace.Hold, now time.Time) (all []trace.Hold) {
	sampled = slices.Clone(sampled)
	for _, p := range polled {
		i := sameHold(sampled, p, now)
		if i < 0 {
			all = append(all, p)
			continue
		}
		h := sampled[i]
		if !h.StartSeen && p.Start.Before(h.Start) {
			h.Start, h.StartSeen = p.Start, p.StartSeen
		}
		if h.Ending == trace.Unknown || h.Ending == trace.StillHeld {
			h.End, h.Ending, h.EndInferred = p.End, p.Ending, p.EndInferred
		}
		all, sampled = append(all, h), slices.Delete(sampled, i, i+1)
	}
	all = append(all, sampled...)
	slices.SortStableFunc(all, func(a, b trace.Hold) int { return a.Start.Compare(b.Start) })
	return all[max(0, len(all)-trace.MaxHistory):]
}

// name takes the addresses and exact times of an incident's holds from the history, while that has them.
func (in *incident) name(holds []trace.Hold, now time.Time) {
	if i := sameHold(holds, in.hold, now); i >= 0 && holds[i].Addr != "" {
		in.hold.Addr, in.hold.Start, in.hold.StartSeen = holds[i].Addr, holds[i].Start, holds[i].StartSeen
	}
	first := trace.Hold{Start: in.next.Start, End: in.next.Start, TokenHash: in.next.TokenHash}
	if i := sameHold(holds, first, now); i >= 0 && !in.next.Start.IsZero() && holds[i].Addr != "" && holds[i].Start.After(in.hold.Start) {
		in.next.Addr, in.next.Start = holds[i].Addr, holds[i].Start
	}
}

func (in *incident) finding(id string, l *Lock) trace.Finding {
	f := trace.Finding{ID: id, DB: l.DB, Key: l.Key, Severity: trace.SeverityOf(id), Confidence: in.confidence, Count: in.count, Last: in.at}
	step := func(at time.Time, addr, text string) {
		if f.Evidence = append(f.Evidence, trace.Step{At: at, Client: addr, Text: text}); addr != "" && !slices.Contains(f.Clients, addr) {
			f.Clients = append(f.Clients, addr)
		}
	}
	acquisition := func(h trace.Hold) {
		action := "held the lock"
		if h.StartSeen {
			action = "acquired the lock"
		}
		if h.Addr == "" {
			action = "a client " + action
		}
		step(h.Start, h.Addr, action)
	}
	acquisition(in.hold)
	// A sample may have the next acquisition from before the poll that noticed the end.
	end := slices.MinFunc([]time.Time{in.hold.End, cmp.Or(in.next.Start, in.hold.End)}, time.Time.Compare)
	if id == trace.IDOverrun {
		f.Summary, f.Fix = trace.ExpirySummary(in.hold.Addr, in.next.Addr), trace.ExpiryFix
		if usual := in.reason.Comparison; usual != "" {
			f.Summary += " In its group: " + usual + "."
		}
		step(end, "", "the lock expired")
	} else {
		how := cmp.Or(in.reason.Loss(), "lost")
		f.Summary = fmt.Sprintf("The lock was %s before its TTL was over. %s may have kept working.", how, cmp.Or(in.hold.Addr, "Its holder"))
		f.Fix = "Keep locks on a server with persistence that never evicts or flushes them. A failover can still lose a lock, so use a fencing token if two holders must never both write."
		step(end, "", "the lock was gone")
	}
	if !in.next.Start.IsZero() {
		acquisition(in.next)
	}
	return f
}

// joinFinding adds the finding of another source. Sources see some of the same incidents, so the counts are not added.
func joinFinding(all []trace.Finding, found trace.Finding) []trace.Finding {
	i := slices.IndexFunc(all, func(f trace.Finding) bool { return f.ID == found.ID && f.Key == found.Key })
	if i < 0 {
		return append(all, found)
	}
	known := all[i]
	if found.Confidence > known.Confidence {
		all[i] = found
	}
	all[i].Count, all[i].Last = max(known.Count, found.Count), slices.MaxFunc([]time.Time{known.Last, found.Last}, time.Time.Compare)
	return all
}
