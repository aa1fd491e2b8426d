package draw

import (
	"testing"
	"time"

	"pgregory.net/rapid"
)

func TestLanesAreAsWideAsTheirWindow(t *testing.T) {
	rapid.Check(t, func(rt *rapid.T) {
		w := Window{To: t0, From: t0.Add(-time.Duration(rapid.Int64Range(-1e9, 1e13).Draw(rt, "span"))), Cells: rapid.IntRange(0, 200).Draw(rt, "cells")}
		when := rapid.Custom(func(rt *rapid.T) time.Time {
			return t0.Add(time.Duration(rapid.Int64Range(-2e13, 2e13).Draw(rt, "at")))
		})
		var l Lane
		for range rapid.IntRange(0, 6).Draw(rt, "stretches") {
			l.Stretch(when.Draw(rt, "from"), when.Draw(rt, "to"), Style{}, "━")
		}
		for range rapid.IntRange(0, 6).Draw(rt, "marks") {
			l.Mark(when.Draw(rt, "at"), Style{}, "A", rapid.IntRange(0, 5).Draw(rt, "weight"))
		}
		ln, ruler := NewLine(300), NewLine(300)
		l.Draw(ln, w)
		w.Ruler(ruler, Style{})
		if ln.Used != w.Cells || ruler.Used > max(w.Cells, 0) {
			rt.Fatalf("%d and %d cells in a window of %d", ln.Used, ruler.Used, w.Cells)
		}
	})
}

func TestLaneShowsWhatWeighsMost(t *testing.T) {
	w := Window{From: ago(10 * time.Second), To: t0, Cells: 10}
	l := Lane{
		stretches: []stretch{{ago(time.Hour), t0, Style{}, "."}, {ago(8500 * time.Millisecond), ago(3500 * time.Millisecond), Style{}, "="}},
		marks: []mark{
			{ago(8400 * time.Millisecond), Style{}, "A", 4}, {ago(8300 * time.Millisecond), Style{}, "r", 0},
			{ago(3500 * time.Millisecond), Style{}, "!", 3}, {t0, Style{}, "N", 0}, {t0.Add(time.Second), Style{}, "L", 9},
		},
	}
	ln := NewLine(10)
	l.Draw(ln, w)
	if got := ln.String(); got != ".A====!..N" {
		t.Errorf("%q", got)
	}
}

var t0 = time.Date(2026, 3, 14, 12, 0, 0, 0, time.UTC)

func ago(d time.Duration) time.Time { return t0.Add(-d) }
