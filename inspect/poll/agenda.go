package poll

import (
	"context"
	"maps"
	"slices"
	"strings"
	"time"

	"dlock/inspect/evidence"
	"dlock/inspect/judge"
	"dlock/inspect/store"
)

// agenda decides what is asked and what is judged anew. It is the wall behind which the
// code for very many locks stands: an agenda saves work and never changes a verdict.
// [everything] is the plain one. A Watch has turns (turns*.go), a Stream is its own (stream.go).
type agenda interface {
	// next has a job for each member, for the look that begins.
	next(now time.Time) []job
	// idle may launch more jobs between two looks.
	idle(context.Context)
	// putsOff reports whether a member that is to confirm so many keys is asked about others later.
	putsOff(m *member, keys int) bool

	// heard is told that a voter's sample of a key has replaced the one before, reported that
	// all samples of a report are in, and changed that anything else is new about a key.
	heard(k *knownKey, from *member, voter int, before evidence.Sample)
	reported(*member, *store.Report)
	changed(*knownKey)
	// unjudged yields the keys of which something may be new since the last snapshot.
	unjudged(yield func(*knownKey) bool)

	// due lists the keys that are to be judged for a picture. judged is told each ruling and the
	// row that the key had before. finish makes the picture's list of locks whole and sorted,
	// and drops the keys that are over.
	due(*picture) []*knownKey
	judged(k *knownKey, before *judge.Lock, r judge.Ruling)
	finish(*picture)
}

// everything is the agenda that asks about all keys and has all judged anew.
type everything struct{ *inspection }

func (e everything) next(time.Time) (jobs []job) {
	for _, keys := range e.shares(e.allKeys()) {
		jobs = append(jobs, job{keys: keys, budget: e.inspector.config.ScanBudget})
	}
	return jobs
}

func (e everything) unjudged(yield func(*knownKey) bool) { maps.Values(e.known)(yield) }

func (e everything) due(*picture) []*knownKey { return byName(e.allKeys()) }

func (e everything) finish(p *picture) {
	judge.Sort(p.Locks)
	for _, key := range p.over {
		e.drop(key)
	}
}

func (everything) putsOff(*member, int) bool                      { return false }
func (everything) idle(context.Context)                           {}
func (everything) heard(*knownKey, *member, int, evidence.Sample) {}
func (everything) reported(*member, *store.Report)                {}
func (everything) changed(*knownKey)                              {}
func (everything) judged(*knownKey, *judge.Lock, judge.Ruling)    {}

// named is the agenda of a Get. Parts and locks of companions are asked about too, but
// only the keys that were named are judged.
type named struct {
	everything
	keys []string
}

func (n named) due(*picture) (keys []*knownKey) {
	for _, key := range n.keys {
		keys = append(keys, n.enter(key))
	}
	return keys
}

// byName sorts keys about as a snapshot has them, so that neighbours there are neighbours
// in memory.
func byName(keys []*knownKey) []*knownKey {
	slices.SortFunc(keys, func(a, b *knownKey) int { return strings.Compare(a.key, b.key) })
	return keys
}
