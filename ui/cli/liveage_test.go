package cli

import (
	"context"
	"testing"
	"time"

	"dlock/demo/lab"
	"dlock/inspect"
	"dlock/ui/tui"
)

func TestLsKnowsTheAgesOfAnOpenLiveView(t *testing.T) {
	t.Parallel()
	const key = "lock:quiet"
	s := newSite(t, lab.Process, 1)
	client := s.database(0)
	client.Set(t.Context(), key, "5d02c1f0-8a55-4c8e-9f0e-0b7c6f1be8aa", 0)
	if err := client.Do(t.Context(), "restore", key, time.Hour.Milliseconds(), client.Dump(t.Context(), key).Val(), "replace", "idletime", 3600).
		Err(); err != nil {
		t.Fatal(err)
	}
	liveOn(t, s, func(ctx context.Context, _ tui.Config, source tui.Source) error {
		until, stop := snapshotsOf(t, ctx, source)
		defer stop()
		for range 2 { // the file is written after a snapshot is shown
			until("the lock is stuck", func(s inspect.Snapshot) bool { return len(s.Locks) == 1 && s.Locks[0].Has(inspect.Stuck) })
		}
		if r := s.run("ls", "--fail-on", "stuck"); r.code != 9 {
			t.Errorf("exit code %d:\n%s", r.code, r.out)
		}
		return nil
	})
}
