package tui

import "dlock/ui/text"

// page collects lines that stand below one another: a text in a pane, or what a
// dialog says.
type page struct {
	sc    *scene
	w     int
	lines []string
}

func (p *page) add(lines ...string) { p.lines = append(p.lines, lines...) }

// gap adds an empty line.
func (p *page) gap() { p.add(newLine(p.w).String()) }

// block adds lines after an empty one, and nothing if there are none.
func (p *page) block(lines []string) {
	if len(lines) > 0 {
		p.gap()
		p.add(lines...)
	}
}

// text adds a sentence in as many lines as it takes, and nothing if it is empty.
func (p *page) text(st style, s text.Safe) {
	if s != "" {
		p.add(hanging(newLine(p.w), 0, st, s)...)
	}
}

// paragraph adds a sentence after an empty line, and nothing if it is empty.
func (p *page) paragraph(st style, s text.Safe) {
	if s != "" {
		p.block(hanging(newLine(p.w), 0, st, s))
	}
}

// Labels stand in a column of their own at the left, with a blank after them.
const (
	fieldWidth = 9
	labelWidth = fieldWidth + 1
)

// field adds a value after its label, in as many lines as it takes.
func (p *page) field(label, value text.Safe) { p.styled(p.sc.plain, label, value) }

func (p *page) styled(st style, label, value text.Safe) { p.labelled(p.sc.dim, st, label, value) }

func (p *page) labelled(labelled, st style, label, value text.Safe) {
	p.add(hanging(newLine(p.w).add(labelled, text.Fit(label, fieldWidth)), labelWidth, st, value)...)
}
