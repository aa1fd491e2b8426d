//go:build unix

package console

import (
	"errors"
	"os"

	"golang.org/x/sys/unix"
	"golang.org/x/term"
)

// HasHungUp reports whether an output is a pipe or a socket without a reader, or a terminal that was closed.
func HasHungUp(output *os.File) (hungUp bool) {
	withDescriptor(output, func(fd int) {
		polled := []unix.PollFd{{Fd: int32(fd), Events: unix.POLLOUT}}
		_, err := unix.Poll(polled, 0)
		hungUp = err == nil && polled[0].Revents&(unix.POLLHUP|unix.POLLERR) != 0
		if !hungUp { // macOS cannot poll a terminal
			_, err = term.GetState(fd)
			hungUp = errors.Is(err, unix.EIO)
		}
	})
	return hungUp
}

// DiscardInput drops what was typed on a terminal and is not read yet, also an unfinished line.
func DiscardInput(keyboard *os.File) {
	withDescriptor(keyboard, func(fd int) {
		_ = flushInput(fd) // other files have no such input
	})
}

// withDescriptor avoids [os.File.Fd], which makes the file blocking. It does nothing for a closed file.
func withDescriptor(file *os.File, use func(fd int)) {
	raw, err := file.SyscallConn()
	if err == nil {
		_ = raw.Control(func(fd uintptr) { use(int(fd)) })
	}
}
