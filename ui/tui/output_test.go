package tui

import (
	"fmt"
	"io"
	"strings"
	"testing"
	"time"

	"github.com/charmbracelet/x/ansi"
	"github.com/charmbracelet/x/term"

	"dlock/demo/lab/labtest"
	"dlock/inspect"
	"dlock/ui/tui/internal/tty"
)

// frameOf is what the framework writes for a screen after another, or after none.
func frameOf(before, after []string) string {
	lines := make([]string, len(after))
	for i, l := range after {
		if before == nil || before[i] != l {
			lines[i] = l
			if i < len(after)-1 {
				lines[i] += "\r"
			}
		}
	}
	redrawAll := ""
	if before == nil {
		redrawAll = "\r"
	}
	return ansi.CursorHomePosition + redrawAll + strings.Join(lines, "\n") + ansi.CursorPosition(0, len(after))
}

// fakeTerminal keeps what is written to it.
type fakeTerminal struct {
	term.File
	written string
}

func (f *fakeTerminal) Write(p []byte) (int, error) {
	f.written += string(p)
	return len(p), nil
}

// newTerminal returns a function that writes a frame and returns what reaches the terminal.
func newTerminal(t *testing.T) func(frame string) string {
	f := &fakeTerminal{}
	w := tty.NewWriter(f)
	return func(frame string) string {
		f.written = ""
		if _, err := io.WriteString(w, frame); err != nil {
			t.Fatal(err)
		}
		return f.written
	}
}

// renewedLocks are 40 locks with leases of 10 s, each renewed every third second.
func renewedLocks(since, now time.Time) inspect.Snapshot {
	s := nothing()
	s.At, s.Interval = now, time.Second
	for i := range s.Target.Nodes {
		n := &s.Target.Nodes[i]
		n.SampledAt, n.RTT = now, inspect.Known(time.Duration(300+10*now.Second())*time.Microsecond)
	}
	for i := range 40 {
		renewed := now.Add(-time.Duration((now.Second()+i)%3) * time.Second)
		l := lockOf(fmt.Sprint("lock:job:", i), "hhhhh", inspect.Held, renewed.Sub(t0)+10*time.Second)
		l.HeldSince, l.FullTTL, l.Renewals, l.LastRenewal, l.RenewalPeriod = since, 10*time.Second, 2, renewed, 3*time.Second
		s.Locks = append(s.Locks, &l)
	}
	return s
}

// plainLocks are 40 locks as SET NX EX 30 writes them, all in the middle of their TTL.
func plainLocks(since, now time.Time) inspect.Snapshot {
	s := renewedLocks(since, now)
	for i := range s.Locks {
		l := plainLock(fmt.Sprint("lock:job:", i), "hhhhh", 14*time.Second+time.Duration(i)*370*time.Millisecond)
		l.HeldSince = since
		s.Locks[i] = l
	}
	return s
}

// On a real terminal, 40 plain locks that count down take 310 bytes a second at 80x24, and 440 at 120x36.
// To measure that, run dlock under script -T FILE, and add up the second column of that file.
func TestAQuietViewSendsLittle(t *testing.T) {
	t.Parallel()
	const seconds, most = 12, 2000
	for name, locks := range map[string]func(since, now time.Time) inspect.Snapshot{"plain": plainLocks, "renewed": renewedLocks} {
		for _, size := range labtest.Sample(3, [][2]int{{80, 24}, {120, 36}, {200, 50}}) { // the largest shows all 40
			t.Run(fmt.Sprintf("%s-%dx%d", name, size[0], size[1]), func(t *testing.T) {
				t.Parallel()
				s := newScreen(t, size[0], size[1], coloured, Config{})
				send := newTerminal(t)
				var before []string
				sent := 0
				for passed := time.Duration(0); passed <= seconds*time.Second; passed += 100 * time.Millisecond {
					s.now = t0.Add(passed)
					switch {
					case passed%time.Second == 0:
						s.load(locks(ago(10*time.Second), s.now)) // AGE counts seconds too
					case (passed+500*time.Millisecond)%s.app.every == 0: // between the refreshes, which costs most
						s.tick()
					default:
						continue
					}
					after := s.lines()
					if n := len(send(frameOf(before, after))); before != nil {
						sent += n
					}
					before = after
				}
				ttlSign := "↻"
				if name == "plain" {
					ttlSign = " 6s "
				}
				s.mustShow("40 held", "job:9", "━", ttlSign)
				t.Logf("%d bytes a second", sent/seconds)
				if sent/seconds >= most {
					t.Errorf("that is not under %d", most)
				}
			})
		}
	}
}

// After a resize the terminal may show anything.
func TestWhatIsDrawnAnewIsSentWhole(t *testing.T) {
	send := newTerminal(t)
	lines := []string{"the first line", "the second line"}
	for range 2 {
		if sent := send(frameOf(nil, lines)); ansi.Strip(sent) != strings.Join(lines, "\n") {
			t.Errorf("sent %q", sent)
		}
	}
}
