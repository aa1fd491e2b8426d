package livecmd

import (
	"context"

	"dlock/ui/cli/internal/audit"
	"dlock/ui/cli/internal/cmdutil"
	"dlock/ui/tui"
)

// liveSource is one deployment of a live view.
type liveSource struct {
	screen tui.Config
	// in reads the locks over the connection in nodes.
	in    cmdutil.Inspector
	nodes *cmdutil.Connection
	// audit is nil if releases are not logged.
	audit *audit.Log
	// urls is set in a demo, whose servers change and have one database.
	urls Servers
	// exporterFailures is nil in a demo.
	exporterFailures *failureRelay

	// start sets the other fields.
	samplers       *samplers
	disconnect     func()
	closeRecording func(error) error
	// recordingFailure is written by the recorder's goroutine. Read it only after closeRecording.
	recordingFailure string
}

// Show runs the live view of a demo. It begins with the connection in, and then follows the servers that urls
// names. Its releases are not audited.
func Show(
	ctx context.Context, f *cmdutil.Factory, run Runner, in *cmdutil.Connection, urls Servers,
	record cmdutil.RecordOptions, configure func(*tui.Config),
) error {
	c := newScreen(f)
	configure(&c)
	c.ReadOnly = f.Settings.ReadOnlyBy()
	return live(ctx, f, run, record, liveSource{screen: c, in: in, nodes: in, urls: urls})
}

// noticesPerSource is room for a conflict of settings, a failed exporter and a failed recording, so that no
// sender blocks.
const noticesPerSource = 3

// live runs the live view until the user quits. It takes one source for each of f's deployments, in their order.
func live(
	ctx context.Context, f *cmdutil.Factory, run Runner, record cmdutil.RecordOptions, sources ...liveSource,
) (result error) {
	// The screen hides standard error, so it shows the warnings itself.
	notices := make(chan string, noticesPerSource*len(sources))
	var shown []tui.Other
	for i, d := range f.Deployments() {
		warning := d.Settings.ConflictWarning()
		if warning != "" {
			notices <- warning
		}

		s := &sources[i]
		started, err := s.start(d, record, notices)
		if err != nil {
			return d.ReportOwn(err)
		}
		defer func() { result = s.stop(d, result) }()
		shown = append(shown, tui.Other{Config: s.screen, Source: started})
	}
	return showAll(ctx, f, run, shown, notices)
}

// start wraps the inspector in one layer for each feature of the view, and enables these in s.screen. The
// recorder wraps the samples and the demo's servers, so that a recording includes both.
func (s *liveSource) start(
	f *cmdutil.Factory, record cmdutil.RecordOptions, notices chan<- string,
) (tui.Source, error) {
	if s.exporterFailures != nil {
		s.exporterFailures.notices = notices
	}
	sampled := withSamples(f, s)
	followed, disconnect := withServers(f, s, sampled)
	recorded, closeRecording, err := f.Record(followed, record, func(failure string) {
		s.recordingFailure = failure
		notices <- f.WithDeployment(failure)
	})
	if err != nil {
		disconnect()
		return nil, err
	}
	s.disconnect = disconnect
	s.closeRecording = closeRecording

	inAnyDatabase := withDatabases(f, s, recorded, record.File != "")
	audited := &cmdutil.AuditedInspector{Inspector: withSavedOverlaps(s, inAnyDatabase), Log: s.audit}
	return withHolders(f, audited), nil
}

// stop undoes start. It returns the command's result, which a failed recording turns from success to incomplete.
func (s *liveSource) stop(f *cmdutil.Factory, result error) error {
	defer s.disconnect()
	result = s.closeRecording(result)
	if s.recordingFailure != "" {
		f.Warnf("%s", s.recordingFailure) // its notice is gone with the screen
	}
	return result
}
