package draw

import "dlock/ui/internal/text"

// Page collects lines that stand below one another: a text in a pane, or what a
// dialog says.
type Page struct {
	kit   *Kit
	Width int
	Lines []string
}

// NewPage begins a page of a width.
func (k *Kit) NewPage(w int) *Page { return &Page{kit: k, Width: w} }

// Add adds lines that are drawn already.
func (p *Page) Add(lines ...string) { p.Lines = append(p.Lines, lines...) }

// Gap adds an empty line.
func (p *Page) Gap() { p.Add(NewLine(p.Width).String()) }

// Block adds lines after an empty one, and nothing if there are none.
func (p *Page) Block(lines []string) {
	if len(lines) > 0 {
		p.Gap()
		p.Add(lines...)
	}
}

// Text adds a sentence in as many lines as it takes, and nothing if it is empty.
func (p *Page) Text(st Style, s text.Safe) {
	if s != "" {
		p.Add(Hanging(NewLine(p.Width), 0, st, s)...)
	}
}

// Paragraph adds a sentence after an empty line, and nothing if it is empty.
func (p *Page) Paragraph(st Style, s text.Safe) {
	if s != "" {
		p.Block(Hanging(NewLine(p.Width), 0, st, s))
	}
}

// Labels stand in a column of their own at the left, with a blank after them.
const (
	FieldWidth = 9
	LabelWidth = FieldWidth + 1
)

// Field adds a value after its label, in as many lines as it takes.
func (p *Page) Field(label, value text.Safe) { p.Styled(p.kit.Plain, label, value) }

// Styled is Field with a style for the value.
func (p *Page) Styled(st Style, label, value text.Safe) { p.Labelled(p.kit.Dim, st, label, value) }

// Labelled is Field with styles for the label and for the value.
func (p *Page) Labelled(labelled, st Style, label, value text.Safe) {
	p.Add(Hanging(NewLine(p.Width).Add(labelled, text.Fit(label, FieldWidth)), LabelWidth, st, value)...)
}

// Item begins a line of a page that lists things after one label, which only the first
// line has.
func (p *Page) Item(label text.Safe) *Line {
	if len(p.Lines) > 0 {
		label = ""
	}
	return NewLine(p.Width).Add(p.kit.Dim, label).To(LabelWidth)
}
