package livecmd

import (
	"context"
	"io"
	"path/filepath"
	"testing"
	"time"

	"dlock/inspect"
	"dlock/inspect/record"
	"dlock/ui/cli/internal/clitest"
	"dlock/ui/cli/internal/cmdutil"
	"dlock/ui/internal/playback"
	"dlock/ui/tui"
)

// recordingOf has a snapshot before the node's first reply, and one with a lock at each offset.
func recordingOf(t *testing.T, offsets ...time.Duration) *record.Recording {
	t.Helper()
	must := func(err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	name := filepath.Join(t.TempDir(), "recording")
	w, err := record.Create(name, record.DefaultMax, "test")
	must(err)
	connecting := clitest.Snapshot(1, nil)
	connecting.Target.Nodes[0].State = inspect.NodePending
	must(w.Add(connecting))
	for _, offset := range offsets {
		s := clitest.Snapshot(1, []inspect.Lock{clitest.Lock("lock:a", clitest.ExpiresIn(48*time.Hour), "web-1")})
		s.At = s.At.Add(offset)
		must(w.Add(s))
	}
	must(w.Close())
	r, err := record.Open(name)
	must(err)
	t.Cleanup(func() { r.Close() })
	return r
}

func TestAReplayBeginsWithItsFirstResult(t *testing.T) {
	const first = 5 * time.Second
	for name, c := range map[string]struct {
		offsets []time.Duration
		at      string
		plays   bool
	}{
		"by default":      {offsets: []time.Duration{first, 24 * time.Hour}, plays: true},
		"with --at":       {offsets: []time.Duration{first, 24 * time.Hour}, at: "+1m"},
		"with one result": {offsets: []time.Duration{first}},
	} {
		var got playback.Position
		run := func(_ context.Context, _ tui.Config, s tui.Source) error {
			got = s.(tui.Recording).Position()
			return nil
		}
		f := cmdutil.NewFactory(nil, nil, io.Discard, io.Discard)
		err := play(t.Context(), f, run, []*record.Recording{recordingOf(t, c.offsets...)}, "recording", c.at)
		if err != nil || got.Playing != c.plays || got.Moment.Before(clitest.Now.Add(first)) {
			t.Errorf("%s: the player is at %+v, error %v", name, got, err)
		}
	}
}
