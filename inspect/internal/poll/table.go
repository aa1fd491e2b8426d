package poll

import (
	"maps"
	"slices"
	"sync"

	"dlock/inspect/evidence"
	"dlock/inspect/judge"
	"dlock/inspect/store"
)

// table stores each member's last sample of each key. Only the inspection's own goroutine changes it.
// Running scans and a concurrent Get read it, under mu.
type table struct {
	memberList
	scheduler scheduler      // is notified of changes
	polled    *polledSamples // nil except in a Get with [AsPoll]

	mu         sync.Mutex
	known      map[string]*knownKey
	maxKeys    int  // the limit for len(known)
	overrun    bool // keys were left out because of that limit
	related    relatedKeys
	keyCounts  keyCounts
	longLived  longLivedKeys
	allocators keyAllocators
	scratch    judge.Ballots // reused by ballots
}

// knownKey is what a [table] keeps of one key between polls: the nodes' samples, and the history and the lock that
// package judge derived from them. There may be a million, so it is kept small.
//
// [table.enter] creates it, and only the inspection's own goroutine changes it. Invariants:
//
//   - It is in table.known until it is dropped. A queue or a request in flight may refer to it after that, and
//     must check dropped. A key that is found again gets a new knownKey.
//   - samples may be shorter than the list of voters, and has a zero entry for a voter without a sample.
//     [knownKey.sample] handles both.
type knownKey struct {
	key string // raw bytes
	// samples has each voter's last sample, in the order of [memberList.voters].
	samples  []evidence.Sample
	track    *judge.Track // nil until it is classified
	lock     *judge.Lock  // as listed in the last snapshot, or nil
	schedule keySchedule  // used only by [watchScheduler]
	counted  counted
	// rank gives the order in which keys were found: it is the size of the table when this key was added.
	rank    uint32
	dirty   bool // the scheduler has queued it for classification
	dropped bool // removed from the table
	// over says that the key's lock has ended and no node has had the key since. A scheduler may keep reading the key,
	// but it is not classified: its history (track) is gone, so an unreachable node would make the ended lock reappear
	// as Unknown.
	over bool
	// foundByWrite says that a server reported a write to the key before the key was first classified. It is copied to
	// [judge.Ballot.FoundByWrite].
	foundByWrite bool
	// scannedBy has the voters whose running scan has found the key. As an exception, the scans' goroutines change this
	// field too, under the table's mutex.
	scannedBy voterSet
}

// share returns its argument one, a new sample of the key that replaces the sample before. If a stored sample of the
// key has an equal Reading, the result points to that stored Reading instead of its own, to save memory.
func (k *knownKey) share(one, before evidence.Sample) evidence.Sample {
	if one.Reading == nil || one.Reading == before.Reading {
		return one
	}
	for _, other := range k.samples {
		if other.Reading.Equal(one.Reading) {
			one.Reading = other.Reading
			break
		}
	}
	return one
}

// sample returns a voter's last sample, if it has one.
func (k *knownKey) sample(voter int) (one evidence.Sample, ok bool) {
	if voter < 0 || voter >= len(k.samples) {
		return evidence.Sample{}, false
	}
	one = k.samples[voter]
	return one, one.Asked != nil
}

// anyReading returns the Reading of the first voter that has read the key's value and found that it could be a lock's
// value. It returns nil if there is no such voter.
func (k *knownKey) anyReading() *evidence.Reading {
	for _, one := range k.samples {
		if one.Reading.Usable() {
			return one.Reading
		}
	}
	return nil
}

// there reports whether some voter has the key or has denied access to it.
func (k *knownKey) there() bool {
	return k != nil && slices.ContainsFunc(k.samples, func(s evidence.Sample) bool {
		return s.Asked != nil && s.Presence != evidence.Absent
	})
}

// enter returns the table's entry for a key, and adds one if there is none. Unlike admit, it ignores maxKeys.
func (t *table) enter(key string) *knownKey {
	k, ok := t.known[key]
	if !ok {
		k = t.allocators.known.One()
		k.key = key
		k.rank = uint32(len(t.known))
		t.known[key] = k
	}
	return k
}

