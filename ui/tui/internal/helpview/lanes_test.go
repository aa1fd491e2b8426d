package helpview

import (
	"testing"

	"dlock/ui/tui/internal/filter"
	"dlock/ui/tui/internal/tuitest"
)

func TestHelpExplainsTheSymbolsOfTheLanes(t *testing.T) {
	for _, width := range []int{60, 80, 120} {
		sc := tuitest.ContextOf(new(tuitest.Incident()), width, 300)
		for _, typed := range []string{"lanes", "lane"} {
			var v View
			v.Filter = filter.Parse(typed)
			for _, want := range []string{"┣ acquired", "┫ released", "░ not observed", "D deleted by another client"} {
				tuitest.LineWith(t, v.Render(sc, nil), want)
			}
		}
	}
}
