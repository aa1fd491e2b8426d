package e2e

import (
	"io"
	"net/http"
	"strings"
	"sync/atomic"
	"testing"

	"dlock/demo/lab"
	"dlock/demo/lab/labtest"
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

func TestACheckAsksTheExporterAgainAboutAHoldThatBeganAfterItsPoll(t *testing.T) {
	t.Parallel()
	s := harness.NewSite(t, lab.Process, 1)
	s.Send("SET lock:labels labels-1:4242")
	address, _ := startExporter(t, s.Env())
	awaitHolder := func(holder string, isListed bool) (reply string) {
		labtest.Eventually(t, "the exporter has polled", func() bool {
			reply = bodyOf(t, address+"/locks?form=evidence")
			return strings.Contains(reply, holder) == isListed
		})
		return reply
	}
	awaitHolder("labels-1", true)
	s.Send("DEL lock:labels")
	whileFree := awaitHolder("labels-1", false)
	s.Send("SET lock:labels labels-2:4242")
	if !strings.Contains(awaitHolder("labels-2", true), "not_before_ms") {
		t.Fatal("the exporter does not report when the hold had not begun")
	}

	var requests atomic.Int32
	lagging := serve(t, http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		reply := whileFree
		if requests.Add(1) > 1 {
			reply = bodyOf(t, address+r.URL.RequestURI())
		}
		_, _ = io.WriteString(w, reply)
	}))
	e := laptopOf(s).Run("ls", "--fail-on", "problem", "--exporter", lagging, "--timeout", "1m")
	harness.WantPrinted(t, e, exit.OK, `HELD +lock:labels +labels-2`)
	if requests.Load() != 2 {
		t.Errorf("the exporter got %d requests", requests.Load())
	}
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
