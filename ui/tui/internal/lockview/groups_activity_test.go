package lockview

import (
	"testing"
	"time"

	"dlock/inspect/testdata/clocktest"
)

func TestAStepOfTheWallClockChangesNoRate(t *testing.T) {
	base := time.Now()
	// rates follows a group that gains a lock and ends four holds each second. The clock is set after 20 s.
	rates := func(step time.Duration) (all [][2]float64) {
		var a activity
		for n := range 60 {
			elapsed := time.Duration(n) * time.Second
			wall := elapsed
			if n > 20 {
				wall += step
			}
			a.update(int64(4*n), n, n, clocktest.Reading(t, base, wall, elapsed))
			all = append(all, [2]float64{a.acquisitions(), a.growth()})
		}
		return all
	}

	want := rates(0)
	if last := want[len(want)-1]; last[0] < 4 || last[1] != 1 {
		t.Fatalf("with a steady clock the rates are %v", last)
	}
	for _, step := range []time.Duration{-3 * time.Second, -8 * time.Second, -time.Hour} {
		for n, got := range rates(step) {
			if got != want[n] {
				t.Fatalf("%d s after the start, with a step of %v: the rates are %v, want %v", n, step, got, want[n])
			}
		}
	}
}
