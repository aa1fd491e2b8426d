package poll

import (
	"cmp"
	"math"
	"slices"
	"sync"
	"time"

	"dlock/inspect/evidence"
)

// rotation is the round-robin order in which a Watch reads its locks when there are too many for one poll.
type rotation struct {
	on     bool        // there are too many locks for one poll at present
	pass   []*knownKey // the keys of the current round through all locks, oldest sample first
	next   int
	began  time.Time   // when the current round began
	oldest time.Time   // the time of the oldest sample
	front  []*knownKey // urgent keys, which are read before the next keys of pass
	// written has the keys that a server has reported as written. The next poll reads them, whatever the budget: see
	// [watchScheduler.scheduleWritten].
	written []*knownKey
}

// prioritise schedules a key for one of the next polls, ahead of its turn in the rotation.
func (r *rotation) prioritise(k *knownKey) {
	if r.on && !k.schedule.prioritised {
		k.schedule.prioritised = true
		r.front = append(r.front, k)
	}
}

// scheduleWritten schedules the keys that a member has reported as written, unless the same poll has read them. Such a
// write is often the release. If these keys waited for their turn, new short locks would enter the table faster than
// ended locks leave it. These reads are charged to the budget for write notifications, and not to the rotation's.
func (t *watchScheduler) scheduleWritten(m *member, names []string) {
	for _, name := range names {
		if k := t.known[name]; k != nil && t.rotation.on {
			one, _ := k.sample(t.place(m, name))
			if one.Presence == evidence.Present && one.Sent().Before(m.launched) {
				t.rotation.written = append(t.rotation.written, k)
			}
		}
	}
}

func (t *watchScheduler) rotate(now time.Time, interval time.Duration) []job {
	hot := make(map[*knownKey]struct{})
	var visible []*knownKey
	add := func(k *knownKey) {
		if _, twice := hot[k]; !twice {
			hot[k] = struct{}{}
			visible = append(visible, k)
		}
	}
	t.eachSuspect(add)
	t.onScreen(add)

	keys := t.shares(t.withoutResting(visible, now, interval))
	rotated := t.shares(t.nextInRotation(hot, now, interval))
	all := sync.OnceValue(func() [][]*knownKey { return t.shares(t.allKeys()) })
	jobs := make([]job, len(t.members))
	for n, m := range t.members {
		// The scan gets half of the budget, and the rotation the other half.
		jobs[n] = job{keys: keys[n], companionsDue: t.companionsDue, budget: t.inspector.config.ScanBudget / 2}
		switch {
		case m.waits(now):
			m.addToBacklog(rotated[n])
		case m.needsAllKeys():
			m.backlog = backlog{owed: all()[n], behind: true}
		default:
			jobs[n].rotated = append(m.nextChunk(), rotated[n]...)
		}
	}
	return jobs
}

// nextInRotation picks the next keys of the rotation, as many as every server's budget allows. It leaves out hot, the
// keys that this poll reads anyway. All servers are queried for the same keys at the same time, so that their replies
// can be compared.
func (t *watchScheduler) nextInRotation(hot map[*knownKey]struct{}, now time.Time, interval time.Duration) []*knownKey {
	capacity := make([]int, len(t.members))
	for n, m := range t.members {
		capacity[n] = m.keysPerPoll(interval, t.inspector.config.ScanBudget)
	}
	if !t.layout.Sharded() {
		capacity = []int{slices.Min(capacity)}
	}
	first := slices.Clone(capacity)
	for n := range first {
		first[n] /= 2
	}

	keys := make([]*knownKey, 0, min(slices.Max(capacity), len(t.known)))
	t.picks++
	// take adds k and its parts to keys, unless this poll already reads k or need not. It returns false if the capacity
	// of k's server is used up.
	take := func(k *knownKey, capacity []int) bool {
		if k.dropped {
			return true
		}
		if _, done := hot[k]; done {
			return true
		}
		if k.schedule.picked == t.picks {
			return true
		}
		at := 0
		if t.layout.Sharded() {
			at = t.layout.Owner(k.key)
			if at < 0 {
				return true
			}
		}
		if capacity[at] <= 0 {
			return false
		}
		pick := func(k *knownKey) {
			k.schedule.picked = t.picks
			keys = append(keys, k)
			capacity[at]--
		}
		pick(k)
		for _, part := range t.related.parts[k.key] {
			pick(t.known[part])
		}
		return true
	}

	r := &t.rotation
	unlimited := slices.Repeat([]int{math.MaxInt}, len(capacity))
	for _, k := range r.written {
		take(k, unlimited)
	}
	r.written = nil

	n := 0
	for n < len(r.front) && take(r.front[n], first) {
		r.front[n].schedule.prioritised = false
		n++
	}
	r.front = r.front[n:]
	for n := range capacity {
		capacity[n] -= capacity[n]/2 - first[n]
	}

	if r.next >= len(r.pass) {
		r.pass = t.byAge(now, interval)
		r.next = 0
		r.began = now
	}
	for ; r.next < len(r.pass); r.next++ {
		k := r.pass[r.next]
		if _, part := t.related.partOf[k.key]; part {
			continue // k is a part, which is read together with its lock
		}
		if t.rests(k, now, interval) { // since r.pass was built, k has become data that polls leave out
			continue
		}
		r.oldest = t.oldestSampleAt(k)
		if !r.oldest.Before(r.began) {
			continue
		}
		if !take(k, capacity) {
			return keys
		}
	}
	r.oldest = r.began
	return keys
}

// byAge lists the keys, oldest sample first, except those that polls leave out because they seem to be data. Keys that
// were sampled in the same round trip are sorted in the order in which they were found, which is also their order in
// memory. That avoids CPU cache misses, the main cost of a poll among many keys.
func (t *watchScheduler) byAge(now time.Time, interval time.Duration) []*knownKey {
	type aged struct {
		key *knownKey
		at  int64
	}
	all := make([]aged, 0, len(t.known))
	for _, k := range t.known {
		if !t.rests(k, now, interval) {
			all = append(all, aged{k, t.oldestSampleAt(k).UnixNano() + int64(k.rank)})
		}
	}
	slices.SortFunc(all, func(a, b aged) int { return cmp.Compare(a.at, b.at) })
	keys := make([]*knownKey, len(all))
	for n := range all {
		keys[n] = all[n].key
	}
	return keys
}

// oldestSampleAt returns the time of a key's oldest sample on a reachable node. It ignores denied reads: they are
// retried only rarely, so their keys would always seem to be the oldest.
func (t *watchScheduler) oldestSampleAt(k *knownKey) time.Time {
	var oldest time.Time
	_, voters := t.voters(k.key)
	for n, m := range voters {
		one, ok := k.sample(n)
		if !ok || !m.answers() || one.Presence == evidence.Forbidden {
			continue
		}
		if at := one.Sent(); oldest.IsZero() || at.Before(oldest) {
			oldest = at
		}
	}
	return oldest
}
