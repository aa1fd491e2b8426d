package tui

import (
	"strings"
	"testing"
	"time"

	"dlock/inspect"
)

func TestTheNarrowHeaderHasTheQuorumUnlessAnAlarmNeedsItsRoom(t *testing.T) {
	t.Parallel()
	problems := []*inspect.Lock{
		new(lockOf("lock:a", "hhhhoooof", inspect.Split, time.Minute)),
		new(lockOf("lock:b", "hhfffffff", inspect.Partial, time.Minute)),
		new(lockOf("lock:c", "hhhhhffff", inspect.Held, time.Minute, inspect.Degraded)),
		new(lockOf("lock:d", "hhhhhhhhh", inspect.Held, time.Minute, inspect.NoExpiry)),
	}
	for n, want := range []string{
		0: "1 held ●●●●●●●●● 9/9 up, quorum 5",
		2: "1 held 1 SPLIT 1 PARTIAL ●●●●●●●●● 9/9 up, quorum 5",
		4: "3 held 1 SPLIT 1 NO-EXPIRY 1 PARTIAL 1 DEGRADED 9/9 up, quorum 5",
	} {
		s := newScreen(t, 80, 24, plain, Config{})
		s.load(withHealthyLock(9, problems[:n:n]...))
		got := strings.Join(strings.Fields(s.lines()[1]), " ")
		if want != "" && got != want {
			t.Errorf("%s, want %s", got, want)
		}
	}
}

func TestABannerLeavesRoomForAllProblems(t *testing.T) {
	t.Parallel()
	snap := twoProblems()
	snap.Leaders = []inspect.Leadership{{Glob: "scheduler:leader:eu-west", Stated: 1, MissingSince: ago(time.Hour)}}
	s := newScreen(t, 80, 24, plain, Config{})
	s.load(snap)
	mustMatch(t, "header", s.lines()[1], "NO LEADER.* 1 SPLIT +1 PARTIAL")
}

func TestThePaneOfVotesReplacesTheEventsWhileVotesAreInTrouble(t *testing.T) {
	t.Parallel()
	s := newScreen(t, 120, 36, plain, Config{})
	s.load(withHealthyLock(5, new(lockOf("lock:b", "hhuof", inspect.Split, time.Minute))))
	s.mustShow("NEED 3", "has 2", "Votes: 2 of 5", "n1 ● worker-7f9c:4411", "n3 ✗ down", "n4 ◆ api-2:88", "n5 ○ free")
	s.mustNotShow("Events")
	s.press("G")
	s.mustShow("Events")
	s.mustNotShow("Votes")
}

func TestOneNodeHasNeitherVotesNorAQuorum(t *testing.T) {
	t.Parallel()
	for _, size := range [][2]int{{80, 24}, {120, 36}} {
		s := newScreen(t, size[0], size[1], plain, Config{})
		s.load(withHealthyLock(1, new(lockOf("lock:a", "d", inspect.Unknown, time.Minute))))
		s.mustNotShow("VOTES", "NEED", "Votes", ", quorum")
	}
}
