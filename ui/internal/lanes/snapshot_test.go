package lanes

import (
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/charmbracelet/x/exp/golden"

	"dlock/inspect"
	"dlock/inspect/evidence"
	"dlock/inspect/judge"
	"dlock/inspect/trace"
	"dlock/inspect/who"
)

const key = "lock:job"

func event(at float64, kind inspect.EventKind, token string, cause inspect.Cause) inspect.Event {
	return inspect.Event{At: ago(at), Kind: kind, Key: key, Token: strings.Repeat(token, 32), Reason: &inspect.Reason{Cause: cause}}
}

func nodeEvent(at float64, kind inspect.EventKind, node string) inspect.Event {
	return inspect.Event{At: ago(at), Kind: kind, Node: node, Reason: new(inspect.Reason)}
}

// polled is a lock on some nodes that a token holds now, or none if that is "".
func polled(nodes int, token string, events ...inspect.Event) (*inspect.Snapshot, *inspect.Lock) {
	l := &inspect.Lock{ID: inspect.ID{Key: key}, State: inspect.Expired, Votes: inspect.Votes{Need: nodes/2 + 1}}
	if token != "" {
		l.State, l.Owners = inspect.Held, []inspect.Owner{{Token: strings.Repeat(token, 32), Holds: true}}
	}
	s := &inspect.Snapshot{At: now, Interval: time.Second, Locks: []*inspect.Lock{l}, Events: events}
	for _, name := range []string{"n1", "n2", "n3"}[:nodes] {
		s.Target.Nodes = append(s.Target.Nodes, inspect.NodeStatus{Name: name, State: inspect.NodeUp, SampledAt: now})
	}
	return s, l
}

