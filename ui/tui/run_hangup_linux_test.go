package tui

import (
	"bytes"
	"context"
	"os"
	"os/exec"
	"strings"
	"syscall"
	"testing"

	"github.com/creack/pty"

	"dlock/demo/lab/labtest"
)

// As under su, the terminal is not the child's controlling one, so closing it sends no SIGHUP.
// macOS would not revoke such a terminal.
func TestRunEndsWhenItsTerminalIsClosed(t *testing.T) {
	t.Parallel()
	for mode, shown := range map[string]string{
		"plain": "lock:orders:settle:eu-west",
		"fleet": "staging",
		"demo":  "worker-1",
	} {
		t.Run(mode, func(t *testing.T) {
			t.Parallel()
			emulator, terminal, err := pty.Open()
			if err != nil {
				t.Skipf("no pseudo-terminal here: %v", err)
			}
			defer emulator.Close()
			defer terminal.Close()
			if err := pty.Setsize(emulator, &pty.Winsize{Rows: 36, Cols: 120}); err != nil {
				t.Fatal(err)
			}
			exe, err := os.Executable()
			if err != nil {
				t.Fatal(err)
			}

			ctx, cancel := context.WithTimeout(t.Context(), labtest.Patience)
			defer cancel()
			var stderr strings.Builder
			c := exec.CommandContext(ctx, exe)
			c.Env = []string{childEnv + "=" + mode, "TERM=xterm-256color", "LANG=C.UTF-8", "HOME=" + t.TempDir()}
			c.Stdin = terminal
			c.Stdout = terminal
			c.Stderr = &stderr
			c.SysProcAttr = &syscall.SysProcAttr{Setsid: true}
			if err := c.Start(); err != nil {
				t.Fatal(err)
			}
			terminal.Close() // so that reading fails if the child has ended

			if err := readUntil(emulator, shown); err != nil {
				t.Errorf("%q was never shown: %v", shown, err)
			}
			emulator.Close()
			if err := c.Wait(); err != nil {
				t.Errorf("the view did not end by itself: %v\n%s", err, &stderr)
			}
		})
	}
}

func readUntil(f *os.File, text string) error {
	var all []byte
	buffer := make([]byte, 4096)
	for !bytes.Contains(all, []byte(text)) {
		n, err := f.Read(buffer)
		if err != nil {
			return err
		}
		all = append(all, buffer[:n]...)
	}
	return nil
}
