package cli

import (
	"bytes"
	"fmt"
	"io"
	"strconv"

	"dlock/ui/text"
)

// page is text for a person that is put together first and printed by one write.
type page struct {
	look
	bytes.Buffer
}

func (p *program) page(stream io.Writer) *page { return &page{look: p.look(stream)} }

func (pg *page) print(w io.Writer) error {
	_, err := pg.WriteTo(w)
	return err
}

// line adds one line.
func (pg *page) line(format string, args ...any) { fmt.Fprintf(&pg.Buffer, format+"\n", args...) }

// labelCells is how far the values of fields stand from the left.
const labelCells = 12

func label(name string) string { return fmt.Sprintf("  %-*s", labelCells-2, name) }

// field adds a value that is never broken, so that it can be pasted. An empty value
// adds nothing.
func (pg *page) field(name string, value text.Safe, st style) {
	if value != "" {
		pg.line("%s%s", label(name), pg.paint(st, value))
	}
}

// prose adds a field that may take several lines.
func (pg *page) prose(name string, value text.Safe, st style) {
	for _, part := range text.Wrap(value, pg.width-labelCells) {
		pg.field(name, part, st)
		name = ""
	}
}

// paragraph adds prose that stands some cells from the left.
func (pg *page) paragraph(indent int, prose text.Safe) {
	for _, part := range text.Wrap(prose, pg.width-indent) {
		pg.line("%*s%s", indent, "", part)
	}
}

// count writes "1 node", "3 nodes".
func count(n int, noun string) string {
	if n == 1 {
		return "1 " + noun
	}
	return strconv.Itoa(n) + " " + noun + "s"
}
