package tui

import (
	"context"
	"fmt"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/charmbracelet/x/exp/golden"

	"dlock/inspect"
	"dlock/inspect/dialect"
	"dlock/inspect/trace"
	"dlock/ui/internal/draw"
)

// Three clients take turns at a plain lock on five nodes, for two seconds each.

const contendedKey, turn = "lock:stock:phone", 2 * time.Second

func tokenOfTurn(n int) string { return fmt.Sprintf("%04d13c2-0d4e-4c57-b1f0-52a7c0dde%03d", n, n) }

func clientOfTurn(n int) string { return fmt.Sprintf("10.2.4.%d:4000", 11+n%3) }

// contendedAt is the snapshot so many seconds after t0.
func contendedAt(second int, traced bool) inspect.Snapshot {
	at, present := t0.Add(time.Duration(second)*time.Second), second/2
	startOf := func(n int) time.Time { return t0.Add(time.Duration(n) * turn) }
	l := plainLock(contendedKey, "hhhhh", 0)
	l.Owners[0].Token, l.HeldSince, l.HeldIsMinimum, l.FullTTL = tokenOfTurn(present), startOf(present), false, 10*time.Second
	l.Expiry.At = l.HeldSince.Add(l.FullTTL)
	l.Owners[0].Expiry, l.Owners[0].Loss = l.Expiry, l.Expiry
	for i := range l.Copies {
		l.Copies[i].Token, l.Copies[i].SampledAt, l.Copies[i].Expiry = tokenOfTurn(present), at, l.Expiry
	}
	s, past := onNodes(5, l), new(inspect.Traced)
	s.At, s.Events = at, nil
	for i := range s.Target.Nodes {
		s.Target.Nodes[i].SampledAt = at
	}
	for n := range present + 1 {
		h := inspect.TracedHold{Addr: clientOfTurn(n), TokenHash: trace.TokenHash(tokenOfTurn(n)), Start: startOf(n), StartSeen: true}
		s.Events = append(s.Events, inspect.Event{At: h.Start, Kind: inspect.Taken, Key: contendedKey, Token: tokenOfTurn(n)})
		if n < present {
			h.End, h.Ending = startOf(n+1), trace.Released
			s.Events = append(s.Events, inspect.Event{At: h.End, Kind: inspect.Released, Key: contendedKey, Token: tokenOfTurn(n)})
		}
		past.Holds = append(past.Holds, h)
	}
	if !traced {
		return s
	}
	traceResult := inspect.TraceResult{
		At: at, For: at.Sub(t0), Acquisitions: present, Continuous: true, Wait: 2 * turn,
		Holders: []inspect.TracedClient{{Addr: clientOfTurn(present), Token: tokenOfTurn(present), Certain: true, At: l.HeldSince}},
	}
	for n := present + 1; n <= present+2; n++ {
		traceResult.Waiters = append(traceResult.Waiters, inspect.TracedClient{Addr: clientOfTurn(n), Certain: true, Count: 1, At: at})
		past.Waits = append(past.Waits, inspect.TracedWait{Addr: clientOfTurn(n), First: startOf(n - 2), Last: at, Count: 1})
	}
	s.Locks[0] = l.WithTraceResult(traceResult)
	s.Locks[0].Traced = past
	return s
}

// watchContention returns the screen after 31 s.
func watchContention(t *testing.T, w, h int, l look, traced bool) *testScreen {
	s := newScreen(t, w, h, l, Config{Sample: func(context.Context, []string) error { return nil }})
	s.app.started = t0
	for second := range 32 {
		s.now = t0.Add(time.Duration(second) * time.Second)
		s.load(contendedAt(second, traced && second > 0))
		if traced && second == 0 {
			s.app.onKey(draw.Key{Name: "o", Typed: "o", At: s.now}) // the trace never returns
		}
	}
	return s
}

func TestContentionScreens(t *testing.T) {
	for _, size := range [][2]int{{80, 24}, {120, 36}, {200, 50}} {
		for name, traced := range map[string]bool{"traced": true, "polled": false} {
			t.Run(fmt.Sprintf("%s-%dx%d", name, size[0], size[1]), func(t *testing.T) {
				t.Parallel()
				golden.RequireEqual(t, watchContention(t, size[0], size[1], plain, traced).view())
			})
		}
	}
}

var foreground = regexp.MustCompile(`38;5;(\d+)m([^\x1b]*)`)

// coloursOf returns the colours of the parts of a line that contain a text, from left to right.
func coloursOf(line, part string) (colours []string) {
	for _, m := range foreground.FindAllStringSubmatch(line, -1) {
		if strings.Contains(m[2], part) {
			colours = append(colours, m[1])
		}
	}
	return colours
}

func rowAndLane(s *testScreen) (row, lane string) {
	lines := slices.DeleteFunc(s.lines(), func(line string) bool { return !strings.Contains(line, contendedKey) })
	return lines[0], lines[1]
}

