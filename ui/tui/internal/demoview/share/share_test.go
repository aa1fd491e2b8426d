package share

import (
	"testing"

	"pgregory.net/rapid"
)

func TestPanelsShareTheScreen(t *testing.T) {
	rapid.Check(t, func(rt *rapid.T) {
		h, chrome := rapid.IntRange(0, 70).Draw(rt, "h"), rapid.IntRange(1, 2).Draw(rt, "chrome")
		var panels []Panel
		for range rapid.IntRange(0, 5).Draw(rt, "panels") {
			panels = append(panels, Panel{Want: rapid.IntRange(0, 40).Draw(rt, "lines"), Least: rapid.IntRange(0, 10).Draw(rt, "least")})
		}
		sum := 0
		for i, n := range Lines(panels, h, chrome) {
			if n != 0 && n < min(panels[i].Least, panels[i].Want)+chrome {
				rt.Fatalf("panel %d gets %d lines, which is too few to be worth it", i, n)
			}
			sum += n
		}
		if sum > h {
			rt.Fatalf("%d lines of %d", sum, h)
		}
	})
}
