package report

import (
	"slices"
	"strings"

	"dlock/inspect/dialect"
	"dlock/inspect/record"
)

// A recording has the values that lists show, which include those of lock:door:password. This file masks them for a report.

// secretValues has what was replaced so far, by key, each followed by its replacement.
type secretValues map[string][]string

// withoutSecretValues returns a copy of the summary with [dialect.SharedHolder] applied under each secret's name.
func withoutSecretValues(original *record.Summary) *record.Summary {
	if !original.Target.OnRedis() {
		return original
	}
	s := *original
	v := make(secretValues)
	s.Locks = changed(s.Locks, func(l *record.LockSummary) {
		v.maskHolder(l.Key, &l.Longest.Token, &l.Longest.Owner)
		l.Holds = v.maskedHolds(l.Key, l.Holds)
	})
	s.Stuck = changed(s.Stuck, func(h *record.StuckHold) {
		v.maskHolder(h.Key, &h.Token, &h.Owner)
		v.maskHolder(h.Key, &h.Client.Token, new(string))
		h.Queued = changed(h.Queued, func(w *dialect.Waiter) { v.maskHolder(h.Key, &w.Token, &w.Owner) })
	})
	s.Waits = changed(s.Waits, func(w *record.Wait) {
		w.Holders = v.maskedHolds(w.Key, w.Holders)
		w.Waiters = v.maskedHolds(w.Key, w.Waiters)
	})
	s.Heard = changed(s.Heard, func(u *record.HeardUse) { v.maskHolder(u.Key, &u.Token, new(string)) })
	s.Releases = changed(s.Releases, func(r *record.Release) { v.maskHolder(r.Key, &r.Token, &r.Owner) })

	// The findings of earlier versions can quote a holder.
	s.Findings = changed(s.Findings, func(f *record.Found) {
		if len(v[f.Key]) > 0 {
			replacer := strings.NewReplacer(v[f.Key]...)
			f.Text = replacer.Replace(f.Text)
			f.Undated = replacer.Replace(f.Undated)
			f.Advice = replacer.Replace(f.Advice)
		}
	})
	return &s
}

func (v secretValues) maskedHolds(key string, holds []record.Hold) []record.Hold {
	if !dialect.IsSecretName(key) {
		return holds
	}
	return changed(holds, func(h *record.Hold) { v.maskHolder(key, &h.Token, &h.Owner) })
}

func (v secretValues) maskHolder(key string, token, owner *string) {
	if !dialect.IsSecretName(key) {
		return
	}
	sharedToken, sharedOwner := dialect.SharedHolder(key, *token, *owner)
	if sharedToken != *token {
		v[key] = append(v[key], " "+dialect.Excerpt(*token), " "+sharedToken)
	}
	if sharedOwner != *owner {
		v[key] = append(v[key], " "+*owner, " a client")
	}
	*token = sharedToken
	*owner = sharedOwner
}

// changed returns a copy of a slice with a change applied to each element.
func changed[T any](all []T, change func(*T)) []T {
	all = slices.Clone(all)
	for i := range all {
		change(&all[i])
	}
	return all
}
