package clitest

import (
	"compress/gzip"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"golang.org/x/text/encoding"
	"golang.org/x/text/encoding/unicode"
	"golang.org/x/text/encoding/unicode/utf32"
)

// Encodings is a text as editors and shells save it.
func Encodings(s string) map[string]string {
	crlf := strings.ReplaceAll(s, "\n", "\r\n")
	forms := map[string]string{
		"CRLF":            crlf,
		"no last newline": strings.TrimSuffix(s, "\n"),
	}
	for name, e := range map[string]encoding.Encoding{
		"mark":     unicode.UTF8BOM,
		"UTF-16":   unicode.UTF16(unicode.LittleEndian, unicode.UseBOM),
		"UTF-16BE": unicode.UTF16(unicode.BigEndian, unicode.UseBOM),
	} {
		forms[name], _ = e.NewEncoder().String(crlf)
	}
	return forms
}

// OtherEncodings is a text in the encodings that dlock rejects.
func OtherEncodings(s string) map[string]string {
	forms := make(map[string]string)
	for name, e := range map[string]encoding.Encoding{
		"UTF-16 unmarked": unicode.UTF16(unicode.LittleEndian, unicode.IgnoreBOM),
		"UTF-32":          utf32.UTF32(utf32.LittleEndian, utf32.UseBOM),
	} {
		forms[name], _ = e.NewEncoder().String(s)
	}
	return forms
}

// TempFile writes a temporary file and returns its name, which contains a space.
func TempFile(t *testing.T, content string) string {
	t.Helper()
	name := filepath.Join(t.TempDir(), "a file")
	if err := os.WriteFile(name, []byte(content), 0o600); err != nil {
		t.Fatal(err)
	}
	return name
}

// ReadFile returns the content of a file, or fails the test.
func ReadFile(t *testing.T, name string) string {
	t.Helper()
	b, err := os.ReadFile(name)
	if err != nil {
		t.Fatal(err)
	}
	return string(b)
}

// Gzip compresses s.
func Gzip(s string) string {
	var b strings.Builder
	w := gzip.NewWriter(&b)
	_, _ = w.Write([]byte(s))
	w.Close()
	return b.String()
}

// AuditLine is a valid line of an audit file.
const AuditLine = `{"schema":1,"at":"2026-03-04T05:06:07.000Z","operator":"ana@host","sudo_user":null,"outcome":"released"}` + "\n"
