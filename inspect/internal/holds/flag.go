package holds

import (
	"slices"
	"time"
)

// A flag is a key with a constant value that is meant to expire, and that any client may clear. Its signs are holds
// without a DEL, and DEL commands without a hold. A job that overruns shows both where the trace begins or ends, so
// late releases excuse as many of them as that can explain.

// FlagSigns is the evidence on whether keys are flags.
type FlagSigns struct {
	// Releases counts those by holders, and Late the ones among them that came after an expiry.
	Releases, Late int64
	// Unreleased counts the expiries without a release, and Pending those whose release is known to be due.
	Unreleased, Pending int64
	// Unpaired counts the DEL commands whose sender had not tried to acquire the key. Free and First count those
	// among them with the sign [FreeDelete] and [FirstDelete].
	Unpaired, Free, First int64
	Awaited               bool
}

// ExcusedDeletes counts the unpaired DEL commands that may be the late releases of holds from before the trace.
func (s FlagSigns) ExcusedDeletes() int64 {
	// Each run has more late DEL commands than late releases, since some of its holds are deleted before they expire.
	const perLateRelease = 2
	return min(s.First, perLateRelease*s.Late)
}

// ShowAFlag reports whether unpaired DEL commands and expiries outweigh the releases by holders. If
// clients retry for the keys, most holds must expire: otherwise a lock would look more like a flag the
// more often it overruns.
func (s FlagSigns) ShowAFlag() bool {
	const releasesPerSign, releasesPerFreeDelete = 4, 20
	deletes := s.Unpaired - s.ExcusedDeletes()
	// The next run may use another key, so each late release excuses an expiry anywhere in the group.
	toCome := max(s.Pending, s.Late)
	// A hold from before the trace may have been seen to expire, although its client is unknown.
	expiries := max(0, s.Unreleased-toCome-s.ExcusedDeletes())
	switch {
	case releasesPerFreeDelete*(s.Free-s.ExcusedDeletes()) > s.Releases:
		return true
	case s.Awaited:
		return releasesPerSign*deletes+expiries > s.Releases
	}
	return releasesPerSign*(deletes+expiries) > s.Releases
}

// IsFlag reports whether keys with a constant value are set and cleared without regard to a holder.
func (g *Group) IsFlag() bool {
	if g == nil {
		return false
	}
	signs := FlagSigns{
		Late: g.Late, Unreleased: g.Expired - g.Late, Pending: g.pendingReleases,
		Unpaired: g.UnpairedDeletes, Free: g.FreeDeletes, First: g.FirstDeletes, Awaited: g.Awaited,
	}
	// Released includes the holds that an unpaired DEL has ended.
	signs.Releases = max(0, g.Released+g.Late-g.UnpairedDeletes+signs.ExcusedDeletes())
	return signs.ShowAFlag()
}

// countPending updates a group's count of the releases that are still to come on one of its keys.
func (t *groupTable) countPending(key string, k *keyLog, now time.Time) {
	change := k.countPendingReleases() - k.pendingReleases
	if change == 0 {
		return
	}
	k.pendingReleases += change
	g := t.edit(key, now)
	g.pendingReleases = max(0, g.pendingReleases+change)
}

// countPendingReleases counts the holds that have expired since one was released late. Their clients are taken to be
// at work for as long as they do not acquire the key again.
func (k *keyLog) countPendingReleases() (n int64) {
	firstLate := slices.IndexFunc(k.records, func(r *Record) bool { return r.counted.late })
	if firstLate < 0 {
		return 0
	}
	for i := firstLate + 1; i < len(k.records); i++ {
		r := k.records[i]
		isUnreleased := r.counted.ending == Expired && !r.counted.late
		if isUnreleased && !slices.ContainsFunc(k.records[i+1:], r.hasSameClient) {
			n++
		}
	}
	return n
}

func (r *Record) hasSameClient(other *Record) bool {
	areTraced := r.traced != nil && other.traced != nil
	return areTraced && r.traced.Addr != "" && r.traced.Addr == other.traced.Addr
}
