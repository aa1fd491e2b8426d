//go:build unix

package procgroup

import (
	"os"
	"os/signal"
	"syscall"
	"time"

	"golang.org/x/sys/unix"
)

// ExitByInterrupt ends this program by SIGINT where a shell may be waiting for it. A shell
// shows exit code 130 either way, but it goes on with its loop or script after a program
// that has exited by itself. For other callers it returns, and they get the exit code.
func ExitByInterrupt(how Interruption) {
	if how == NotInterrupted || signal.Ignored(os.Interrupt) {
		return
	}
	self := os.Getpid()
	if sid, err := unix.Getsid(0); err != nil || sid == self {
		return
	}
	if !inForeground() && !parentIsShell() {
		return
	}

	signal.Reset(os.Interrupt)
	if how == CommandInterrupted {
		self = 0 // our process group, which the terminal would have signalled without us
	}
	if syscall.Kill(self, syscall.SIGINT) == nil {
		time.Sleep(time.Second) // another thread may get the signal
	}
}

// inForeground reports whether Ctrl-C on the controlling terminal reaches this program.
func inForeground() bool {
	tty, err := os.Open("/dev/tty")
	if err != nil {
		return false
	}
	defer func() { _ = tty.Close() }()
	return (&Group{tty: tty}).foreground() == unix.Getpgrp()
}
