package record

import (
	"os"
	"path/filepath"
	"testing"
	"time"

	"dlock/inspect"
)

// recordedEvidence is the part of a group's evidence that a reader gets.
func recordedEvidence(e inspect.GroupEvidence) inspect.GroupEvidence {
	return inspect.GroupEvidence{
		Election:      e.Election,
		Longest:       e.Longest,
		Inconclusive:  e.Inconclusive,
		Late:          e.Late,
		Simultaneous:  e.Simultaneous,
		FromRecording: true,
	}
}

func TestTheUsualHoldOfARecordedGroup(t *testing.T) {
	const header = `{"dlock":"recording","schema":3,"at":"2026-03-14T12:04:31.400Z","version":"test",` +
		`"target":{"topology":"single","quorum":1,"nodes":[{"name":"n1","addr":"10.0.0.1:6379"}]}}`
	// Nine holds of about 10 s were released, and one has expired after 60 s.
	const counts = `"lock:a",0,100000,60000,60000,10000,9,1`
	for name, c := range map[string]struct {
		group          string
		longest        time.Duration
		known, isBound bool
	}{
		"with the longest release":    {counts + ",0,0,false,0,0,11000", 11 * time.Second, true, false},
		"without it":                  {counts, time.Minute, true, true},
		"with inconclusive releases":  {counts + ",0,0,false,0,0,11000,8", 11 * time.Second, false, false},
		"with holds that had no time": {`"lock:a",0,100000,60000,0,0,9`, 0, true, false},
	} {
		file := filepath.Join(t.TempDir(), "r")
		lines := header + "\n" + `{"t":1773489871400,"k":1,"gr":[[` + c.group + "]]}\n"
		if err := os.WriteFile(file, []byte(lines), 0o600); err != nil {
			t.Fatal(err)
		}
		s, err := opened(t, file).At(0)
		if err != nil {
			t.Fatal(err)
		}
		l := &inspect.Lock{ID: inspect.ID{Key: "lock:a"}, State: inspect.Held, HeldSince: s.At.Add(-25 * time.Second)}
		a := s.Assess(l)
		if a.Usual.Longest != c.longest || a.Usual.Known != c.known || a.Usual.LongestIsBound != c.isBound {
			t.Errorf("%s: %+v", name, a.Usual)
		}
		if c.longest > 0 && a.Usual.Exceeded {
			t.Errorf("%s: a hold of 25 s is far longer than usual", name)
		}
	}
}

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
		if got == nil || got.Election != g.Election || got.MayBeElection() != c.isElection {
			t.Errorf("%s: %+v", name, got)
		}
	}
}
