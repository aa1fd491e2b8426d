package textfile

import (
	"bufio"
	"cmp"
	"errors"
	"io"
	"strings"
)

// Compact writes each JSON object on one line, without white space. Damaged text is kept, for the reader to
// count, up to where beginsLine detects the next record.
func Compact(w io.Writer, r io.Reader, beginsLine func([]byte) bool) (read int64, err error) {
	in := bufio.NewReaderSize(r, 1<<16)
	out := bufio.NewWriterSize(w, 1<<16)
	depth := 0
	quoted := false
	escaped := false
	for ; ; read++ {
		c, err := in.ReadByte()
		if errors.Is(err, io.EOF) {
			return read, out.Flush()
		} else if err != nil {
			return read, cmp.Or(out.Flush(), err)
		}

		switch {
		case c == '\n':
			if next, _ := in.Peek(32); depth > 0 && !quoted && !beginsLine(next) {
				continue
			}
			depth = 0
			quoted = false
			escaped = false
		case quoted:
			quoted = escaped || c != '"'
			escaped = !escaped && c == '\\'
		case c == ' ' || c == '\t' || c == '\r':
			continue
		case depth == 0 && strings.IndexByte("[],"+Mark, c) >= 0: // left by jq -s, or by joining files
			continue
		case c == '"':
			quoted = true
		case c == '{':
			depth++
		case c == '}' && depth > 0:
			depth--
			if depth == 0 {
				_ = out.WriteByte(c) // the next write has the same error
				c = '\n'
			}
		}
		if err := out.WriteByte(c); err != nil {
			return read, err
		}
	}
}
