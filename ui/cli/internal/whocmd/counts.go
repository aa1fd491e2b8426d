package whocmd

import (
	"slices"

	"dlock/inspect/trace"
	"dlock/inspect/who"
	"dlock/ui/cli/internal/output"
	"dlock/ui/internal/diagnosis"
	"dlock/ui/internal/text"
	"dlock/ui/internal/words"
)

// Polling takes each INCR of a refused client for the end of a hold. This file keeps the text from saying so.

// countingKeys returns the polled locks whose count has only risen, unless a sample shows that they changed hands.
func (r result) countingKeys() (keys []string) {
	if r.Polling == nil {
		return nil
	}
	for _, polled := range r.Polling.Last.Locks {
		key := polled.ID.Key
		mayBeCounter := !polled.IsCertain() && !slices.Contains(r.named, key)
		if mayBeCounter || !diagnosis.OnlyCountsUp(polled) {
			continue
		}
		refutes := func(l who.Lock) bool { return l.Key == key && wasSampledInUse(l) }
		if !slices.ContainsFunc(r.Locks, refutes) {
			keys = append(keys, key)
		}
	}
	return keys
}

func wasSampledInUse(l who.Lock) bool {
	isSeenRelease := func(h trace.Hold) bool { return h.Ending == trace.Released && !h.EndInferred && !h.Forced }
	return l.Acquisitions > 0 || slices.ContainsFunc(l.Holds, isSeenRelease)
}

// hasFalseHolds is false without samples, since the holds may then be those of a busy lock with rising process IDs.
func (r result) hasFalseHolds(l who.Lock) bool {
	return r.Sampled() && slices.Contains(r.countingKeys(), l.Key)
}

// polledEndings continues a sentence with the number of ended holds, or is "" if that would include increments.
func (r result) polledEndings() text.Safe {
	if len(r.countingKeys()) > 0 {
		return ""
	}
	return safef(": %s ended", output.Count(r.Polling.Holds, "hold"))
}

// counts names those locks.
func (p printer) counts() {
	keys := p.countingKeys()
	var limit text.Safe
	if !p.Sampled() {
		limit = "Polling takes each new value for a release and a new hold."
	}
	for _, key := range keys[:min(len(keys), maxDetails)] {
		p.Paragraph(0, words.Join(" ", diagnosis.CountSentence(p.Key(key)), limit))
	}
	more := len(keys) - maxDetails
	if more > 0 {
		p.Paragraph(0, "The same applies to "+words.Plural(more, "more lock", "more locks")+".")
	}
}
