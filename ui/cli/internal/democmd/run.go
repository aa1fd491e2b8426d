package democmd

import (
	"context"
	"strings"
	"sync/atomic"
	"time"

	"dlock/demo"
	"dlock/demo/lab"
	"dlock/ui/cli/internal/cmdutil"
	"dlock/ui/cli/internal/exit"
	"dlock/ui/cli/internal/livecmd"
	"dlock/ui/internal/document"
	"dlock/ui/internal/settings"
	"dlock/ui/tui"
)

// Demo is what the commands need of demo.Demo.
type Demo interface {
	tui.Lab
	Status() demo.Status
	URLs() []string
	LockURLs() []string
	Done() <-chan struct{}
	Finish(ctx context.Context) (demo.Status, error)
	Stop() error
}

// Starter starts a demo. Tests pass a fake in place of [Start].
type Starter func(ctx context.Context, c demo.Config) (Demo, error)

// Start starts the real demo, with its nodes and workers.
func Start(ctx context.Context, c demo.Config) (Demo, error) {
	d, err := demo.Start(ctx, c)
	if err != nil {
		return nil, err
	}
	return d, nil
}

func demoLive(
	ctx context.Context,
	f *cmdutil.Factory,
	run livecmd.Runner,
	start Starter,
	conf demo.Config,
	record cmdutil.RecordOptions,
) (err error) {
	d, err := startOrExplain(ctx, f, start, conf)
	if err != nil {
		return err
	}
	defer func() { err = stopDemo(d.Stop, err) }()

	// If the demo ends by itself, close the screen and report the cause.
	ctx, leave := context.WithCancel(ctx)
	defer leave()
	go func() {
		select {
		case <-d.Done():
			leave()
		case <-ctx.Done():
		}
	}()

	if err := showDemoAndTour(ctx, f, run, d, conf, record); err != nil {
		return err
	}
	select {
	case <-d.Done():
		if _, err := d.Finish(context.WithoutCancel(ctx)); err != nil {
			return exit.Errorf(exit.Failure, "the demo stopped unexpectedly: %s", err)
		}
	default:
	}
	return nil
}

// showDemoAndTour switches between the two screens. The demo keeps running during the tour.
func showDemoAndTour(
	ctx context.Context,
	f *cmdutil.Factory,
	run livecmd.Runner,
	d Demo,
	conf demo.Config,
	record cmdutil.RecordOptions,
) error {
	var switched atomic.Bool
	onSwitch := func() { switched.Store(true) }
	inUse := func() ([]string, time.Time) { return d.LockURLs(), d.Status().Since }
	usualLimit := f.Settings.Look.StuckAfter
	for {
		// The limit of a profile or a variable is meant for the user's own locks.
		if f.Settings.From("stuck-after").Kind != settings.FromFlag {
			f.Settings.Look.StuckAfter = stuckAfter(conf)
		}
		err := watchDemo(ctx, f, run, d.URLs(), inUse, record, func(c *tui.Config) {
			c.Title = "demo"
			c.Lab = d
			c.StuckAfter = f.Settings.Look.StuckAfter
			c.NoSample = noSample(d.Status().Kind)
			c.Switch = onSwitch
		})
		if err != nil || !switched.Swap(false) {
			return err
		}
		f.Settings.Look.StuckAfter = usualLimit
		record = cmdutil.RecordOptions{} // the recording ends with the first screen
		if err := tourLive(ctx, f, run, conf, record, onSwitch); err != nil || !switched.Swap(false) {
			return err
		}
	}
}

// noSample is why nodes of a kind cannot be sampled, "" if they can.
func noSample(kind lab.Kind) string {
	if kind == lab.Process {
		return ""
	}
	return "embedded nodes do not support MONITOR; start the demo with --kind redis-server"
}

