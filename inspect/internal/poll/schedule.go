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

// scheduler decides which keys are read and which are classified again. It hides the optimisations for very many
// locks: a scheduler saves work and never changes a verdict. [fullScheduler] is the simple one, a Watch uses
// [watchScheduler], and a Stream uses [stream].
type scheduler interface {
	// next is called at the start of a poll, and returns that poll's job for each member.
	next(now time.Time) []job
	// idle is called between two polls, and may launch extra jobs.
	idle(context.Context)
	// defers reports whether m's next job is full, given that it already has this many keys. [inspection.confirm],
	// which asks the other nodes for a key that one node has found, then leaves further keys for a later job.
	defers(m *member, keys int) bool
	// exceedsOnePoll reports whether more keys are known than a poll reads from one server.
	exceedsOnePoll() bool

	// sampled is called when a voter's sample of a key has replaced the previous one.
	sampled(k *knownKey, from *member, voter int, before evidence.Sample)
	// reported is called when all samples of a report are stored.
	reported(*member, *store.Report)
	// changed is called when a key needs classifying for another reason than a new sample.
	changed(*knownKey)
	// unclassified yields the keys that may have changed since the last snapshot.
	unclassified(yield func(*knownKey) bool)

	// due lists the keys to classify for a snapshot.
	due(*draft) []*knownKey
	// classified is called after each classification of a key. r is the result, and before is the key's lock in the
	// last snapshot, or nil.
	classified(k *knownKey, before *judge.Lock, r judge.Ruling)
	// finish adds the locks that are reused from the last snapshot, sorts all locks, and removes from the table the
	// keys of ended locks that are no longer listed.
	finish(*draft)
}

// fullScheduler is the scheduler that reads and classifies all keys in each poll.
type fullScheduler struct{ *inspection }

func (e fullScheduler) next(time.Time) (jobs []job) {
	for _, keys := range e.shares(e.allKeys()) {
		jobs = append(jobs, job{keys: keys, budget: e.inspector.config.ScanBudget})
	}
	return jobs
}

func (e fullScheduler) unclassified(yield func(*knownKey) bool) { maps.Values(e.known)(yield) }

func (e fullScheduler) due(*draft) []*knownKey { return byName(e.allKeys()) }

func (e fullScheduler) finish(p *draft) {
	judge.Sort(p.Locks)
	for _, key := range p.over {
		e.drop(key)
	}
}

func (fullScheduler) defers(*member, int) bool                         { return false }
func (fullScheduler) exceedsOnePoll() bool                             { return false }
func (fullScheduler) idle(context.Context)                             {}
func (fullScheduler) sampled(*knownKey, *member, int, evidence.Sample) {}
func (fullScheduler) reported(*member, *store.Report)                  {}
func (fullScheduler) changed(*knownKey)                                {}
func (fullScheduler) classified(*knownKey, *judge.Lock, judge.Ruling)  {}

// named is the scheduler of a Get. It reads all keys in the table, which also has the parts of the requested locks, and
// the lock of a requested companion. It classifies only the requested keys.
type named struct {
	fullScheduler
	keys []string
}

func (n named) due(*draft) (keys []*knownKey) {
	for _, key := range n.keys {
		keys = append(keys, n.enter(key))
	}
	return keys
}

// byName sorts keys roughly in snapshot order, so that adjacent locks are also adjacent in memory.
func byName(keys []*knownKey) []*knownKey {
	slices.SortFunc(keys, func(a, b *knownKey) int { return strings.Compare(a.key, b.key) })
	return keys
}
