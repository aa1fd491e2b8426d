package textfile

import (
	"io"
	"unicode/utf8"
)

// NotUTF8 continues a sentence about a file that dlock wrote and an editor saved again. The bytes
// do not show which code page the editor chose, so none is guessed.
const NotUTF8 = "has text that is not UTF-8, as from a Windows code page, " +
	"so names with letters outside ASCII are wrong; save the file as UTF-8"

// Checked is a reader that records the offset of the first invalid UTF-8.
type Checked struct {
	R io.Reader

	good int64
	bad  bool
	rest []byte // an incomplete rune
}

// BadBefore reports whether a byte before an offset was not UTF-8.
func (c *Checked) BadBefore(offset int64) bool { return c.bad && c.good < offset }

func (c *Checked) Read(b []byte) (int, error) {
	n, err := c.R.Read(b)
	if c.bad {
		return n, err
	}
	if len(c.rest) == 0 && utf8.Valid(b[:n]) {
		c.good += int64(n)
		return n, err
	}

	c.rest = append(c.rest, b[:n]...)
	for utf8.FullRune(c.rest) {
		r, size := utf8.DecodeRune(c.rest)
		c.bad = r == utf8.RuneError && size == 1
		if c.bad {
			break
		}
		c.good += int64(size)
		c.rest = c.rest[size:]
	}
	return n, err
}
