package record

import (
	"bufio"
	"bytes"
	"cmp"
	"errors"
	"io"
	"os"
	"regexp"
	"strings"

	"dlock/inspect/textfile"
)

var (
	errReordered = errors.New("its members were put in another order, as by jq -S, and a recording depends on their order; take the file that dlock wrote")
	errHeader    = errors.New("its first line is damaged, or a program has rewritten its numbers; take the file that dlock wrote")
	errHeadless  = errors.New(`it lacks its first line, which begins with {"dlock":"recording"; take the whole file`)
)

// olderOf is the name of a recording's older part, also after gzip has packed both.
func olderOf(name string) []string {
	plain := strings.TrimSuffix(name, ".gz")
	return []string{older(name), older(plain) + ".gz"}
}

// text is where the part's lines are.
func (p *part) text() io.ReaderAt {
	if p.tidied != nil {
		return p.tidied
	}
	return p.file
}

// tidy makes a copy, with one line for each look, of a recording that another program has
// packed, encoded or indented. A file as dlock writes it is read in place, and may grow.
func (p *part) tidy() error {
	in, err := reshaped(p.file)
	if err == nil && in != nil {
		p.tidied, p.cut, err = textfile.Copy(in, compact)
	}
	return err
}

// reshaped returns the text of a recording from its header on, nil if the file needs no tidying.
func reshaped(f io.ReaderAt) (io.Reader, error) {
	in, same, err := textfile.Read(f)
	if err != nil {
		return nil, err
	}
	start, _ := in.Peek(in.Size())
	first, _, _ := bytes.Cut(start, []byte("\n"))
	if _, ok, _ := readHeader(first); ok && same {
		return nil, nil
	}
	found := regexp.MustCompile(`[{,]\s*"dlock"\s*:\s*"recording"`).FindIndex(start)
	switch {
	case beginsLine(start) && (found == nil || found[0] > 0) && !bytes.HasPrefix(start, headerStart):
		return nil, errHeadless
	case found == nil:
		return nil, ErrNoRecording
	case start[found[0]] == ',':
		return nil, errReordered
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

// compact writes each JSON object on a line of its own, without white space. What is
// damaged stays damaged, for the index to count, and ends where a line begins an object.
func compact(w io.Writer, r io.Reader) (read int64, err error) {
	in, out := bufio.NewReaderSize(r, 1<<16), bufio.NewWriterSize(w, 1<<16)
	depth, quoted, escaped := 0, false, false
	for ; ; read++ {
		c, err := in.ReadByte()
		if errors.Is(err, io.EOF) {
			return read, out.Flush()
		} else if err != nil {
			return read, cmp.Or(out.Flush(), err)
		}
		switch {
		case c == '\n' || c == '\r':
			if next, _ := in.Peek(32); depth > 0 && !quoted && !beginsLine(next) {
				continue
			}
			c, depth, quoted, escaped = '\n', 0, false, false
		case quoted:
			quoted, escaped = escaped || c != '"', !escaped && c == '\\'
		case c == ' ' || c == '\t':
			continue
		case depth == 0 && strings.IndexByte("[],`"+textfile.Mark, c) >= 0: // of jq -s, a chat tool, joined files
			continue
		case c == '"':
			quoted = true
		case c == '{':
			depth++
		case c == '}' && depth > 0:
			if depth--; depth == 0 {
				_ = out.WriteByte(c) // the next write has the same error
				c = '\n'
			}
		}
		if err := out.WriteByte(c); err != nil {
			return read, err
		}
	}
}

// beginsLine reports whether a look or a header begins here.
func beginsLine(b []byte) bool {
	b, opens := bytes.CutPrefix(b, []byte("{"))
	b = bytes.TrimSpace(b)
	return opens && (bytes.HasPrefix(b, []byte(`"t"`)) || bytes.HasPrefix(b, []byte(`"dlock"`)))
}
