// Package ptytest reads pseudo-terminals in tests.
package ptytest

import (
	"errors"
	"io"
	"syscall"
)

// Output returns a reader of a pseudo-terminal that ends with io.EOF once the terminal is closed and all output is read.
func Output(master io.Reader) io.Reader { return output{master} }

type output struct{ master io.Reader }

// Read retries once after EIO, which Linux returns for a closed terminal. A read waits only for the output
// that was written before it began, so the first can miss the last line of a program that exits meanwhile.
func (o output) Read(p []byte) (int, error) {
	for range 2 {
		n, err := o.master.Read(p)
		if !errors.Is(err, syscall.EIO) {
			return n, err
		}
	}
	return 0, io.EOF
}
