package trace

import (
	"fmt"
	"slices"
	"testing"
)

func TestAQueueMovesWhileItsHoldsAreOfUsualLengths(t *testing.T) {
	for _, c := range []struct {
		name string
		// All times are in milliseconds. age is that of the hold that follows the jobs.
		jobs       []int
		pause, age int
		isConvoy   bool
	}{
		{"equal jobs", []int{3000, 3000, 3000, 3000}, 100, 2900, true},
		{"every fourth job is longer", []int{1000, 1000, 1000, 3000}, 10, 2900, true},
		{"every fourth is far longer", []int{1000, 1000, 1000, 15000}, 10, 14000, true},
		{"a dead holder", []int{1000, 1000, 1000, 3000}, 10, 10500, false},
		{"a dead holder of a lock that is mostly free", []int{50, 50, 50, 50}, 1000, 5000, false},
	} {
		rows := "0 9 DEL k;"
		now := 1
		for _, job := range slices.Repeat(c.jobs, 4) {
			rows += fmt.Sprintf("%d 1 SET k $A%d NX EX 60; %d 1 DEL k;", now, now, now+job)
			for n := range 6 {
				rows += every(450, now+1, now+job-1, fmt.Sprintf("2:%d SET k $B%d NX EX 60", n, n))
			}
			now += job + c.pause
		}
		rows += fmt.Sprintf("%d 1 SET k $C NX EX 60;", now)
		for n := range 6 {
			rows += every(450, now+1, now+c.age, fmt.Sprintf("2:%d SET k $B%d NX EX 60", n, n))
		}
		_, _, waits := replayed(t, inOrder(rows)).Holds(0).Traced("lock:k")
		if waits.Waiters != 6 || waits.Convoy() != c.isConvoy || waits.SustainsConvoy() != c.isConvoy {
			t.Errorf("%s: %+v", c.name, waits)
		}
	}
}

func TestAQueueKnowsWhetherAllOfItsHoldsExpire(t *testing.T) {
	for name, c := range map[string]struct {
		release     string
		onlyExpires bool
	}{
		"no release":     {"", true},
		"one release":    {"2900 1:2 DEL k;", false},
		"a late release": {"3100 1:2 DEL k;", false},
	} {
		rows := "0 9 DEL k;" + c.release
		for n := range 5 {
			rows += fmt.Sprintf("%d 1:%d SET k $A%d NX PX 990;", 1+1000*n, n, n)
		}
		for n := range 6 {
			rows += every(500, 250, 4800, fmt.Sprintf("2:%d SET k $B%d NX PX 990", n, n))
		}
		_, _, waits := replayed(t, inOrder(rows)).Holds(0).Traced("lock:k")
		if waits.Waiters == 0 || waits.OnlyExpires != c.onlyExpires {
			t.Errorf("%s: %+v", name, waits)
		}
	}
}
