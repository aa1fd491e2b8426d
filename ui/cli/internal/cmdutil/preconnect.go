package cmdutil

import (
	"context"
	"time"

	"dlock/inspect"
	"dlock/lockcore/node"
	"dlock/ui/cli/internal/exit"
	"dlock/ui/cli/internal/output"
	"dlock/ui/internal/settings"
)

// promptWait is how long a ready deployment waits for another's command to prompt. A command that
// hangs cannot be distinguished from one that is about to prompt.
const promptWait = 2 * time.Second

// Preconnect runs the tunnel and password commands of the nodes, while the user can still
// answer their prompts, and before a slow login could use up the TTL of a lock.
func (f *Factory) Preconnect(nodes []*node.Node, purpose settings.Purpose) error {
	f.warnIgnoredProxy()
	return f.preconnectError(f.Settings.Approach(f.Context, nodes, purpose))
}

// preconnect is [Factory.Preconnect] for a connection to any store.
func (f *Factory) preconnect(c *Connection) error {
	f.warnIgnoredProxy()
	if err := f.runConnectCommands(f.Context, c); err != nil {
		return f.preconnectError(err)
	}
	f.joinSeeds(c)
	return nil
}

func (f *Factory) runConnectCommands(ctx context.Context, c *Connection) error {
	err := f.Settings.Approach(ctx, c.Nodes, settings.ToLook)
	if err == nil && c.store != nil {
		f.Settings.ApproachStore(ctx, c.store)
	}
	return err
}

func (f *Factory) warnIgnoredProxy() {
	if note := f.Settings.IgnoredProxy(); note != "" {
		// run catches every signal from before here, so a blocked write would outlast them all.
		var queue output.Queue
		queue.Add(func() { f.Warnf("%s", note) })
		queue.Flush(f.Context, false)
	}
}

func (f *Factory) preconnectError(err error) error {
	switch {
	case err == nil:
		return nil
	case f.Context.Err() != nil:
		return exit.Silent(exit.Interrupted)
	}
	return exit.Usagef("%s", err)
}

// preconnectAll runs the commands that several deployments need, all at once. A deployment whose
// command fails is reported, and counts as down until the command works.
func (f *Factory) preconnectAll(all Connections) {
	if f.Fleet == nil {
		return
	}
	f.ForEach(func(i int, d *Factory) error {
		if len(all[i].Addrs) == 0 {
			return nil // a recording
		}
		return d.ReportOwn(d.preconnect(all[i]))
	})
}

// PreconnectInBackground runs the tunnel and password commands of several deployments, for
// commands that keep polling. It waits for the first deployment and for prompts, and lets
// slower deployments continue until end is called.
func (f *Factory) PreconnectInBackground(all Connections) (end func()) {
	if f.Fleet == nil {
		return func() {}
	}

	f.joinDirectSeeds(all)
	ctx, cancel := context.WithCancel(f.Context)
	over := make([]chan struct{}, len(all))
	failures := make([]error, len(all))
	for i, d := range f.Fleet {
		d.warnIgnoredProxy()
		over[i] = make(chan struct{})
		if all[i].store != nil {
			all[i].Inspector = preconnectingInspector{all[i].Inspector, over[i]}
		}
	}

	first := make(chan struct{}, len(all))
	last := make(chan struct{})
	go func() {
		defer close(last)
		f.ForEach(func(i int, d *Factory) error {
			failures[i] = d.runConnectCommands(ctx, all[i])
			close(over[i])
			first <- struct{}{}
			return nil
		})
	}()

	<-first
	f.Settings.Terminal.AwaitLull(last, promptWait)
	for i, d := range f.Fleet {
		select {
		case <-over[i]:
			d.Report(context.Background(), d.preconnectError(failures[i]))
		default: // the nodes tell a later failure, which must not be written over the live view
		}
	}
	return func() {
		cancel()
		f.Settings.Terminal.Withdraw()
	}
}

// preconnectingInspector delays Watch until the preconnect is over, which queries the store
// itself.
type preconnectingInspector struct {
	Inspector
	over <-chan struct{}
}

func (a preconnectingInspector) Watch(ctx context.Context, emit func(inspect.Snapshot)) error {
	select {
	case <-a.over:
		return a.Inspector.Watch(ctx, emit)
	case <-ctx.Done():
		return ctx.Err()
	}
}
