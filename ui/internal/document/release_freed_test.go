package document

import (
	"testing"

	"dlock/inspect"
)

func TestFreedIsNullIfItIsUnknown(t *testing.T) {
	for name, c := range map[string]struct {
		result inspect.Result
		want   *bool
	}{
		"free":         {inspect.Result{Outcome: inspect.OutReleased, Freed: true}, new(true)},
		"held again":   {inspect.Result{Outcome: inspect.OutReleased}, new(false)},
		"failed check": {inspect.Result{Outcome: inspect.OutReleased, Unverified: true}, nil},
		"lost reply":   {inspect.Result{Outcome: inspect.OutNotReached, Unverified: true}, nil},
		"interrupted":  {inspect.Result{Outcome: inspect.OutNotSent}, nil},
	} {
		got := Freed(&c.result)
		if (got == nil) != (c.want == nil) || got != nil && *got != *c.want {
			t.Errorf("%s: got %v", name, got)
		}
	}
}
