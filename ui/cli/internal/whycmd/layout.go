package whycmd

import (
	"cmp"
	"strings"

	"dlock/ui/cli/internal/output"
	"dlock/ui/internal/diagnosis"
	"dlock/ui/internal/text"
)

// This file fits an answer to the screen.

// layout says how much of an answer is printed.
type layout struct {
	evidence int // lines
	few      int // rows of quiet locks, of leaders, and of young holds
}

// layouts has the longest first.
var layouts = []layout{{evidenceLines, 8}, {evidenceLines, 6}, {evidenceLines, 4}, {fewLines, 3}}

// write adds the answer to the page, in the first layout that fits the screen. Each later part gets only the lines that
// the earlier ones leave. It leaves room for the [longerRun] that it returns.
func (p printer) write() longerRun {
	sets := p.survey.Alike(p.survey.Problems)
	if p.survey.Count() == 0 {
		p.suspects = p.survey.Alike(p.survey.Suspects)
	}
	for _, p.layout = range layouts {
		if p.height(sets) <= screenLines {
			break
		}
	}
	p.held = p.survey.Held()
	p.heldRows = p.fittingHeldRows()
	p.secondRows = p.fittingSecondRows()
	p.hasSpareLine = p.heldRows > 0 && p.spareLines() > 0
	return p.writeWith(sets)
}

// fittingSecondRows is how many groups of suspects can have a second row at no other row's cost.
func (p printer) fittingSecondRows() int {
	const mostSecondRows = 2
	if len(p.suspects) == 0 {
		return 0
	}
	for p.secondRows = mostSecondRows; p.secondRows > 0; p.secondRows-- {
		if p.spareLines() >= 0 {
			break
		}
	}
	return p.secondRows
}

// spareLines counts the lines that an answer without a problem and its notes leave on the screen. It may be negative.
func (p printer) spareLines() int {
	spare := screenLines - p.height(nil)
	for _, note := range p.notes {
		spare -= p.lineHeight(note)
	}
	return spare
}

// height counts the lines that the answer would take on the terminal.
func (p printer) height(problems [][]*diagnosis.Case) (lines int) {
	width := cmp.Or(p.page.Width, narrowest)
	p.page = &output.Page{Options: output.Options{Voice: p.page.Voice, Width: width}}
	p.writeWith(problems).addTo(p.page)
	for line := range strings.Lines(p.page.String()) {
		lines += p.lineHeight(strings.TrimSuffix(line, "\n")) // a command is not wrapped
	}
	return lines
}

func (p printer) lineHeight(line string) int {
	return 1 + (text.Width(text.Clean(line))-1)/cmp.Or(p.page.Width, narrowest)
}
