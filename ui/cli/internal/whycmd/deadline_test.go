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
