package cmdutil

import (
	"context"
	"io"
	"sync"

	"github.com/spf13/cobra"

	"dlock/ui/cli/internal/exit"
	"dlock/ui/internal/draw"
	"dlock/ui/internal/settings"
	"dlock/ui/internal/text"
)

// Several deployments at once. Each has its own Factory, so that no setting,
// password or node of one can reach another. Only what they print is put together.

// Deployments returns a Factory for each deployment: f itself, unless there are several.
func (f *Factory) Deployments() []*Factory {
	if f.Fleet == nil {
		return []*Factory{f}
	}
	return f.Fleet
}

// prepareFleet makes a Factory for each of several profiles.
func (f *Factory) prepareFleet(c *cobra.Command) error {
	names := f.Settings.Several()
	if c.Annotations[TraitSeveral] == "" {
		return exit.Usagef("%s works on one deployment, but %s selects %d; choose one, such as --profile %s",
			c.Name(), f.Settings.From("profile"), len(names), text.Shell(names[0]))
	}

	f.split(names)
	for _, d := range f.Fleet {
		d.Settings = settings.Settings{}
		if err := d.Settings.ResolveAs(&f.Settings, d.Deployment, draw.Themes()); err != nil {
			return exit.Usagef("%s", err)
		}
		// There is one terminal, and the first profile says how it looks.
		d.Settings.Color = f.Settings.Color
		d.Settings.ASCII = f.Settings.ASCII
		d.Settings.Theme = f.Settings.Theme
	}
	for _, d := range f.Fleet {
		if err := d.askPassword(c.Context()); err != nil {
			return err
		}
	}
	return nil
}

// split makes a Factory for each name. Their writes to the shared streams are serialised.
func (f *Factory) split(names []string) {
	stdout := &sharedWriter{to: f.Stdout}
	stderr := &sharedWriter{to: f.Stderr}
	cells := 0
	for _, name := range names {
		cells = max(cells, text.Width(text.Clean(name)))
	}

	for _, name := range names {
		d := *f
		d.Fleet = nil
		d.Deployment = name
		d.NameWidth = cells
		d.Stdout = stdout
		d.Stderr = stderr
		d.Debug = f.Debug.With("deployment", name)
		d.Terminal = func(stream any) (int, bool) {
			if shared, ok := stream.(*sharedWriter); ok {
				stream = shared.to
			}
			return f.Terminal(stream)
		}
		d.Connect = (*Factory).connectNodes
		f.Fleet = append(f.Fleet, &d)
	}
}

// sharedWriter keeps the writes of several goroutines from interleaving.
type sharedWriter struct {
	mu sync.Mutex
	to io.Writer
}

func (w *sharedWriter) Write(b []byte) (int, error) {
	w.mu.Lock()
	defer w.mu.Unlock()
	return w.to.Write(b)
}

// WithDeployment prefixes a message with the deployment's name, if there are several.
func (f *Factory) WithDeployment(sentence string) string {
	if f.Deployment == "" {
		return sentence
	}
	return f.Deployment + ": " + sentence
}

// ForEach calls do for all deployments concurrently, so that a slow one delays no other.
func (f *Factory) ForEach(do func(i int, d *Factory) error) []error {
	ends := make([]error, len(f.Deployments()))
	var running sync.WaitGroup
	for i, d := range f.Deployments() {
		running.Go(func() { ends[i] = do(i, d) })
	}
	running.Wait()
	return ends
}

// OpenAll opens a connection for each deployment, and waits for their tunnel and password
// commands.
func (f *Factory) OpenAll(open func(d *Factory) (*Connection, error)) (Connections, error) {
	all, err := f.OpenEach(open)
	if err == nil {
		f.preconnectAll(all)
	}
	return all, err
}

// OpenEach is [Factory.OpenAll] without the wait. [Factory.PreconnectInBackground] follows.
func (f *Factory) OpenEach(open func(d *Factory) (*Connection, error)) (all Connections, err error) {
	for _, d := range f.Deployments() {
		in, err := open(d)
		if err != nil {
			all.Close()
			return nil, d.ReportOwn(err)
		}
		all = append(all, in)
	}
	return all, nil
}

// OpenReadOnly is the usual argument of [Factory.OpenAll] and [Factory.OpenEach].
func OpenReadOnly(d *Factory) (*Connection, error) { return d.Open(true) }

// Connections has a connection for each deployment, in the order of [Factory.Deployments].
type Connections []*Connection

// Close closes all connections.
func (all Connections) Close() {
	for _, in := range all {
		in.Close()
	}
}

// ReportOwn prints the error of one of several deployments, which alone knows its name and its
// secrets, and returns a silent error. With one deployment it returns err.
func (f *Factory) ReportOwn(err error) error {
	if f.Deployment == "" {
		return err
	}
	return exit.Silent(f.Report(context.Background(), err))
}

// ReportAll prints the error of each deployment, and returns the result of the whole command.
func (f *Factory) ReportAll(ctx context.Context, ends []error) error {
	if f.Fleet == nil {
		return ends[0]
	}
	codes := make([]int, len(ends))
	for i, d := range f.Fleet {
		codes[i] = d.Report(ctx, ends[i])
	}
	return exit.Silent(exit.OfDeployments(codes))
}
