package output

import (
	"strings"

	"dlock/ui/internal/lanes"
)

var laneStyles = map[lanes.Tone]Style{lanes.Dim: Faint, lanes.Warning: Warning, lanes.Alarm: alarm}

// Lanes adds a lane chart with its time axis and legend.
func (pg *Page) Lanes(c lanes.Chart) {
	// A pipe has no width, and a very wide chart is hard to follow from its labels.
	const pipeWidth, maxWidth = 80, 120
	width := min(pg.Width, maxWidth)
	if width == 0 {
		width = pipeWidth
	}
	for _, line := range c.Draw(lanes.Options{Width: width, ASCII: pg.ASCII}).Lines() {
		var painted strings.Builder
		for _, s := range line {
			painted.WriteString(pg.Paint(laneStyles[s.Tone], s.Text))
		}
		pg.Line("%s", strings.TrimRight(painted.String(), " "))
	}
}
