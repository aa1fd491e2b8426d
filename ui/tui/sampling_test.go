package tui

import (
	"context"
	"errors"
	"slices"
	"testing"
	"time"

	"dlock/inspect"
	"dlock/ui/internal/draw"
	"dlock/ui/tui/internal/screen"
)

// sampledLock is a snapshot with one stuck lock whose token names no owner.
func sampledLock(traced *inspect.TraceResult) inspect.Snapshot {
	const token = "zfaY5ErJ/3P7VIvRRK2S5Q=="
	expiry := inspect.Expiry{At: t0.Add(time.Hour)}
	l := &inspect.Lock{
		ID: inspect.ID{Key: "lock:report"}, Resource: "report", Type: "string", State: inspect.Held, Flags: []inspect.Flag{inspect.Stuck},
		Expiry: expiry, HeldSince: t0.Add(-time.Hour), Votes: inspect.Votes{Need: 1, Agree: 1, Of: 1},
		Owners: []inspect.Owner{{Token: token, Holds: true, Count: 1, Votes: []string{"n1"}, Loss: expiry, Expiry: expiry}},
		Copies: []inspect.Copy{{Node: "n1", Answer: inspect.AnswerHeld, Token: token, HasToken: true, Type: "string", Expiry: expiry, SampledAt: t0}},
	}
	if traced != nil {
		for i := range traced.Holders {
			traced.Holders[i].Token = token
		}
		l = l.WithTraceResult(*traced)
	}
	nodes := []inspect.NodeStatus{{Name: "n1", State: inspect.NodeUp, SampledAt: t0}}
	return inspect.Snapshot{
		At: t0, Complete: true, Interval: time.Second, Locks: []*inspect.Lock{l}, Target: inspect.Target{Topology: inspect.Single, Quorum: 1, Nodes: nodes},
	}
}

func TestSamplesOnTheScreen(t *testing.T) {
	at := t0.Add(-40 * time.Second)
	waiters := []inspect.TracedClient{{Addr: "10.2.4.31:4011", Certain: true, Count: 3, At: at}}
	holder := func(certain bool) []inspect.TracedClient {
		return []inspect.TracedClient{{Addr: "10.2.4.17:5122", Certain: certain, At: at, Name: "web\x1b[2J"}}
	}
	for name, c := range map[string]struct {
		traced       *inspect.TraceResult
		list, detail []string
		addr         string
	}{
		"not sampled": {nil, []string{"Press o to see waiters"}, nil, ""},
		"certain": {&inspect.TraceResult{At: at, Holders: holder(true), Waiters: waiters},
			[]string{"BLOCKING", "10.2.4.17:5122 (confirmed, seen 40s ago", "blocks 3 clients."},
			[]string{"10.2.4.17:5122 (confirmed", "3 clients waiting"}, "10.2.4.17"},
		"likely": {&inspect.TraceResult{At: at, Holders: holder(false)}, []string{"likely 10.2.4.17", "LONG-HELD"}, []string{"10.2.4.17:5122 (likely"}, ""},
		"not traced": {&inspect.TraceResult{At: at}, []string{"none in the last MONITOR sample (40s ago)", "unknown (last MONITOR sample 40s ago)", "Press o"},
			[]string{"address unknown (last MONITOR sample"}, ""},
	} {
		t.Run(name, func(t *testing.T) {
			for _, size := range [][2]int{{80, 24}, {120, 36}} {
				s := newScreen(t, size[0], size[1], plain, Config{Sample: func(context.Context, []string) error { return nil }})
				s.load(sampledLock(c.traced))
				s.press("j")
				for _, want := range c.list {
					s.mustShow(want)
				}
				s.mustNotShow("\x1b[2J")
				if got := screen.HoldsOf(s.app.subject())[0].Addr; got != c.addr {
					t.Errorf("the holder command gets %q, want %q", got, c.addr)
				}
				s.press("enter")
				for _, want := range c.detail {
					s.mustShow(want)
				}
			}
		})
	}
}

func TestTheTraceKeyIsASwitchForAllLocks(t *testing.T) {
	var asked [][]string
	s := newScreen(t, 80, 24, plain, Config{Sample: func(ctx context.Context, keys []string) error {
		asked = append(asked, keys)
		<-ctx.Done()
		return nil
	}})
	s.load(sampledLock(nil))
	s.press("j", "enter")
	call := s.app.onKey(draw.Key{Name: "o", Typed: "o", At: s.now})
	s.now = s.now.Add(time.Hour)
	s.tick()
	s.mustShow("TRACING", "o stop")
	s.press("o")
	s.mustShow("tracing stopped")
	s.run(call) // returns only if the trace was stopped
	s.mustNotShow("TRACING")
	if !slices.EqualFunc(asked, [][]string{nil}, slices.Equal) {
		t.Errorf("sampled %q", asked)
	}
}

func TestTheViewCanStartWithTracingOn(t *testing.T) {
	var asked [][]string
	c := traceable(&asked)
	c.Trace = true
	s := newScreen(t, 80, 24, plain, c)
	s.load(sampledLock(nil))
	s.load(sampledLock(nil))
	if len(asked) != 1 {
		t.Errorf("%d traces, want one", len(asked))
	}

	s = newScreen(t, 80, 24, plain, Config{Trace: true, NoSample: "MONITOR is disabled by --no-monitor"})
	s.load(sampledLock(nil))
	s.mustShow("not tracing: MONITOR is disabled by --no-monitor")
	s.mustNotShow("TRACING")
}

