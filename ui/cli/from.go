package cli

import (
	"context"
	"errors"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"dlock/inspect"
	"dlock/inspect/record"
	"dlock/ui/document"
	"dlock/ui/settings"
	"dlock/ui/text"
	"dlock/ui/tui"
)

// fromOptions say which recording, and which moment of it, a command is about
// instead of the present.
type fromOptions struct {
	file, at string
	// damaged is set if what was asked about cannot be read.
	damaged bool
}

// err is the end of a command that had to print something else than it was asked
// for.
func (o *fromOptions) err() error {
	if o.damaged {
		return quiet(exitIncomplete) // it was said
	}
	return nil
}

func (o *fromOptions) register(c *cobra.Command, moment string) {
	c.Flags().StringVar(&o.file, "from", "", "look into this `file` instead of at nodes: a recording, or what ls -o json printed")
	o.registerAt(c, moment)
}

func (o *fromOptions) registerAt(c *cobra.Command, moment string) {
	c.Flags().StringVar(&o.at, "at", "", "`time` in the recording: 12:30:05, 2026-03-14T12:30:05Z, +5m from its beginning or -5m from its end; "+moment)
}

// openRecording opens the recording of a command.
func (p *program) openRecording(c *cobra.Command, name string) (*record.Recording, error) {
	if c.Flags().Changed("node") {
		return nil, usage("a recording has nodes of its own; leave out --node")
	}
	r, err := record.Open(name)
	if errors.Is(err, record.ErrNoRecording) {
		r, err = savedMoment(name)
	}
	if err != nil {
		return nil, usage("the recording cannot be opened: %s", err)
	}
	return r, nil
}

// savedMoment reads what ls -o json has printed into a file as a recording of one look.
func savedMoment(name string) (*record.Recording, error) {
	f, err := os.Open(name)
	if err != nil {
		return nil, errors.New(settings.OSReason(err))
	}
	defer f.Close()
	s, err := document.ReadSnapshot(f)
	if err != nil {
		return nil, err
	}
	return record.Moment(s), nil
}

// momentIn reads a moment of a recording. Without one it is the usual one. A time
// of day at which nothing was recorded is told, since what is shown for it was
// not so then, and so is the day where several have it; a distance beyond an end is
// that end.
func momentIn(r *record.Recording, at string, usual time.Time) (t time.Time, told text.Safe, err error) {
	if at == "" {
		return usual, "", nil
	}
	from, to := r.Span()
	place := tui.Position{Moment: from, From: from, To: to}
	if strings.HasPrefix(at, "-") {
		place.Moment = to
	}
	t, ok := place.ParseMoment(at)
	if !ok {
		return t, "", usage("--at needs a time such as 12:30:05, 2026-03-14T12:30:05Z, +5m or -5m")
	}
	switch relative := strings.ContainsAny(at[:1], "+-"); {
	case relative:
	case t.Before(from.Truncate(time.Second)):
		if told = goneText(r); told == "" {
			told = "nothing was recorded at " + momentText(t) + "; this is the beginning, " + momentText(from)
		}
	case t.After(to.Add(time.Second)):
		told = "nothing was recorded at " + momentText(t) + " any more; this is the end, " + momentText(to)
	default:
		place.Moment = to
		if last, _ := place.ParseMoment(at); !last.Equal(t) {
			told = "several days of the recording have that time, and this is the first, " + momentText(t) + "; with a date it is another"
		}
	}
	return t, told, nil
}

// moment is momentIn for a command that prints.
func (p *program) moment(r *record.Recording, at string, usual time.Time) (time.Time, error) {
	t, told, err := momentIn(r, at, usual)
	if told != "" {
		p.say("%s", told)
	}
	return t, err
}

// goneText says what is missing from the beginning of a recording, "" if nothing
// is.
func goneText(r *record.Recording) text.Safe {
	began, apart := r.Gone()
	if began.IsZero() {
		return ""
	}
	from, _ := r.Span()
	where := text.Safe("was dropped to make room")
	if apart != "" {
		where = "would be in " + text.Clean(filepath.Base(apart)) + ", which is not beside it"
	}
	return "what was recorded before " + momentText(from) + " " + where + "; it began at " + momentText(began)
}

// twiceText says for which time a recording has the events of several, "" for none.
func twiceText(r *record.Recording) text.Safe {
	from, to := r.Twice()
	if from.IsZero() {
		return ""
	}
	return "several recordings of the same time are in this one, so what happened from " + momentText(from) + " to " + momentText(to) + " may be counted more than once; look at each by itself"
}

// past is an inspector that looks into a recording, at one moment.
type past struct {
	inspector // nil: commands that do more take no --from
	recording *record.Recording
	index     int
	match     []string // no glob for all
}

