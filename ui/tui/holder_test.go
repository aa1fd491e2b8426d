package tui

import (
	"context"
	"strings"
	"testing"
	"time"

	"dlock/inspect"
	"dlock/ui/internal/draw"
	"dlock/ui/internal/holder"
	"dlock/ui/tui/internal/fn"
)

// answering is a source that says the same of every holder.
type answering struct {
	*fakeSource
	screen *testScreen
	state  holder.State
	asked  int
}

func (a *answering) AskHolders(_ context.Context, holds []holder.Hold) []holder.Answer {
	a.asked += len(holds)
	return fn.Map(holds, func(holder.Hold) holder.Answer {
		return holder.Answer{State: a.state, Said: "pod/web\x1b[2J", At: a.screen.now}
	})
}

func withHolders(t *testing.T, state holder.State, locks ...inspect.Lock) (*testScreen, *answering) {
	s := newScreen(t, 80, 24, plain, Config{})
	source := &answering{fakeSource: s.source, screen: s, state: state}
	s.app.backend.source, s.source.snap.Locks = source, refs(locks...)
	s.load(s.source.snap)
	s.press("down")
	return s, source
}

func TestTheAnswerStandsBesideItsOwner(t *testing.T) {
	s, source := withHolders(t, holder.Alive, heldLock())
	s.tick()
	if source.asked > 0 {
		t.Fatal("asked without a key")
	}
	s.press("i")
	s.now = s.now.Add(3 * time.Second)
	s.tick()
	s.mustShow("the holder is ALIVE (3s ago)")
	s.press("enter")
	s.mustShow("CHECK", "the holder is ALIVE (3s ago): pod/web")
	s.mustNotShow("\x1b[2J")

	source.state = holder.Gone
	s.press("i")
	s.mustShow("the holder is GONE")
	snap, renewed := s.source.snap, heldLock()
	renewed.LastRenewal = s.now.Add(time.Second)
	snap.Seq, snap.Locks = snap.Seq+1, refs(renewed)
	s.load(snap)
	s.mustShow("UNCERTAIN")
	snap.Seq, snap.Locks = snap.Seq+1, refs(otherOwner())
	s.load(snap)
	s.mustNotShow("CHECK")
}

func TestBothOwnersOfASplitAreAskedAbout(t *testing.T) {
	s, _ := withHolders(t, holder.Gone, lockOf("lock:a", "hhoo-", inspect.Split, time.Minute))
	s.press("i")
	if strings.Count(s.view(), "GONE") != 2 {
		t.Error(s.view())
	}
}

func TestWithoutAHolderCommand(t *testing.T) {
	s := loaded(t, 80, 24, Config{})
	s.press("i")
	s.mustShow("set --holder-command to check holders")
}

func TestTheDialogAsksAboutTheHolder(t *testing.T) {
	for _, impatient := range []bool{false, true} {
		s, source := withHolders(t, holder.Gone, heldLock())
		s.press("i", "X", "pgdown")
		s.mustShow("Force-release", "the holder is GONE")
		if source.asked != 2 {
			t.Fatalf("asked %d times; the dialog must not go by an old answer", source.asked)
		}
		source.state = holder.Alive
		s.now = s.now.Add(time.Second)
		late := s.app.onKey(draw.Key{Name: "ctrl+r", At: s.now})
		s.confirm("release")
		s.mustShow("holder check still running")
		if !impatient {
			s.run(late)
			s.mustShow("whose holder is ALIVE", "confirm again")
			s.mustNotShow("enter to release")
			s.confirm("release")
		} else {
			s.press("enter")
		}
		s.mustShow("[ Close ]")
	}
}

func TestAListOfHoldersIsAskedAboutByAKey(t *testing.T) {
	s, source := withHolders(t, holder.Gone, lockOf("lock:a", "hhhhh", inspect.Held, time.Minute), otherOwner())
	s.press("M", "X")
	s.mustShow("ctrl+r to run")
	if source.asked > 0 {
		t.Fatal("asked without a key")
	}
	s.press("ctrl+r")
	if strings.Count(s.view(), "GONE") != 2 {
		t.Error(s.view())
	}
}

func TestALiveHolderOfALostLockIsStillToBeStopped(t *testing.T) {
	l := lockOf("lock:a", "hhfff", inspect.Partial, time.Minute)
	l.Findings = []inspect.Finding{{ID: "lost", Severity: inspect.High, Advice: "Stop the holder that lost the lock."}, {ID: "likely-waiters"}}
	s, _ := withHolders(t, holder.Alive, l)
	s.press("i")
	s.mustShow("ALIVE", "Check whether the holder that lost it")
	s.press("enter", "ctrl+d")
	s.mustShow("Stop the holder that lost the lock.")
}
