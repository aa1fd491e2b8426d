package inspect

import (
	"maps"
	"slices"
	"sync"
)

// table is what the members have told about each key. Only the inspection's own goroutine
// changes the table. Searches under way and a Get beside a Watch read it, under mu.
type table struct {
	roster
	agenda agenda // is told what is new

	mu      sync.Mutex
	known   map[string]*knownKey
	most    int  // keys that are known at a time
	overrun bool // names were left out for want of room
	folds   folds
	census  census
	room    keyRoom
	told    Ballots // memory for ballots
}

// knownKey is what is known of one key. There may be a million of them, so it is kept small.
type knownKey struct {
	key string // raw bytes
	// samples are what the voters told last, in the order of [roster.voters].
	samples []sample
	track   *track // its history, nil before it was judged
	lock    *Lock  // its row in the last snapshot, nil if it has none there
	counted counted
	turn    keyTurn // only turns read it
	news    bool    // the agenda has noted that something is new
	dropped bool    // the table has forgotten it
}

// mark notes that there is something new about a key, which may be nil, for the next snapshot.
func (t *table) mark(k *knownKey) {
	if k != nil && !k.dropped {
		t.agenda.changed(k)
	}
}

func (t *table) allKeys() []*knownKey {
	return slices.AppendSeq(make([]*knownKey, 0, len(t.known)), maps.Values(t.known))
}

// questions appends what a member is asked about some keys. Each question has a copy of
// what was told before, which may change while the question is under way.
func (t *table) questions(out []asked, m *member, keys []*knownKey, j *job) []asked {
	for _, k := range keys {
		if k.dropped {
			continue
		}
		a := asked{key: k.key, from: k, fresh: j.fresh != nil && j.fresh(k), asks: j.asks == nil || j.asks(k)}
		if a.before, a.known = k.sample(t.place(m, k.key)); !a.known {
			a.twin = k.twin()
		}
		out = append(out, a)
	}
	return out
}
