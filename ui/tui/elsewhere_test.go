package tui

import (
	"strings"
	"testing"
	"time"

	"dlock/inspect"
)

// withHealthyLock adds lock:ok, which is known to have no waiters.
func withHealthyLock(nodes int, locks ...*inspect.Lock) inspect.Snapshot {
	healthy := plainLock("lock:ok", strings.Repeat("h", nodes), time.Minute)
	healthy.Waiters = inspect.Known(0)
	return onNodes(nodes, append(locks, healthy)...)
}

func twoProblems() inspect.Snapshot {
	return withHealthyLock(5,
		new(lockOf("lock:a", "hhfff", inspect.Partial, time.Minute)),
		new(lockOf("lock:b", "hhoof", inspect.Split, time.Minute)))
}

func TestThePanelOfAHealthyLockNamesTheWorstProblem(t *testing.T) {
	t.Parallel()
	for _, size := range [][2]int{{80, 24}, {120, 36}, {200, 50}} {
		s := newScreen(t, size[0], size[1], plain, Config{})
		s.load(twoProblems())
		s.press("G")
		s.mustShow("SPLIT on lock:b, and 1 more problem: press n.")
		s.mustNotShow("No action")
		s.press("n")
		s.mustShow("> ◆ SPLIT")
		s.mustNotShow("SPLIT on lock:b")
	}
}

func TestThePanelOfASuspectKeepsItsAdviceAndNamesTheWorstProblem(t *testing.T) {
	t.Parallel()
	s := loaded(t, 80, 24, Config{})
	s.press("N", "down")
	s.mustShow("> ● HELD suspect", "elsewhere SPLIT on lock:orders:settle:eu-west")
	s.mustNotShow("action    SPLIT")
}

func TestThePanelOfAHealthyLockNamesAProblemThatTheFilterHides(t *testing.T) {
	t.Parallel()
	s := newScreen(t, 120, 36, plain, Config{})
	s.load(twoProblems())
	s.app.setFilter("lock:ok")
	s.mustShow("SPLIT on lock:b, and 1 more problem: press esc")
}

func TestThePanelOfAHealthyLockNamesTheNodesThatAreDown(t *testing.T) {
	t.Parallel()
	snap := withHealthyLock(5)
	s := newScreen(t, 80, 24, plain, Config{})
	s.load(snap)
	s.press("down")
	s.mustShow("No action")

	snap.Seq++
	snap.Target.Nodes[3].State = inspect.NodeDown
	snap.Target.Nodes[4].State = inspect.NodeDown
	s.load(snap)
	s.mustShow("NODES DOWN. Restore n4 and n5")
	s.mustNotShow("No action")
}

func TestThePanelOfAHealthyLockNamesTheProblemOfAnotherDeployment(t *testing.T) {
	t.Parallel()
	s, _ := showing(t, 140, 36, withHealthyLock(1), twoProblems())
	s.press("G")
	s.mustShow("SPLIT on lock:b in ")
	s.mustNotShow("No action")
	s.press("n")
	s.mustShow("> ◆ SPLIT", "Votes: 2 of 5")
	s.press("N")
	s.mustShow("> □ PARTIAL")
}

func TestInTheDemoAHealthyLockHasItsVotesAndNoHintNamesATakenKey(t *testing.T) {
	t.Parallel()
	s := newScreen(t, 120, 36, plain, Config{Lab: &fakeLab{status: demoKilled(0)}})
	s.load(twoProblems())
	s.press("1", "G")
	s.mustShow("1 more problem: type :next-trouble.", "Votes: 5 of 5")
}
