// Package ensemble has the polling that etcd and ZooKeeper share. In both, a lock is a queue of
// keys under a name, among any amount of other data. So the search for names has a time budget, and
// only the requested locks are read.
package ensemble

import (
	"context"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"dlock/inspect/dialect"
	"dlock/inspect/evidence"
	"dlock/inspect/internal/stall"
	"dlock/inspect/store"
)

// Source is the store-specific part of a poll. It is safe for concurrent use.
type Source interface {
	// Ping is one round trip, which succeeds only if the store is serving.
	Ping(context.Context) error
	// Facts queries the store's own status. What fails is left out.
	Facts(context.Context) evidence.Facts
	// Search finds the names that begin with one of the prefixes and may be locks.
	Search(ctx context.Context, prefixes []string) (Found, error)
	// Read returns a sample for each name. TTLs count from at. An absent sample with Reading.Err
	// says that the name has keys, but no lock of a known format.
	Read(ctx context.Context, names []string, at time.Time) ([]evidence.Sample, error)
	// Requests counts what was sent so far.
	Requests() int
}

// Found is the result of a search.
type Found struct {
	Names  []string // in any order, and possibly several times
	Lacks  string   // see [evidence.Facts]
	Costly bool     // the search read too many keys to repeat in every poll
}

const (
	// WaitersNamed is how many waiters of a lock are read; all are counted.
	WaitersNamed = 20

	// Facts are read less often if that is slow, since a member that hangs delays the whole poll.
	factsEvery      = 30 * time.Second
	quickFactsEvery = 5 * time.Second
	maxSearchPause  = time.Minute
)

// Looker polls a [Source].
type Looker struct {
	Source Source

	now func() time.Time // nil except in tests

	mu    sync.Mutex
	facts evidence.Facts
	due   time.Time // of the next facts
	lacks string
	known *knownNames
	costs stall.ScanCosts
}

// Look implements [store.Server].
func (l *Looker) Look(ctx context.Context, q store.Request) store.Report {
	began := time.Now()
	sent := l.Source.Requests()
	r, err := l.poll(ctx, q)
	if err != nil {
		r = store.Report{Err: Failure(err)}
	} else if l.wantsFacts(q) {
		l.refreshFacts(ctx)
	}

	r.Facts = l.cachedFacts()
	r.Commands = l.Source.Requests() - sent
	r.Wire = time.Since(began)
	return r
}

func (l *Looker) wantsFacts(q store.Request) bool {
	if !q.Facts {
		return false
	}
	return q.Retry || !q.Answered || l.factsDue()
}

func (l *Looker) refreshFacts(ctx context.Context) {
	asked := time.Now()
	facts := l.Source.Facts(ctx)
	facts.At = time.Now()

	l.mu.Lock()
	defer l.mu.Unlock()
	l.facts = facts
	l.due = facts.At.Add(min(factsEvery, quickFactsEvery+10*facts.At.Sub(asked)))
}

func (l *Looker) factsDue() bool {
	l.mu.Lock()
	defer l.mu.Unlock()
	return time.Now().After(l.due)
}

func (l *Looker) cachedFacts() evidence.Facts {
	l.mu.Lock()
	defer l.mu.Unlock()
	facts := l.facts
	facts.Lacks = l.lacks
	return facts
}

func (l *Looker) knownNames() *knownNames {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.known == nil {
		l.known = new(knownNames)
	}
	return l.known
}

