package tui

import (
	"strings"
	"testing"
	"time"

	"dlock/inspect"
	"dlock/inspect/dialect"
)

func TestReleaseSavesPossibleDataFirst(t *testing.T) {
	for _, c := range []struct {
		key    string
		flags  []inspect.Flag
		err    error
		copies int
		sent   int
		shown  string
	}{
		{"stamp", []inspect.Flag{inspect.Perhaps}, nil, 1, 1, "It is saved."},
		{"stamp", []inspect.Flag{inspect.Perhaps}, errBoom, 1, 0, "NO COPY SAVED: boom"},
		{"guess", nil, errBoom, 1, 0, "NO COPY SAVED: boom"},
		{"lock:pwd", nil, errBoom, 1, 1, "NO COPY SAVED: boom"},
		{"lock:job", nil, nil, 0, 1, "Released"},
	} {
		t.Run(c.key, func(t *testing.T) {
			l := lockOf(c.key, "hhhhh", inspect.Held, time.Hour)
			l.Flags = c.flags
			l.Library = dialect.Unknown
			l.Confidence = dialect.Possible
			var source *fakeSource
			copies := 0
			save := func(inspect.Target, *inspect.Lock, *inspect.Plan) (string, error) {
				if len(source.executed) == 0 {
					copies++
				}
				return "It is saved.", c.err
			}
			s := newScreen(t, 120, 36, plain, Config{SaveCopy: save})
			source = s.source
			source.snap = fresh(5, l)
			source.result = inspect.Result{Outcome: inspect.OutReleased, Freed: true}
			s.load(source.snap)

			s.press("down", "X", "ctrl+d", "esc")
			s.press(strings.Split(c.key, "")...)
			s.press("tab", "enter")
			s.mustShow(c.shown)
			if copies != c.copies || len(source.executed) != c.sent {
				t.Errorf("%d copies before %d releases", copies, len(source.executed))
			}
		})
	}
}
