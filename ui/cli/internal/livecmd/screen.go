package livecmd

import (
	"context"
	"io"
	"strings"

	"dlock/inspect"
	"dlock/ui/cli/internal/cmdutil"
	"dlock/ui/internal/document"
	"dlock/ui/tui"
)

// Runner is tui.Run, which tests replace.
type Runner func(ctx context.Context, c tui.Config, s tui.Source) error

// newScreen returns the configuration that the live view, the demo and a replay have in common.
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
	if _, host, found := strings.CutLast(c.Operator, "@"); found {
		c.Host = host
	}
	if f.Settings.Color == "never" {
		c.Theme = "mono"
	}
	if f.DebugFile != nil {
		c.Debug = f.DebugFile
	}
	return c
}

// showAll puts deployments on one screen, until the user quits. The first one's configuration carries the others.
func showAll(ctx context.Context, f *cmdutil.Factory, run Runner, all []tui.Other, notices <-chan string) error {
	c := all[0].Config
	c.Notices = notices
	c.Output = f.Stdout
	if len(all) > 1 {
		c.Others = all[1:]
		c.JSONOfAll = func(w io.Writer, snapshots []inspect.Snapshot) error { return writeJSON(w, all, snapshots) }
	}
	return run(ctx, c, all[0].Source)
}

// writeJSON writes a snapshot of each deployment as one document.
func writeJSON(w io.Writer, deployments []tui.Other, snapshots []inspect.Snapshot) error {
	var parts []document.Part
	for i, s := range snapshots {
		parts = append(parts, document.Part{Deployment: deployments[i].Config.Deployment, Snapshot: s})
	}
	return document.WriteParts(w, parts)
}
