package tui

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"dlock/inspect"
)

func TestMarksAndBulkReleaseFromTheScreen(t *testing.T) {
	var audited []string
	s := newScreen(t, 120, 36, plain, Config{Operator: "ana", Audit: func(r inspect.Result) error { audited = append(audited, r.Plan.ID.Key); return nil }})
	snap := fresh(5, several(6)...)
	snap.Complete, snap.Interval, snap.At = true, time.Second, t0
	s.source.snap = snap
	s.load(snap)
	s.press("m", "m", "j", "m")
	s.mustShow("3 MARKED", " *●")
	shuffled := snap
	shuffled.Locks = slices.Clone(snap.Locks)
	slices.Reverse(shuffled.Locks)
	s.load(shuffled)
	if s.app.marks.Len() != 3 || !s.app.marks.Has(inspect.ID{Key: "lock:batch:03"}) {
		t.Fatalf("marked after a shuffle: %v", s.app.marks)
	}
	s.source.result = inspect.Result{Outcome: inspect.OutReleased, Freed: true}
	s.press("X")
	s.mustShow("Force-release 3 marked locks", "lock:batch:03", "release 3")
	s.press(strings.Split("release 3", "")...)
	s.press("tab", "enter")
	if len(s.source.executed) != 3 || len(audited) != 3 {
		t.Fatalf("%d executed, %d recorded", len(s.source.executed), len(audited))
	}
	s.mustShow("3 released.", "Recorded in the audit log as ana")
	s.press("enter")
	if s.app.asking() || s.app.marks.Len() != 0 {
		t.Fatalf("%d are marked still", s.app.marks.Len())
	}

	// Some that are not done stay marked.
	s.press("M")
	s.mustShow("6 MARKED")
	s.source.result = inspect.Result{Outcome: inspect.OutNotReached}
	s.press("X")
	s.mustShow("Force-release 6 marked locks")
	s.press(strings.Split("release 6", "")...)
	s.press("tab", "enter")
	s.mustShow("6 not released. They stay marked; press X to retry.")
	s.press("esc")
	s.mustShow("6 MARKED")

	// What another token holds by now cannot be gone on with: it was not marked.
	s.source.result = inspect.Result{Outcome: inspect.OutChanged}
	s.press("X")
	s.mustShow("Force-release 6 marked locks")
	s.press(strings.Split("release 6", "")...)
	s.press("tab", "enter")
	s.mustShow("0 released, 6 reacquired.")
	s.press("esc")
	s.mustNotShow("press X to retry", "MARKED")
}

func TestMarkIsAboutOneHold(t *testing.T) {
	s := newScreen(t, 120, 36, plain, Config{})
	locks := several(2)
	snap := fresh(5, locks...)
	snap.Complete = true
	s.load(snap)
	s.press("m", "m")
	snap.Locks = refs(taken(locks[0]), locks[1])
	s.source.snap = snap
	s.load(snap)
	s.press("X")
	s.mustShow("skipped: the holder changed", "release 1")
	s.press("esc")
	snap.Locks = refs(locks[1:]...)
	s.load(snap)
	if s.app.marks.Len() != 1 {
		t.Fatalf("%d marks, though one lock is gone", s.app.marks.Len())
	}
	snap.Complete, snap.Locks = false, nil
	s.load(snap)
	if s.app.marks.Len() != 1 {
		t.Fatal("a lock that could not be seen lost its mark")
	}
}

func TestBulkOfOneOwner(t *testing.T) {
	s := newScreen(t, 120, 36, plain, Config{})
	snap := fresh(5, append(several(3), taken(lockOf("lock:z", "h", inspect.Held, time.Minute)))...)
	s.source.snap = snap
	s.load(snap)
	s.releaseOwner()
	s.mustShow("Force-release 3 locks held by worker-7f9c:4411")
	s.mustShow("Releasing 3 locks")
	s.mustNotShow("skipped")
	s.press("esc")
	s.releaseOwner()
	s.mustShow("Force-release 3 locks held by worker-7f9c:4411 (found so far)")
	s.press("esc")
	snap.Scan.Passes = 1
	s.load(snap)
	s.releaseOwner()
	s.mustShow("Force-release 3 locks held by worker-7f9c:4411 (")
}

