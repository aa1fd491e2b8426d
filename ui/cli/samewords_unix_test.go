//go:build unix

package cli

import (
	"bufio"
	"context"
	"io"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/charmbracelet/x/ansi"
	"github.com/creack/pty"

	"dlock/demo/lab/labtest"
	"dlock/inspect"
	"dlock/inspect/record"
	"dlock/ui/cli/internal/clitest/harness"
	"dlock/ui/tui"
)

// One recording is shown by ls, by get, in the report and in the live view. What a
// command says of a lock, the live view says in the same words.
func TestAllSayTheSameOfALock(t *testing.T) {
	labtest.NotQuick(t)
	t.Setenv("TERM", "xterm")
	t.Setenv("LC_ALL", "C.UTF-8")
	for key, said := range map[string]struct{ ls, get, report, notLive, why []string }{
		"lock:orders:settle:eu-west": {
			ls: []string{"SPLIT", "web-3:4711 + api-2:9", "9.1s", "2/5"},
			get: []string{
				"two holders; neither has a quorum", "on n3 and n4", "in 9.1s unless renewed (longest TTL)",
				"redsync mutex (unconfirmed)", "possibly redsync, based only on the value format",
			},
			report: []string{"two holders; neither has a quorum (3 of 5 nodes)", "wait 9.1s, or release one of them"},
			// The live view has the sentence and the next step of why in place of these, and no guess at the library.
			notLive: []string{
				"two holders; neither has a quorum", "possibly redsync, based only on the value format",
				"two holders; neither has a quorum (3 of 5 nodes)", "wait 9.1s, or release one of them",
			},
			why: []string{"is split: 2 holders may be running, and none has a quorum"},
		},
		"lock:billing:invoice:run": {
			ls:     []string{"NO-EXPIRY", "cron-01", "none", "≥1h02m", "4/5"},
			get:    []string{"4/5 (quorum 3)", "never (no TTL)", "for at least 1h02m"},
			report: []string{"the key has no TTL"},
			// The live view shows the flag and its meaning in place of the state.
			notLive: []string{"4 of 5 nodes store the same token (quorum 3)", "the key has no TTL"},
			why:     []string{"has no TTL, so it stays until it is deleted"},
		},
		"lock:quota:reset:hourly": {
			ls:  []string{"UNKNOWN", "?/5"},
			get: []string{"4 of 5 nodes are unreadable, so the lock's state is unknown"},
		},
		"lock:rw": {
			ls:     []string{"web-3:4711"},
			get:    []string{"redisson read-write, may be shared", "reentrant count 2", "3 processes wait", "waiting for 3s"},
			report: []string{"web-3:4711"},
		},
		"redisson_lock_queue:{lock:gone}": {
			get:    []string{"NO-LOCK", "not a lock: queue key for lock:gone, which does not exist"},
			report: []string{"a wait queue whose lock does not exist"},
		},
	} {
		t.Run(key, func(t *testing.T) {
			rec := recordingOfOne(t, key)
			for _, c := range []struct{ args, want []string }{
				{[]string{"ls", "--from", rec}, said.ls},
				{[]string{"get", key, "--from", rec}, said.get},
				{[]string{"replay", rec, "--export", "-"}, said.report},
			} {
				out := harness.Invocation{Args: c.args}.Run(t).Out
				if missing := unsaid(out, c.want); len(missing) > 0 {
					t.Errorf("%s does not say %q:\n%s", c.args[0], missing, out)
				}
			}
			live := slices.DeleteFunc(slices.Concat(said.ls, said.get, said.report, said.why), func(s string) bool { return slices.Contains(said.notLive, s) })
			wantInLiveView(t, rec, key, live)
		})
	}
}

func unsaid(out string, want []string) []string {
	return slices.DeleteFunc(slices.Clone(want), func(s string) bool { return strings.Contains(out, s) })
}

// recordingOfOne is a recording of a single snapshot of one lock of everyKind.
func recordingOfOne(t *testing.T, key string) string {
	name := filepath.Join(t.TempDir(), "one.rec")
	w, err := record.Create(name, record.MinMax, "test")
	if err != nil {
		t.Fatal(err)
	}
	defer w.Close()
	s := harness.EveryKind()
	s.Locks = slices.DeleteFunc(s.Locks, func(l *inspect.Lock) bool { return l.ID.Key != key })
	if err := w.Add(s); err != nil {
		t.Fatal(err)
	}
	return name
}

// wantInLiveView reads the lock's row, and then the lock in full, off a terminal.
func wantInLiveView(t *testing.T, rec, key string, want []string) {
	var reading sync.WaitGroup
	defer reading.Wait()
	ptm, tty, err := pty.Open()
	if err != nil {
		t.Skip("no terminal:", err)
	}
	defer ptm.Close()
	defer tty.Close()
	if err := pty.Setsize(ptm, &pty.Winsize{Rows: 70, Cols: 200}); err != nil {
		t.Fatal(err)
	}
	ctx, leave := context.WithTimeout(t.Context(), 30*time.Second) // only a failure waits for this
	defer leave()
	reading.Go(func() {
		shown, opened := "", false
		for lines := bufio.NewScanner(ptm); lines.Scan(); {
			shown += ansi.Strip(lines.Text()) + "\n"
			// The row is right once the player has reported which time is shown.
			if !opened && strings.Contains(shown, key) && strings.Contains(shown, fixedNow.Format("Jan _2 15:04:05")) {
				_, err := io.WriteString(ptm, "\r")
				opened = err == nil
			}
			if len(unsaid(shown, want)) == 0 {
				leave()
			}
		}
		if missing := unsaid(shown, want); len(missing) > 0 {
			t.Errorf("the live view does not say %q:\n%s", missing, shown)
		}
	})
	harness.Invocation{Args: []string{"replay", rec}, InTTY: true, OutTTY: true, TUI: func(_ context.Context, c tui.Config, s tui.Source) error {
		c.Input, c.Output = tty, tty
		return tui.Run(ctx, c, s)
	}}.Run(t)
}
