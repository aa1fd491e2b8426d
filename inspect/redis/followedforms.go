package redis

import (
	"maps"
	"slices"
	"time"

	"dlock/inspect/evidence"
	"dlock/inspect/store"
)

// Most holds are shorter than formSearchEvery, so a Watch searches a small form with possible locks after each pass.
// That also shows whether the form's keys come and go as locks do.

const (
	// A form is followed until it has had no possible lock for followFormFor, or has become large.
	followFormFor    = 10 * time.Minute
	maxFollowedForms = 100
	// Clients delete nearly all locks, and leave many tokens unused.
	minDeletedKeys, deletedPerOtherKey = 10, 4
)

// followedForm has what became of the possible locks of a form.
type followedForm struct {
	openedAt         time.Time // by the latest search
	present          map[string]followedKey
	deleted, expired int
	longestLife      time.Duration // of a deleted key, as far as it was seen
}

type followedKey struct {
	foundAt time.Time
	expiry  evidence.Expiry
}

// follow must run before the opened forms' keys get rows, and so lose their samples.
func (s *formSearch) follow(opened []*form, all map[uint64]*form) {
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

func (s *formSearch) followKeys(f *form, now time.Time) {
	state := &s.scan.forms
	followed := state.followed[f.id]
	if followed == nil {
		if len(state.followed) >= maxFollowedForms || !slices.ContainsFunc(f.names, s.needsFollowing) {
			return
		}
		followed = &followedForm{present: make(map[string]followedKey)}
		state.followed[f.id] = followed
	}
	followed.openedAt = now
	for _, name := range f.names {
		_, isKnown := followed.present[name]
		if !isKnown && s.needsFollowing(name) {
			followed.present[name] = followedKey{now, state.keys.get(name).sample.Expiry()}
		}
	}
}

// needsFollowing is false for a lock, whose group the passes themselves follow.
func (s *formSearch) needsFollowing(name string) bool { return s.deservesRow(name) && !s.isLock(name) }

// countEnded takes the form as the last pass has found it, or nil.
func (f *followedForm) countEnded(found *form, now time.Time) {
	for name, key := range f.present {
		if found != nil && slices.Contains(found.names, name) {
			continue
		}
		delete(f.present, name)
		if key.expiry.Never || now.Before(key.expiry.At) {
			f.deleted++
			f.longestLife = max(f.longestLife, now.Sub(key.foundAt))
		} else {
			f.expired++
		}
	}
}

// showsWaiters reports whether clients that have polled a key for so long wait for a lock. A token may be polled
// too until it is consumed, but hardly for twice as long as any of its siblings has existed.
func (f *followedForm) showsWaiters(polledFor time.Duration) bool {
	areReleased := f.deleted >= max(minDeletedKeys, deletedPerOtherKey*(f.expired+len(f.present)))
	return areReleased && polledFor > 2*f.longestLife
}

// noteUseAsLock ends the special doubt about the sampled keys that clients wait for.
func (p *probe) noteUseAsLock(s *scanState, known []store.Question) {
	for n := range known {
		key := &known[n]
		if !key.Before.Polled() {
			continue
		}
		for _, f := range s.forms.followed {
			_, isOfForm := f.present[key.Key]
			if isOfForm && f.showsWaiters(key.Before.PolledFor()) {
				p.of.possible.markUsed(key.Key)
			}
		}
	}
}
