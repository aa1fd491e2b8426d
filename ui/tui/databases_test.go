package tui

import (
	"slices"
	"strings"
	"testing"
	"time"

	"dlock/inspect"
)

func snapshotOfDatabase(db int, others ...inspect.Database) inspect.Snapshot {
	snap := incident()
	snap.Target.DB, snap.Target.Databases = db, others
	locks := several(2)
	for i := range locks {
		locks[i].ID.DB = db
	}
	snap.Locks = refs(locks...)
	return snap
}

func TestOtherDatabasesAreOneKeyAway(t *testing.T) {
	var switched []int
	s := newScreen(t, 80, 24, plain, Config{Databases: &Databases{Recorded: true, Switch: func(db int) error {
		switched = append(switched, db)
		return nil
	}}})
	first := snapshotOfDatabase(0, inspect.Database{Number: 1, Keys: 900}, inspect.Database{Number: 3, Keys: 20, Locks: 20})
	s.load(first)
	s.wantShown("at least 20 locks in db 3: press b")
	first = snapshotOfDatabase(0, inspect.Database{Number: 1, Keys: 900}, inspect.Database{Number: 3, Keys: 20, Locks: 20, Scanned: true})
	s.load(first)
	s.wantShown(" db 0", "about 20 locks in db 3: press b")
	s.press("M", "b")
	s.wantShown("the recording continues with database 0 only")

	s.load(first) // was on its way
	if s.app.loaded || s.app.marks.Len() > 0 {
		t.Errorf("locks or marks of database 0 remain:\n%s", s.view())
	}
	s.load(snapshotOfDatabase(3))
	s.wantShown(" db 3", "2 locks")
	s.press("b")
	for _, line := range []string{"db 1", "db 1", "db -1", "db"} {
		s.run(s.app.runLine(line))
	}
	if !slices.Equal(switched, []int{3, 0, 1}) {
		t.Errorf("switched to %v", switched)
	}
}

func TestAPossibleLockUnderAnotherNameDoesNotKeepTheSearchNarrow(t *testing.T) {
	for key, widens := range map[string]bool{"user:7:lock": true, "lock:7": false} {
		s := newScreen(t, 80, 24, plain, Config{SearchAllIfEmpty: true})
		snap := incident()
		snap.Scan = inspect.Progress{Match: []string{"lock:*"}, Passes: 1}
		snap.Locks = snap.Locks[:1]
		snap.Locks[0].ID.Key = key
		snap.Locks[0].Flags = []inspect.Flag{inspect.Perhaps}
		s.load(snap)
		if s.source.all != widens {
			t.Errorf("%s: all keys are searched: %v", key, s.source.all)
		}
	}
}

func TestEmptyDefaultPatternWidensTheSearch(t *testing.T) {
	s, snap := newScreen(t, 80, 24, plain, Config{SearchAllIfEmpty: true}), incident()
	snap.Locks, snap.Scan = nil, inspect.Progress{Match: []string{"lock:*"}, Percent: 40}
	s.load(snap)
	s.wantShown("first scan 40%")
	if s.source.all {
		t.Error("before the scan is complete")
	}
	snap.Scan.Passes, snap.Scan.Percent = 1, 0
	s.load(snap)
	if !s.source.all {
		t.Fatal("all keys are not searched")
	}
	wide := snap
	wide.Scan.Match = []string{"lock:*", "*"}
	s.load(wide)
	s.wantShown("scope: all keys (none in lock:*)")
	s.press("a")
	s.load(snap)
	if s.source.all {
		t.Error("the key does not end the search")
	}

	given := newScreen(t, 80, 24, plain, Config{})
	given.load(snap)
	if given.source.all {
		t.Error("although a pattern was given")
	}
}

func TestAnOldScanIsNotCalledCurrent(t *testing.T) {
	s, snap := newScreen(t, 80, 24, plain, Config{}), incident()
	snap.Locks = nil
	snap.Scan.AsOf, snap.Scan.Untracked = snap.At.Add(-23*time.Second), "the server is near maxmemory"
	s.load(snap)
	s.wantShown("scanned 23s ago (throttled)", "Newer locks may be", "maxmemory")
	if view := s.view(); strings.Contains(view, "No locks are held") || strings.Contains(view, "next refresh") {
		t.Errorf("it promises too much:\n%s", view)
	}
}
