package textfile

import (
	"bufio"
	"bytes"
	"compress/gzip"
	"errors"
	"fmt"
	"io"
	"math"
	"os"
)

// maxCopySize bounds a copy, since a small file may unpack to any size.
const maxCopySize = 8 << 30

var archiveMagic = [][2]string{
	{"\x1f\x8b", "gzip"},
	{"PK\x03\x04", "zip"},
	{"\x28\xb5\x2f\xfd", "zstd"},
	{"\xfd7zXZ", "xz"},
	{"BZh", "bzip2"},
	{"7z\xbc\xaf", "7z"},
	{"\x04\x22\x4d\x18", "lz4"},
}

// Packed returns an error if these are the first bytes of a compressed file or an archive.
func Packed(start []byte) error {
	const tarAt = 257
	for _, p := range archiveMagic {
		if bytes.HasPrefix(start, []byte(p[0])) {
			return fmt.Errorf("it is compressed with %s; decompress it first", p[1])
		}
	}
	if len(start) > tarAt && bytes.HasPrefix(start[tarAt-1:], []byte("\x00ustar")) {
		return errors.New("it is a tar archive; extract it first")
	}
	return nil
}

// From reads a file from an offset to its end. It fails within a run of more than 64 MiB of blanks.
func From(f io.ReaderAt, offset int64) io.Reader {
	return &blankLimiter{r: io.NewSectionReader(f, offset, math.MaxInt64-offset)}
}

const bufferSize = 64 << 10

// unpack returns a text without gzip and in UTF-8. same says that it is the input's own bytes.
func unpack(in io.Reader) (text *bufio.Reader, same bool, err error) {
	text = bufio.NewReaderSize(in, bufferSize)
	same = true
	if start, _ := text.Peek(2); string(start) == "\x1f\x8b" {
		unpacked, err := gzip.NewReader(text)
		if err != nil {
			return nil, false, errors.New("it is a damaged gzip file; copy it again")
		}
		text = bufio.NewReaderSize(&blankLimiter{r: unpacked}, bufferSize)
		same = false
	}

	start, _ := text.Peek(StartBytes)
	if err := Packed(start); err != nil {
		return nil, false, err
	}
	if wide := Wide(start); wide != nil {
		text = bufio.NewReaderSize(wide.NewDecoder().Reader(text), bufferSize)
		same = false
	}
	return text, same, nil
}

// Read returns the text of a large JSON file: decompressed, in UTF-8, and without ANSI colours
// or the indentation and ">" of quoted text. same says that the text is the file's own bytes.
func Read(f io.ReaderAt) (text *bufio.Reader, same bool, err error) {
	if text, same, err = unpack(From(f, 0)); err != nil {
		return nil, false, err
	}
	if plain := unpaste(text); plain != nil {
		text = bufio.NewReaderSize(plain, bufferSize)
		same = false
	}
	return text, same, nil
}

// Stream returns the lines of a large log: decompressed, in UTF-8, and ended by LF or CRLF.
func Stream(in io.Reader) (*bufio.Reader, error) {
	text, _, err := unpack(&blankLimiter{r: in})
	if err != nil {
		return nil, err
	}

	start, _ := text.Peek(StartBytes)
	cr := bytes.IndexByte(start, '\r')
	endsLinesWithCR := 0 <= cr && cr < len(start)-2 && !bytes.Contains(start, []byte("\n"))
	if endsLinesWithCR {
		text = bufio.NewReaderSize(crLines{text}, bufferSize)
	}
	return text, nil
}

// crLines reads a text whose lines end with CR alone.
type crLines struct{ io.Reader }

func (r crLines) Read(b []byte) (int, error) {
	n, err := r.Reader.Read(b)
	copy(b, bytes.ReplaceAll(b[:n], []byte("\r"), []byte("\n")))
	return n, err
}

// Scratch is a temporary file that only its owner can read.
type Scratch struct {
	*os.File
	named bool
}

// NewScratch makes a Scratch. Where the system allows that, the file is unlinked before
// anything is written, so that no crash leaves tokens behind.
func NewScratch() (*Scratch, error) {
	f, err := os.CreateTemp("", "dlock-*")
	if err != nil {
		return nil, scratchError(err)
	}
	return &Scratch{f, os.Remove(f.Name()) != nil}, nil
}

func scratchError(err error) error {
	if path, ok := errors.AsType[*os.PathError](err); ok {
		return fmt.Errorf("cannot write a temporary file (%s); set TMPDIR to a directory with free space",
			path.Err.Error())
	}
	return err
}

func (s *Scratch) Write(b []byte) (int, error) {
	n, err := s.File.Write(b)
	return n, scratchError(err)
}

// Close closes and removes the file. A nil Scratch may be closed.
func (s *Scratch) Close() error {
	if s == nil {
		return nil
	}
	if s.named {
		defer os.Remove(s.Name())
	}
	return s.File.Close()
}

// Copy keeps a text in a Scratch, where it can be read at any offset; pass is [io.Copy] or changes
// the text on the way. cut says that a compressed file is truncated.
func Copy(text io.Reader, pass func(io.Writer, io.Reader) (int64, error)) (s *Scratch, cut bool, err error) {
	if s, err = NewScratch(); err != nil {
		return nil, false, err
	}

	limited := &io.LimitedReader{R: text, N: maxCopySize}
	_, err = pass(struct{ io.Writer }{s}, limited) // hides ReadFrom, which would bypass Scratch.Write
	cut = errors.Is(err, io.ErrUnexpectedEOF)
	switch {
	case limited.N == 0:
		err = fmt.Errorf("it contains more than %d GiB of text", maxCopySize>>30)
	case err == nil || cut:
		return s, cut, nil
	}
	s.Close()
	return nil, false, fmt.Errorf("it cannot be decompressed: %w", err)
}
