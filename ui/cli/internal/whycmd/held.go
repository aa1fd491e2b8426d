package whycmd

import (
	"cmp"

	"dlock/ui/cli/internal/cmdutil"
	"dlock/ui/cli/internal/output"
	"dlock/ui/internal/diagnosis"
	"dlock/ui/internal/text"
)

// The table of held locks is not cut to fewer rows than the line that it replaces has names.
const (
	mostHeldRows  = 5
	leastHeldRows = 4
)

// fittingHeldRows gives the table the room that the rest of the answer leaves. It is 0 if that is too little.
func (p printer) fittingHeldRows() int {
	if len(p.held) == 0 {
		return 0
	}
	for p.heldRows = mostHeldRows; p.heldRows >= leastHeldRows; p.heldRows-- {
		if p.spareLines() >= 0 {
			return p.heldRows
		}
	}
	return 0
}

// notesAfter returns the lines that usually follow an answer.
func notesAfter(s *diagnosis.Survey) []string {
	switch {
	case s.ScanGoesOn:
		return []string{"", string(searchGoesOn)}
	case s.NodeTrouble:
		return []string{"dlock: " + cmdutil.CompletenessOf(s.Snapshot).Message}
	}
	return nil
}

// stillHeld prints the table of held locks, or else a line with some of its possible locks.
func (p printer) stillHeld() {
	if p.heldRows == 0 {
		p.guesses()
		return
	}
	list, rest := p.held.List(p.writer(), p.heldRows)
	p.headline(list.Title, output.Plain)
	p.indented(heldTable(list.Rows))
	width := cmp.Or(p.page.Width, narrowest) - tableIndent
	for _, line := range rest.Lines(width, p.hasSpareLine) {
		if text.Width(line) > width {
			p.page.Paragraph(tableIndent, line)
			continue
		}
		p.page.Line("%*s%s", tableIndent, "", line) // wrapping would change the spaces in a key
	}
}
