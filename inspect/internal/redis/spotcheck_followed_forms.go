package redis

import (
	"maps"
	"slices"
	"time"

	"dlock/inspect/evidence"
)

// Most locks are held for less than spotCheckEvery, so the regular spot checks of a Watch would miss them. The Watch
// therefore follows each small form that has possible locks: it reads that form's new keys after every pass.
// Such keys still count as only possible locks, even if they are seen to come and go. A key with a job's status, which
// a client polls and then deletes, behaves the same way.

const (
	// A form is followed until it has had no possible lock for followFormFor, or has become large.
	followFormFor    = 10 * time.Minute
	maxFollowedForms = 100
	// A form is taken for an application's tokens only after at least minExpiredKeys of its keys have expired. Fewer
	// may be the locks of one crashed process.
	minExpiredKeys = 10
)

// followedForm has the existing possible locks of a followed form. It also counts how many of the form's earlier
// possible locks were deleted, and how many expired.
type followedForm struct {
	openedAt         time.Time // when a spot check last chose to read all its keys
	present          map[string]evidence.Expiry
	deleted, expired int
}

// follow updates the followed forms after a spot check. opened has the forms whose keys the spot check has all read,
// and all has every form of the pass. follow must run before [spotCheck.list], because list removes samples from
// [sampledKeys] that follow needs.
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

// needsFollowing reports whether a key is a reason to read its form's new keys after every pass. That is so for a
// possible lock that deserves a row. It is false for a key that is certainly a lock, since the scan then reads the
// other keys of its group anyway.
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

// isSearchedEachPass reports whether the form's new keys are read after every pass. It is false if the keys mostly
// expire: they are then probably an application's secret tokens, and a Watch must not read all of those. f may be nil.
func (f *followedForm) isSearchedEachPass() bool { return f != nil && !f.mostlyExpires() }

func (f *spotCheckState) searchesEachPass() bool {
	for _, followed := range f.followed {
		if followed.isSearchedEachPass() {
			return true
		}
	}
	return false
}
