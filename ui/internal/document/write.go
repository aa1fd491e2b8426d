package document

import (
	"bufio"
	"bytes"
	"encoding/json"
	"fmt"
	"io"
	"slices"
	"strings"
	"unicode"
	"unicode/utf16"
	"unicode/utf8"

	"dlock/inspect"
)

// Write prints one value, indented or as one line.
func Write(w io.Writer, v any, indent bool) error {
	var b bytes.Buffer
	encode := json.NewEncoder(&b)
	encode.SetEscapeHTML(false)
	if indent {
		encode.SetIndent("", "  ")
	}
	if err := encode.Encode(v); err != nil {
		return err
	}
	_, err := w.Write(escapeUnprintable(b.Bytes()))
	return err
}

// WriteSnapshot prints a document lock by lock, since a lock takes many times as
// much memory as JSON.
func WriteSnapshot(w io.Writer, s inspect.Snapshot) error {
	empty := Snapshot{HeadAt(s.At), s.Complete, TargetOf(s), StatedOf(&s), []jsonLock{}}
	return writeLists(w, empty, lockRows{
		count:     len(s.Locks),
		searched:  s.Scan.Chosen != nil,
		onlyFound: func(i int) bool { return s.Locks[i].OnlyFound },
		write:     func(t *jsonText, i int) { t.lock(s.Locks[i], s.At) },
	})
}

// lockRows are the locks of a document, by their index.
type lockRows struct {
	count int
	// searched adds other_locks even if it is empty, so that a script always or never gets that member.
	searched  bool
	onlyFound func(i int) bool
	write     func(t *jsonText, i int)
}

// writeWithLocks prints a document that ends with an empty list, with n locks in that list.
func writeWithLocks(w io.Writer, empty any, n int, lock func(t *jsonText, i int)) error {
	return writeLists(w, empty, lockRows{count: n, onlyFound: func(int) bool { return false }, write: lock})
}

// writeLists is [writeWithLocks] for the chosen locks. The others get their own member, since a script may delete
// each key of the first.
func writeLists(w io.Writer, empty any, rows lockRows) error {
	const none = "[]\n}\n" // what a document without locks ends with
	out := bufio.NewWriterSize(w, 64<<10)
	var b strings.Builder
	if err := Write(&b, empty, true); err != nil {
		return err
	}
	out.WriteString(strings.TrimSuffix(b.String(), none))

	written, err := rows.writeList(out, false)
	if err != nil {
		return err
	}
	if rows.searched || written < rows.count {
		out.WriteString(",\n  \"other_locks\": ")
		if _, err := rows.writeList(out, true); err != nil {
			return err
		}
	}
	out.WriteString("\n}\n")
	return out.Flush()
}

// writeList prints either the chosen locks or the others as an array.
func (rows lockRows) writeList(out *bufio.Writer, onlyFound bool) (written int, err error) {
	between := "[\n    "
	var one jsonText
	var indented bytes.Buffer
	for i := range rows.count {
		if rows.onlyFound(i) != onlyFound {
			continue
		}
		out.WriteString(between)
		between = ",\n    "
		one.b = one.b[:0]
		rows.write(&one, i)
		indented.Reset()
		if err := json.Indent(&indented, one.b, "    ", "  "); err != nil {
			return written, err
		}
		out.Write(indented.Bytes())
		written++
	}

	if written > 0 {
		out.WriteString("\n  ]")
	} else {
		out.WriteString("[]")
	}
	return written, nil
}

// WriteLocks prints a line for each lock, with its deployment if the part names one. A lock outside the chosen keys
// is wrapped, so that its line has no key for a script to delete.
func WriteLocks(w io.Writer, s Part) error {
	const enough = 64 << 10
	t := jsonText{b: make([]byte, 0, enough+enough/4), deployment: s.Deployment}
	for _, l := range s.Locks {
		if l.OnlyFound {
			t.b = append(t.b, `{"other_lock":`...)
			t.lock(l, s.At)
			t.b = append(t.b, '}')
		} else {
			t.lock(l, s.At)
		}
		t.b = append(t.b, '\n')
		if len(t.b) >= enough {
			if _, err := w.Write(t.b); err != nil {
				return err
			}
			t.b = t.b[:0]
		}
	}
	_, err := w.Write(t.b)
	return err
}

// escapeUnprintable writes what a terminal would act upon or hide (C1
// controls, bidi and format characters, …) as \u escapes, which mean the same
// to a JSON parser. Outside of strings JSON has only ASCII, so the whole text
// can be treated alike.
func escapeUnprintable(s []byte) []byte {
	if !slices.ContainsFunc(s, func(c byte) bool { return c >= 0x7f }) {
		return s // nearly always
	}
	out := make([]byte, 0, len(s))
	for _, r := range string(s) {
		switch {
		case r < 0x7f || r > 0x7f && unicode.IsPrint(r):
			out = utf8.AppendRune(out, r)
		case r > 0xffff:
			hi, lo := utf16.EncodeRune(r)
			out = fmt.Appendf(out, `\u%04x\u%04x`, hi, lo)
		default:
			out = fmt.Appendf(out, `\u%04x`, r)
		}
	}
	return out
}
