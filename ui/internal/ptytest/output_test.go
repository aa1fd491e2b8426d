package ptytest

import (
	"errors"
	"io"
	"os"
	"syscall"
	"testing"
)

// scriptedTerminal returns one string per read. It fails for an empty one, and after the last.
type scriptedTerminal struct {
	reads   []string
	failure error
}

func (s *scriptedTerminal) Read(p []byte) (int, error) {
	var next string
	if len(s.reads) > 0 {
		next, s.reads = s.reads[0], s.reads[1:]
	}
	if next == "" {
		return 0, &os.PathError{Op: "read", Path: "/dev/ptmx", Err: s.failure}
	}
	return copy(p, next), nil
}

func TestOutputEndsAfterTheLastLine(t *testing.T) {
	for _, c := range []struct {
		name     string
		terminal scriptedTerminal
		want     string
		wantErr  error
	}{
		{"no output", scriptedTerminal{nil, syscall.EIO}, "", nil},
		{"in order", scriptedTerminal{[]string{"first\n", "last\n"}, syscall.EIO}, "first\nlast\n", nil},
		{"end reported early", scriptedTerminal{[]string{"first\n", "", "last\n"}, syscall.EIO}, "first\nlast\n", nil},
		{"another error", scriptedTerminal{[]string{"first\n", "", "last\n"}, os.ErrClosed}, "first\n", os.ErrClosed},
	} {
		t.Run(c.name, func(t *testing.T) {
			got, err := io.ReadAll(Output(&c.terminal))
			if string(got) != c.want || !errors.Is(err, c.wantErr) {
				t.Errorf("read %q (%v), want %q (%v)", got, err, c.want, c.wantErr)
			}
		})
	}
}
