package e2e

import (
	"io"
	"strings"
	"testing"

	"dlock/demo/lab"
	"dlock/ui/cli/internal/clitest/harness"
	"dlock/ui/cli/internal/exit"
)

// noteWriter calls a function when a message has a phrase.
type noteWriter struct {
	io.Writer
	phrase string
	call   func()
}

func (w *noteWriter) Write(b []byte) (int, error) {
	if strings.Contains(string(b), w.phrase) {
		w.call()
	}
	return w.Writer.Write(b)
}

// checkDuring runs a check, and sends commands once that has begun to wait.
func checkDuring(s *harness.Site, commands string, args ...string) (e harness.Result, hasWaited bool) {
	var out, errs strings.Builder
	stderr := &noteWriter{&errs, "without a TTL for up to", func() {
		hasWaited = true
		s.Send(commands)
	}}
	p := harness.NewProgram(s.Env(), strings.NewReader(""), &out, stderr)
	p.Terminal = func(stream any) (int, bool) { return 120, stream == any(stderr) }
	code := p.Main(s.T.Context(), append([]string{"ls", "--fail-on"}, args...))
	return harness.Result{Code: code, Out: out.String(), Err: errs.String()}, hasWaited
}

func TestACheckPassesIfAHoldWithoutATTLEnds(t *testing.T) {
	t.Parallel()
	const key = "covers:resize:lock"
	for _, nodes := range []int{1, 3} {
		s := harness.NewSite(t, lab.Process, nodes)
		for _, c := range []struct{ word, meanwhile string }{
			{"problem", "DEL " + key},
			{"no-expiry", "DEL " + key},
			{"problem", "SET " + key + " " + uuidFrom("next")},
			{"problem", "EXPIRE " + key + " 600"},
		} {
			s.State = t.TempDir()
			s.Send("DEL " + key + ";SET " + key + " " + uuidFrom("first"))
			e, hasWaited := checkDuring(s, c.meanwhile, c.word)
			if e.Code != exit.OK || !hasWaited {
				t.Errorf("%d nodes, %+v: exit code %d, has waited: %v\n%s%s", nodes, c, e.Code, hasWaited, e.Out, e.Err)
			}
		}
	}
}

func TestACheckFailsForAHoldWithoutATTLThatStays(t *testing.T) {
	t.Parallel()
	s := harness.NewSite(t, lab.Process, 1)
	hideUptime(s)
	s.SetIdle("lock:old", uuidFrom("old"), 0)
	e, hasWaited := checkDuring(s, "PING", "problem")
	if e.Code != exit.Trouble || hasWaited {
		t.Errorf("for an old hold: exit code %d, has waited: %v", e.Code, hasWaited)
	}

	// A waiter's attempt ends no hold.
	s.Send("DEL lock:old;SET lock:short 1;SET lock:dead 1;SET billing:lock " + uuidFrom("dead"))
	e, _ = checkDuring(s, "DEL lock:short;SETNX lock:dead 1;SETNX billing:lock other", "problem")
	harness.WantPrinted(t, e, exit.Trouble, `2 locks with a problem \(billing:lock, lock:dead\)`)
	harness.WantUnsaid(t, e, "lock:short")
}

// Such a list is streamed, and each batch reuses the memory of an earlier one.
func TestACheckAwaitsHoldsAmongVeryManyLocks(t *testing.T) {
	t.Parallel()
	s := harness.NewSite(t, lab.Process, 1)
	s.Do([]int{1}, "EVAL", `for i = 1, 21000 do redis.call('SET', 'lock:order:'..i, 'web-1:7', 'EX', 3600) end
		for i = 1, 20 do redis.call('SET', 'lock:dead:'..i, 'web-1:7') end return 1`, 0)
	e, _ := checkDuring(s, "DEL lock:dead:1", "problem", "--timeout", "1m")
	harness.WantPrinted(t, e, exit.Trouble, `20,?990 more in lock:order:\*.*found 19 locks with a problem \(lock:dead:`)
}
