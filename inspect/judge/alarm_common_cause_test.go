package judge

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"
)

func TestAMutedLockDoesNotTakeTheAlarmOfALeak(t *testing.T) {
	history := NewHistory(Rules{Muted: []string{"job:[0-4]"}})
	now := time.Now()
	// step classifies the locks with these numbers, of which the lowest is the oldest.
	step := func(numbers ...int) (leaks, outdated []string) {
		history.Begin(now, time.Second)
		var locks []*Lock
		for _, n := range numbers {
			s := stuckCase{group: &Group{Pattern: "job:*"}, now: now}
			s.Overdue, s.Since = true, now.Add(time.Duration(n-60)*time.Minute)
			l := &Lock{ID: ID{Key: fmt.Sprint("job:", n)}, State: Held}
			locks = append(locks, l)
			history.updateAlarm(l, &s, holdID{}, Event{})
		}
		outdated = history.endAlarms()
		history.steps++
		for _, l := range locks {
			if l.hasFinding("leak") {
				leaks = append(leaks, l.ID.Key)
			}
		}
		return leaks, outdated
	}
	leaks, _ := step(0, 1, 2, 3, 4)
	if !slices.Equal(leaks, []string{"job:0"}) {
		t.Errorf("with only muted locks, the finding is on %q", leaks)
	}
	leaks, outdated := step(6, 7)
	if !slices.Equal(leaks, []string{"job:6"}) || !slices.Contains(outdated, "job:0") {
		t.Errorf("with locks that are not muted, the finding is on %q, and %q are outdated", leaks, outdated)
	}
	leaks, _ = step(0, 5, 6)
	if !slices.Equal(leaks, []string{"job:6"}) {
		t.Errorf("after an older lock has joined, the finding is on %q", leaks)
	}
	oldest := history.leaks["job:*"].oldest
	if !oldest.Equal(now.Add(-time.Hour)) {
		t.Errorf("the leak began %s ago, want the age of its oldest lock", now.Sub(oldest))
	}
	history.Forget("job:6")
	leaks, _ = step(0, 5, 7)
	if !slices.Equal(leaks, []string{"job:5"}) {
		t.Errorf("after the release of the lock with the alarm, the finding is on %q", leaks)
	}
}

func TestTheFindingOfALeakStatesOnlyWhatWasSeen(t *testing.T) {
	now := time.Now()
	k := leak{pattern: "job:*", size: 121, oldest: now.Add(-time.Minute), newest: now}
	k.group = new(Group)
	k.group.LastRelease = k.oldest
	for _, want := range []string{"At least 121 locks", "120 or more a minute", "No release was seen since"} {
		if !strings.Contains(k.text(now), want) {
			t.Errorf("%q lacks %q", k.text(now), want)
		}
	}
}

func TestDeadlockAdviceFitsTheCycle(t *testing.T) {
	for cycle, want := range map[string]string{"a": "reentrant", "a b": "same order", "a b c": "same order"} {
		if _, advice := describeDeadlock(strings.Fields(cycle)); !strings.Contains(advice, want) {
			t.Errorf("%s: %q lacks %q", cycle, advice, want)
		}
	}
}
