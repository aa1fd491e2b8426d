package tty

import (
	"context"
	"io"
	"os"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/creack/pty"
)

// These tests are for Linux, which hangs up a pseudo-terminal as soon as its other end is closed.
// macOS revokes it only when its session ends.

func openTerminal(t *testing.T) (emulator, terminal *os.File) {
	t.Helper()
	emulator, terminal, err := pty.Open()
	if err != nil {
		t.Skipf("no pseudo-terminal here: %v", err)
	}
	t.Cleanup(func() {
		emulator.Close()
		terminal.Close()
	})
	return emulator, terminal
}

// watchHealthy runs awaitHangup, and returns when it has checked the terminal twice.
func watchHealthy(ctx context.Context, t *testing.T, terminal *os.File) (ticks chan time.Time, result chan bool) {
	t.Helper()
	ticks = make(chan time.Time)
	result = make(chan bool, 1)
	go func() { result <- awaitHangup(ctx, terminal, ticks) }()
	for range 3 {
		select {
		case ticks <- time.Time{}:
		case isClosed := <-result:
			t.Fatalf("returned %t for an open terminal", isClosed)
		}
	}
	return ticks, result
}

func TestAClosedTerminalIsDetectedAtTheNextCheck(t *testing.T) {
	emulator, terminal := openTerminal(t)
	ticks, result := watchHealthy(t.Context(), t, terminal)
	emulator.Close()

	var isClosed bool
	select {
	case isClosed = <-result: // the last check was still running
	case ticks <- time.Time{}:
		close(ticks)
		isClosed = <-result
	}
	if !isClosed {
		t.Error("the hangup was not reported")
	}
}

func TestATerminalThatWasClosedEarlierIsDetected(t *testing.T) {
	emulator, terminal := openTerminal(t)
	emulator.Close()
	if !AwaitHangup(t.Context(), terminal) {
		t.Error("the hangup was not reported")
	}
}

func TestAStalledTerminalIsNotClosed(t *testing.T) {
	_, terminal := openTerminal(t)
	fd := int(terminal.Fd())
	if err := syscall.SetNonblock(fd, true); err != nil {
		t.Fatal(err)
	}
	for full := error(nil); full == nil; {
		_, full = syscall.Write(fd, make([]byte, 1024))
	}

	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()
	_, result := watchHealthy(ctx, t, terminal)
	cancel()
	if <-result {
		t.Error("a hangup was reported")
	}
}

func TestOtherInputNeverHangsUp(t *testing.T) {
	pipe, writer, err := os.Pipe()
	if err != nil {
		t.Fatal(err)
	}
	defer pipe.Close()
	writer.Close()

	for _, in := range []io.Reader{pipe, strings.NewReader("")} {
		if AwaitHangup(t.Context(), in) {
			t.Errorf("a hangup was reported for %T", in)
		}
	}
}
