//go:build unix

package harness

import (
	"os"
	"os/exec"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"

	"github.com/creack/pty"
	"golang.org/x/sys/unix"

	"dlock/demo/lab"
	"dlock/demo/lab/labtest"
	"dlock/ui/internal/ptytest"
)

// Terminal is a pseudo-terminal on which a program runs.
type Terminal struct {
	T    *testing.T
	tty  *os.File
	Cmd  *exec.Cmd
	done chan struct{}

	mu     sync.Mutex
	screen strings.Builder
	more   chan struct{}
}

// StartTerminalWithNode starts a program on a terminal of its own, with a node to lock on.
func StartTerminalWithNode(t *testing.T, name string, args ...string) *Terminal {
	t.Helper()
	l := labtest.Start(t, lab.Config{Nodes: 1, Kind: lab.Embedded})
	cmd := exec.Command(name, args...)
	cmd.Env = append(os.Environ(), "DLOCK_NODES="+strings.Join(l.URLs(), " "), "DLOCK_TIMEOUT=10s", "PS1=$ ", "TERM=dumb", "HISTFILE=")
	return StartTerminal(t, cmd)
}

// StartTerminal starts a program on a terminal of its own.
func StartTerminal(t *testing.T, cmd *exec.Cmd) *Terminal {
	t.Helper()
	tty, err := pty.StartWithSize(cmd, &pty.Winsize{Rows: 24, Cols: 80})
	if err != nil {
		t.Skipf("no pseudo-terminal here: %v", err)
	}
	y := &Terminal{T: t, tty: tty, Cmd: cmd, done: make(chan struct{}), more: make(chan struct{}, 1)}
	read := make(chan struct{})
	go func() {
		defer close(read)
		output := ptytest.Output(tty)
		buf := make([]byte, 4096)
		for {
			n, err := output.Read(buf)
			y.mu.Lock()
			y.screen.Write(buf[:n])
			y.mu.Unlock()
			select {
			case y.more <- struct{}{}:
			default:
			}
			if err != nil {
				return
			}
		}
	}()
	go func() {
		defer close(y.done)
		_ = cmd.Wait() // Code reports the result
	}()
	t.Cleanup(func() {
		// The reader ends only when no process has the terminal open. A failed test may have left
		// a foreground process group there.
		if pgrp, err := unix.IoctlGetInt(int(tty.Fd()), unix.TIOCGPGRP); err == nil && pgrp > 0 && t.Failed() {
			_ = syscall.Kill(-pgrp, syscall.SIGKILL)
		}
		_ = cmd.Process.Kill()
		<-y.done
		select {
		case <-read:
		case <-time.After(labtest.Patience):
			t.Error("somebody is still at the terminal")
		}
		tty.Close()
	})
	return y
}

func (y *Terminal) Types(s string) {
	y.T.Helper()
	if _, err := y.tty.WriteString(s); err != nil {
		y.T.Fatal(err)
	}
}

// Sees waits until the words have appeared, and discards the output up to their end.
func (y *Terminal) Sees(words string) {
	y.T.Helper()
	deadline := time.After(labtest.Patience)
	for {
		y.mu.Lock()
		before, rest, found := strings.Cut(y.screen.String(), words)
		if found {
			y.screen.Reset()
			y.screen.WriteString(rest)
		}
		y.mu.Unlock()
		if found {
			return
		}
		select {
		case <-y.more:
		case <-deadline:
			y.T.Fatalf("%q never appeared in %q", words, before)
		}
	}
}

// Code waits for the program to exit, and returns its exit code.
func (y *Terminal) Code() int {
	y.T.Helper()
	select {
	case <-y.done:
		return y.Cmd.ProcessState.ExitCode()
	case <-time.After(labtest.Patience):
		y.T.Fatal("it does not end")
		return 0
	}
}
