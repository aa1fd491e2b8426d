package record

import (
	"path/filepath"
	"testing"
	"time"

	"dlock/inspect"
	"dlock/inspect/internal/holds"
)

// Version 0.19.0 reads and writes the same two elements. It gives a job no surplus, and ignores that of a group
// without handovers.
func TestARecordedGroupIsAnElectionOnlyWithHandoversAndNoDeficit(t *testing.T) {
	for name, c := range map[string]struct {
		handovers  int
		surplus    time.Duration
		isElection bool
	}{
		"a job that is mostly free": {0, -5 * time.Minute, false},
		"a job after a long hang":   {0, 6 * time.Hour, false},
		"a job as 0.19.0 has it":    {0, 0, false},
		"a job that was found held": {40, -time.Minute, false},
		"a leader":                  {40, 6 * time.Hour, true},
	} {
		g := &inspect.Group{Pattern: "lock:sync", Endings: inspect.Endings{Released: 8}}
		g.Election.HandoversLeft = c.handovers
		g.Election.Surplus = c.surplus
		s := steady(1)
		s.Groups = inspect.Groups{g}

		file := filepath.Join(t.TempDir(), "r")
		w, err := Create(file, MinMax, "test")
		must(t, err)
		must(t, w.Add(s))
		must(t, w.Close())
		replayed, err := opened(t, file).At(0)
		must(t, err)

		got := replayed.Groups.Of("lock:sync")
		if got == nil || got.Election != g.Election || holds.MayBeElection(got) != c.isElection {
			t.Errorf("%s: %+v", name, got)
		}
	}
}
