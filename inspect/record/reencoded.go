package record

import (
	"bytes"
	"errors"
	"io"
	"os"
	"regexp"
	"strings"

	"dlock/inspect/textfile"
)

// This file opens recordings that another program has compressed, re-encoded or reformatted.

var (
	errReordered = errors.New("its JSON fields were reordered (for example by jq -S), " +
		"and recordings depend on field order; use the original file")
	errHeader    = errors.New("its first line is damaged, or a program has rewritten its values; use the original file")
	errRewritten = errors.New("no snapshot in it can be read: it is damaged, " +
		"or its long lines were wrapped; use the original file")
	errPreamble = errors.New("other text precedes the recording; use the original file")
	errHeadless = errors.New(`its first line, which starts with {"dlock":"recording", is missing; ` +
		`use the complete file`)
)

// olderOf is the name of a recording's older part, also after gzip has compressed both.
func olderOf(name string) []string {
	plain := strings.TrimSuffix(name, ".gz")
	return []string{older(name), older(plain) + ".gz"}
}

// text returns the reader of the part's lines.
func (p *part) text() io.ReaderAt {
	if p.tidied != nil {
		return p.tidied
	}
	return p.file
}

// tidy makes a copy, with one line per snapshot, of a recording that another program has
// compressed, encoded or indented. A file as dlock writes it is read in place, and may grow.
func (p *part) tidy() error {
	in, err := reshaped(p.file)
	if err == nil && in != nil {
		p.tidied, p.cut, err = textfile.Copy(in, func(w io.Writer, r io.Reader) (int64, error) {
			return textfile.Compact(w, r, beginsLine)
		})
	}
	return err
}

// reshaped returns the text of a recording from its header on, nil if the file needs no tidying.
func reshaped(f io.ReaderAt) (io.Reader, error) {
	in, same, err := textfile.Read(textfile.From(f, 0))
	if err != nil {
		return nil, err
	}

	start, _ := in.Peek(in.Size())
	first, _, _ := bytes.Cut(start, []byte("\n"))
	if _, ok, _ := readHeader(first); ok && same {
		return nil, nil
	}

	found := regexp.MustCompile(`[{,]\s*"dlock"\s*:\s*"recording"`).FindIndex(start)
	startsWithHeader := found != nil && found[0] == 0 || bytes.HasPrefix(start, headerStart)
	switch {
	case beginsLine(start) && !startsWithHeader:
		return nil, errHeadless
	case found == nil && regexp.MustCompile(`^[^{]*\{\s*"dlock"\s*:[^{}]*"schema"|\{"t":\d+,"k":1,`).Match(start):
		return nil, errHeader
	case found == nil:
		return nil, ErrNoRecording
	case start[found[0]] == ',':
		return nil, errReordered
	}

	// jq -s puts the lines into an array.
	if at := len(start) - len(bytes.TrimLeft(start, " \t\r\n[")); at < found[0] {
		return nil, textfile.ErrorAt(start, at, errPreamble)
	}
	_, err = in.Discard(found[0])
	return in, err
}

// IsOther reports whether [Open] would return [ErrNoRecording]. It reads only the beginning.
func IsOther(name string) bool {
	f, err := open(name)
	if err != nil {
		return false
	}
	defer f.Close()
	if n, _ := f.Read(make([]byte, 1)); n == 0 {
		_, err := os.Stat(older(name)) // which is all there is just after a file was renamed
		return err != nil
	}
	_, err = reshaped(f)
	return errors.Is(err, ErrNoRecording)
}

// beginsLine reports whether a snapshot or a header begins here.
func beginsLine(b []byte) bool {
	b, opens := bytes.CutPrefix(b, []byte("{"))
	b = bytes.TrimSpace(b)
	return opens && (bytes.HasPrefix(b, []byte(`"t"`)) || bytes.HasPrefix(b, []byte(`"dlock"`)))
}
