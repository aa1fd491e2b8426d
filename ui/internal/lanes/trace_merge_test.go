package lanes

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"pgregory.net/rapid"

	"dlock/inspect"
	"dlock/inspect/evidence"
	"dlock/inspect/judge"
	"dlock/inspect/trace"
)

// summary has each hold's lane, and its start and end in seconds before now with their ASCII symbols.
func summary(c Chart) string {
	var all []string
	for _, h := range c.sortedHolds() {
		start := acquired
		if h.StartUnseen {
			start = held
		}
		from, to := now.Sub(h.From).Seconds(), now.Sub(h.end(now)).Seconds()
		all = append(all, fmt.Sprintf("%s%s%.0f-%.0f%s", h.Holder, start.glyph(true), from, to, endingSymbols[h.Ending].glyph(true)))
	}
	return strings.Join(all, " ")
}

// piece is a traced hold. Its start was seen if it has a host, and it still lasts if to is 0.
func piece(token, host string, from, to float64, ending trace.Ending) inspect.TracedHold {
	h := inspect.TracedHold{TokenHash: trace.TokenHash(strings.Repeat(token, 32)), Start: ago(from), Ending: ending}
	if host != "" {
		h.Addr, h.StartSeen = host+":1", true
	}
	if to > 0 {
		h.End = ago(to)
	}
	return h
}

func TestPollingCorrectsATrace(t *testing.T) {
	const running, unknown, released = trace.StillHeld, trace.Unknown, trace.Released
	type holds = []inspect.TracedHold
	for name, tc := range map[string]struct {
		nodes    int
		constant bool
		traced   holds
		want     string
	}{
		"pieces between gaps":        {1, false, holds{piece("a", "", 40, 20, unknown), piece("a", "", 19, 18, unknown)}, "=50-0>"},
		"an inferred expiry":         {1, false, holds{piece("a", "", 40, 20, trace.Expired)}, "=50-0>"},
		"a waiter taken for holder":  {1, false, holds{piece("a", "", 40, 20, unknown), piece("b", "h2", 20, 19, unknown)}, "=50-0>"},
		"only a waiter":              {1, false, holds{piece("b", "h2", 20, 0, running)}, "=50-0>"},
		"attempts on a minority":     {3, false, holds{piece("b", "h2", 20, 19, released)}, "=50-0>"},
		"SET NX before a renewal":    {1, false, holds{piece("a", "", 6, 5, unknown), piece("a", "h1", 5, 0, running)}, "h1=50-0>"},
		"that alone":                 {1, false, holds{piece("a", "h1", 5, 0, running)}, "h1=50-0>"},
		"that with a name as token":  {1, true, holds{piece("a", "", 6, 5, unknown), piece("a", "h1", 5, 0, running)}, "h1=50-0>"},
		"a real acquisition":         {1, false, holds{piece("b", "h2", 55, 52, released), piece("a", "h1", 51, 0, running)}, "h2[55-52] h1[51-0>"},
		"a release after the poll":   {1, false, holds{piece("a", "h1", 51, 0.01, released)}, "h1[51-0]"},
		"a token that is used again": {1, false, holds{piece("a", "h1", 51, 30, released), piece("a", "h1", 29, 20, unknown)}, "h1[51-30] h1[29-0>"},
		"a hold between two polls":   {1, false, holds{piece("a", "h1", 51, 30, released), piece("b", "h2", 30, 29, released)}, "h1[51-30] h2[30-29] =29-0>"},
		"a constant stored in a gap": {1, true, holds{piece("a", "h1", 51, 30, released)}, "h1[51-30] =30-0>"},
	} {
		t.Run(name, func(t *testing.T) {
			s, l := polled(tc.nodes, "a")
			l.HeldSince, l.HeldIsMinimum, l.Traced = ago(50), true, &inspect.Traced{Holds: tc.traced}
			for i := range tc.traced {
				tc.traced[i].Constant = tc.constant
			}
			if got := summary(FromSnapshot(s, l, ago(60), now)); got != tc.want {
				t.Errorf("got %s, want %s", got, tc.want)
			}
		})
	}
}

func TestAStoredTokenIsOneHoldWhateverATraceInfers(t *testing.T) {
	rapid.Check(t, func(rt *rapid.T) {
		s, l := polled(1, "a")
		l.HeldSince, l.HeldIsMinimum, l.Traced = ago(50), true, new(inspect.Traced)
		for from := 49.0; from > 1; from -= rapid.Float64Range(1, 20).Draw(rt, "step") {
			token, host := rapid.SampledFrom([]string{"a", "b", ""}).Draw(rt, "token"), rapid.SampledFrom([]string{"", "h"}).Draw(rt, "host")
			h := piece(token, host, from, rapid.Float64Range(1, from).Draw(rt, "to"), trace.StillHeld)
			h.Ending = rapid.SampledFrom([]trace.Ending{trace.StillHeld, trace.Unknown, trace.Expired}).Draw(rt, "ending")
			if h.Ending == trace.StillHeld {
				h.End = time.Time{}
			}
			if token == "" {
				h.TokenHash, h.Constant = "", true
			}
			l.Traced.Holds = append(l.Traced.Holds, h)
		}
		if got := summary(FromSnapshot(s, l, ago(60), now)); strings.TrimPrefix(got, "h") != "=50-0>" {
			rt.Fatal(got)
		}
	})
}

