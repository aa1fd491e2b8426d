//go:build unix

package shell

import (
	"errors"
	"io"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"time"

	"dlock/lockcore/testdata/leaktest"
)

func TestMain(m *testing.M) { leaktest.Main(m) }

var patient = Runner{Limit: time.Minute}

func TestOnlyPlainWordsAreFilledIn(t *testing.T) {
	command, err := Parse(`printf '%%s ' %o '%o' "%o"`, "o")
	if err != nil {
		t.Fatal(err)
	}
	for _, word := range []string{"web-1.eu", "fd00::1", "worker_3@host"} {
		line, _ := command.Expand(map[byte]string{'o': word})
		if out, err := patient.Output(t.Context(), line); out != strings.Repeat(word+" ", 3) {
			t.Errorf("%q: %q, %v", word, out, err)
		}
	}
	bad := []string{"", "-v", "+x", "@file", "..", "a\n", strings.Repeat("a", 256)}
	for _, c := range " \t\n\x00;&|<>()$`\\\"'*?[]{}~#!=%^/,é" {
		bad = append(bad, "a"+string(c)+"b")
	}
	for _, word := range bad {
		if line, err := command.Expand(map[byte]string{'o': word}); err == nil || line != "" {
			t.Errorf("%q became %q", word, line)
		}
	}
	for _, line := range []string{"a %x", "a %", "%%%"} {
		if _, err := Parse(line, "hp"); err == nil {
			t.Errorf("%q was taken", line)
		}
	}
}

func TestFailuresAreTold(t *testing.T) {
	for _, c := range []struct {
		line  string
		limit time.Duration
		want  string
	}{
		{`printf 'a\nb\n\nc\r\nDenied.\n' >&2; exit 3`, time.Minute, "b; c; Denied (the command exited with code 3)"},
		{"echo no http://u:p@h >&2; false", time.Minute, "no http://[hidden]@h (the command exited with code 1)"},
		{"head -c 70000 /dev/zero", time.Minute, "the command printed more than 64 KiB"},
		{"sleep 600", time.Millisecond, "the command timed out after 1ms"},
	} {
		if _, err := (Runner{Limit: c.limit}).Output(t.Context(), c.line); err == nil || err.Error() != c.want {
			t.Errorf("%s: %v", c.line, err)
		}
	}
}

func TestConnHasDeadlinesAfterTheFirstByteAndLeavesNothing(t *testing.T) {
	fifo := filepath.Join(t.TempDir(), "alive")
	if err := syscall.Mkfifo(fifo, 0o600); err != nil {
		t.Fatal(err)
	}
	c, err := patient.Connect("exec 3>" + fifo + "; (trap '' TERM; printf x; sleep 600) & cat")
	if err != nil {
		t.Fatal(err)
	}
	alive, err := os.Open(fifo)
	if err != nil {
		t.Fatal(err)
	}
	defer alive.Close()
	_ = c.SetReadDeadline(time.Unix(1, 0))
	for _, want := range []error{nil, os.ErrDeadlineExceeded} {
		if _, err := c.Read(make([]byte, 1)); !errors.Is(err, want) {
			t.Errorf("%v, want %v", err, want)
		}
	}
	_ = c.Close()
	_ = alive.SetReadDeadline(time.Now().Add(time.Minute))
	if _, err := io.ReadAll(alive); err != nil {
		t.Errorf("a process still has the pipe: %v", err)
	}
}
