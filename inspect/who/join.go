package who

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"time"

	"dlock/inspect"
	"dlock/inspect/dialect"
	"dlock/inspect/store"
	"dlock/inspect/timeorder"
	"dlock/inspect/trace"
)

// Join returns a session's report with the polled holds and findings. Of the locks that no sample
// has shown it adds the named ones and those with a finding, and without any sample all.
func (p *Polled) Join(r Report, named []string) Report {
	p.mu.Lock()
	defer p.mu.Unlock()

	r.Polling = new(p.polling)
	r.Began = p.polling.Began
	r.At = store.Now()
	r.MoreFindings = r.MoreFindings || p.dropped
	// The caller keeps its report.
	r.Locks = slices.Clone(r.Locks)
	r.Findings = slices.Clone(r.Findings)

	p.review()
	sampled := len(r.Locks)
	p.addUnsampledLocks(&r, named)
	states := locksWithKeys(p.polling.Last, keysOfLocks(r.Locks))

	groupOf := groupLookup(p.log)
	for i := range r.Locks {
		l := &r.Locks[i]
		if i >= sampled {
			l.State = cmp.Or(states[l.Key], &inspect.Lock{ID: inspect.ID{Key: l.Key}, State: inspect.Expired})
		}
		l.Holds = inspect.WithRunning(p.log.History(l.Key), states[l.Key])
		l.dropHoldsWithoutQuorum()
		l.takenOver = p.log.LastTakeover(l.Key)
		l.Group = groupOf(l.Key)
		l.raiseMax(l.Holds...)
		p.addFindings(&r, l)
	}

	p.incidentLog.addTo(&r)
	sortFindings(r.Findings)
	return r
}

// addUnsampledLocks leaves it to the caller to set their states.
func (p *Polled) addUnsampledLocks(r *Report, named []string) {
	wanted := slices.Concat(named, slices.Sorted(maps.Keys(p.stuck)), slices.Sorted(maps.Keys(p.incidents)))
	for _, skip := range r.Reach.Skips {
		wanted = append(wanted, skip.Keys[0])
	}
	if !r.Sampled() {
		wanted = slices.Concat(wanted, p.storedKeys(maxLocks), p.log.Keys())
	}

	listed := make(map[string]bool)
	for _, l := range r.Locks {
		listed[l.Key] = true
	}
	for _, key := range wanted {
		if listed[key] || len(r.Locks) >= maxLocks+2*maxIncidents {
			continue
		}
		listed[key] = true
		r.Locks = append(r.Locks, Lock{Key: key, At: r.At})
	}
}

func keysOfLocks(locks []Lock) []string {
	keys := make([]string, len(locks))
	for i := range locks {
		keys[i] = locks[i].Key
	}
	return keys
}

// addFindings reports the polled incidents of a lock, after completing them from its holds.
func (p *Polled) addFindings(r *Report, l *Lock) {
	for id, in := range p.incidents[l.Key] {
		in.name(l.Holds)
		in.ofJob = in.ofJob || l.jobQueue
		in.renews = in.renews || p.log.WasRenewed(l.Key)

		l.raiseMax(in.hold)
		r.Findings = joinFinding(r.Findings, in.finding(id, p.lockID(l.Key)))
		p.incidentLog.update(byPolling, in.observation(id, p.lockID(l.Key)))
	}
	if stuck := p.stuck[l.Key]; stuck != nil {
		r.Findings = append(r.Findings, stuck.finding())
	}
}

func (p *Polled) lockID(key string) inspect.ID {
	return inspect.ID{DB: p.polling.Last.Target.DB, Key: key}
}

// review withdraws the incidents that the log's later evidence refutes.
func (p *Polled) review() {
	for key, incidents := range p.incidents {
		for id, in := range incidents {
			if p.stands(key, id, in) {
				continue
			}
			refuted := in.observation(id, p.lockID(key))
			refuted.Refuted = true
			p.incidentLog.update(byPolling, refuted)
			if in.earlier != nil {
				incidents[id] = in.earlier
			} else {
				delete(incidents, id)
			}
		}
		if len(incidents) == 0 {
			delete(p.incidents, key)
		}
	}
}

// stands reports whether an incident is not refuted. If a lost hold was released just before a restart or
// failover, the log may have moved the loss to the next hold, and the incident follows it.
func (p *Polled) stands(key, id string, in *incident) bool {
	if id == trace.IDOverrun {
		return !p.log.ExpiryIsRefuted(key, in.hold)
	}
	history := p.log.History(key)
	i := inspect.SameHold(history, in.hold)
	wasRemoved := i >= 0 && (history[i].Ending == trace.Released || history[i].Ending == trace.Deleted)
	if !wasRemoved {
		return true
	}

	moved := slices.IndexFunc(history, func(h trace.Hold) bool {
		return h.Ending == trace.Lost && h.End.Equal(in.hold.End)
	})
	if moved >= 0 {
		in.hold = history[moved]
	}
	return moved >= 0
}

// late is how long after a change a poll may see it.
const late = time.Second

