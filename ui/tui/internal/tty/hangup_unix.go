//go:build unix

package tty

import (
	"context"
	"errors"
	"io"
	"syscall"
	"time"

	"github.com/charmbracelet/x/term"
)

// hangupCheckInterval is how often [AwaitHangup] queries the terminal.
const hangupCheckInterval = time.Second

// AwaitHangup waits until the terminal is closed, as by a dropped SSH connection, and reports true.
// It reports false when ctx ends, and at once if in is no terminal.
//
// SIGHUP is not enough: under su, no process passes it on.
func AwaitHangup(ctx context.Context, in io.Reader) bool {
	ticker := time.NewTicker(hangupCheckInterval)
	defer ticker.Stop()
	return awaitHangup(ctx, in, ticker.C)
}

// IsClosed reports whether in is a terminal that was closed. A read of the keyboard can fail before
// [AwaitHangup] notices that.
func IsClosed(in io.Reader) bool {
	f, isFile := in.(term.File)
	if !isFile {
		return false
	}
	_, err := term.GetState(f.Fd())
	return errors.Is(err, syscall.EIO)
}

// awaitHangup reads the terminal's modes at each tick. Unlike a read or a write, that also
// succeeds in a background job and while the output is stalled.
func awaitHangup(ctx context.Context, in io.Reader, ticks <-chan time.Time) bool {
	f, isFile := in.(term.File)
	if !isFile {
		return false
	}
	fd := f.Fd()
	if _, err := term.GetState(fd); err != nil {
		return IsClosed(in) // while dlock started
	}

	for {
		select {
		case <-ctx.Done():
			return false
		case <-ticks:
		}
		// Systems differ in the error that they return for a closed terminal.
		_, err := term.GetState(fd)
		if err != nil && !errors.Is(err, syscall.EINTR) {
			return true
		}
	}
}
