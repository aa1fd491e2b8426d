package releasecmd

import (
	"context"
	"strings"
	"testing"
	"time"

	"dlock/ui/cli/internal/cmdutil"
)

func TestProgress(t *testing.T) {
	const lines = "dlock: second\ndlock: last\n"
	for name, c := range map[string]struct {
		terminal bool
		term     string
		want     string
	}{
		"pipe":          {false, "xterm", lines},
		"dumb terminal": {true, "dumb", lines},
		"terminal": {true, "xterm", "\rdlock: second\r" + "\rdlock: 3     \r" + "\r        \r" + "\rdlock: 3\r" +
			"\rdlock: too lon\r" + "\rdlock: last   \r" + "\r           \r"},
	} {
		var out strings.Builder
		now := time.Unix(0, 0)
		f := cmdutil.NewFactory([]string{"TERM=" + c.term}, nil, nil, &out)
		f.Now, f.Terminal = func() time.Time { return now }, func(any) (int, bool) { return 15, c.terminal }
		p := newProgress(f)
		after := func(d time.Duration, state string) {
			now = now.Add(d)
			p.show(state)
		}
		after(0, "too early")
		after(progressDelay, "second")
		after(redrawEvery/2, "too soon")
		after(redrawEvery, "3")
		p.clear()
		after(0, "too soon")
		after(redrawEvery, "too long for the terminal")
		after(firstLogPause, "last")
		p.clear()
		if out.String() != c.want {
			t.Errorf("%s: %q, want %q", name, out.String(), c.want)
		}
	}
}

func TestALongWatchLogsFewLines(t *testing.T) {
	var out strings.Builder
	now := time.Unix(0, 0)
	p := progress{out: &out, now: func() time.Time { return now }}
	for range 15 * 60 {
		p.show("watching")
		now = now.Add(time.Second)
	}
	lines := strings.Count(out.String(), "\n")
	if lines != 8 {
		t.Errorf("%d lines in 15 minutes", lines)
	}
}

func TestStateOfARelease(t *testing.T) {
	var s sender
	ctx, cancel := context.WithCancel(t.Context())
	want := func(state string) {
		t.Helper()
		if got := s.state(ctx, 10_000, 2*time.Second); got != state {
			t.Errorf("%q, want %q", got, state)
		}
	}
	want("releasing: 0/10000 (0%)")
	s.finished.Store(3000)
	s.failed.Store(7)
	want("releasing: 3000/10000 (30%), 7 with problems, 1500/s, ETA 5s")
	cancel()
	want("interrupted; waiting for the releases that were already sent")
}