// raiseMax makes the longest hold time cover holds that the samples may have missed.
func (l *Lock) raiseMax(holds ...trace.Hold) {
	for _, h := range holds {
		if h.Ending != trace.Released && h.Ending != trace.Expired {
			continue
		}
		least := h.End.Sub(h.Start) - late
		if least > l.Hold.Max.Duration {
			l.Hold.Max = trace.Span{Duration: least, AtLeast: true}
		}
	}
}

// name takes the addresses and exact times of an incident's holds from the history, while that has them.
func (in *incident) name(holds []trace.Hold) {
	if traced, ok := findWithAddress(holds, in.hold); ok {
		in.hold.Addr = traced.Addr
		in.hold.Start = traced.Start
		in.hold.StartSeen = traced.StartSeen
		in.hold.Cut = traced.Cut
	}
	if in.next.Start.IsZero() {
		return
	}

	first := trace.Hold{Start: in.next.Start, End: in.next.Start, TokenHash: in.next.TokenHash}
	if traced, ok := findWithAddress(holds, first); ok && traced.Start.After(in.hold.Start) {
		in.next.Addr = traced.Addr
		in.next.Start = traced.Start
	}
}

func findWithAddress(holds []trace.Hold, h trace.Hold) (trace.Hold, bool) {
	i := inspect.SameHold(holds, h)
	if i < 0 || holds[i].Addr == "" {
		return trace.Hold{}, false
	}
	return holds[i], true
}

// observation is the incident alone, where its finding also counts the earlier ones.
func (in *incident) observation(id string, l inspect.ID) trace.Incident {
	f := in.finding(id, l)
	f.Count = 1
	return trace.Incident{Finding: f, Serial: in.serial, Hold: in.hold}
}

func (in *incident) finding(id string, l inspect.ID) trace.Finding {
	f := trace.Finding{
		ID: id, DB: l.DB, Key: l.Key,
		Severity: trace.SeverityOf(id), Confidence: in.confidence, Count: in.count, Last: in.at,
	}

	addAcquisition(&f, in.hold)
	if id == trace.IDOverrun {
		in.describeExpiry(&f)
	} else {
		in.describeLoss(&f)
	}
	if !in.next.Start.IsZero() {
		addAcquisition(&f, in.next)
	}

	if in.ofJob && id == trace.IDOverrun {
		f.Clients = nil
	}
	return f
}

func addAcquisition(f *trace.Finding, h trace.Hold) {
	action := "held the lock"
	if h.StartSeen {
		action = "acquired the lock"
	}
	if h.Addr == "" {
		action = "a client " + action
	} else if !slices.Contains(f.Clients, h.Addr) {
		f.Clients = append(f.Clients, h.Addr)
	}
	f.Evidence = append(f.Evidence, trace.Step{At: h.Start, Client: h.Addr, Text: action})
}

func (in *incident) describeExpiry(f *trace.Finding) {
	if in.ofJob {
		// A producer is not to blame, and the format of its token does not show which library has the TTL.
		f.Summary = trace.JobExpirySummary
		f.Fix = trace.ExpiryFixFor(trace.Hold{Enqueued: true}, dialect.Settings{})
	} else {
		expired := trace.Hold{Enqueued: in.hold.Enqueued, Renewed: in.hold.Renewed || in.renews, Cut: in.hold.Cut}
		f.Summary = trace.ExpirySummary(in.hold.Addr, in.next.Addr)
		f.Fix = trace.ExpiryFixFor(expired, in.settings)
		f.RenewalsStopped = expired.Renewed && !expired.Enqueued && expired.Cut.From == 0
	}
	*f = f.ExplainedBy(in.hold.Failover)
	if usual := in.reason.Comparison; usual != "" {
		f.Summary += " In its group: " + usual + "."
	}
	f.Evidence = append(f.Evidence, trace.Step{At: in.endedBy(), Text: "the lock expired"})
}

func (in *incident) describeLoss(f *trace.Finding) {
	how := cmp.Or(in.reason.Loss(), "lost")
	holder := cmp.Or(in.hold.Addr, "Its holder")
	f.Summary = fmt.Sprintf("The lock was %s before its TTL was over. %s may have kept working.", how, holder)
	f.Fix = "Keep locks on a server with persistence that never evicts or flushes them. " +
		"A failover can still lose a lock, so use a fencing token if two holders must never both write."
	f.Evidence = append(f.Evidence, trace.Step{At: in.endedBy(), Text: "the lock was gone"})
}

// endedBy is when a poll noticed the end of the hold, or an earlier next acquisition that a sample shows.
func (in *incident) endedBy() time.Time {
	if !in.next.Start.IsZero() && in.next.Start.Before(in.hold.End) {
		return in.next.Start
	}
	return in.hold.End
}

// joinFinding adds the finding of another source. Sources see some of the same incidents, so the
// counts are not added.
func joinFinding(all []trace.Finding, found trace.Finding) []trace.Finding {
	i := slices.IndexFunc(all, func(f trace.Finding) bool { return f.ID == found.ID && f.Key == found.Key })
	if i < 0 {
		return append(all, found)
	}
	known := all[i]
	if found.Confidence > known.Confidence {
		all[i] = found
	}
	all[i].Count = max(known.Count, found.Count)
	all[i].Last = timeorder.Later(known.Last, found.Last)
	return all
}