func TestATracedClientHasOneColour(t *testing.T) {
	t.Parallel()
	s := watchContention(t, 120, 36, coloured, true)
	row, lane := rowAndLane(s)
	summary, _, _ := strings.Cut(s.lineWith("busiest"), "12:0") // without the events
	var used []string
	for _, label := range []string{".11", ".12", ".13"} {
		colours := slices.Compact(slices.Concat(coloursOf(row, label), coloursOf(lane, label), coloursOf(summary, label)))
		if len(colours) != 1 || len(coloursOf(lane, label)) < 3 || slices.Contains(used, colours[0]) {
			t.Errorf("%s has the colours %s:\n%s", label, colours, s.view())
		}
		used = append(used, colours...)
	}
	if !slices.Equal(slices.Compact(coloursOf(row, "●")), coloursOf(row, ".11")) {
		t.Errorf("the votes lack the colour of their holder: %q", row)
	}
}

func TestTheSummaryDescribesTheLongestWait(t *testing.T) {
	t.Parallel()
	s := watchContention(t, 120, 36, plain, false)
	s.mustNotShow("busiest", "max wait")

	snap := contendedAt(31, false)
	for i, key := range []string{"lock:tax", "lock:user"} {
		l := contendedAt(31, false).Locks[0]
		l.ID.Key = key
		l.Waiters = inspect.Known(1)
		l.WaiterList = []dialect.Waiter{{Owner: "api-1", Since: snap.At.Add(-time.Duration(i+1) * time.Second)}}
		snap.Locks = append(snap.Locks, l)
	}
	s.load(snap)
	s.mustShow("2 clients waiting", "lock:user is held")
}

func TestSuccessiveTokensHaveDifferentColours(t *testing.T) {
	t.Parallel()
	row, lane := rowAndLane(watchContention(t, 120, 36, coloured, false))
	bars := coloursOf(lane, "━━")
	if len(bars) < 9 || len(slices.Compact(slices.Clone(bars))) != len(bars) || !slices.Equal(coloursOf(row, "…"), bars[len(bars)-1:]) {
		t.Errorf("colours %s:\n%q\n%q", bars, row, lane)
	}
}

func TestAQueueWhoseClientsChangeIsNoLongWait(t *testing.T) {
	t.Parallel()
	s := watchContention(t, 120, 36, plain, true)
	s.mustShow("NO PROBLEMS")
	starved := contendedAt(32, true)
	starved.Locks[0].Traced.Waits[0].First = t0
	s.now = starved.At
	s.load(starved)
	s.mustNotShow("NO PROBLEMS")
}

func TestTheUsualWaitIsALowerBoundInATraceWithGaps(t *testing.T) {
	t.Parallel()
	s := watchContention(t, 120, 36, plain, true)
	s.mustNotShow("usual wait at least")
	sampled := contendedAt(32, true)
	sampled.Locks[0].TraceResult.Continuous = false
	s.now = sampled.At
	s.load(sampled)
	s.mustShow("usual wait at least 4.0s")
}

func TestTheLastHolderKeepsItsAddressWithoutAQuorum(t *testing.T) {
	t.Parallel()
	s := watchContention(t, 120, 36, plain, true)
	outage := contendedAt(31, false)
	outage.Locks[0].State, outage.Locks[0].Owners[0].Votes, outage.Locks[0].Owners[0].Holds = inspect.Unknown, nil, false
	s.load(outage)
	if row, _ := rowAndLane(s); !strings.Contains(row, "last: 10.2.4.11") {
		t.Errorf("the row lacks the address:\n%s", s.view())
	}
}

func TestWaitersAreNoneOnlyInAnUnbrokenTrace(t *testing.T) {
	t.Parallel()
	for continuous, want := range map[bool]string{true: "none", false: "?"} {
		snap := contendedAt(0, true)
		snap.Locks = append(snap.Locks, plainLock("lock:quiet", "hhhhh", time.Minute).WithTraceResult(inspect.TraceResult{At: t0, Continuous: continuous}))
		s := newScreen(t, 120, 36, plain, Config{})
		s.load(snap)
		if !slices.Contains(strings.Fields(s.lineWith("lock:quiet")), want) {
			t.Errorf("want %q:\n%s", want, s.view())
		}
	}
}

func TestATraceLeavesTheNamesOfTheNodes(t *testing.T) {
	t.Parallel()
	const names = "n1 n2 n3 n4 n5 NEED 3"
	for _, key := range []string{contendedKey, "lock:order:payment:20261103"} {
		for _, size := range [][2]int{{111, 36}, {120, 36}, {200, 50}} {
			s := newScreen(t, size[0], size[1], plain, Config{})
			for _, traced := range []bool{false, true} {
				snap := contendedAt(0, traced)
				snap.Locks[0].ID.Key = key
				if traced {
					snap.Locks[0].Refused = 300
				}
				s.load(snap)
				s.press("r")
				s.mustShow(names)
			}
		}
	}
}

func TestEventsKeepTheAddressesOfATrace(t *testing.T) {
	t.Parallel()
	s := watchContention(t, 120, 36, plain, true)
	gone := contendedAt(31, false)
	gone.Locks = nil
	s.load(gone)
	s.press("3")
	s.mustShow("10.2.4.11", "10.2.4.12", "10.2.4.13")
	s.mustNotShow("token ")
	s.app.setFilter("10.2.4.12")
	s.mustShow("acquired")
	s.mustNotShow("10.2.4.11")
}