func TestChartsOfSnapshots(t *testing.T) {
	const taken, released, ended, handedOver = inspect.Taken, inspect.Released, inspect.Ended, inspect.HandedOver
	cases := map[string]func() (*inspect.Snapshot, *inspect.Lock){
		"cron": func() (*inspect.Snapshot, *inspect.Lock) {
			return polled(1, "c", event(50, taken, "a", 0), event(40, ended, "a", 0), event(30, taken, "b", inspect.CauseAfterExpiry|inspect.CauseExpected),
				event(20, ended, "b", 0), event(5, taken, "c", inspect.CauseAfterExpiry|inspect.CauseExpected))
		},
		"overrun": func() (*inspect.Snapshot, *inspect.Lock) {
			return polled(1, "", event(28, taken, "a", 0), event(25, handedOver, "b", 0),
				event(15, handedOver, "c", inspect.CauseAfterExpiry), event(9, released, "c", 0))
		},
		"held-before-the-watch": func() (*inspect.Snapshot, *inspect.Lock) {
			s, l := polled(1, "a")
			l.HeldSince, l.HeldIsMinimum, l.Waiters = ago(3*3600), true, inspect.Known(3)
			return s, l
		},
		"lost-without-a-quorum": func() (*inspect.Snapshot, *inspect.Lock) {
			lost := event(10, released, "a", judge.CauseLost)
			lost.Reason.Unseen = 20 * time.Second
			s, l := polled(3, "b", event(55, taken, "a", 0), nodeEvent(45, inspect.NodeFell, "n3"), nodeEvent(30, inspect.NodeFell, "n2"),
				nodeEvent(10, inspect.NodeWentUp, "n2"), nodeEvent(10, inspect.NodeWentUp, "n3"), lost, event(8, taken, "b", judge.CauseAfterLoss))
			attempt := inspect.TracedHold{Addr: "10.0.0.1:1", TokenHash: "x", Start: ago(20), End: ago(19.9), StartSeen: true, Ending: trace.Released}
			l.Traced = &inspect.Traced{Holds: []inspect.TracedHold{attempt}}
			return s, l
		},
		"split": func() (*inspect.Snapshot, *inspect.Lock) {
			s, l := polled(3, "", event(28, taken, "a", 0), event(22, released, "a", 0), event(15, inspect.WentSplit, "b", 0))
			l.State, l.Owners = inspect.Split, []inspect.Owner{{Token: "b", Votes: []string{"n1"}}, {Token: "c", Votes: []string{"n2"}}}
			return s, l
		},
		"undecided-and-a-node-down-from-the-start": func() (*inspect.Snapshot, *inspect.Lock) {
			s, l := polled(3, "")
			l.State, l.Owners = inspect.Unknown, []inspect.Owner{{Token: "b", Votes: []string{"n1"}}, {Token: "c", Votes: []string{"n2"}}}
			s.Target.Nodes[2] = inspect.NodeStatus{Name: "n3", State: inspect.NodeDown, Since: ago(12)}
			return s, l
		},
		"server-down": func() (*inspect.Snapshot, *inspect.Lock) {
			s, l := polled(1, "", event(25, taken, "a", 0), nodeEvent(12, inspect.NodeFell, "n1"))
			l.State, l.Waiters, s.Target.Nodes[0].State = inspect.Unknown, inspect.Known(3), inspect.NodeDown
			return s, l
		},
		"forced-after-a-hot-time": func() (*inspect.Snapshot, *inspect.Lock) {
			return polled(1, "", event(55, taken, "a", 0), event(52, handedOver, "", judge.CauseHot), event(40, taken, "b", 0),
				event(9, released, "b", 0), event(9.5, inspect.Operator, "b", inspect.CauseForced))
		},
		"hot-after-a-trace": func() (*inspect.Snapshot, *inspect.Lock) {
			s, l := polled(1, "z", event(50, taken, "a", 0), event(48, handedOver, "", judge.CauseHot))
			l.Findings, l.Traced = []inspect.Finding{{ID: evidence.FindingHot}}, new(inspect.Traced)
			for i := range 3 {
				start := 9 - float64(i)/2
				hold := inspect.TracedHold{
					Addr: "10.0.0.1:1", TokenHash: strconv.Itoa(i), Start: ago(start), End: ago(start - 0.4), StartSeen: true, Ending: trace.Released,
				}
				l.Traced.Holds = append(l.Traced.Holds, hold)
			}
			l.Traced.Holds[2].End, l.Traced.Holds[2].Ending = time.Time{}, trace.StillHeld
			return s, l
		},
		"traced": func() (*inspect.Snapshot, *inspect.Lock) {
			s, l := polled(1, "", event(24, taken, "a", 0), event(14, handedOver, "b", inspect.CauseAfterExpiry), event(3, released, "b", 0))
			hash := func(token string) string { return trace.TokenHash(strings.Repeat(token, 32)) }
			l.Traced = &inspect.Traced{Holds: []inspect.TracedHold{
				{
					Addr: "10.0.0.1:1", TokenHash: hash("a"), Start: ago(25), End: ago(15), StartSeen: true,
					Ending: trace.Expired, Unreleased: true, LateRelease: ago(8),
				},
				{Addr: "10.0.0.2:1", TokenHash: hash("b"), Start: ago(14.8), StartSeen: true},
			}}
			return s, l
		},
	}
	for name, build := range cases {
		t.Run(name, func(t *testing.T) {
			s, l := build()
			golden.RequireEqual(t, joined(FromSnapshot(s, l, ago(60), now).Draw(Options{Width: 76}).Lines()))
		})
	}
}

func TestAChartDoesNotGrowWithTheTimeWatched(t *testing.T) {
	chartAfter := func(seconds int) Chart {
		var events []inspect.Event
		for at := float64(seconds); at > 0; at-- {
			events = append(events, event(at, inspect.Taken, "a", 0), event(at-0.5, inspect.Released, "a", 0))
		}
		s, l := polled(1, "", events...)
		return FromSnapshot(s, l, ago(float64(seconds)), now)
	}
	short, long := chartAfter(300), chartAfter(3000)
	if len(long.Holds) != len(short.Holds) {
		t.Errorf("%d holds after 50 minutes, and %d after five", len(long.Holds), len(short.Holds))
	}
	if first := long.Observed[0].From; first.After(ago(120)) || first.Before(long.Holds[0].From) {
		t.Errorf("observed for %v, with holds for %v", now.Sub(first), now.Sub(long.Holds[0].From))
	}
}

