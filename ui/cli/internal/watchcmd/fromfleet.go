package watchcmd

import (
	"context"
	"iter"

	"github.com/spf13/cobra"

	"dlock/inspect"
	"dlock/ui/cli/internal/cmdutil"
)

// watchRecordings merges the recordings of several deployments, by always printing the earliest of their next events.
func watchRecordings(f *cmdutil.Factory, c *cobra.Command, o options, globs []string) error {
	var cursors []*eventCursor
	for _, d := range f.Fleet {
		cursor := openCursor(d, c, o, globs)
		defer cursor.stop()
		cursors = append(cursors, cursor)
	}

	for cursor := earliest(cursors); cursor != nil; cursor = earliest(cursors) {
		if err := printEvents(cursor.deployment, []inspect.Event{*cursor.event}); err != nil {
			return err
		}
		cursor.advance()
	}

	var results []error
	for _, cursor := range cursors {
		results = append(results, cursor.err)
	}
	return f.ReportAll(c.Context(), results)
}

// eventCursor reads one deployment's recording an event at a time.
type eventCursor struct {
	deployment *cmdutil.Factory
	// event is nil at the end, and err is then the result of the recording.
	event *inspect.Event
	err   error

	next func() (*inspect.Event, bool)
	stop func()
}

// openCursor returns a cursor at the first event. The caller must stop it.
func openCursor(d *cmdutil.Factory, c *cobra.Command, o options, globs []string) *eventCursor {
	cursor := &eventCursor{deployment: d}
	all := func(yield func(*inspect.Event) bool) {
		cursor.err = watchRecording(d, c, o, globs, func(events []inspect.Event) error {
			for i := range events {
				if !yield(&events[i]) {
					return context.Canceled
				}
			}
			return nil
		})
	}
	cursor.next, cursor.stop = iter.Pull(all)
	cursor.advance()
	return cursor
}

func (c *eventCursor) advance() { c.event, _ = c.next() }

// earliest returns the cursor with the oldest event, or nil if all are at their end.
func earliest(cursors []*eventCursor) (first *eventCursor) {
	for _, c := range cursors {
		if c.event == nil {
			continue
		}
		if first == nil || c.event.At.Before(first.event.At) {
			first = c
		}
	}
	return first
}
