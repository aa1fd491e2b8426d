package livecmd

import (
	"context"
	"io"
	"runtime"
	"strings"

	"dlock/inspect"
	"dlock/ui/cli/internal/audit"
	"dlock/ui/cli/internal/cmdutil"
	"dlock/ui/cli/internal/exit"
	"dlock/ui/document"
	"dlock/ui/holder"
	"dlock/ui/tui"
)

// Runner is tui.Run, which tests replace.
type Runner func(ctx context.Context, c tui.Config, s tui.Source) error

// liveSource is one deployment of a live view.
type liveSource struct {
	screen tui.Config
	in     cmdutil.Inspector
	audit  *audit.Log
	nodes  *cmdutil.Connection
	// urls is set in a demo, whose servers change and have one database.
	urls     Servers
	samplers *samplers
}

// Show runs the live view over the servers that urls names at any time. in is connected to
// those of the settings. Its releases are not audited.
func Show(
	ctx context.Context, f *cmdutil.Factory, run Runner, in *cmdutil.Connection, urls Servers,
	record cmdutil.RecordOptions, configure func(*tui.Config),
) error {
	c := newScreen(f)
	configure(&c)
	c.ReadOnly = f.Settings.ReadOnlyBy()
	return live(ctx, f, run, record, liveSource{screen: c, in: in, nodes: in, urls: urls})
}

// live runs the live view over a source for each deployment, whose watching is recorded
// if that was asked for. If recording fails, the screen says so, and the last line after it.
func live(
	ctx context.Context, f *cmdutil.Factory, run Runner, o cmdutil.RecordOptions, sources ...liveSource,
) (end error) {
	notices := make(chan string, 2*len(sources))
	var all []tui.Other
	for i, d := range f.Deployments() {
		var failed string
		if warning := d.Settings.ConflictWarning(); warning != "" {
			notices <- warning // the screen hides standard error
		}

		in, disconnect := withServers(d, &sources[i], withSamples(d, &sources[i]))
		defer disconnect()
		in, done, err := d.Record(in, o, func(sentence string) {
			failed = sentence
			notices <- d.WithDeployment(sentence)
		})
		if err != nil {
			return d.ReportOwn(err)
		}
		defer func() {
			end = done(end)
			if failed != "" { // after done, failed is ours
				d.Warnf("%s", failed)
			}
		}()

		in = withDatabases(d, &sources[i], in, o.File != "")
		all = append(all, tui.Other{
			Config: sources[i].screen,
			Source: withHolders(d, &cmdutil.AuditedInspector{Inspector: in, Log: sources[i].audit}),
		})
	}
	return showAll(ctx, f, run, all, notices)
}

// showAll puts deployments on one screen.
func showAll(ctx context.Context, f *cmdutil.Factory, run Runner, all []tui.Other, notices <-chan string) error {
	c := all[0].Config
	c.Notices = notices
	c.Output = f.Stdout
	if len(all) > 1 {
		c.Others = all[1:]
		c.JSONOfAll = func(w io.Writer, snapshots []inspect.Snapshot) error {
			var parts []document.Part
			for i, s := range snapshots {
				parts = append(parts, document.Part{Deployment: all[i].Config.Deployment, Snapshot: s})
			}
			return document.WriteParts(w, parts)
		}
	}
	return run(ctx, c, all[0].Source)
}

// newScreen is what every live view has in common.
func newScreen(f *cmdutil.Factory) tui.Config {
	c := tui.Config{
		Deployment: f.Deployment,
		ASCII:      f.OutputOptions(f.Stdout).ASCII,
		Theme:      f.Settings.Theme,
		Mouse:      f.Settings.Mouse,
		Trace:      f.Settings.Trace,
		Operator:   f.Identity().Name,
		JSON:       document.WriteSnapshot,
		Input:      f.Stdin,
		Output:     f.Stdout,
	}
	if i := strings.LastIndexByte(c.Operator, '@'); i >= 0 {
		c.Host = c.Operator[i+1:]
	}
	if f.Settings.Color == "never" {
		c.Theme = "mono"
	}
	if f.DebugFile != nil {
		c.Debug = f.DebugFile
	}
	return c
}

// RequireTerminal returns a usage error unless stdin and stdout are a terminal that can show a live view.
func RequireTerminal(f *cmdutil.Factory, instead string) error {
	if _, ok := f.Terminal(f.Stdout); !ok {
		return exit.Usagef("stdout is not a terminal; %s", instead)
	}
	if _, ok := f.Terminal(f.Stdin); !ok {
		return exit.Usagef("stdin is not a terminal; %s", instead)
	}
	return requireCursor(f)
}

// requireCursor refuses to start a live view on a terminal that, according to TERM, cannot move its
// cursor. Windows sets no TERM and needs none.
func requireCursor(f *cmdutil.Factory) error {
	name := f.Env["TERM"]
	switch {
	case name == "dumb":
		return exit.Usagef("this terminal cannot show the live view (TERM=dumb); use dlock ls for a list")
	case name == "" && runtime.GOOS != "windows":
		return exit.Usagef("TERM is not set, so the terminal type is unknown; use dlock ls for a list, or set TERM")
	}
	return nil
}

// askingSource is the source of a live view with a holder command.
type askingSource struct {
	*cmdutil.AuditedInspector
	factory *cmdutil.Factory
}

func (s askingSource) AskHolders(ctx context.Context, holds []holder.Hold) []holder.Answer {
	return s.factory.AskHolders(ctx, s.Log, holds)
}

// withHolders makes a source a [tui.HolderAsker], if there is a command to ask.
func withHolders(f *cmdutil.Factory, s *cmdutil.AuditedInspector) tui.Source {
	if f.Settings.Holder == nil {
		return s
	}
	return askingSource{s, f}
}
