package cmdutil

import (
	"context"
	"slices"
	"time"

	"github.com/spf13/cobra"

	"dlock/inspect"
	"dlock/inspect/record"
	"dlock/ui/cli/internal/exit"
	"dlock/ui/cli/internal/output"
	"dlock/ui/internal/settings"
)

// FromOptions say which recording, and which moment of it, a command is about
// instead of the present.
type FromOptions struct {
	File, At string
	// damaged is set if what was asked about cannot be read.
	damaged bool
}

// Err returns the result of a command that could not print the requested time.
func (o *FromOptions) Err() error {
	if o.damaged {
		return exit.Silent(exit.Incomplete) // it was said
	}
	return nil
}

// Register adds --from and --at. moment describes the default of --at.
func (o *FromOptions) Register(c *cobra.Command, moment string) {
	c.Flags().StringVar(&o.File, "from", "",
		"read from this `file` instead of the nodes: a recording, or the output of ls -o json")
	o.RegisterAt(c, moment)
}

// RegisterAt adds only --at.
func (o *FromOptions) RegisterAt(c *cobra.Command, moment string) {
	c.Flags().StringVar(&o.At, "at", "",
		"`time` in the recording: 12:30:05, 2026-03-14T12:30:05Z, +5m from the start or -5m from the end "+moment)
}

// OpenRecording opens the recording of a command that plays it, with the verdicts and events of its time.
func (f *Factory) OpenRecording(c *cobra.Command, name string) (*record.Recording, error) {
	for _, flag := range []string{"max-hold", "leader"} {
		if f.Settings.From(flag).Kind == settings.FromFlag {
			f.Warnf("--%s does not change recorded events; give it to ls --from or get --from", flag)
		}
	}
	return f.openRecordingWith(c, name, true)
}

// openRecordingWith is [Factory.OpenRecording] that may leave the locks of saved snapshots in
// their file.
func (f *Factory) openRecordingWith(c *cobra.Command, name string, withLocks bool) (r *record.Recording, err error) {
	f.readsRecording = true
	switch {
	case c.Flags().Changed("node"):
		return nil, exit.Usagef("--node cannot be used with a recording or a saved list")
	case f.saved != nil:
		r, err = f.savedRecording(withLocks)
	default:
		r, err = openUnlessInterrupted(f.Context, func() (*record.Recording, error) {
			return record.Open(orPacked(f.recordingIn(name)))
		})
	}
	if err != nil {
		return nil, openError(f.recordingIn(name), err)
	}
	if r.CutOff() {
		f.Warnf("the recording is truncated; its last, incomplete snapshot was skipped")
	}
	return r, nil
}

// warnIgnoredByRecording warns of the options that decide the result only when the nodes are read.
// They are not rejected, so that an alias can set them.
func (f *Factory) warnIgnoredByRecording() {
	for _, flag := range []string{"stuck-after", "prefix", "db"} {
		if f.Settings.From(flag).Kind == settings.FromFlag {
			f.Warnf("--%s has no effect on a saved file; give it to the command that writes the file", flag)
		}
	}
}

// replayInspector reads one snapshot of a recording.
type replayInspector struct {
	Inspector // nil: commands that do more take no --from
	recording *record.Recording
	index     int
	match     []string // no glob for all
}

// OpenFrom opens the source of a command that reads once: the recording that --from names, or else
// the configured nodes.
func (f *Factory) OpenFrom(c *cobra.Command, o *FromOptions, globs []string) (*Connection, error) {
	if !c.Flags().Changed("from") {
		return f.Open(true)
	}
	r, err := f.openRecordingWith(c, o.File, false)
	if err != nil {
		return nil, err
	}
	from, to := r.Span()
	at, err := f.Moment(r, o.At, to)
	if err != nil {
		r.Close()
		return nil, err
	}

	then := &replayInspector{recording: r, index: r.Index(at), match: f.RecordingGlobs(globs)}
	if _, isTerminal := f.Terminal(f.Stdout); isTerminal && r.Len() > 1 {
		f.Warnf("snapshot at %s (recorded from %s to %s)",
			output.Timestamp(r.Time(then.index)), output.Timestamp(from), output.Timestamp(to))
	}
	written, err := r.At(then.index)
	if err != nil {
		r.Close()
		return nil, exit.Errorf(exit.Failure, "cannot read %s: %s", o.File, err)
	}

	if f.saved != nil {
		r.Close()
		o.damaged = f.saved.Lost > 0 // the times of the unreadable snapshots are unknown
		saved := &savedInspector{then, o.File, f.saved.Looks[f.Deployment][then.index], f.Settings.Look.LookMost}
		saved.snapshot.OmitsReleased = !c.Flags().Changed("fail-on") && !c.Flags().Changed("only")
		return &Connection{Inspector: f.muting(f.restating(saved, saved.snapshot.Head, then.match)), Close: func() {}}, nil
	}
	if r.DamagedAt(then.index) || r.LostAt(at) {
		o.damaged = true
		f.Warnf("the recording is unreadable at that time; showing the previous snapshot, or the first if there is none")
	}
	return &Connection{Inspector: f.muting(f.restating(then, written, then.match)), Close: func() { r.Close() }}, nil
}

// RecordingGlobs returns the globs that filter a recording. Without globs or --match, all
// recorded locks are shown.
func (f *Factory) RecordingGlobs(globs []string) []string {
	if f.Settings.From("match").Kind == settings.FromFlag {
		return f.Settings.Look.Match // globs have taken its place, if there are any
	}
	return globs
}

// MatchesGlobs reports whether key matches one of the globs, or there are none.
func MatchesGlobs(globs []string, key string) bool {
	return len(globs) == 0 || slices.ContainsFunc(globs, func(g string) bool { return inspect.GlobMatches(g, key) })
}

// Look returns the locks that were there, and the lost ones, whose holders may still be running.
func (i *replayInspector) Look(context.Context) (inspect.Snapshot, error) {
	s, err := i.recording.At(i.index)
	s.Locks = slices.DeleteFunc(slices.Clone(s.Locks), func(l *inspect.Lock) bool {
		isStored := l.State != inspect.Expired || l.Companion != nil || l.CopyVerdict() == inspect.CopiesStray
		hasEnded := !isStored && !l.GoneAt.IsZero()
		endedNormally := hasEnded && !l.Status().Problem()
		return endedNormally || !MatchesGlobs(i.match, l.ID.Key)
	})
	if len(i.match) > 0 {
		s.Scan.Match = i.match
		s.Scan.Explicit = true
		s = asChosen(s)
	}
	return s, err
}

// asChosen returns a snapshot of a file whose locks the user has selected, however its writer has found them.
func asChosen(s inspect.Snapshot) inspect.Snapshot {
	s.Scan.Chosen = nil
	s.Locks = slices.Clone(s.Locks)
	for n, l := range s.Locks {
		if l.OnlyFound {
			s.Locks[n] = new(*l)
			s.Locks[n].OnlyFound = false
		}
	}
	return s
}

// Stream hands on all at once.
func (i *replayInspector) Stream(
	ctx context.Context, emit func(time.Time, []*inspect.Lock) error,
) (inspect.Snapshot, error) {
	s, err := i.Look(ctx)
	if err == nil {
		err = emit(s.At, s.Locks)
	}
	s.Locks = nil
	return s, err
}

// Get returns those of the keys that were there.
func (i *replayInspector) Get(_ context.Context, keys ...string) (inspect.Snapshot, error) {
	s, err := i.recording.At(i.index)
	return asChosen(record.Only(s, keys)), err
}
