package tui

import (
	"fmt"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"dlock/demo/lab/labtest"
	"dlock/inspect"
	"dlock/ui/internal/text"
	"dlock/ui/tui/internal/screen"
)

// onNodes is a snapshot of these locks on n healthy nodes.
func onNodes(n int, locks ...*inspect.Lock) inspect.Snapshot {
	s := nothing()
	node := s.Target.Nodes[0]
	s.Target.Nodes, s.Target.Quorum, s.Locks = nil, n/2+1, locks
	for i := range n {
		node.Name = fmt.Sprint("n", i+1)
		s.Target.Nodes = append(s.Target.Nodes, node)
	}
	return s
}

// lineWith is the first line of the screen that has the text.
func (s *testScreen) lineWith(part string) string {
	lines := s.lines()
	if i := slices.IndexFunc(lines, func(l string) bool { return strings.Contains(l, part) }); i >= 0 {
		return lines[i]
	}
	return ""
}

func TestRowHasHolderTTLAndVotesAtEverySize(t *testing.T) {
	t.Parallel()
	for nodes, votes := range map[int]string{1: "", 5: "(● *){5}", 9: "((● *){9}|9/9)", 11: "((● +){11}|11/11)"} {
		row := regexp.MustCompile(`● HELD .*:42 +w-7:4411 +27s[ ━╸─]*` + votes)
		snap := onNodes(nodes, plainLock("lock:orders:settlement:eu-west:42", strings.Repeat("h", nodes), 27500*time.Millisecond))
		snap.Locks[0].Owners[0].Name = "w-7:4411"
		for _, deployments := range [][]inspect.Snapshot{{snap}, {snap, incident()}} {
			s := newScreen(t, screen.MinWidth, screen.MinHeight, plain, Config{})
			s.load(snap)
			if len(deployments) > 1 {
				s, _ = showing(t, screen.MinWidth, screen.MinHeight, deployments...)
				s.app.setFilter("settlement")
			}
			for w := screen.MinWidth; w <= 200; w += labtest.QuickSize(10, 1) + w/40 {
				h := 40
				if w < 80 {
					h = screen.MinHeight
				}
				s.resize(w, h)
				if !row.MatchString(s.lineWith("● HELD")) {
					t.Fatalf("%d nodes, %d deployments:\n%s", nodes, len(deployments), s.view())
				}
			}
		}
	}
}

func TestTTLCountsDownBetweenRefreshes(t *testing.T) {
	t.Parallel()
	renewed, silent := plainLock("lock:renewed", "hhhhh", 9500*time.Millisecond), plainLock("lock:silent", "hhhhh", 27*time.Minute)
	renewed.LastRenewal, renewed.RenewalPeriod, renewed.FullTTL = ago(time.Second/2), 3*time.Second, 10*time.Second
	silent.LastRenewal, silent.RenewalPeriod = ago(3*time.Minute), 10*time.Second
	s := newScreen(t, 80, 24, plain, Config{})
	s.load(onNodes(5, plainLock("lock:plain", "hhhhh", 1500*time.Millisecond), renewed, silent))
	for _, want := range [][]string{{" 1s   ╸─", " 9s ↻ ━━━━", "27m00s no ↻"}, {"<1s", " 8s ↻ ━━━╸", "26m59s no ↻"}, {" 0s   ──", " 7s ↻"}} {
		s.mustShow(want...)
		s.now = s.now.Add(time.Second)
		s.tick()
	}
}

func TestCountdown(t *testing.T) {
	for want, change := range map[text.Safe]func(*inspect.Lock){
		"1m30s":   func(*inspect.Lock) {},
		"none":    func(l *inspect.Lock) { l.Expiry = inspect.Expiry{Never: true} },
		"?":       func(l *inspect.Lock) { l.Expiry = inspect.Expiry{} },
		"":        func(l *inspect.Lock) { l.State, l.GoneAt = inspect.Expired, t0 },
		"session": func(l *inspect.Lock) { l.Habits.Session = true },
		"≤7s":     func(l *inspect.Lock) { *l = lockOf("k", "hhddd", inspect.Unknown, 7*time.Second) },
		"0s?":     func(l *inspect.Lock) { *l = lockOf("k", "hhddd", inspect.Unknown, -time.Second) },
	} {
		l := plainLock("k", "hhhhh", 90*time.Second)
		change(l)
		if screen.Live.Countdown(l, t0) != want {
			t.Errorf("got %q, want %q", screen.Live.Countdown(l, t0), want)
		}
	}
}

