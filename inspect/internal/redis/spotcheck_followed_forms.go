package redis

import (
	"maps"
	"slices"
	"time"

	"dlock/inspect/evidence"
)

// Most holds are shorter than spotCheckEvery, so a Watch searches a small form with possible locks after each pass.
// They stay possible locks: a job's handle that a client polls and then deletes is used just like an awaited lock.

const (
	// A form is followed until it has had no possible lock for followFormFor, or has become large.
	followFormFor    = 10 * time.Minute
	maxFollowedForms = 100
	// Fewer expired keys than minExpiredKeys may be the locks of one crashed process.
	minExpiredKeys = 10
)

// followedForm has what became of the possible locks of a form.
type followedForm struct {
	openedAt         time.Time // by the latest search
	present          map[string]evidence.Expiry
	deleted, expired int
}

// follow must run before the opened forms' keys get rows, and so lose their samples.
func (s *spotCheck) follow(opened []*form, all map[uint64]*form) {
	state := &s.scan.forms
	now := s.Now()
	maps.DeleteFunc(state.followed, func(id uint64, f *followedForm) bool {
		return now.Sub(f.openedAt) > followFormFor || all[id] != nil && !all[id].isSmall()
	})
	for id, f := range state.followed {
		f.countEnded(all[id], now)
	}
	for _, f := range opened {
		if f.isSmall() {
			s.followKeys(f, now)
		}
	}
}

func (s *spotCheck) followKeys(f *form, now time.Time) {
	state := &s.scan.forms
	followed := state.followed[f.id]
	if followed == nil {
		if len(state.followed) >= maxFollowedForms || !slices.ContainsFunc(f.names, s.needsFollowing) {
			return
		}
		followed = &followedForm{present: make(map[string]evidence.Expiry)}
		state.followed[f.id] = followed
	}
	followed.openedAt = now
	for _, name := range f.names {
		_, isKnown := followed.present[name]
		if !isKnown && s.needsFollowing(name) {
			followed.present[name] = state.keys.get(name).sample.Expiry()
		}
	}
}

// needsFollowing is false for a lock, whose group the passes themselves follow.
func (s *spotCheck) needsFollowing(name string) bool { return s.deservesRow(name) && !s.isLock(name) }

// countEnded takes the form as the last pass has found it, or nil.
func (f *followedForm) countEnded(found *form, now time.Time) {
	for name, expiry := range f.present {
		if found != nil && slices.Contains(found.names, name) {
			continue
		}
		delete(f.present, name)
		if expiry.Never || now.Before(expiry.At) {
			f.deleted++
		} else {
			f.expired++
		}
	}
}

// mostlyExpires suggests an application's short-lived tokens, since clients delete nearly all locks. f may be nil.
func (f *followedForm) mostlyExpires() bool {
	return f != nil && f.expired >= max(minExpiredKeys, f.deleted)
}

// isSearchedEachPass is false for nil, and for tokens, of which a Watch must not read each.
func (f *followedForm) isSearchedEachPass() bool { return f != nil && !f.mostlyExpires() }

func (f *spotCheckState) searchesEachPass() bool {
	for _, followed := range f.followed {
		if followed.isSearchedEachPass() {
			return true
		}
	}
	return false
}
