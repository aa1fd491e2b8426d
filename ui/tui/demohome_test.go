package tui

import (
	"slices"
	"strings"
	"testing"
	"time"

	"dlock/demo"
	"dlock/inspect"
	"dlock/ui/tui/internal/lockview"
)

func TestTheDemoHasTheTableOfTheLiveView(t *testing.T) {
	for _, status := range []demo.Status{demoWell(), demoKilled(2), demoKilled(3)} {
		s, _ := demoScreen(t, 150, 36, status)
		_, inDemo := s.splitView()
		live := newScreen(t, 150, 36, plain, Config{})
		live.app.locks.Folding = lockview.FoldUnreadable
		live.load(snapshotOf(status))
		_, inLiveView := live.splitView()

		cells := func(table []string) (all []string) {
			for _, row := range table {
				if s.app.screenContext().LanesListWaiters { // the last column then differs on purpose
					row = string([]rune(row)[:len([]rune(row))-len("WAITERS      ")])
				}
				all = append(all, strings.Fields(strings.ReplaceAll(row[2:], "lock:", ""))...)
			}
			return all
		}
		if len(inDemo) != 1+len(status.Locks) || !slices.Equal(cells(inDemo), cells(inLiveView)) {
			t.Errorf("the tables differ:\n%s\n%s", s.view(), live.view())
		}
	}
}

func TestTheDemoBeginsWithTheLocksIfItHasAnyToShow(t *testing.T) {
	inMode := func(m demo.Mode) demo.Status { return demoWith(func(s *demo.Status) { s.Mode = m }) }
	s, l := demoScreen(t, 80, 24, demoWell())
	for _, step := range []struct {
		status demo.Status
		want   view
	}{
		{demoWell(), viewLocks},
		{inMode(""), viewLocks}, // the screen stays while the mode changes
		{inMode(demo.None), viewDemo},
		{inMode(""), viewDemo},
		{inMode(demo.Naive), viewLocks},
		{demoSale(2), viewDemo},
		{demoWell(), viewLocks},
		{inMode(demo.Advisory), viewDemo},
	} {
		s.showDemo(l, step.status)
		if s.app.view != step.want {
			t.Fatalf("the mode %q shows the view %s", step.status.Mode, s.app.view.name())
		}
		s.mustShow("Explanation", "q quit")
	}

	s.press("3")
	s.showDemo(l, demoWell())
	s.mustShow("Events")
	s.press("esc")
	s.mustShow("HOLDER", "Explanation")
}

func TestTheExplanationStaysUntilARowIsChosen(t *testing.T) {
	for _, size := range [][2]int{{80, 24}, {120, 36}, {200, 50}} {
		s, _ := demoScreen(t, size[0], size[1], demoWell())
		for _, snap := range []inspect.Snapshot{nothing(), unreached(), incident()} {
			s.load(snap)
			s.mustShow("CONTENTION:")
			s.mustNotShow("--match", "Summary")
		}
		s.press("down")
		s.mustShow("enter: details", "esc explanation")
		s.mustNotShow("CONTENTION:")
		s.press("esc")
		s.mustShow("CONTENTION:")

		s.press("down", "F", "k", "1")
		s.mustShow("CONTENTION:")
	}
}

func TestTheDemoHasARowAndALaneForEachLock(t *testing.T) {
	for _, size := range [][2]int{{80, 24}, {100, 30}, {120, 36}, {200, 50}} {
		s, _ := demoScreen(t, size[0], size[1], demoWell())
		for _, name := range demoWell().Locks {
			if strings.Count(s.view(), name) != 2 {
				t.Errorf("%s is not there twice:\n%s", name, s.view())
			}
		}
		s.mustShow("WAITERS", "▮▮▮")
	}
}

func TestAMessageDoesNotMoveTheLanes(t *testing.T) {
	s, _ := demoScreen(t, 80, 24, demoWell())
	s.press("F", "k", "1")
	s.mustShow("n1 killed", "CONTENTION:")
	for _, name := range demoWell().Locks {
		if strings.Count(s.view(), name) != 2 {
			t.Errorf("%s has lost its lane:\n%s", name, s.view())
		}
	}
}

func TestLocksThatTheDemoCannotNameKeepTheirPolledHolds(t *testing.T) {
	s := newScreen(t, 120, 36, plain, Config{Lab: &fakeLab{status: demoStatus()}})
	s.tick()
	s.load(snapshotOf(demoWell()))
	s.mustShow("─ Holds ─")
	s.mustNotShow("Critical sections")
}

func TestTheFreeRowsOfAnEarlierScenarioGo(t *testing.T) {
	const freeLock = "inventory:sku:55-0192"
	s, l := demoScreen(t, 80, 24, demoWell())
	next := demoWith(func(s *demo.Status) { s.Locks = []string{mailLock} })
	s.now = s.now.Add(time.Second)
	s.showDemo(l, next)
	s.mustShow(freeLock)

	next.Since = s.now
	s.now = s.now.Add(time.Second)
	s.showDemo(l, next)
	s.mustNotShow(freeLock)
}

func TestASavedViewHasItsOwnCopyOfTheDemo(t *testing.T) {
	s, l := demoScreen(t, 80, 24, demoWell())
	write := s.app.asText()
	s.showDemo(l, demoKilled(3))
	var saved strings.Builder
	if err := write(&saved); err != nil || !strings.Contains(saved.String(), "CONTENTION:") {
		t.Errorf("error %v; saved:\n%s", err, &saved)
	}
}

func TestDamageStaysInASmallExplanation(t *testing.T) {
	s := colouredDemo(t, demoWith(func(s *demo.Status) {
		r := &s.Table[0]
		r.Store.Lost = 1200
		r.DoubleEntries = 345
		r.Refused = 12
		r.Store.Oversold = 678
		r.Missed = 11
	}))
	s.resize(100, 24)
	view := stylePattern.ReplaceAllString(s.view(), "")
	if !hasInOrder(view, "CONTENTION: press n 1200 lost, 345 overlaps, 11 ticks missed") {
		t.Errorf("the results or the tip are missing:\n%s", view)
	}
}
