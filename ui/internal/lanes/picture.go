package lanes

import (
	"slices"
	"strings"
	"time"

	"dlock/ui/internal/text"
)

// Options are the room and the characters that a chart may use. Only Width is required.
type Options struct {
	Width int
	ASCII bool
	// MaxLanes bounds the lanes of holders; the default is 6. A lane takes two rows where its holds overlap.
	MaxLanes int
	// LabelWidth is the column in which the lanes begin. By default it fits the labels.
	LabelWidth int
	// Span fixes the length of the time axis. By default it fits the latest holds.
	Span time.Duration
	// Since is the time at which the axis begins at the earliest. Rows are shorter until Span has passed since then.
	Since time.Time
}

// Tone says how much a span matters.
type Tone uint8

// The tones.
const (
	Plain Tone = iota
	Dim
	Warning
	Alarm
)

// Span is text in one tone. Series is that of its [Hold], or zero.
type Span struct {
	Text   text.Safe
	Tone   Tone
	Series int
}

// Line is one line of a chart, at most as wide as Options.Width.
type Line []Span

func (l Line) add(s Span) Line {
	n := len(l)
	switch {
	case s.Text == "":
		return l
	case n > 0 && l[n-1].Tone == s.Tone && l[n-1].Series == s.Series:
		l[n-1].Text += s.Text
		return l
	}
	return append(l, s)
}

// Text is the line without its tones, and without blanks at its end.
func (l Line) Text() (s text.Safe) {
	for _, span := range l {
		s += span.Text
	}
	return s[:len(strings.TrimRight(string(s), " "))]
}

// Picture is a chart in parts, for a caller that has no room for all of them.
type Picture struct {
	// Span is the length of the time axis, and LabelWidth the column in which it begins.
	Span       time.Duration
	LabelWidth int
	Axis       Line
	Rows       []Row

	width  int
	legend []legendEntry
}

// Row is one line below the axis.
type Row struct {
	Line Line
	// Lock is the index of its chart in an [Overview], and -1 for the row of the nodes.
	Lock int
	// Continues says that it is the second row of a lane.
	Continues bool
}

// Lines returns the axis, the rows and the legend.
func (p Picture) Lines() []Line {
	lines := []Line{p.Axis}
	for _, r := range p.Rows {
		lines = append(lines, r.Line)
	}
	return append(lines, p.Legend(p.width)...)
}

// WithLegendOf returns the picture with a legend that also explains another one.
func (p Picture) WithLegendOf(other Picture) Picture {
	all := slices.Clone(other.legend)
	for _, e := range p.legend {
		if !slices.Contains(all, e) {
			all = append(all, e)
		}
	}
	slices.SortStableFunc(all, func(a, b legendEntry) int { return a.rank - b.rank })
	p.legend = all
	return p
}

// SteadyLegend keeps the routine entries of a live view's legend, which would otherwise change with each hold.
// The zero value is ready.
type SteadyLegend struct {
	entries  []legendEntry
	isTraced bool
}

// Extend returns a picture whose legend also has the routine entries of the earlier ones. Those are forgotten when a
// trace starts or ends, since some remarks depend on it.
func (s *SteadyLegend) Extend(p Picture, isTraced bool) Picture {
	var earlier Picture
	for _, e := range s.entries {
		isReplaced := slices.ContainsFunc(p.legend, func(present legendEntry) bool { return present.rank == e.rank })
		if e.isRoutine && !isReplaced && isTraced == s.isTraced {
			earlier.legend = append(earlier.legend, e)
		}
	}
	p = p.WithLegendOf(earlier)
	*s = SteadyLegend{entries: p.legend, isTraced: isTraced}
	return p
}

// Legend explains the symbols that the picture has, the most important first, in lines of a width.
func (p Picture) Legend(width int) (lines []Line) {
	const gap = "  "
	used := 0
	for _, e := range p.legend {
		meaning := e.meaning
		if e.symbol.Text != "" {
			meaning = " " + meaning
		}
		need := text.Width(e.symbol.Text + meaning)
		switch {
		case need > width:
			continue
		case lines == nil || used+len(gap)+need > width:
			lines = append(lines, nil)
			used = need
		default:
			e.symbol.Text = gap + e.symbol.Text
			used += len(gap) + need
		}
		last := &lines[len(lines)-1]
		*last = last.add(e.symbol).add(Span{Text: meaning, Tone: Dim})
	}
	return lines
}
