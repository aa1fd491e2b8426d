package cli

import (
	"cmp"
	"context"
	"io"
	"slices"
	"sync"

	"github.com/spf13/cobra"

	"dlock/ui/settings"
	"dlock/ui/text"
	"dlock/ui/tui"
)

// Several deployments at once. Each is a program of its own, so that no setting,
// password or node of one can reach another. Only what they print is put together.

// deployments are the programs that have nodes: p itself, unless there are several.
func (p *program) deployments() []*program {
	if p.fleet == nil {
		return []*program{p}
	}
	return p.fleet
}

// prepareFleet makes a program for each of several profiles.
func (p *program) prepareFleet(c *cobra.Command) error {
	names := p.settings.Several()
	if c.Annotations[several] == "" {
		return usage("%s works on one deployment, and %s names %d; choose one, such as --profile %s", c.Name(), p.settings.From("profile"), len(names), text.Shell(names[0]))
	}
	p.split(names)
	for _, d := range p.fleet {
		d.settings = settings.Settings{}
		if err := d.settings.ResolveAs(&p.settings, d.deployment, tui.Themes()); err != nil {
			return usage("%s", err)
		}
		// There is one terminal, and the first profile says how it looks.
		d.settings.Color, d.settings.ASCII, d.settings.Theme = p.settings.Color, p.settings.ASCII, p.settings.Theme
	}
	for _, d := range p.fleet {
		if err := d.askPassword(c.Context()); err != nil {
			return err
		}
	}
	return nil
}

// split makes a program for each name. They take turns at the output.
func (p *program) split(names []string) {
	stdout, stderr := &sharedWriter{to: p.stdout}, &sharedWriter{to: p.stderr}
	cells := 0
	for _, name := range names {
		cells = max(cells, text.Width(text.Clean(name)))
	}
	for _, name := range names {
		d := *p
		d.fleet, d.deployment, d.nameCells = nil, name, cells
		d.stdout, d.stderr, d.debug = stdout, stderr, p.debug.With("deployment", name)
		d.terminal = func(stream any) (int, bool) {
			if shared, ok := stream.(*sharedWriter); ok {
				stream = shared.to
			}
			return p.terminal(stream)
		}
		d.connect = d.connectNodes
		p.fleet = append(p.fleet, &d)
	}
}

// sharedWriter keeps the writes of several goroutines apart.
type sharedWriter struct {
	mu sync.Mutex
	to io.Writer
}

func (w *sharedWriter) Write(b []byte) (int, error) {
	w.mu.Lock()
	defer w.mu.Unlock()
	return w.to.Write(b)
}

// named puts the deployment before a sentence, if there are several.
func (p *program) named(sentence string) string {
	if p.deployment == "" {
		return sentence
	}
	return p.deployment + ": " + sentence
}

// atOnce does the same for all deployments, so that a slow one delays no other.
func (p *program) atOnce(do func(i int, d *program) error) []error {
	ends := make([]error, len(p.deployments()))
	var running sync.WaitGroup
	for i, d := range p.deployments() {
		running.Go(func() { ends[i] = do(i, d) })
	}
	running.Wait()
	return ends
}

// openAll opens a connection for each deployment, and waits for the commands of all.
func (p *program) openAll(open func(d *program) (*connection, error)) (connections, error) {
	all, err := p.openEach(open)
	if err == nil {
		p.approachAll(all)
	}
	return all, err
}

// openEach opens a connection for each deployment. approachAll or approachAside follows.
func (p *program) openEach(open func(d *program) (*connection, error)) (all connections, err error) {
	for _, d := range p.deployments() {
		in, err := open(d)
		if err != nil {
			all.close()
			return nil, d.own(err)
		}
		all = append(all, in)
	}
	return all, nil
}

func toLook(d *program) (*connection, error) { return d.open(true) }

type connections []*connection

func (all connections) close() {
	for _, in := range all {
		in.close()
	}
}

// own has one of several deployments tell its error, with its name and without its secrets.
func (p *program) own(err error) error {
	if p.deployment == "" {
		return err
	}
	return quiet(p.report(context.Background(), err))
}

// endAll tells how the command ended for each deployment, and returns the end of all.
func (p *program) endAll(ctx context.Context, ends []error) error {
	if p.fleet == nil {
		return ends[0]
	}
	codes := make([]int, len(ends))
	for i, d := range p.fleet {
		codes[i] = d.report(ctx, ends[i])
	}
	return quiet(jointCode(codes))
}

// jointCode is the exit code for several deployments. A deployment that cannot be
// looked at makes the answer incomplete, unless none can.
func jointCode(codes []int) int {
	order := []int{exitTrouble, exitNoNode, exitRefused, exitIncomplete, exitNotThere, exitOK}
	worst := slices.MinFunc(codes, func(a, b int) int { return cmp.Compare(slices.Index(order, a), slices.Index(order, b)) })
	seen := func(code int) bool { return code != exitNoNode && code != exitRefused }
	if !seen(worst) && slices.ContainsFunc(codes, seen) {
		return exitIncomplete
	}
	return worst
}

// heading begins what is printed about one of several deployments.
func (pg *page) heading(deployment string) {
	if pg.Len() > 0 {
		pg.line("")
	}
	pg.line("%s", pg.paint(bold, "== "+text.Clean(deployment)+" =="))
}
