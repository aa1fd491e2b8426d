package tui

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"dlock/inspect"
)

// A token that is all there is to name its owner stands there once.
func TestReleaseNamesEachOwnerOnce(t *testing.T) {
	l := lockOf("lock:search:reindex", "hhoof", inspect.Split, 20*time.Second)
	for i, token := range []string{"first-one", "other-one"} {
		l.Owners[i].Token, l.Owners[i].Name = token, ""
	}
	snap := incident()
	snap.Locks = refs(l)
	s := newScreen(t, 120, 36, plain, Config{})
	s.source.snap = snap
	s.load(snap)
	s.press("X")
	for _, row := range s.lines() {
		if strings.Contains(row, "  TTL ") && (strings.Count(row, "first-one") > 1 || strings.Count(row, "other-one") > 1) {
			t.Errorf("twice the same: %s", row)
		}
	}
	s.mustShow("Select the token", "A  first-one", "B  other-one")
}

func TestTheChoiceOfAllTokensSaysThatNoneStays(t *testing.T) {
	const one = "Other tokens are not affected."
	const all = "Every token is deleted."
	s := loaded(t, 80, 24, Config{})
	s.press("X", "down")
	s.mustShow("> B", one)
	s.mustNotShow(all)
	s.press("down")
	s.mustShow("> both", all)
	s.mustNotShow(one)
}

// Nothing arms before everything has been on the screen.
func TestReleaseIsReadToTheEndFirst(t *testing.T) {
	for _, size := range []struct {
		w, h int
		fits bool
	}{{120, 36, true}, {80, 24, true}, {60, 16, false}} {
		s := loaded(t, size.w, size.h, Config{})
		s.press("j", "j", "X")
		s.mustShow("Deleting the key")
		s.press(strings.Split("release", "")...)
		if got := strings.Contains(s.view(), "enter to release"); got != size.fits {
			t.Fatalf("%dx%d: armed %v", size.w, size.h, got)
		}
		if size.fits {
			s.mustShow("n3 is unreachable")
			continue
		}
		s.mustShow("more lines: pgdn")
		for range 9 {
			s.press("pgdown")
			s.mustShow("Deleting the key")
		}
		s.mustShow("until it expires", "to confirm:")
		s.mustNotShow("enter to release", "no match") // no letters were collected before the field was there
		s.press(strings.Split("release", "")...)
		s.press("pgup")
		if !strings.Contains(s.view(), "enter to release") {
			t.Fatalf("%dx%d: not armed after everything was read", size.w, size.h)
		}
	}
}

// The facts and the word that arms stand on one screen, however long the script
// is that the release of this library is.
func TestReleaseHidesNoFactsBehindItsScript(t *testing.T) {
	const own = "a91f52c7-6d7e-4a07-9a5e-1f6b0c2d3c0d/1773489751400000/worker-7f9c:4411"
	l := lockOf("lock:search:reindex", "hhuhh", inspect.Held, 25*time.Second)
	l.Owners[0].Token = own
	for i := range l.Copies {
		l.Copies[i].Token = own
	}
	snap := incident()
	snap.Locks = refs(l)
	if plan, err := inspect.PlanRelease(l, own); err != nil || len(plan.Steps[0].Command) < 2000 {
		t.Fatalf("the script is short: %v", err)
	}
	for _, size := range [][2]int{{120, 36}, {100, 30}, {80, 24}} {
		s := newScreen(t, size[0], size[1], plain, Config{})
		s.source.snap = snap
		s.load(snap)
		s.press("down", "X")
		s.mustShow("holder    worker-7f9c:4411", "liveness  ", `Type "release" to confirm:`)
		s.mustNotShow("lock:queue:", "EVAL")
		s.press("ctrl+d")
		s.mustShow("lock:queue:{lock:search:reindex}")
		s.press("esc", "esc", "enter")
		s.view() // how far it scrolls is known once it is drawn
		s.press("G")
		s.mustShow("EVAL (script)")
		s.mustNotShow("redis.")
	}
}

// However many nodes there are to tell of, a small screen says how it ended.
func TestResultOfAReleaseIsNotCutOff(t *testing.T) {
	s := loaded(t, 120, 36, Config{Audit: func(inspect.Result) error { return errBoom }})
	s.source.result = inspect.Result{Outcome: inspect.OutReleased, Freed: true}
	for i := range 9 {
		s.source.result.Nodes = append(s.source.result.Nodes, inspect.NodeOutcome{Node: fmt.Sprint("node", i), Outcome: inspect.OutReleased})
	}
	s.press(strings.Split("jjXrelease", "")...)
	s.press("tab", "enter")
	s.resize(60, 16)
	s.mustShow("The lock is free.", "NOT RECORDED: boom", "pgdn more")
	s.press("pgdown", "pgdown")
	s.mustShow("node8", "NOT RECORDED: boom")
}

// Of a disputed lock the dialog tells when the chosen token ends, split or not.
func TestReleaseTellsTheEndOfTheChosenToken(t *testing.T) {
	for answers, state := range map[string]inspect.State{"hhoof": inspect.Split, "hhoou": inspect.Unknown} {
		l := lockOf("lock:search:reindex", answers, state, 20*time.Second)
		l.Owners[1].Expiry = inspect.Expiry{Never: true}
		s := newScreen(t, 120, 36, plain, Config{})
		s.source.snap = fresh(4, l)
		s.load(s.source.snap)
		s.press("X", "enter")
		s.mustShow("expires   in ")
		s.press("esc", "X", "down", "enter")
		s.mustShow("expires   never")
	}
}
