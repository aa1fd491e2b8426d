package tui

import (
	"strings"
	"testing"
	"time"

	"dlock/inspect"
)

func (s *testScreen) wantShown(all ...string) {
	s.t.Helper()
	for _, want := range all {
		if !strings.Contains(s.view(), want) {
			s.t.Errorf("%q is not shown:\n%s", want, s.view())
		}
	}
}

func TestOtherNamesAreOneKeyAway(t *testing.T) {
	s, snap := newScreen(t, 80, 24, plain, Config{}), incident()
	snap.Scan.Others = 12
	s.load(snap)
	s.wantShown("in lock:*, about 12 more elsewhere (a: search all)")
	for _, want := range []bool{true, false} { // no snapshot comes between
		s.press("a")
		if s.source.all != want {
			t.Errorf("searching: %v", !want)
		}
	}
	snap.Seq++
	snap.Scan.Unread = 40
	s.load(snap)
	s.wantShown("skipped 40 likely non-lock keys")
	s.app.backend.source = struct{ Source }{s.source}
	s.press("a")
	s.wantShown("this source does not support searching")
}

func TestWhatMayBeDataIsNoTrouble(t *testing.T) {
	s, snap := newScreen(t, 80, 24, plain, Config{}), incident()
	snap.Locks = refs(append(several(2), lockOf("a:lock", "hhoof", inspect.Split, time.Minute, inspect.Perhaps))...)
	s.load(snap)
	s.wantShown("2 held  ", "and 1 possible lock", "? PERHAPS      a:lock")
	if snap.Locks[2].Status().Problem() || s.app.locks.IDs[2].Key != "a:lock" {
		t.Errorf("it is trouble, or not last:\n%s", s.view())
	}
	s.press("M")
	s.wantShown("2 locks marked; skipped 1 possible lock")
}