func TestTheHeaderNamesTheTracedNodeOfARedlock(t *testing.T) {
	var asked [][]string
	c := traceable(&asked)
	c.SampledNode = func() string { return "n2" }
	s := newScreen(t, 80, 24, plain, c)
	s.load(sampledLock(nil))
	s.app.onKey(draw.Key{Name: "o", Typed: "o", At: s.now}) // the trace never returns
	s.load(sampledLock(nil))
	s.mustShow("TRACING n2")
}

func TestTracingFollowsASwitchOfDatabases(t *testing.T) {
	for _, on := range []bool{true, false} {
		var asked [][]string
		c := traceable(&asked)
		c.Trace, c.Databases = !on, &Databases{Switch: func(int) error { return nil }}
		s := newScreen(t, 80, 24, plain, c)
		snap := sampledLock(nil)
		s.load(snap)
		if on {
			s.app.onKey(draw.Key{Name: "o", Typed: "o", At: s.now}) // the trace never returns
		}
		asked, snap.Target.DB = nil, 1
		s.app.showDatabase(1)
		s.load(snap)
		if (len(asked) == 1) != on {
			t.Errorf("tracing was on: %v; %d traces after the switch", on, len(asked))
		}
	}
}

func TestTheSampleKeySaysWhyItFails(t *testing.T) {
	const why = "MONITOR is not allowed"
	refused := func(context.Context, []string) error { return errors.New(why) }
	for _, c := range []Config{{Sample: refused}, {NoSample: why}} {
		s := newScreen(t, 80, 24, plain, c)
		s.load(sampledLock(nil))
		s.press("o")
		s.mustShow(why)
		s.mustNotShow("TRACING")
	}
}

func TestSamplingIsPausedWhileNoNodeIsReachable(t *testing.T) {
	down := sampledLock(nil)
	down.Target.Nodes[0].State = inspect.NodeDown
	s := newScreen(t, 120, 36, plain, Config{Sample: func(context.Context, []string) error { return nil }})
	press := func() { s.app.onKey(draw.Key{Name: "o", Typed: "o", At: s.now}) } // the sample never returns
	s.load(sampledLock(nil))
	press()
	s.load(down)
	s.mustShow("TRACE PAUSED", "o stop")
	s.mustNotShow("TRACING")
	s.load(sampledLock(nil))
	s.mustShow("TRACING")
	s.load(down)
	press()
	s.mustShow("tracing stopped")
	s.mustNotShow("TRACE PAUSED")
}

func TestTheNoticeOfAFailedSampleEndsWhenTracingResumes(t *testing.T) {
	const why = "cannot sample Redis: it is saturated"
	var failure string
	s := newScreen(t, 80, 24, plain, Config{Sample: func(context.Context, []string) error { return nil }, SampleFailure: func() string { return failure }})
	after := func(next string) {
		failure, s.now = next, s.now.Add(time.Minute)
		s.tick()
	}
	s.load(sampledLock(nil))
	s.app.onKey(draw.Key{Name: "o", Typed: "o", At: s.now}) // the sample never returns
	after(why)
	after(why)
	s.mustShow(why)
	after("")
	s.mustNotShow(why)

	after(why)
	s.mustShow(why)
	s.send(timed{noticedMsg{notice{text: "recording stopped", bad: true, waits: true}}, s.now})
	after(why)
	after("")
	s.mustShow("recording stopped")
}

func TestConfirmedWaitersReplaceTheLikelyOnesInTheFindings(t *testing.T) {
	snap := sampledLock(nil)
	l := snap.Locks[0]
	l.Flags, l.Findings = nil, []inspect.Finding{{ID: "likely-waiters", Severity: inspect.Low}}
	snap.Locks[0] = l.WithTraceResult(inspect.TraceResult{At: t0, Waiters: []inspect.TracedClient{{Addr: "10.2.4.31:4011", Certain: true, Count: 2, At: t0}}})
	s := newScreen(t, 80, 24, plain, Config{})
	s.load(snap)
	s.press("6")
	s.mustShow("Clients are waiting for the lock", "At least 2 clients were seen waiting")
	s.mustNotShow("likely")
}

func TestAHealthyLockHasAnActionDuringATrace(t *testing.T) {
	t.Parallel()
	const offer, condition = "press o to find the holder and waiters", "ACTION    No action is needed unless work is stuck."
	s := newScreen(t, 160, 60, plain, Config{Sample: func(context.Context, []string) error { return nil }})
	trace := func() { s.app.onKey(draw.Key{Name: "o", Typed: "o", At: s.now}) } // the sample never returns
	s.load(onNodes(1, plainLock("lock:a", "h", time.Hour), plainLock("lock:b", "h", time.Hour)))
	s.press("g", "enter")
	s.mustShow("Details: lock:a", offer, "o trace")
	trace()
	s.mustShow("Details: lock:a", condition, "o stop")
	s.press("]")
	s.mustShow("Details: lock:b", condition, "o stop")
}
