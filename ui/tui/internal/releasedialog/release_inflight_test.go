package releasedialog

import (
	"slices"
	"testing"

	"dlock/inspect"
	"dlock/ui/internal/draw"
)

func TestALongListSpeedsUpToALimit(t *testing.T) {
	d, now := listing(t, 200)
	d.seen = true
	now = arm(d, now)
	var rounds []int
	for sent := d.onKey(draw.Key{Name: "enter", At: now}).Send; len(sent) > 0; {
		rounds = append(rounds, len(sent))
		if len(rounds) == 5 {
			if got, want := string(d.summary()), "60 released, 64 in flight, 76 pending."; got != want {
				t.Errorf("the progress is %q, want %q", got, want)
			}
		}
		var next []Request
		for _, r := range sent {
			next = append(next, d.onResult(r.ID, inspect.Result{Plan: r.Plan, Outcome: inspect.OutReleased}, nil, now).Send...)
		}
		sent = next
	}
	if want := []int{4, 8, 16, 32, 64, 64, 12}; !slices.Equal(rounds, want) || d.step != releaseDone {
		t.Errorf("in flight: %v, want %v; step %d", rounds, want, d.step)
	}
}