func TestWaitersHaveAColumnOnceAnyAreKnown(t *testing.T) {
	t.Parallel()
	l := plainLock("lock:b", "hhhhh", time.Minute)
	s := newScreen(t, 104, 36, plain, Config{}) // a wider table always has it
	titles := func(want string) {
		t.Helper()
		s.load(onNodes(5, l))
		if strings.Join(strings.Fields(strings.Trim(s.lineWith("STATE"), "│")), " ") != want {
			t.Errorf("want the columns %s:\n%s", want, s.view())
		}
	}
	titles("STATE LOCK HOLDER TTL n1 n2 n3 n4 n5 NEED 3 AGE")
	s.press("W")
	titles("STATE LOCK HOLDER TTL n1 n2 n3 n4 n5 NEED 3 AGE WAITERS▼")
	s.press("L")
	l = plainLock("lock:b", "hhhhh", time.Minute)
	l.Waiters = inspect.Known(0)
	titles("STATE LOCK▲ HOLDER TTL n1 n2 n3 n4 n5 NEED 3 AGE WAITERS")
	l = plainLock("lock:b", "hhhhh", time.Minute)
	titles("STATE LOCK▲ HOLDER TTL n1 n2 n3 n4 n5 NEED 3 AGE WAITERS")
}

func TestSimilarNamesStayDifferent(t *testing.T) {
	t.Parallel()
	regions := []string{"africa", "europe", "pacific"}
	snap := onNodes(1)
	for _, region := range regions {
		l := plainLock("lock:billing-service:customer-accounts:"+region+":invoice-runs:monthly:20261103", "h", time.Minute)
		snap.Locks = append(snap.Locks, l)
		snap.Events = append(snap.Events, inspect.Event{At: t0, Kind: inspect.WentSplit, Key: l.ID.Key})
	}
	s := newScreen(t, 80, 24, plain, Config{})
	s.load(snap)
	s.mustShow(regions...)
	s.resize(120, 36)
	for _, region := range regions {
		if !regexp.MustCompile(`(?s)HELD[^\n]*` + region[:5] + `.*Events.*` + region).MatchString(s.view()) {
			t.Errorf("the table or the events lack %s:\n%s", region, s.view())
		}
	}
	s.press("3")
	s.resize(80, 24)
	s.mustShow(regions...)
}

func TestAnUpperBoundOfTheAgeIsTheSameInEachView(t *testing.T) {
	snap := sampledLock(nil)
	l := snap.Locks[0]
	l.Flags, l.Library, l.HeldSince, l.HeldIsMinimum = nil, "redis-py", t0.Add(-3*time.Hour), true
	l.Owners[0].Since, l.Expiry = t0.Add(-4*time.Hour-30*time.Second), inspect.Expiry{Never: true}
	s := newScreen(t, 120, 36, plain, Config{})
	s.load(snap)
	s.press("j")
	s.mustShow("≤4h01m", "held for 3h00m to 4h01m")
	s.press("enter")
	s.mustShow("held for 3h00m to 4h01m")
}

func TestAnEndDuringAnOutageHasOnlyALowerBound(t *testing.T) {
	for text, want := range map[string]string{"": " 2s ago", "at some time in the last 40s": " ≥2s ago"} {
		snap := sampledLock(nil)
		l := snap.Locks[0]
		l.State, l.Flags, l.GoneAt = inspect.Expired, nil, t0.Add(-2*time.Second)
		l.History = []inspect.Event{{At: l.GoneAt, Kind: inspect.Ended, Key: l.ID.Key, Text: text}}
		s := newScreen(t, 120, 36, plain, Config{})
		s.load(snap)
		s.listEnded()
		s.mustShow(want)
	}
}
