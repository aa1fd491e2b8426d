package textfile

import (
	"bufio"
	"bytes"
	"errors"
	"regexp"
	"strings"
)

const (
	// invisible are the zero-width characters that web pages and joined files leave.
	invisible = "\ufeff\u200b\u200e\u200f\u2060"
	// margin may precede a line of JSON: indentation of any kind, and the > of a mail.
	margin = " \t\u00a0>" + invisible
	// lineStart also matches behind a lone CR.
	lineStart = `(?:^|[\r\n])`
)

// Rewritten names what another program has done to a text that cannot be read, nil if
// nothing shows. It repeats nothing of the text.
func Rewritten(text []byte) error {
	for _, sign := range [][2]string{
		{`^\{\\rtf`, "it is saved as rich text (RTF); save it as plain text"},
		{`\x1b\[`, "it contains terminal color codes; save it without color"},
		{`^ +\d+\t`, "it contains line numbers, as from cat -n; remove them"},
		{`^>`, "it is quoted with > as in an email; remove the quote markers"},
		{`^\$ [^{]*$`, "it begins with a shell prompt; remove that line"},
		{`^[^"]*&quot;`, "it contains HTML &quot; instead of quotes; copy the plain text"},
		{`^[^"]*\{\s*[“„]`, `it contains curly quotes; use "straight" ones`},
		{`^(?:"(?:[^"\n]|"")*"|[^"\n]*,,)(?:\n|$)`, "it contains quotes or commas added by a spreadsheet; save it as plain text"},
		{`\w":\x{a0}`, "it contains non-breaking spaces; use the original file that dlock wrote"},
	} {
		if regexp.MustCompile(sign[0]).Match(text) {
			return errors.New(sign[1])
		}
	}
	return nil
}

// pasted reads JSON without colour codes, margins and a spreadsheet's quotes around lines.
// No key or token can change by that, since JSON escapes line ends and ESC in its texts.
type pasted struct {
	in     *bufio.Reader
	cells  bool // a quote that begins a line is a spreadsheet's
	begun  bool // the current line's margin has been passed
	inCell bool // the current line is inside a spreadsheet's quotes
}

// unpaste returns nil if the beginning of a text shows nothing to take out.
func unpaste(in *bufio.Reader) *pasted {
	start, _ := in.Peek(4 << 10)
	start = bytes.TrimPrefix(start, []byte(Mark))
	cells := regexp.MustCompile(lineStart + `"[ \t{]*""\w+"":`).Match(start)
	const colour = `\x1b\[[\d;]*m[{\[]`
	const indented = lineStart + ` *[>\x{a0}` + invisible + `][` + margin + `]*[{"]`
	if cells || regexp.MustCompile(colour+`|`+indented).Match(start) {
		return &pasted{in: in, cells: cells}
	}
	return nil
}

func (p *pasted) Read(b []byte) (n int, err error) {
	for n < len(b) {
		if !p.begun {
			r, _, err := p.in.ReadRune()
			if err != nil {
				return n, err
			}
			p.begun = !strings.ContainsRune(margin, r)
			p.inCell = p.cells && r == '"'
			if p.begun && !p.inCell {
				_ = p.in.UnreadRune() // cannot fail after ReadRune
			}
			continue
		}

		c, err := p.in.ReadByte()
		switch {
		case err != nil:
			return n, err
		case c == '\n' || c == '\r':
			p.begun = false
		case c == '\x1b' && p.skipColour():
			continue
		case c == '"' && p.inCell:
			p.inCell = skip(p.in, `"`)
			if !p.inCell {
				continue
			}
		}
		b[n] = c
		n++
	}
	return n, nil
}

func (p *pasted) skipColour() bool {
	next, _ := p.in.Peek(32)
	code := len(next) - len(bytes.TrimLeft(next, "[0123456789;"))
	return skip(p.in, string(next[:code])+"m")
}

// skip passes over s if s comes next.
func skip(in *bufio.Reader, s string) bool {
	if next, _ := in.Peek(len(s)); string(next) != s {
		return false
	}
	_, err := in.Discard(len(s))
	return err == nil
}
