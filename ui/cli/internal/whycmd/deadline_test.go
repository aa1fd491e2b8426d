package whycmd

import (
	"testing"
	"time"

	"dlock/inspect"
	"dlock/ui/internal/diagnosis"
	"dlock/ui/internal/diagnosis/diagnosistest"
)

func TestAnExtensionAwaitsOnlyTheHoldsThatWereLateAtItsStart(t *testing.T) {
	withLate := func(keys ...string) *diagnosis.Survey {
		return surveyOf(func(s *diagnosistest.Scene) {
			for _, key := range keys {
				s.Add(key, inspect.Assessment{Age: inspect.Age{Latest: now.Add(-time.Second)}})
			}
		}, diagnosis.Run{})
	}
	if !new(extension).isOver(withLate()) {
		t.Error("a run without a late hold was extended")
	}
	var e extension
	if e.isOver(withLate("b", "a")) || e.isOver(withLate("c", "b")) {
		t.Error("it ended while b was undecided")
	}
	if !e.isOver(withLate("a", "c")) {
		t.Error("it awaits holds that were found later")
	}
}

func TestAnExtensionAsksForOneSurveyWhenItsYoungestHoldIsOld(t *testing.T) {
	after := func(elapsed time.Duration) *diagnosis.Survey {
		return surveyOf(func(s *diagnosistest.Scene) {
			s.At = now.Add(elapsed)
			for key, age := range map[string]time.Duration{"a": 7 * time.Second, "b": 4 * time.Second} {
				s.Add(key, inspect.Assessment{Age: inspect.Age{Latest: now.Add(-age)}})
			}
		}, diagnosis.Run{})
	}
	var e extension
	if e.reachesExpectedEnd(now) || e.isOver(after(0)) {
		t.Fatal("it ended at its start")
	}
	for elapsed := time.Second; elapsed <= inspect.LongWait; elapsed += time.Second {
		const end = inspect.LongWait - 4*time.Second
		if e.reachesExpectedEnd(now.Add(elapsed)) != (elapsed == end) {
			t.Errorf("after %v: want a survey only after %v", elapsed, end)
		}
		if e.isOver(after(elapsed)) != (elapsed >= end) {
			t.Errorf("after %v: want it to be over from %v on", elapsed, end)
		}
	}
}