// openFrom opens what a command looks at once: the recording that --from names, or
// else the configured nodes.
func (p *program) openFrom(c *cobra.Command, o *fromOptions, globs []string) (*connection, error) {
	if c.Flags().Changed("from") {
		return p.openPast(c, o, globs)
	}
	return p.open(true)
}

// openPast opens a recording. Without globs, or --match, all that was recorded
// counts.
func (p *program) openPast(c *cobra.Command, o *fromOptions, globs []string) (*connection, error) {
	r, err := p.openRecording(c, o.file)
	if err != nil {
		return nil, err
	}
	_, to := r.Span()
	at, err := p.moment(r, o.at, to)
	if err != nil {
		r.Close()
		return nil, err
	}
	then := &past{recording: r, index: r.Index(at), match: globs}
	if len(globs) == 0 && p.settings.From("match").Kind == settings.FromFlag {
		then.match = p.settings.Look.Match
	}
	if _, isTerminal := p.terminal(p.stdout); isTerminal && r.Len() > 1 {
		from, to := r.Span()
		p.say("as it was at %s, of %s to %s", momentText(r.Time(then.index)), momentText(from), momentText(to))
	}
	if _, err := r.At(then.index); err != nil {
		r.Close()
		return nil, exitWith(exitFailure, "the recording cannot be read: %s", err)
	}
	if o.damaged = r.DamagedAt(then.index); o.damaged {
		p.say("the recording cannot be read at that moment; this is what was seen before it, or else first")
	}
	return &connection{inspector: then, close: func() { r.Close() }}, nil
}

// momentText is a moment of a recording, for a person.
func momentText(t time.Time) text.Safe { return text.Clean(t.Format("2006-01-02 15:04:05")) }

func (i *past) matches(key string) bool {
	return len(i.match) == 0 || slices.ContainsFunc(i.match, func(g string) bool { return inspect.GlobMatches(g, key) })
}

// Look returns the locks that were there, as a look at nodes would.
func (i *past) Look(context.Context) (inspect.Snapshot, error) {
	s, err := i.recording.At(i.index)
	s.Locks = slices.DeleteFunc(slices.Clone(s.Locks), func(l *inspect.Lock) bool {
		return l.State == inspect.Expired && l.Companion == nil && !l.GoneAt.IsZero() || !i.matches(l.ID.Key)
	})
	if len(i.match) > 0 {
		s.Scan.Match = i.match
	}
	return s, err
}

// Stream hands on all at once.
func (i *past) Stream(ctx context.Context, emit func(time.Time, []*inspect.Lock) error) (inspect.Snapshot, error) {
	s, err := i.Look(ctx)
	if err == nil {
		err = emit(s.At, s.Locks)
	}
	s.Locks = nil
	return s, err
}

// Get returns those of the keys that were there.
func (i *past) Get(_ context.Context, keys ...string) (inspect.Snapshot, error) {
	s, err := i.recording.At(i.index)
	return record.Only(s, keys), err
}

// watchPast prints the events of a recording from a moment on.
func (p *program) watchPast(c *cobra.Command, o watchOptions, globs []string) error {
	r, err := p.openRecording(c, o.from.file)
	if err != nil {
		return err
	}
	defer r.Close()
	from, _ := r.Span()
	at, err := p.moment(r, o.from.at, from)
	if err != nil {
		return err
	}
	if told := twiceText(r); told != "" {
		p.say("%s", told)
	}
	in := &past{match: globs}
	gaps := false
	err = r.Scan(r.Index(at), func(f *record.Frame) error {
		if err := c.Context().Err(); err != nil {
			return err
		}
		if o.duration > 0 && f.At.After(at.Add(o.duration)) {
			return errWatchOver
		}
		events := f.Events
		if f.Missed > 0 {
			events = append([]inspect.Event{missedEvent(f.At, f.Missed)}, events...)
		}
		var wanted []inspect.Event
		for _, e := range events {
			gap := e.Kind == inspect.Gap
			gaps = gaps || gap
			if !wantedKind(o.kinds, e.Kind) || e.Key != "" && !in.matches(e.Key) || e.Key == "" && len(globs) > 0 && !gap {
				continue
			}
			wanted = append(wanted, e)
		}
		return p.printEvents(wanted)
	})
	switch {
	case err != nil && !errors.Is(err, errWatchOver):
		return err
	case r.Damaged() > 0:
		return exitWith(exitIncomplete, "%s of the recording cannot be read; the events in them are missing", count(r.Damaged(), "line"))
	case gaps:
		return exitWith(exitIncomplete, "some events are missing; the lines of kind gap say when")
	}
	return nil
}
