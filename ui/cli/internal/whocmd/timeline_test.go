package whocmd

import (
	"strings"
	"testing"
	"time"

	"dlock/inspect"
	"dlock/inspect/trace"
	"dlock/inspect/who"
	"dlock/ui/cli/internal/output"
)

func TestALockThatCannotBeReadIsNotStillHeld(t *testing.T) {
	now := midnight.Add(5 * time.Second)
	for state, want := range map[inspect.State]string{inspect.Held: "still held", inspect.Unknown: "not seen"} {
		page := &output.Page{Options: output.Options{Width: 80}}
		p := printer{Page: page, result: result{Report: who.Report{Began: midnight, At: now}}}
		p.timeline(who.Lock{Key: "k", At: now, State: &inspect.Lock{State: state}, Holds: []trace.Hold{{Start: midnight, StartSeen: true}}})
		if !strings.HasSuffix(strings.TrimSpace(page.String()), want) {
			t.Errorf("%s:\n%s", state, page)
		}
	}
}

func TestATokenFoundWithoutAQuorumHasNoTimeline(t *testing.T) {
	now := midnight.Add(5 * time.Second)
	for state, want := range map[inspect.State]bool{inspect.Held: true, inspect.Partial: false, inspect.Split: false} {
		page := &output.Page{Options: output.Options{Width: 80}}
		p := printer{Page: page, result: result{Report: who.Report{Began: midnight, At: now}}}
		p.timeline(who.Lock{Key: "k", At: now, State: &inspect.Lock{State: state}, Holds: []trace.Hold{{Start: midnight}}})
		if strings.Contains(page.String(), "held") != want {
			t.Errorf("%s:\n%s", state, page)
		}
	}
}