// admit adds a key to the table, or returns nil if the table is full.
func (t *table) admit(key string) *knownKey {
	if k, ok := t.known[key]; ok {
		return k
	}
	if len(t.known) >= t.maxKeys {
		t.overrun = true
		return nil
	}
	return t.enter(key)
}

// drop removes a key and its parts. A request in flight may still refer to it.
func (t *table) drop(key string) {
	for _, part := range t.related.parts[key] {
		delete(t.related.partOf, part)
		t.drop(part)
	}
	delete(t.related.parts, key)
	delete(t.related.orphans, key)
	if k, ok := t.known[key]; ok {
		t.keyCounts.remove(k)
		t.longLived.remove(k)
		k.dropped = true
		delete(t.known, key)
	}
}

// take records a voter's sample of a key.
func (t *table) take(k *knownKey, voter int, one evidence.Sample) {
	if voter >= len(k.samples) {
		_, voters := t.voters(k.key)
		all := t.allocators.samples.Take(max(voter+1, len(voters)))
		copy(all, k.samples)
		k.samples = all
	}
	k.samples[voter] = one
	k.over = k.over && one.Presence != evidence.Present
}

// markFoundByWrite is given the keys that a server has reported as written. It sets foundByWrite on each that is in the
// table and has not been classified yet.
func (t *table) markFoundByWrite(written []string) {
	for _, name := range written {
		k := t.known[name]
		if k != nil && k.track == nil {
			k.foundByWrite = true
		}
	}
}

// questionsForFound turns the keys that a member's scan has found into questions. It skips the keys that the member
// is already known to have, since the scheduler decides when those are read.
func (t *table) questionsForFound(m *member, names []string) []store.Question {
	t.mu.Lock()
	defer t.mu.Unlock()
	var out []store.Question // usually few
	for _, name := range names {
		a := store.Question{Key: name, Companions: true}
		if k := t.known[name]; k != nil {
			voter := t.place(m, name)
			k.scannedBy.add(voter)
			a.Before, a.Known = k.sample(voter)
			if a.Known && a.Before.Presence != evidence.Absent {
				continue
			}
			a.Key = k.key
			a.From = k
			a.Twin = k.anyReading()
		}
		out = append(out, a)
	}
	return out
}

// mark queues a key, which may be nil, for classification in the next snapshot.
func (t *table) mark(k *knownKey) {
	if k != nil && !k.dropped {
		t.scheduler.changed(k)
	}
}

func (t *table) allKeys() []*knownKey {
	return slices.AppendSeq(make([]*knownKey, 0, len(t.known)), maps.Values(t.known))
}

// questions appends to out one question for each of keys, to be sent to m. Each question carries a copy of m's previous
// sample of the key, since the table may change while the request runs.
func (t *table) questions(out []store.Question, m *member, keys []*knownKey, j *job) []store.Question {
	for _, k := range keys {
		if k.dropped {
			continue
		}
		a := store.Question{
			Key:        k.key,
			From:       k,
			Fresh:      j.forceRead != nil && j.forceRead(k),
			Companions: j.companionsDue == nil || j.companionsDue(k),
		}
		a.Before, a.Known = k.sample(t.place(m, k.key))
		t.polled.recall(m.server, &a)
		if !a.Known {
			a.Twin = k.anyReading()
		}
		a.Ended = a.Known && a.Before.Presence == evidence.Absent && !a.Fresh
		a.Background = j.inBackground != nil && !a.Fresh && j.inBackground(k)
		a.Settled = a.Background && j.isSettled(k)
		out = append(out, a)
	}
	return out
}

// scheduleOnOthers schedules keys that a node found before it failed, so that the other nodes are queried for them. It
// does nothing in a cluster, where no other node has these keys.
func (t *table) scheduleOnOthers(keys []string) {
	if t.layout.Sharded() || !slices.ContainsFunc(t.members, (*member).answers) {
		return
	}
	for _, key := range keys {
		t.mark(t.admit(key))
	}
}
