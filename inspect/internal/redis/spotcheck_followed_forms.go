package redis

import (
	"maps"
	"slices"
	"time"

	"dlock/inspect/evidence"
)

// Most holds are shorter than spotCheckEvery, so a Watch would miss them. It therefore follows each small form that has
// possible locks: it reads that form's new keys after every pass.
// The keys remain only possible locks. A job's handle that a client polls and then deletes looks just the same.

const (
	// A form is followed until it has had no possible lock for followFormFor, or has become large.
	followFormFor    = 10 * time.Minute
	maxFollowedForms = 100
	// Fewer than minExpiredKeys expired keys may be the locks of one crashed process, and so do not suggest tokens.
	minExpiredKeys = 10
)

// followedForm has the possible locks of a followed form, and counts how the earlier ones ended.
type followedForm struct {
	openedAt         time.Time // when a spot check last chose to read all its keys
	present          map[string]evidence.Expiry
	deleted, expired int
}

// follow updates the followed forms after a spot check. opened has the forms that the check has read in full.
// It must run before their keys get rows, since that removes their samples.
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

// needsFollowing is false for a certain lock, since the scan itself follows the group of such a lock.
func (s *spotCheck) needsFollowing(name string) bool { return s.deservesRow(name) && !s.isLock(name) }

// countEnded counts the keys that have disappeared as deleted or expired. found is the form in the last pass, or nil if
// that pass had none of its names.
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

// mostlyExpires reports whether the form's keys usually expire. That suggests an application's short-lived tokens,
// since clients delete nearly all locks. f may be nil.
func (f *followedForm) mostlyExpires() bool {
	return f != nil && f.expired >= max(minExpiredKeys, f.deleted)
}

// isSearchedEachPass reports whether the form's new keys are read after every pass. It is false for a form of tokens,
// which a Watch must not all read. f may be nil.
func (f *followedForm) isSearchedEachPass() bool { return f != nil && !f.mostlyExpires() }

func (f *spotCheckState) searchesEachPass() bool {
	for _, followed := range f.followed {
		if followed.isSearchedEachPass() {
			return true
		}
	}
	return false
}
