package tui

import (
	"fmt"
	"testing"

	"dlock/demo"
	"dlock/ui/tui/internal/screen"
)

func TestTheDemoInAShortPane(t *testing.T) {
	for _, w := range []int{screen.MinWidth, 80, 160} {
		for h := screen.MinHeight; h < screen.FullHeight; h++ {
			s, _ := demoScreen(t, w, h, demoKilled(3))
			s.mustShow("NO QUORUM", "HOLDER", "billing:", "n3, n4 and n5 are down")
			s.press("5")
			s.mustShow("STATE", "worker-1")
			s.press("F")
			s.mustShow("k  kill")

			s, _ = demoScreen(t, w, h, demoSale(1))
			s.mustShow("oversold", "137", "n next scene")

			s = colouredDemo(t, demoWell())
			s.resize(w, h)
			for i := range demo.Failures {
				s.press("c", fmt.Sprint(i+1), "end")
				s.mustShow("> ", "FAILED", "esc")
				s.press("q")
			}
		}
	}
	s, _ := demoScreen(t, 160, 12, demoWell())
	s.mustShow(demoWell().Locks...)

	s = slowMotionScreen(t, 100, 12, "acquire")
	s.mustShow("n1", "n5")
}
