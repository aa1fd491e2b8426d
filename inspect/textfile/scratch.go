package textfile

import (
	"errors"
	"fmt"
	"io"
	"os"
)

// maxCopySize bounds a copy, since a small file may unpack to any size.
const maxCopySize = 8 << 30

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