// A release of an owner's locks is about what the screen shows as the owner's:
// not about a lock that somebody else has by now, or has beside a leftover copy.
func TestBulkOfOneOwnerLeavesTheLocksOfOthers(t *testing.T) {
	for _, keys := range [][]string{{"g", ":", "release owner"}, {"g", ":", "mark owner", "X"}} {
		s := newScreen(t, 120, 36, plain, Config{})
		locks := several(3)
		s.load(fresh(5, locks...))
		s.press("Z") // the screen stands still, the locks do not
		now := fresh(5, locks[0], taken(locks[1]), locks[2])
		s.source.snap = now
		s.load(now)
		for _, k := range keys {
			if strings.Contains(k, " ") {
				s.typeLine(k)
				continue
			}
			if k != ":" {
				s.press(k)
			}
		}
		s.skipWatch()
		s.mustShow("skipped: the holder changed", "Releasing 2 locks", "release 2")
	}

	s := newScreen(t, 120, 36, plain, Config{})
	leftover := lockOf("lock:z", "hhhho", inspect.Held, time.Minute)
	snap := fresh(5, append(several(2), leftover)...)
	s.source.snap = snap
	s.load(snap)
	s.press("G")
	s.releaseOwner()
	s.mustShow("Force-release 3 locks held by worker-7f9c:4411")
	s.mustNotShow("api-2:88")
}

// Of a lock that several hold together it is asked whose part is meant, and a
// release of an owner's locks takes that owner's part.
func TestReleaseOfALockWithSeveralHolders(t *testing.T) {
	shared := lockOf("lock:readers", "hhhhh", inspect.Held, time.Minute)
	shared.Shared = true
	first := shared.Owners[0]
	shared.Owners = nil
	for i := range 60 {
		o := first
		o.Name, o.Token, o.Holds = fmt.Sprintf("reader-%02d", i), fmt.Sprintf("token-%02d", i), true
		shared.Owners = append(shared.Owners, o)
	}
	snap := fresh(5, shared)
	open := func(keys ...string) *testScreen {
		s := newScreen(t, 120, 36, plain, Config{})
		s.source.snap = snap
		s.load(snap)
		s.press("home")
		s.press(keys...)
		return s
	}
	s := open("X")
	s.mustShow("Select the holder to release.", "reader-00", "(1 of 60)")
	for range 40 {
		s.press("down")
	}
	s.mustShow("> O  reader-40", "(41 of 60)")
	s.press("enter")
	s.mustShow("one of the lock's holders", "Only 1 of 60 holders is released")
	s.now = s.now.Add(3 * time.Second) // the dialog reads the lock again
	s.tick()
	s.mustNotShow("CANCELLED", "WAITING:")

	s.source.result = inspect.Result{Outcome: inspect.OutReleased}
	s.press(strings.Split(s.confirmationWord(), "")...)
	s.press("tab", "enter")
	s.mustShow("Other holders remain: reader-00")
	s.mustNotShow("not free")
	s.mustHaveReleased("token-40")

	s = open()
	s.releaseOwner()
	s.mustShow("Force-release 1 lock held by reader-00", "release 1")
	// Going on after a failure is about the same holder's part.
	s.source.result = inspect.Result{Outcome: inspect.OutNotReached}
	s.press(strings.Split("release 1", "")...)
	s.press("tab", "enter", "enter", "1", "X")
	s.press(strings.Split("release 1", "")...)
	s.press("tab", "enter")
	s.mustHaveReleased("token-00", "token-00")
	s = open("m", "X")
	s.mustShow("skipped: multiple holders")
}

func TestBulkTakesNoMoreThanCanBeRead(t *testing.T) {
	s := newScreen(t, 120, 36, plain, Config{})
	s.load(lots(1001))
	s.press("M", "X")
	s.mustShow("at most 1000 locks can be reviewed and released")
	if s.app.asking() {
		t.Fatal("the dialog opens")
	}
}

func TestBulkClaimsNoRecordThatFailed(t *testing.T) {
	s := newScreen(t, 120, 36, plain, Config{Audit: func(inspect.Result) error { return errBoom }})
	s.source.snap, s.source.result = fresh(5, several(2)...), inspect.Result{Outcome: inspect.OutReleased, Freed: true}
	s.load(s.source.snap)
	s.press(strings.Split("MXrelease 2", "")...)
	s.press("tab", "enter")
	s.mustShow("2 released.", "boom")
	s.mustNotShow("Recorded in the audit log")
}
