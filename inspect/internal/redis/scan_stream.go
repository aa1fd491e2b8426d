package redis

import (
	"context"
	"sync/atomic"
	"time"

	"dlock/inspect/evidence"
	"dlock/inspect/store"
)

// feed scans one node for a Stream and reads the locks in batches. It runs ahead of the Stream as far
// as its buffer allows, also while the Stream is busy or waits for another node.
type feed struct {
	server *server
	scan   scanState
	// sort splits found names into the keys to read on this node, and the names for another node.
	sort     func([]string) ([]store.Question, []string)
	thorough bool // idle times are read too, however many locks there are
	most     int  // the number of names at which a batch is full; its last page may add more
	batches  chan report
	ending   atomic.Bool
	// runID is the server's run ID when the scan began. If it is unknown, any connection opened after connectedAt may
	// mean a restart.
	runID       string
	connectedAt time.Time
	restarts    int // how often the scan has started over because the server may have restarted
}

// concurrentBatches is how many batches an unthrottled feed reads at once, so that the server has work
// while replies are parsed.
const concurrentBatches = 3

const (
	// batchTime bounds how long the scan for one batch takes, however few names it finds. The Stream may be waiting for
	// this batch before it reads those of other nodes.
	batchTime = time.Second
	// maxRestarts bounds how often a scan starts over after a possible restart. Behind a proxy that keeps closing
	// connections, the scan would otherwise never end. At this limit it is reported as incomplete.
	maxRestarts = 10
)

func (srv *server) Feed(ctx context.Context, find store.Find, seen *store.NameSet) store.Feed {
	f := newFeed(srv, find, seen)
	go f.run(ctx)
	return f
}

func newFeed(srv *server, find store.Find, seen *store.NameSet) *feed {
	f := &feed{
		server:      srv,
		scan:        newScan(srv, find.Match, find.Budget),
		sort:        find.Sort,
		most:        find.Limit.Names,
		thorough:    find.Thorough,
		runID:       srv.known().RunID,
		connectedAt: srv.lastConnect(),
		batches:     make(chan report, 1),
	}
	f.scan.seen = seen
	f.scan.shared = true
	f.scan.survey.wanted = find.Survey
	f.scan.unthrottled = find.Budget >= 1
	if f.scan.unthrottled && int64(f.most) >= 2*srv.ScanCount {
		// COUNT is doubled to halve the number of SCANs, since each SCAN has to wait behind the reads of earlier
		// batches.
		f.scan.pacer.count *= 2
	}
	return f
}

// run produces batches until the scan is over, a command fails or ctx ends. An unthrottled scan continues
// while earlier batches are read.
func (f *feed) run(ctx context.Context) {
	defer close(f.batches)
	if !f.scan.unthrottled {
		for more := true; more && !f.ending.Load(); {
			r := f.find(ctx)
			f.ask(ctx, &r)
			more = put(ctx, f.batches, r)
		}
		return
	}

	f.runUnthrottled(ctx)
}

// runUnthrottled reads several batches at once, and delivers them in the order of the scan.
func (f *feed) runUnthrottled(ctx context.Context) {
	batches := make(chan chan report, concurrentBatches-1)
	go func() {
		defer close(batches)
		for more := true; more && !f.ending.Load(); {
			r := f.find(ctx)
			asked := make(chan report, 1)
			more = r.Err == nil && !r.Progress.Over
			select {
			case batches <- asked:
			case <-ctx.Done():
				return
			}
			go func() {
				if !f.ending.Load() {
					f.ask(ctx, &r)
				}
				asked <- r
			}()
		}
	}()

	for asked := range batches {
		r := <-asked
		if r.Err != nil {
			f.ending.Store(true)
			for asked := range batches {
				more := <-asked
				r.Answers = append(r.Answers, more.Answers...)
				r.Others = append(r.Others, more.Others...)
			}
		}
		if !put(ctx, f.batches, r) {
			return
		}
	}
}

// End stops the feed of an unreachable node, and returns the names that it has found but not delivered. Those names are
// already in the shared set of seen names, so no other node's feed will deliver them, and the caller must read them.
func (f *feed) End() []string {
	f.ending.Store(true)
	var names []string
	for r := range f.batches {
		names = append(names, r.names()...)
	}
	return names
}

func (r *report) names() []string {
	names := r.Others
	for n := range r.Answers {
		names = append(names, r.Answers[n].Key)
	}
	return names
}

// put sends r on the channel to, unless ctx ends first. It returns true if the feed is to go on: r was sent, has no
// error, and is not the scan's last report.
func put(ctx context.Context, to chan<- report, r report) bool {
	select {
	case to <- r:
		return r.Err == nil && !r.Progress.Over
	case <-ctx.Done():
		return false
	}
}

// find scans for the names of one batch.
func (f *feed) find(ctx context.Context) report {
	// A feed starts only on a node that has replied.
	r := report{
		Report: store.Report{Plain: !f.thorough && f.scan.seen.Len() > maxDetailedKeys},
		cost:   cost{answered: true, awaitsReconnect: true},
	}
	limit := store.Limit{Names: f.most, Wall: batchTime}
	names, companions, err := f.server.search(ctx, &r.cost, &f.scan, limit)
	r.Companions = companions
	r.Err = err
	r.Answers, r.Others = f.sort(names)
	f.scan.filter.attachSamples(r.Answers)
	r.Progress = new(f.scan.Progress)
	r.Progress.Over = !f.scan.running

	if r.Err == nil && f.server.reconnected() {
		r.Err = f.server.refreshFacts(ctx, &r.cost)
	}

	run := f.server.known().RunID
	connectedAt := f.server.lastConnect()
	mayHaveRestarted := run == "" && !connectedAt.Equal(f.connectedAt)
	if run != f.runID || mayHaveRestarted && f.restarts < maxRestarts {
		// A cursor is invalid after a restart.
		if mayHaveRestarted {
			f.restarts++
		}
		f.runID = run
		f.connectedAt = connectedAt
		f.scan.running = false
		f.scan.Passes = 0
		r.Progress = new(f.scan.Progress)
	}
	r.Progress.Cut = r.Progress.Cut || f.restarts == maxRestarts
	return r
}

// ask reads the keys of a batch.
func (f *feed) ask(ctx context.Context, r *report) {
	if r.Err == nil {
		r.at = f.server.Now()
		r.Err = f.server.sample(ctx, &r.cost, r.Answers, sampleOptions{
			plain: r.Plain,
			quiet: f.thorough,
			early: f.thorough,
			once:  true,
		})
	}
}

// Next returns the next batch. If its keys were read more than store.StaleAfter ago, because the consumer is slow, they
// are read again first.
func (f *feed) Next(ctx context.Context) store.Report {
	r, ok := <-f.batches
	if !ok {
		return store.Report{Err: failure(ctx.Err())}
	}
	if r.Err == nil && f.server.Now().Sub(r.at) > store.StaleAfter {
		for n := range r.Answers {
			a := &r.Answers[n]
			a.Before = a.Sample
			a.Known = a.Sample.Asked != nil
			a.Sample = evidence.Sample{}
		}
		f.ask(ctx, &r)
	}
	if r.Err == nil && f.server.reconnected() {
		r.Err = f.server.refreshFacts(ctx, &r.cost)
	}
	if r.Err != nil {
		r.Others = r.names()
	}
	return f.server.finish(&r)
}
