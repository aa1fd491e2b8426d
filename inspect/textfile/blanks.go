package textfile

import (
	"bytes"
	"fmt"
	"io"
)

// maxBlankRun bounds the blanks and padding in a row. No program writes that many, but a few
// megabytes of gzip or a preallocated file hold gigabytes of them.
const maxBlankRun = 64 << 20

var errBlankRun = fmt.Errorf("it has more than %d MiB of consecutive whitespace or zero bytes; remove them",
	maxBlankRun>>20)

// blankLimiter fails once the text has had more than maxBlankRun blanks in a row. It counts only reads that
// are blank throughout, so the check of ordinary text stops at its first byte.
type blankLimiter struct {
	r   io.Reader
	run int
}

func (l *blankLimiter) Read(b []byte) (int, error) {
	if l.run > maxBlankRun {
		return 0, errBlankRun
	}
	n, err := l.r.Read(b)
	l.run += n
	if len(bytes.TrimLeft(b[:n], " \t\r\n"+Padding)) > 0 {
		l.run = 0
	}
	return n, err
}
