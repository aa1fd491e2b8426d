package output

import (
	"bytes"
	"fmt"
	"io"

	"dlock/ui/internal/text"
)

// Page is human-readable text that is built first and printed with one write.
type Page struct {
	Options
	bytes.Buffer
}

// Print writes the page to w and empties it.
func (pg *Page) Print(w io.Writer) error {
	_, err := pg.WriteTo(w)
	return err
}

// Line adds one line.
func (pg *Page) Line(format string, args ...any) { fmt.Fprintf(&pg.Buffer, format+"\n", args...) }

// labelCells is the indentation of field values.
const labelCells = 12

func label(name string) string { return fmt.Sprintf("  %-*s", labelCells-2, name) }

// Field adds a value that is never broken, so that it can be pasted. An empty value
// adds nothing.
func (pg *Page) Field(name string, value text.Safe, st Style) {
	if value != "" {
		pg.Line("%s%s", label(name), pg.Paint(st, value))
	}
}

// Prose adds a field that may take several lines.
func (pg *Page) Prose(name string, value text.Safe, st Style) {
	for _, part := range text.Wrap(value, pg.Width-labelCells) {
		pg.Field(name, part, st)
		name = ""
	}
}

// Paragraph adds prose, indented by some cells.
func (pg *Page) Paragraph(indent int, prose text.Safe) {
	for _, part := range text.Wrap(prose, pg.Width-indent) {
		pg.Line("%*s%s", indent, "", part)
	}
}

// DeploymentHeading begins what is printed about one of several deployments. A single one has no name.
func (pg *Page) DeploymentHeading(deployment string) {
	if deployment == "" {
		return
	}
	if pg.Len() > 0 {
		pg.Line("")
	}
	pg.Line("%s", pg.Paint(Bold, "== "+text.Clean(deployment)+" =="))
}