func (l *Looker) poll(ctx context.Context, q store.Request) (r store.Report, err error) {
	began := time.Now()
	if err := l.Source.Ping(ctx); err != nil {
		return r, err
	}
	rtt := time.Since(began)
	known := l.knownNames()

	var progress *store.Progress
	if f := q.Find; f != nil && isSearchDue(f, q.Retry) {
		var names []string
		if names, progress, err = l.search(ctx, f); err != nil {
			return r, err
		}
		known.add(names...)
		// A name that was given in full is read even if the search does not recognise it.
		for _, glob := range f.Match {
			if name, only := dialect.GlobName(glob); only && !slices.Contains(names, name) {
				names = append(names, name)
			}
		}
		found, _ := f.Sort(names)
		q.About = append(q.About, found...)
	}
	q.Find = nil

	names := make([]string, len(q.About))
	for n := range names {
		names[n] = q.About[n].Key
	}
	trip := &evidence.Trip{Sent: store.Now()}
	samples, err := l.Source.Read(ctx, names, trip.Sent)
	if err != nil {
		return r, err
	}
	trip.Received = store.Now()

	locks := make(map[string]evidence.Sample, len(names))
	for n, name := range names {
		locks[name] = known.resolve(name, samples[n])
	}
	r = q.AnswerFrom(locks, trip)
	r.Progress = progress
	r.RTT = evidence.Known(rtt)

	each := trip.Received.Sub(trip.Sent) / time.Duration(max(1, len(names)))
	r.Spent = spending(len(names)-q.InTurn, each)
	r.SpentInTurn = spending(q.InTurn, each)
	return r, nil
}

func isSearchDue(f *store.Find, retry bool) bool {
	return f.Anew || retry || store.Now().Sub(f.Last.Began) >= f.Last.Every
}

// spending estimates the server's time at 0.1 ms per lock at most, and attributes the rest to the network.
func spending(keys int, each time.Duration) store.Spending {
	n := time.Duration(keys)
	return store.Spending{Keys: keys, Wall: n * each, Server: n * min(each, 100*time.Microsecond)}
}

func (l *Looker) search(ctx context.Context, f *store.Find) ([]string, *store.Progress, error) {
	now := store.Now
	if l.now != nil {
		now = l.now
	}
	p := &store.Progress{Passes: f.Last.Passes + 1, Began: now()}
	stalls := stall.StartMeter(now)
	defer stalls.Stop()
	found, err := l.Source.Search(ctx, prefixes(f.Match))
	if err != nil {
		return nil, nil, err
	}

	slices.Sort(found.Names)
	names := slices.DeleteFunc(slices.Compact(found.Names), func(name string) bool {
		return !dialect.MatchesAny(f.Match, name)
	})
	p.Names = len(names)

	l.mu.Lock()
	defer l.mu.Unlock()
	took := l.costs.Charge(now().Sub(p.Began), stalls.Take())
	if found.Costly && f.Budget > 0 {
		p.Every = min(time.Duration(float64(took)/f.Budget), took+maxSearchPause)
	}
	l.lacks = found.Lacks
	return names, p, nil
}

// prefixes returns the fixed beginnings of globs, none of which begins with another.
func prefixes(globs []string) (out []string) {
	var all []string
	for _, glob := range globs {
		all = append(all, glob[:strings.IndexAny(glob+"*", `*?[\`)])
	}
	slices.Sort(all)
	for _, p := range all {
		if len(out) == 0 || !strings.HasPrefix(p, out[len(out)-1]) {
			out = append(out, p)
		}
	}
	return out
}

// Unknown is the sample of a lock whose state cannot be determined.
func Unknown(why string) evidence.Sample {
	return evidence.Sample{Presence: evidence.Forbidden, Reading: &evidence.Reading{Err: why}}
}

// Each calls do for the numbers below count, width at a time, and stops at the first error.
func Each(count, width int, do func(n int) error) error {
	var next atomic.Int64
	var failed atomic.Pointer[error]
	var wg sync.WaitGroup
	for range min(count, width) {
		wg.Go(func() {
			for n := int(next.Add(1)); n <= count && failed.Load() == nil; n = int(next.Add(1)) {
				if err := do(n - 1); err != nil {
					failed.CompareAndSwap(nil, &err)
				}
			}
		})
	}
	wg.Wait()
	if err := failed.Load(); err != nil {
		return *err
	}
	return nil
}

// Owner returns a contender's value as its name, truncated because it may be a whole document.
func Owner(value []byte) string {
	const most = 200
	if len(value) > most {
		return string(value[:most]) + "..."
	}
	return string(value)
}
