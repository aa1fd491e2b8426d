package redis

import (
	"context"
	"sync/atomic"
	"time"

	"dlock/inspect/evidence"
	"dlock/inspect/store"
)

// feed looks for a node's locks on behalf of a Stream and asks about them. It is
// ahead of the Stream, as far as there is room, and works on while that waits for
// another node or has its hands full.
type feed struct {
	probe *probe
	scan  scanState
	sort  func([]string) ([]store.Question, []string) // see store.Find
	// hasty says that all of the server's time may be used: while some locks are asked
	// about the next ones are looked for. Otherwise the server has a rest in between.
	hasty    bool
	thorough bool          // see store.Find
	rested   time.Duration // the part of scan.spent that it has had a rest for
	most     int           // names in a lot, of which a page may have more
	lots     chan report
	ending   atomic.Bool
	// runID is that of the server in which the scan began. One that does not tell it may
	// have been restarted whenever there is a connection that was not there at linked.
	runID    string
	linked   time.Time
	restarts int // as far as there may have been any
}

// asksAtOnce is how many lots a hasty feed asks about at a time, so that the server has
// something to do while we take in what it has told.
const asksAtOnce = 3

const (
	// lotTime is for how long a feed looks for the names of a lot at most, however few
	// there are: those it has found are to be asked about, and other nodes may wait.
	lotTime = time.Second
	// stretch is how much of the server's time is used at a stretch where it is to have
	// rests, and shortScan how much a scan may use before the first.
	stretch, shortScan = 20 * time.Millisecond, 50 * time.Millisecond
	// mostRestarts is how often a scan is begun anew because there may be another run of
	// the server. Where something on the way closes connections all the time it would
	// never end; it then counts as incomplete.
	mostRestarts = 10
)

func (p *probe) Feed(ctx context.Context, find store.Find, seen *store.NameSet) store.Feed {
	f := newFeed(p, find, seen)
	go f.run(ctx)
	return f
}

func newFeed(p *probe, find store.Find, seen *store.NameSet) *feed {
	f := &feed{
		probe: p, scan: newScan(p, find.Match, find.Budget), sort: find.Sort, hasty: find.Budget >= 1, most: find.Limit.Names, thorough: find.Thorough,
		runID: p.known().RunID, linked: p.lastLink(), lots: make(chan report, 1),
	}
	f.scan.seen, f.scan.shared, f.scan.survey = seen, true, find.Survey
	if usual := f.scan.count; f.hasty && int64(f.most) >= 2*usual {
		// Each page waits for its turn behind what the server is asked about locks.
		f.scan.count = 2 * usual
	}
	return f
}

// run fills lots until the scan is over, something fails or ctx ends.
func (f *feed) run(ctx context.Context) {
	defer close(f.lots)
	if !f.hasty {
		for more := true; more && !f.ending.Load(); {
			r := f.find(ctx)
			f.ask(ctx, &r)
			more = put(ctx, f.lots, r) && f.rest(ctx)
		}
		return
	}
	lots := make(chan chan report, asksAtOnce-1)
	go func() {
		defer close(lots)
		for more := true; more && !f.ending.Load(); {
			r, asked := f.find(ctx), make(chan report, 1)
			more = r.Err == nil && !r.Progress.Over
			select {
			case lots <- asked:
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
	for asked := range lots {
		r := <-asked
		if r.Err != nil {
			f.ending.Store(true)
			for asked := range lots {
				more := <-asked
				r.Answers, r.Others = append(r.Answers, more.Answers...), append(r.Others, more.Others...)
			}
		}
		if !put(ctx, f.lots, r) {
			return
		}
	}
}

// End ends the feed, since its node does not answer any longer, and returns the names that it
// has found and not handed on yet: other nodes do not tell of them again.
func (f *feed) End() []string {
	f.ending.Store(true)
	var names []string
	for r := range f.lots {
		names = append(names, r.names()...)
	}
	return names
}

// names are those that a report is about.
func (r *report) names() []string {
	names := r.Others
	for n := range r.Answers {
		names = append(names, r.Answers[n].Key)
	}
	return names
}

// put hands a report on and reports whether another one is to follow.
func put(ctx context.Context, to chan<- report, r report) bool {
	select {
	case to <- r:
		return r.Err == nil && !r.Progress.Over
	case <-ctx.Done():
		return false
	}
}

// find looks for some locks.
func (f *feed) find(ctx context.Context) report {
	// The node has answered before there was a feed.
	r := report{Report: store.Report{Plain: !f.thorough && f.scan.seen.Len() > chatty}, cost: cost{answered: true}}
	limit := store.Limit{Names: f.most, Wall: lotTime}
	if !f.hasty {
		limit.Server = stretch
	}
	names, companions, err := f.probe.search(ctx, &r.cost, &f.scan, limit)
	r.Companions, r.Err = companions, err
	r.Answers, r.Others = f.sort(names)
	f.scan.screen.handOn(r.Answers)
	r.Progress = new(f.scan.Progress)
	r.Progress.Over = !f.scan.running
	if r.Err == nil && f.probe.relinked() {
		r.Err = f.probe.learn(ctx, &r.cost)
	}
	run, linked := f.probe.known().RunID, f.probe.lastLink()
	if maybe := run == "" && !linked.Equal(f.linked); run != f.runID || maybe && f.restarts < mostRestarts {
		// A cursor is worth nothing to another run of the server.
		if maybe {
			f.restarts++
		}
		f.runID, f.linked, f.scan.running, f.scan.Passes = run, linked, false, 0
		r.Progress = new(f.scan.Progress)
	}
	r.Progress.Cut = r.Progress.Cut || f.restarts == mostRestarts
	return r
}

// ask asks about them.
func (f *feed) ask(ctx context.Context, r *report) {
	if r.Err == nil {
		r.at = f.probe.Now()
		r.Err = f.probe.sample(ctx, &r.cost, r.Answers, manner{plain: r.Plain, quiet: f.thorough, early: f.thorough})
	}
}

// rest leaves the server alone for as long as the scan has used it since the last
// rest. A short scan has none.
func (f *feed) rest(ctx context.Context) bool {
	pause := f.scan.spent - f.rested
	f.rested = f.scan.spent
	if f.scan.spent < shortScan {
		return ctx.Err() == nil
	}
	return store.Sleep(ctx, pause) == nil
}

// Next returns what was found next. Where that has waited for long, because whoever
// the locks are for takes his time, it is asked about anew.
func (f *feed) Next(ctx context.Context) store.Report {
	r, ok := <-f.lots
	if !ok {
		return store.Report{Err: failure(ctx.Err())}
	}
	if r.Err == nil && f.probe.Now().Sub(r.at) > store.StaleAfter {
		for n := range r.Answers {
			a := &r.Answers[n]
			a.Before, a.Known, a.Sample = a.Sample, a.Sample.Asked != nil, evidence.Sample{}
		}
		f.ask(ctx, &r)
	}
	if r.Err == nil && f.probe.relinked() {
		r.Err = f.probe.learn(ctx, &r.cost)
	}
	if r.Err != nil {
		r.Others = r.names()
	}
	return f.probe.finish(&r)
}