// watchDemo shows servers that dlock has started itself: the nodes at urls, or those that inUse names.
func watchDemo(
	ctx context.Context, f *cmdutil.Factory, run livecmd.Runner, urls []string, inUse livecmd.Servers,
	record cmdutil.RecordOptions, configure func(*tui.Config),
) error {
	// They have nothing to do with the configured ones, so no credentials go
	// there.
	f.Settings.Access = settings.Access{Nodes: urls}
	f.Settings.Look.Match = nil
	// They share this machine with everything else: one that is late is not down.
	f.Settings.Timeout = max(f.Settings.Timeout, time.Second)
	// They have few keys, and on a busy machine the usual budget would hide new locks for seconds.
	if f.Settings.From("scan-budget").Kind != settings.FromFlag {
		f.Settings.Look.ScanBudget = 1
	}
	in, err := f.Open(f.Settings.ReadOnly)
	if err != nil {
		return err
	}
	defer in.Close()
	// No audit: the file is a record of what was done to real locks.
	return livecmd.Show(ctx, f, run, in, inUse, record, configure)
}

func demoHeadless(ctx context.Context, f *cmdutil.Factory, start Starter, opts options) (err error) {
	d, err := startOrExplain(ctx, f, start, opts.conf)
	if err != nil {
		return err
	}
	defer func() { err = stopDemo(d.Stop, err) }()

	leftOut := []demoLeftOutJSON{}
	for i, mode := range opts.modes {
		if i > 0 && ctx.Err() == nil {
			if err := d.SetMode(ctx, mode); err != nil && ctx.Err() == nil {
				if opts.all && opts.conf.NeedsProgram(mode) {
					leftOut = append(leftOut, demoLeftOutJSON{string(mode), err.Error()})
					continue
				}
				return exit.Errorf(exit.Failure, "cannot switch the demo to %s: %s", mode, err)
			}
		}
		if opts.oneSale {
			awaitSale(ctx, d)
			continue
		}
		runsFor(ctx, d, opts.duration)
	}

	return finish(ctx, f, d, opts.conf, func(res results) error {
		res.LeftOut = leftOut
		res.oneSale = opts.oneSale
		res.SharedLocker = opts.conf.SharedLocker
		if f.Format == "json" {
			return document.Write(f.Stdout, res, true)
		}
		return res.write(f.Stdout)
	})
}

// runsFor lets the demo run for some time, and reports whether it has not ended by then.
func runsFor(ctx context.Context, d Demo, length time.Duration) bool {
	select {
	case <-time.After(length):
	case <-d.Done():
	case <-ctx.Done():
	}
	return !hasEnded(ctx, d)
}

// hasEnded reports whether the demo has stopped by itself or was interrupted.
func hasEnded(ctx context.Context, d Demo) bool {
	select {
	case <-d.Done():
		return true
	default:
		return ctx.Err() != nil
	}
}

// finish ends the workers and prints the results, also those of an interrupted run.
func finish(ctx context.Context, f *cmdutil.Factory, d Demo, conf demo.Config, write func(results) error) error {
	status, err := d.Finish(context.WithoutCancel(ctx))
	if err != nil {
		return exit.Errorf(exit.Failure, "the demo stopped unexpectedly: %s", err)
	}
	res := newResults(status, conf, f.Now())
	err = write(res)
	switch {
	case err != nil:
		return err
	case len(res.Broken) > 0:
		return exit.Errorf(exit.Trouble, "%s", strings.Join(res.Broken, "; "))
	case ctx.Err() != nil:
		return exit.Silent(exit.Interrupted)
	}
	return nil
}

func startOrExplain(ctx context.Context, f *cmdutil.Factory, start Starter, conf demo.Config) (Demo, error) {
	d, err := start(ctx, conf)
	if err != nil {
		if ctx.Err() != nil {
			return nil, ctx.Err()
		}
		return nil, exit.Errorf(exit.Failure, "cannot start the demo: %s", err)
	}
	return d, nil
}

func stopDemo(stop func() error, err error) error {
	if stopped := stop(); err == nil && stopped != nil {
		return exit.Errorf(exit.Failure, "the demo's nodes did not stop cleanly: %s", stopped)
	}
	return err
}
