package who

import (
	"maps"
	"slices"
	"time"

	"dlock/inspect"
	"dlock/inspect/evidence"
	"dlock/inspect/trace"
)

// The inspector decides which locks are stuck. A report lists them as findings, beside the lock bugs.

// FindingIDs lists the kinds of a report's findings, in its order.
func FindingIDs() []string { return slices.Concat(StuckIDs(), trace.IDs()) }

// StuckIDs lists the findings of stuck locks, which have the names of their statuses.
func StuckIDs() (ids []string) {
	for _, name := range inspect.StuckStatuses() {
		if name != inspect.StatusDeadlock { // one of the lock bugs, with its commands as evidence
			ids = append(ids, string(name))
		}
	}
	return ids
}

func stuckFinding(l *inspect.Lock, now time.Time) (f trace.Finding, stuck bool) {
	cause, stuck := l.StuckFinding()
	if !stuck || l.Status().Name == inspect.StatusDeadlock {
		return f, false
	}
	status := l.Status()
	return trace.Finding{
		ID:         string(status.Name),
		DB:         l.ID.DB,
		Key:        l.ID.Key,
		Severity:   evidence.High,
		Confidence: confidenceOf(status),
		Count:      1,
		Last:       now,
		Summary:    cause.Text,
		Fix:        cause.Advice,
	}, true
}

// confidenceOf never confirms: the status says what a lock looks like, and only its holder knows.
func confidenceOf(status inspect.Status) trace.Confidence {
	if status.Unconfirmed {
		return trace.Suspected
	}
	return trace.Likely
}

// Conclude adds the incidents, and the locks that were stuck when they were last read, to a report without polling.
func (s *Session) Conclude(r Report) Report {
	s.Polled.mu.Lock()
	defer s.Polled.mu.Unlock()
	r.Locks = slices.Clone(r.Locks)
	r.Findings = slices.Clone(r.Findings)
	for i, l := range r.Locks {
		// Samples cannot tell one hold without a TTL from the next across a gap, but the token that was read can.
		h, running := l.Running()
		if running && h.NoTTL && !l.State.HeldSince.IsZero() {
			r.Locks[i].Holds = inspect.WithRunning(l.Holds, l.State)
		}
		f, stuck := stuckFinding(l.withSamples(), l.At)
		if stuck {
			r.Findings = append(r.Findings, f)
		}
	}
	s.Polled.incidentLog.addTo(&r)
	sortFindings(r.Findings)
	return r
}

// stuckLock is a lock that is stuck, or was until its hold ended.
type stuckLock struct {
	trace.Finding
	token string // of the stuck hold
	// serial numbers the time for which the lock is stuck, which began at since.
	serial int
	since  time.Time
	ended  bool
	// unreadAt is when its state was last unknown, as in an outage.
	unreadAt time.Time
}

// awaitsEvidence reports whether the lock may lack its alarm only because of an outage. After one, the trace has to
// connect and to see the waiters again.
func (k *stuckLock) awaitsEvidence(l *inspect.Lock, now time.Time) bool {
	const recovery = 30 * time.Second
	return now.Sub(k.unreadAt) < recovery && !l.Renewing()
}

// updateStuck updates the stuck locks. One whose alarm has ended while its hold lasts was not stuck after
// all, or is now part of another's problem.
func (p *Polled) updateStuck(s inspect.Snapshot) {
	unlisted := maps.Clone(p.stuck)
	for _, l := range s.Locks {
		f, stuck := stuckFinding(l, s.At)
		known := p.stuck[l.ID.Key]
		if !stuck && known == nil {
			continue
		}
		delete(unlisted, l.ID.Key)
		holder, _ := l.Holder()
		switch {
		case stuck && known == nil && !p.makeRoomForStuck():
		case stuck:
			now := &stuckLock{Finding: f, token: holder.Token, since: s.At}
			now.Count = known.countWith(f)
			if known != nil && !known.ended {
				now.serial = known.serial
				now.since = known.since
				now.unreadAt = known.unreadAt
			} else {
				p.serials++
				now.serial = p.serials
			}
			p.stuck[l.ID.Key] = now
			p.incidentLog.update(byStatus, now.observation(false))
		case known.ended:
		case l.State == inspect.Unknown:
			known.unreadAt = s.At
		case l.State == inspect.Held && holder.Token == known.token && known.ID != string(inspect.StatusConvoy):
			if known.awaitsEvidence(l, s.At) {
				continue
			}
			delete(p.stuck, l.ID.Key)
			p.incidentLog.update(byStatus, known.observation(true))
		default:
			p.endStuck(known)
		}
	}
	for _, known := range unlisted {
		p.endStuck(known)
	}
}

func (p *Polled) endStuck(k *stuckLock) {
	if !k.ended {
		k.ended = true
		p.incidentLog.update(byStatus, k.observation(false))
	}
}

// makeRoomForStuck reports whether another stuck lock can be kept. It may drop one that is no longer
// stuck, which the incident log has.
func (p *Polled) makeRoomForStuck() bool {
	if len(p.stuck) < maxIncidents {
		return true
	}
	p.dropped = true
	for key, k := range p.stuck {
		if k.ended {
			delete(p.stuck, key)
			return true
		}
	}
	return false
}

func (k *stuckLock) observation(refuted bool) trace.Incident {
	f := k.finding()
	f.Count = 1
	return trace.Incident{Finding: f, Serial: k.serial, Hold: trace.Hold{End: k.since}, Refuted: refuted}
}

// countWith is how often a lock has been stuck, given that it is now. The receiver may be nil.
func (k *stuckLock) countWith(now trace.Finding) int {
	switch {
	case k == nil:
		return now.Count
	case k.ended:
		return k.Count + now.Count
	}
	return k.Count
}

func (k *stuckLock) finding() trace.Finding {
	f := k.Finding
	if k.ended {
		f.Summary = "Until " + f.Last.Format(time.TimeOnly) + ": " + f.Summary
	}
	return f
}
