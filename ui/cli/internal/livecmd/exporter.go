package livecmd

import (
	"dlock/ui/cli/internal/cmdutil"
	"dlock/ui/tui"
)

// failureRelay passes the cause of a missing exporter to the message line. Set notices before the first Watch.
type failureRelay struct{ notices chan<- string }

// useExporter must precede connecting.
func useExporter(f *cmdutil.Factory, c *tui.Config) *failureRelay {
	if !f.Settings.HasExporter() {
		return nil
	}
	relay := new(failureRelay)
	f.UseExporterInBackground(func(sentence string) { relay.notices <- f.WithDeployment(sentence) })
	c.Exporter = func() (isComplete, isMissing bool) {
		state := f.ExporterState()
		return state.IsSettled && state.Failure == "", state.Failure != ""
	}
	return relay
}
