package draw

import (
	"testing"
	"time"

	"pgregory.net/rapid"
)

func TestARulerFitsItsWindow(t *testing.T) {
	rapid.Check(t, func(rt *rapid.T) {
		span := time.Duration(rapid.Int64Range(-1e9, 1e13).Draw(rt, "span"))
		end := time.Unix(1800000000, 0)
		w := Window{From: end.Add(-span), To: end, Cells: rapid.IntRange(0, 200).Draw(rt, "cells")}
		ruler := NewLine(300)
		w.Ruler(ruler, Style{})
		if ruler.Used > w.Cells {
			rt.Fatalf("%d cells in a window of %d", ruler.Used, w.Cells)
		}
	})
}