func TestRefusalsOfAllPiecesCount(t *testing.T) {
	s, l := polled(1, "a")
	l.HeldSince, l.HeldIsMinimum = ago(6), true
	l.Traced = &inspect.Traced{Holds: []inspect.TracedHold{piece("a", "", 6, 5, trace.Unknown), piece("a", "h1", 5, 0, trace.StillHeld)}}
	for i, n := range []int{2, 15} {
		h := &l.Traced.Holds[i]
		h.Refused, h.FirstRefused, h.LastRefused = n, h.Start, ago(5.5-5*float64(i))
	}
	c := FromSnapshot(s, l, ago(6), now)
	drawn := joined(c.Draw(Options{Width: 200}).Lines())
	if !strings.Contains(drawn, "17+ attempts") {
		t.Errorf("got\n%s", drawn)
	}
}

func TestAFoundHoldKeepsItsPast(t *testing.T) {
	token := strings.Repeat("a", 32)
	down := func(s *inspect.Snapshot, l *inspect.Lock, nodes ...int) {
		l.State, l.Owners = inspect.Unknown, []inspect.Owner{{Token: token}}
		for _, n := range s.Target.Nodes {
			l.Copies = append(l.Copies, inspect.Copy{Node: n.Name, Token: token, HasToken: true, SampledAt: now})
		}
		for _, i := range nodes {
			s.Target.Nodes[i].State, s.Target.Nodes[i].Since, l.Copies[i].SampledAt = inspect.NodeDown, ago(12), ago(13)
		}
	}
	var found Found
	_, before := polled(1, "a")
	before.HeldSince, before.HeldIsMinimum = ago(28), true
	found.Update(before, ago(20))
	found.Update(before, ago(13))
	for name, tc := range map[string]struct {
		nodes  int
		found  Found
		change func(*inspect.Snapshot, *inspect.Lock)
		want   string
	}{
		"quorum lost": {3, Found{}, func(s *inspect.Snapshot, l *inspect.Lock) {
			down(s, l, 1, 2)
			l.HeldSince, l.HeldIsMinimum = ago(28), true
		}, "//================////////////?"},
		"server down": {1, found, func(s *inspect.Snapshot, l *inspect.Lock) { down(s, l, 0) }, "//================////////////?"},
		"released": {1, found, func(s *inspect.Snapshot, _ *inspect.Lock) {
			s.Events = []inspect.Event{event(12, inspect.Released, "a", 0)}
		}, "//===== 16s+ =====]"},
	} {
		t.Run(name, func(t *testing.T) {
			s, l := polled(tc.nodes, "")
			tc.change(s, l)
			lane := tc.found.Chart(s, l, nil, ago(28), now).Draw(Options{Width: 44, ASCII: true, Span: 31 * time.Second}).Rows[0].Line.Text()
			if want := "holder       " + tc.want; string(lane) != want {
				t.Errorf("got\n%s, want\n%s", lane, want)
			}
		})
	}
}

func TestLikelyWaitersShowFromTheAlarm(t *testing.T) {
	s, l := polled(1, "a", event(55, inspect.Taken, "a", 0), event(30, inspect.AlarmRaised, "a", inspect.CauseBlocking|inspect.CauseUnconfirmed))
	l.Findings = []inspect.Finding{{ID: evidence.FindingLikelyWaiters}}
	got := joined(FromSnapshot(s, l, ago(60), now).Draw(Options{Width: 73}).Lines())
	if n := strings.Count(got, "·"); n != 31 || !strings.Contains(got, "waiters?") {
		t.Errorf("%d cells of waiters in\n%s", n, got)
	}
}

func TestAHotLockSaysThatWaitsAreUnknown(t *testing.T) {
	for _, listsWaiters := range []bool{false, true} {
		s, l := polled(1, "z", event(48, inspect.HandedOver, "", judge.CauseHot))
		l.Findings, l.Waiters.Known = []inspect.Finding{{ID: evidence.FindingHot}}, listsWaiters
		got := joined(FromSnapshot(s, l, ago(60), now).Draw(Options{Width: 76}).Lines())
		if strings.Contains(got, "waits are unknown without a trace") == listsWaiters {
			t.Errorf("its library lists waiters: %v\n%s", listsWaiters, got)
		}
	}
}

func TestAnAcquisitionBetweenTwoPollsIsNoRenewal(t *testing.T) {
	renewed := func(at float64) inspect.Event { return event(at, inspect.Renewed, "a", 0) }
	for name, tc := range map[string]struct {
		events []inspect.Event
		want   []time.Time
	}{
		"among renewals":     {[]inspect.Event{event(50, inspect.Taken, "a", 0), renewed(40), renewed(29), renewed(10)}, []time.Time{ago(40), ago(10)}},
		"as the first event": {[]inspect.Event{renewed(29), renewed(10)}, []time.Time{ago(10)}},
	} {
		s, l := polled(1, "a", tc.events...)
		l.Traced = &inspect.Traced{Holds: []inspect.TracedHold{piece("a", "h1", 51, 30, trace.Released), piece("a", "h1", 29.5, 0, trace.StillHeld)}}
		var got []time.Time
		for _, h := range FromSnapshot(s, l, ago(60), now).Holds {
			got = append(got, h.Renewals...)
		}
		if !slices.Equal(got, tc.want) {
			t.Errorf("%s: got %v, want %v", name, got, tc.want)
		}
	}
}

func TestATokenThatOutlastsItsTracedReleaseIsHeld(t *testing.T) {
	s, l := polled(1, "b", event(29.8, inspect.Taken, "b", 0))
	l.Traced = &inspect.Traced{Holds: []inspect.TracedHold{piece("b", "h1", 32, 30, trace.Released)}}
	if got, want := summary(FromSnapshot(s, l, ago(60), now)), "h1[32-30] [30-0>"; got != want {
		t.Errorf("got %s, want %s", got, want)
	}
}
