package trace

import (
	"fmt"
	"slices"
	"time"

	"dlock/inspect/evidence"
	"dlock/inspect/internal/timetext"
)

// Incident is one hold that overran, was lost, or was removed by another client.
type Incident struct {
	// Finding describes this incident alone. It has Evidence only if it is the one that its lock's finding describes.
	Finding
	// Serial is the same in all descriptions of the incident by one [IncidentReader].
	Serial int
	// Hold is the hold that was harmed. Its End is the time of the incident, and its Addr that of the victim.
	Hold Hold
	// Refuted says that the key's other commands explain the incident after all.
	Refuted bool
}

// IncidentReader lists the incidents behind a replay's findings. A replay keeps only a lock's latest holds,
// so [IncidentReader.Collect] must be called as it goes along. The zero value is ready to use.
type IncidentReader struct {
	open    map[incidentID]*openIncident
	order   []*openIncident // oldest first
	serials int
}

type incidentID struct {
	hold *hold
	id   string
}

// openIncident is an incident that may still change, or that was not read yet.
type openIncident struct {
	Incident
	lock *lock
	// evidence is what the description was made from. unread says that it has changed since the last Read.
	evidence incidentEvidence
	unread   bool
	// inMemory says that the replay still had the hold at the last Collect.
	inMemory bool
}

type incidentEvidence struct {
	basis            basis
	blamed, greatest Confidence
	releasedAt       instant
	next, described  bool
	weight           time.Duration
}

// maxUnread bounds the incidents between two calls of [IncidentReader.Read].
const maxUnread = 10_000

// Collect notes the incidents of the holds that a replay has now.
func (r *IncidentReader) Collect(replay *Replay) {
	for _, in := range r.open {
		in.inMemory = false
	}
	for l := range replay.table.withFindings {
		for _, h := range slices.Concat(l.history, l.holds) {
			if id, b := h.incident(); id != "" {
				r.update(l, h, id, b)
			}
		}
	}
	for id, in := range r.open {
		if !in.inMemory {
			delete(r.open, id)
		}
	}
}

// incident returns the finding that has counted a hold, or "" if none has.
func (h *hold) incident() (id string, b basis) {
	switch {
	case h.state == Deleted && h.blamed != 0 && h.first == nil:
		return evidence.FindingForeignRelease, byCommand
	case h.reported == unreported:
		return "", unreported
	case h.state == Lost:
		return IDLost, h.reported
	}
	return IDOverrun, h.reported
}

func (r *IncidentReader) update(l *lock, h *hold, id string, b basis) {
	i := l.findingOf(id, b)
	in := r.open[incidentID{h, id}]
	if i < 0 || in == nil && len(r.order) >= maxUnread {
		return
	}

	if in == nil {
		if r.open == nil {
			r.open = make(map[incidentID]*openIncident)
		}
		r.serials++
		in = &openIncident{Incident: Incident{Serial: r.serials}, lock: l}
		r.open[incidentID{h, id}] = in
		r.order = append(r.order, in)
	}

	in.inMemory = true
	f := l.findings[i]
	seen := l.observation(h)
	now := incidentEvidence{
		basis:      b,
		blamed:     h.blamed,
		releasedAt: h.releasedAt,
		next:       l.successor(h) != nil,
		described:  f.describes(seen),
	}
	if now.described {
		now.greatest = f.Confidence
		now.weight = f.weight
	} else if in.evidence.described && in.evidence.basis == b { // a worse incident has taken its place in the finding
		return
	}
	if now == in.evidence {
		return
	}

	if !now.described {
		f = l.summarize(h, f)
	}
	if l.library.Enqueued { // the hold's client only queued the job
		seen.Addr = h.worker.addr
	}
	f.Count = 1
	f.Evidence = slices.Clone(f.Evidence)
	f.Clients = slices.Clone(f.Clients)
	in.Finding = f
	in.Hold = seen
	in.evidence = now
	in.unread = true
}

// describes reports whether a finding's texts are about a hold.
func (f *Finding) describes(h Hold) bool {
	if f.ID != evidence.FindingForeignRelease {
		return f.hold.Start.Equal(h.Start) && f.hold.TokenHash == h.TokenHash
	}
	return slices.ContainsFunc(f.Evidence, func(s Step) bool { return s.At.Equal(h.End) && s.Client == h.DeletedBy })
}

// summarize returns a finding with a summary of another of its incidents, and without evidence.
func (l *lock) summarize(h *hold, f Finding) Finding {
	second := l.successor(h)
	holder := h.client
	culprit := h.client
	victim := holder.name()
	if l.library.Enqueued {
		holder = h.worker
		culprit = h.worker
		victim = "a job"
	}

	f.Evidence = nil
	f.Clients = nil
	f.Overlap = 0
	f.hold = l.observation(h)
	f.Confidence = min(f.Confidence, h.confidence())
	switch {
	case f.ID == evidence.FindingForeignRelease:
		culprit = h.by
		f.Confidence = h.blamed
		f.Summary = fmt.Sprintf("%s deleted the lock while %s held it.", h.by.capitalName(), victim)
	case f.ID == IDLost:
		f.Summary = fmt.Sprintf(lossTexts[h.cause].summary, victim)
	case f.basis == byOutcome && l.library.Enqueued:
		f.Summary = "A job's lock expired without a release. The job was still queued or running, or its worker crashed."
		f.Confidence = Suspected
	case f.basis == byOutcome:
		f.Summary = fmt.Sprintf("The lock expired without a release. %s overran the TTL, crashed or skipped the release.",
			h.client.capitalName())
		f.Confidence = Suspected
	default:
		f.Summary = fmt.Sprintf("The lock expired while %s still used it.", victim)
		if second != nil && h.releasedAt != 0 && second.start > h.releasedAt {
			second = nil
		}
		if h.releasedAt != 0 {
			f.Overlap = second.overlap(h.releasedAt)
		}
	}

	clients := []client{culprit, holder}
	switch {
	case second == nil && f.ID == IDOverrun:
		f.Summary += " No second holder was seen."
	case second == nil:
	case l.library.Enqueued:
		f.Summary += " A second job was then queued."
	case f.Overlap > 0:
		f.Summary += fmt.Sprintf(" %s acquired it, and for at least %s neither had released it.",
			second.client.capitalName(), timetext.Precise(f.Overlap))
	default:
		f.Summary += fmt.Sprintf(" %s then acquired it.", second.client.capitalName())
	}

	if second != nil && !l.library.Enqueued {
		clients = append(clients, second.client)
	}
	for _, c := range clients {
		if c.addr != "" && !slices.Contains(f.Clients, c.addr) {
			f.Clients = append(f.Clients, c.addr)
		}
	}
	return f
}

// Read returns the incidents that are new or have changed since the last call, by the rules of [Replay.Findings].
func (r *IncidentReader) Read() (changed []Incident) {
	for _, in := range r.order {
		l := in.lock
		incident := in.Incident
		c := l.credibility()
		whole := l.findings[l.findingOf(in.ID, in.basis)]
		incident.Refuted = !l.isLock() || l.isIdiom(whole, c) || l.lacksEvidence(whole, c)
		incident.Finding = l.graded(in.Finding, c)
		if in.unread || incident.Refuted != in.Refuted {
			changed = append(changed, incident)
		}
		in.Refuted = incident.Refuted
		in.unread = false
	}
	r.order = slices.DeleteFunc(r.order, func(in *openIncident) bool { return !in.inMemory })
	return changed
}
