package cmdutil

import (
	"context"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"dlock/inspect"
	"dlock/inspect/dialect"
	"dlock/inspect/store"
	"dlock/inspect/who"
	"dlock/ui/internal/settings"
	"dlock/ui/internal/words"
)

// pollInterval is that of dlock watch, so that all commands see the same expiries.
const pollInterval = 400 * time.Millisecond

// OpenObserved is [Factory.Open] for a command that polls and traces.
func (f *Factory) OpenObserved() (*Connection, error) {
	if f.Settings.From("interval").Kind == settings.FromDefault {
		f.Settings.Look.Interval = pollInterval
	}
	return f.Open(true)
}

// WhoRequest selects the locks that a command's arguments name. named has the keys that are given in full.
func (f *Factory) WhoRequest(globs []string) (r who.Request, named []string) {
	for _, glob := range globs {
		if key, only := dialect.GlobName(glob); only {
			named = append(named, key)
		}
	}
	r.Keys = slices.Clone(named)
	if len(globs) == 0 || len(named) < len(globs) {
		r.Globs = f.Settings.Globs()
		r.Any = len(f.Settings.Look.Match) == 0 || f.Settings.Look.All
		r.Retried = true
		r.Data = f.Settings.Look.Data
	}
	return r, named
}

// Observation polls locks all the time, and samples them with MONITOR where it may.
type Observation struct {
	Request who.Request
	// Named has the keys that each report includes.
	Named []string
	// Limit counts from the first snapshot. Connected, if not nil, is called with it.
	Limit     time.Duration
	Connected func(inspect.Snapshot)
	// Update gets a report at each Interval, and may end the observation.
	Interval time.Duration
	Update   func(who.Report) (enough bool, err error)
}

// Observe runs until ctx ends or o says so, and returns the last report. If the servers cannot be sampled,
// the reports have the reason, and polling goes on.
func (f *Factory) Observe(ctx context.Context, in *Connection, o Observation) (who.Report, error) {
	session, forbidden := f.NewWhoSession(in)
	if forbidden != nil {
		session = who.NewSession(nil, nil, in.Holds)
	}
	var running sync.WaitGroup
	defer running.Wait()
	watching, stop := context.WithCancel(ctx)
	defer stop()

	first := make(chan inspect.Snapshot, 1)
	failed := make(chan error, 1)
	connecting, endConnecting := context.WithCancel(watching)
	defer endConnecting()
	running.Go(func() {
		isSent := false // a second snapshot would stay in the channel, and keep all its locks in memory
		failed <- SaveMemory(in).Watch(watching, func(s inspect.Snapshot) {
			session.Polled.Observe(s)
			pending := words.Pending(s.Target)
			if !pending {
				endConnecting()
			}
			if !isSent && (!pending || s.Quorum().CanReadSome()) {
				first <- s
				isSent = true
			}
		})
	})
	select {
	case err := <-failed:
		return who.Report{}, err
	case s := <-first:
		if s.Target.Up() == 0 {
			return who.Report{}, CompletenessOf(s).Err()
		}
		if o.Connected != nil {
			o.Connected(s)
		}
	}

	limit, cancelLimit := context.WithTimeout(watching, o.Limit)
	defer cancelLimit()
	end := store.Now().Add(o.Limit)
	tracing, stopTracing := context.WithCancel(watching)
	defer stopTracing()
	if f.AwaitReport == nil {
		// A short limit must not make a slower node count as unread before its timeout.
		timeout := time.AfterFunc(f.Settings.Timeout, endConnecting)
		defer timeout.Stop()
		context.AfterFunc(limit, func() { context.AfterFunc(connecting, stopTracing) })
	}

	var sampled atomic.Pointer[who.Report]
	sampled.Store(&who.Report{Err: forbidden})
	o.Request.Persistent = true
	running.Go(func() {
		if forbidden == nil {
			// The last report has the error too.
			last, _ := session.Follow(tracing, o.Request, func(latest who.Report) { sampled.Store(&latest) })
			sampled.Store(&last)
		}
		// On a slow link the last samples take seconds to evaluate. Polls go on until then: they finish
		// the scan, and their history spares the evaluation its rereads.
		<-tracing.Done()
		stop()
	})

	for tick := time.Tick(o.Interval); ; {
		select {
		case <-tick:
			if tracing.Err() != nil {
				continue
			}
			report := session.Polled.Join(*sampled.Load(), o.Named)
			enough, err := o.Update(report)
			if err != nil {
				return who.Report{}, err
			}
			// The timer of limit stands still while the machine sleeps.
			if enough || report.At.After(end) {
				cancelLimit()
			}
			hasEvidence := f.AwaitReport != nil && f.AwaitReport(report)
			if hasEvidence && limit.Err() != nil {
				return report, nil
			}
		case <-watching.Done():
			stopped := store.Now() // the last sample may take seconds to evaluate
			running.Wait()
			session.Polled.End(stopped)
			return session.Polled.Join(*sampled.Load(), o.Named), nil
		}
	}
}