func TestHoldOfUnknownLengthIsNotDrawnAsShort(t *testing.T) {
	s, l := polled(1, "b", event(20, inspect.Released, "a", 0), event(10, inspect.Taken, "b", 0))
	c, o := FromSnapshot(s, l, ago(60), now), Options{Width: 76, Span: 30 * time.Second}
	for _, picture := range []Picture{c.Draw(o), Strips(Chart{Now: now}, []Chart{c}, o)} {
		lane := string(picture.Rows[0].Line.Text())
		if !strings.Contains(lane, "░┫") {
			t.Errorf("lane %q lacks the release after the unobserved time", lane)
		}
	}
}

func TestAcquisitionAfterAPossibleEvictionMarksTwoHolders(t *testing.T) {
	s, l := polled(1, "b", event(25, inspect.Taken, "a", 0), event(20, inspect.Released, "a", judge.CauseEvicted),
		event(10, inspect.Taken, "b", judge.CauseAfterLoss|inspect.CauseUnconfirmed))
	drawn := joined(FromSnapshot(s, l, ago(60), now).Draw(Options{Width: 76}).Lines())
	if !strings.Contains(drawn, "two holders?") {
		t.Errorf("no row for possibly two holders:\n%s", drawn)
	}
}

func TestForcedReleaseOfAHoldFoundAtTheStart(t *testing.T) {
	for releasedAgo, want := range map[float64]Ending{19: Forced, 5: Released} {
		s, l := polled(1, "", event(20, inspect.Operator, "a", inspect.CauseForced), event(releasedAgo, inspect.Released, "a", 0))
		holds := FromSnapshot(s, l, ago(60), now).Holds
		if len(holds) != 1 || holds[0].Ending != want {
			t.Errorf("gone %v s ago: holds %+v, want one with the ending %v", releasedAgo, holds, want)
		}
	}
}

func TestChartOfACapture(t *testing.T) {
	const release = `"EVAL" "if redis.call('get',KEYS[1])==ARGV[1] then return redis.call('del',KEYS[1]) end" "1" "lock:job"`
	a, b := `"0a1b2c3d4e5f60718293a4b5c6d7e8f9"`, `"f9e8d7c6b5a4938271605f4e3d2c1b0a"`
	capture := strings.Join([]string{
		`1793674770.000000 [0 10.0.0.1:1] "SET" "lock:job" ` + a + ` "NX" "EX" "10"`,
		`1793674775.000000 [0 10.0.0.2:1] "SET" "lock:job" ` + b + ` "NX" "EX" "10"`,
		`1793674778.000000 [0 10.0.0.2:1] "SET" "lock:job" ` + b + ` "NX" "EX" "10"`,
		`1793674781.000000 [0 10.0.0.2:1] "SET" "lock:job" ` + b + ` "NX" "EX" "10"`,
		`1793674786.000000 [0 10.0.0.1:1] ` + release + " " + a,
		`1793674786.000010 [0 lua] "get" "lock:job"`,
		`1793674788.000000 [0 10.0.0.2:1] ` + release + " " + b,
		`1793674788.000010 [0 lua] "get" "lock:job"`,
		`1793674788.000020 [0 lua] "del" "lock:job"`,
	}, "\n") + "\n"
	r, _, err := who.FromCapture(strings.NewReader(capture), "capture", who.Request{Keys: []string{key}})
	l, found := r.Lock(key)
	if err != nil || !found {
		t.Fatal(found, err)
	}
	// The axis has the local time of day.
	golden.RequireEqual(t, joined(FromTrace(r, l).Draw(Options{Width: 76}).Lines()[1:]))
}

func TestTheLastReaderKeepsItsWholeHold(t *testing.T) {
	last := event(2, inspect.Released, "b", 0)
	last.Held = inspect.Known(6 * time.Second) // as earlier versions recorded it
	s, l := polled(1, "", event(25, inspect.Taken, "a", 0), event(20, inspect.Taken, "b", 0), event(8, inspect.Released, "a", 0), last)
	l.Shared = true
	holds := FromSnapshot(s, l, ago(60), now).Holds
	if len(holds) != 2 || holds[0].Period != between(25, 8) || holds[1].Period != between(20, 2) {
		t.Errorf("%+v", holds)
	}
}
