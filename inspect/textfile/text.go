// Package textfile reads text files as UTF-8. A file may have a byte order mark, which UTF-16 requires,
// and a large one may be gzipped. Nothing else is converted, and no encoding is guessed.
// Its Go API is for dlock itself, and may change in any release.
package textfile

import (
	"bufio"
	"bytes"
	"compress/gzip"
	"errors"
	"fmt"
	"io"
	"math"
	"unicode/utf8"

	"golang.org/x/text/encoding/unicode"
	"golang.org/x/text/transform"
)

// Mark is the byte order mark in UTF-8. Files that were joined have it in the middle, too.
const Mark = "\xef\xbb\xbf"

// Padding is what a file system can leave in place of a write that a crash has interrupted.
const Padding = "\x00"

const (
	gzipMagic  = "\x1f\x8b"
	bufferSize = 64 << 10
)

// ErrEncoding is the fault of a line that is in another encoding, or is not text at all.
var ErrEncoding = errors.New("it is not UTF-8 text; save the file as UTF-8")

// decoder passes on the bytes of a file without a mark unchanged. Replacing invalid ones would change a name
// or a password.
func decoder() transform.Transformer { return unicode.BOMOverride(transform.Nop) }

// Decode returns the text of a small file.
func Decode(data []byte) ([]byte, error) {
	text, _, err := transform.Bytes(decoder(), data)
	isUnchanged := bytes.HasSuffix(data, text)
	if err != nil || isUnchanged {
		return text, err
	}
	// The decoder replaces invalid UTF-16, and reads UTF-32 as UTF-16 with zeros.
	if at := bytes.IndexAny(text, "\ufffd\x00"); at >= 0 {
		return nil, ErrorAt(text, at, ErrEncoding)
	}
	return text, nil
}

// Read returns the text of a large file. same says that the text is the file's own bytes.
func Read(file io.Reader) (text *bufio.Reader, same bool, err error) {
	raw := bufio.NewReaderSize(&blankLimiter{r: file}, bufferSize)
	peeked, _ := raw.Peek(len(Mark))
	start := string(peeked)

	var unpacked io.Reader = raw
	if bytes.HasPrefix(peeked, []byte(gzipMagic)) {
		z, err := gzip.NewReader(raw)
		if err != nil {
			return nil, false, errors.New("it is a damaged gzip file; copy it again")
		}
		unpacked = &blankLimiter{r: z}
	}

	text = bufio.NewReaderSize(transform.NewReader(unpacked, decoder()), bufferSize)
	peeked, _ = text.Peek(len(Mark))
	return text, string(peeked) == start, nil
}

// From reads a file from an offset to its end. It fails within a run of more than 64 MiB of blanks.
func From(f io.ReaderAt, offset int64) io.Reader {
	return &blankLimiter{r: io.NewSectionReader(f, offset, math.MaxInt64-offset)}
}

// ErrorAt adds the line of an offset in a text to an error.
func ErrorAt(text []byte, offset int, err error) error {
	return fmt.Errorf("line %d: %w", 1+bytes.Count(text[:offset], []byte("\n")), err)
}

// EncodingError returns [ErrEncoding] with the first line of a large file that is not UTF-8. It reads the file
// again, since [Compact] does not keep the numbers of lines.
func EncodingError(f io.ReaderAt) error {
	text, _, err := Read(From(f, 0))
	if err != nil {
		return err
	}
	for line := 1; ; {
		switch r, size, err := text.ReadRune(); {
		case err != nil:
			return ErrEncoding
		case r == utf8.RuneError && size == 1:
			return fmt.Errorf("line %d: %w", line, ErrEncoding)
		case r == '\n':
			line++
		}
	}
}
