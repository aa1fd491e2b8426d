package lockview

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"dlock/inspect"
	"dlock/ui/internal/words"
	"dlock/ui/tui/internal/filter"
	"dlock/ui/tui/internal/fn"
	"dlock/ui/tui/internal/tuitest"
)

// heldLock returns a lock that expires too soon to be a suspect.
func heldLock(key string) *inspect.Lock { return tuitest.PlainLock(key, "h", 30*time.Second) }

// oldLock is a quiet suspect.
func oldLock(key string) *inspect.Lock {
	l := tuitest.PlainLock(key, "h", time.Hour)
	l.HeldSince = tuitest.Ago(5 * time.Minute)
	return l
}

func withWaiters(key string, n int) *inspect.Lock {
	l := oldLock(key)
	l.Waiters = inspect.Known(n)
	return l
}

func groupOfLocks(name string, n int) (locks []*inspect.Lock) {
	for i := range n {
		locks = append(locks, heldLock(fmt.Sprintf("%s:%d", name, 1000+i)))
	}
	return locks
}

// orderAt shows the locks so many seconds after the start, and returns the names of the rows.
func orderAt(v *View, second int, locks ...*inspect.Lock) string {
	s := inspect.Snapshot{At: tuitest.Now.Add(time.Duration(second) * time.Second), Locks: locks, Scan: inspect.Progress{Passes: 1}}
	_, height := v.Place()
	if height == 0 {
		v.SetHeight(12)
	}
	v.SetRows(v.Arrangement(v.WithFreeLocks(s), false).Arrange())
	return strings.Join(fn.Map(v.rowsBetween(0, len(v.Rows)), func(r row) string { return string(r.name("")) }), " ")
}

func TestOnlyProblemsAndSuspectsLeaveTheirPlace(t *testing.T) {
	problem, refusing, polled := heldLock("problem"), oldLock("refusing"), oldLock("polled")
	problem.Flags, problem.Expiry = []inspect.Flag{inspect.NoExpiry}, inspect.Expiry{Never: true}
	refusing.Refused = 40
	polled.Findings = []inspect.Finding{{ID: "likely-waiters", Severity: inspect.Low}}
	steady := slices.Concat(
		[]*inspect.Lock{heldLock("a"), oldLock("quiet"), polled, refusing, withWaiters("few", 2), withWaiters("many", 9), problem},
		groupOfLocks("calm", 20), groupOfLocks("queued", 20),
	)
	v, got := &View{Folding: FoldAll}, ""
	for second := range 30 {
		// A hold that has just begun is no suspect, however many clients wait.
		young := []*inspect.Lock{withWaiters("queued:1", 2), withWaiters("queued:2", 3), withWaiters("busy", 20)}
		for _, l := range young {
			l.HeldSince, l.HeldIsMinimum = after(second), false
		}
		got = orderAt(v, second, slices.Concat(steady, young, groupOfLocks("growing", 10+second))...)
	}
	want := "problem refusing many few polled quiet a busy calm:* growing:* queued:*"
	if got != want {
		t.Errorf("got  %s\nwant %s", got, want)
	}
	for i := 1; i < len(v.Rows); i++ {
		if v.CompareRows(i-1, v, i) >= 0 {
			t.Errorf("the rows of several deployments would have %d and %d in another order", i-1, i)
		}
	}
}

func TestABlockingLockIsFirstAmongVeryManyProblems(t *testing.T) {
	blocking := heldLock("payout")
	blocking.Refused = 5
	locks := append(groupOfLocks("order", mostAssessed), blocking)
	for _, l := range locks {
		l.Findings = []inspect.Finding{{ID: "overdue", Severity: inspect.Medium}}
	}
	got := orderAt(new(View), 0, locks...)
	if !strings.HasPrefix(got, "payout ") {
		t.Errorf("the rows are %s", got)
	}
}

func TestTheOrderHoldsStillWhileWaitersComeAndGo(t *testing.T) {
	v := new(View)
	for second := range 300 {
		b, c := []int{3, 0, 5, 1}[second%4], []int{4, 6, 0}[second%3]
		want := "c b a"
		if second >= 100 {
			b, c = 0, 0
		}
		if second >= 125 && second < 130 { // the locks become quiet suspects one after the other
			continue
		}
		if second >= 130 {
			want = "b c a"
		}
		if got := orderAt(v, second, heldLock("a"), withWaiters("b", b), withWaiters("c", c)); got != want {
			t.Fatalf("after %d s: %s, want %s", second, got, want)
		}
	}
}

func TestLocksWithTwoHoldersKeepTheirOrderAtAHandOver(t *testing.T) {
	v := new(View)
	for second := range 2 {
		locks := []*inspect.Lock{heldLock("a"), heldLock("b")}
		for _, l := range locks {
			l.Findings = []inspect.Finding{{ID: "retaken", Severity: inspect.Medium}}
		}
		locks[second].HeldSince = tuitest.Now
		if got := orderAt(v, second, locks...); got != "a b" || !v.Problem(0) {
			t.Errorf("after %d s: %s", second, got)
		}
	}
}

func TestOnlyASteadyRiseIsGrowth(t *testing.T) {
	for name, c := range map[string]struct {
		held func(second int) int
		want int
	}{
		"a leak":       {func(s int) int { return 3 + 2*s }, 120},
		"a busy group": {func(s int) int { return 1000 + s*37%50 }, 0},
		"a scan's discovery": {func(s int) int {
			if s < 40 {
				return 3
			}
			return 500
		}, 0},
		"a few more": {func(s int) int { return s / 6 }, 0},
	} {
		var a activity
		for second := range 60 {
			a.update(0, c.held(second), c.held(second), tuitest.Now.Add(time.Duration(second)*time.Second))
		}
		if got := perMinute(a.growth()); got != c.want {
			t.Errorf("%s grows by %d a minute, want %d", name, got, c.want)
		}
	}
}

func TestThePanelOffersATraceAndAMuteWhereTheyHelp(t *testing.T) {
	overdue, noTTL := heldLock("overdue"), withWaiters("endless", 0)
	overdue.Findings = []inspect.Finding{{ID: "overdue", Severity: inspect.Medium}}
	noTTL.Flags, noTTL.Expiry = []inspect.Flag{inspect.NoExpiry}, inspect.Expiry{Never: true}
	snap := tuitest.Incident()
	sc := tuitest.ContextOf(&snap, 80, 24)
	sc.CanSample = true
	for l, want := range map[*inspect.Lock]string{
		overdue: "o: trace   I: mute   enter: details", noTTL: "enter: details", heldLock("quiet"): "enter: details",
	} {
		if got := string(panelOf(sc, l).remark); got != want {
			t.Errorf("%s: %q, want %q", l.ID.Key, got, want)
		}
	}
}

func TestSuspectsHaveTheOrderOfWhy(t *testing.T) {
	held := func(key string, ttl time.Duration) *inspect.Lock {
		l := tuitest.PlainLock(key, "h", ttl)
		l.HeldSince = tuitest.Ago(2 * time.Minute)
		return l
	}
	leader, quiet, wanted, stopped := held("a-leader", time.Minute), held("b-quiet", time.Hour), held("c-wanted", time.Hour), held("d-stopped", time.Hour)
	leader.Refused, leader.Renewals, leader.LastRenewal, leader.RenewalPeriod = 99, 3, tuitest.Now, 5*time.Second
	wanted.Refused = 1
	stopped.Renewals, stopped.LastRenewal, stopped.RenewalPeriod = 3, tuitest.Ago(15*time.Second), time.Second
	got := orderAt(new(View), 0, held("0-expires-soon", time.Second), leader, quiet, wanted, stopped)
	if got != "d-stopped c-wanted b-quiet a-leader 0-expires-soon" {
		t.Error(got)
	}
}

func TestADeadLockIsFirstInAListOfAnyKind(t *testing.T) {
	for name, c := range map[string]struct {
		view   View
		key    string
		others int
	}{
		"in a folded group":     {View{}, "order:9999", 40},
		"among very many locks": {View{}, "tariff-import", 3 * mostAssessed},
		"without folding":       {View{Folding: FoldNone}, "tariff-import", 40},
		"with a filter":         {View{Filter: filter.Parse("or")}, "tariff-import", 40},
	} {
		got := strings.Fields(orderAt(&c.view, 0, append(groupOfLocks("order", c.others), oldLock(c.key))...))
		if got[0] != c.key {
			t.Errorf("%s: %s", name, got)
		}
	}
}

func TestTheFirstSuspectsOfAFoldedGroupHaveItsRows(t *testing.T) {
	locks := append(groupOfLocks("order", 20), heldLock("a"))
	for n := 1; n <= 6; n++ {
		locks = append(locks, withWaiters(fmt.Sprint("order:", n), n), oldLock(fmt.Sprint("seat:", n)), oldLock(fmt.Sprint("seat:1", n)))
	}
	got := orderAt(&View{Folding: FoldAll}, 0, locks...)
	if got != "order:6 order:5 order:4 seat:* a order:*" {
		t.Error(got)
	}
}

func TestLocksOnFailedNodesKeepTheirOrder(t *testing.T) {
	for state, answers := range map[inspect.State][]string{
		inspect.Unknown: {"hhuuu", "houuu", "--uuu"},
		inspect.Partial: {"hh---", "h----", "hh---"},
	} {
		v := new(View)
		for second := range 6 {
			s := snapshotAt(second)
			s.Target = tuitest.Fresh(5 - strings.Count(answers[0], "u")).Target
			for n, key := range []string{"a", "b", "c"} {
				turn := (second + n) % 3
				l := tuitest.LockOf(key, answers[turn], state, time.Minute)
				l.Waiters = inspect.Known(turn)
				s.Locks = append(s.Locks, &l)
			}
			show(v, s, 120, 36)
			got := fn.Map(v.IDs, func(id inspect.ID) string { return id.Key })
			if !slices.Equal(got, []string{"a", "b", "c"}) {
				t.Errorf("%s, after %d s: %v", state, second, got)
			}
		}
	}
}

func TestALargeLeakIsCountedInFull(t *testing.T) {
	locks := groupOfLocks("order", 2500)
	for _, l := range locks {
		l.Findings = []inspect.Finding{{ID: "leaked", Severity: inspect.Low}}
	}
	locks[2000].HeldSince = tuitest.Ago(time.Hour)
	first := locks[2499]
	first.Findings = []inspect.Finding{{ID: "leak", Severity: inspect.Medium}}

	v := new(View)
	sc := show(v, snapshotAt(0, locks...), 120, 36)
	sc.CaseOf = v.CaseOf
	panel := strings.Join(v.panel(sc).lines(sc, 120, 12), "\n")
	if !strings.Contains(panel, "2500 locks") || !strings.Contains(panel, locks[2000].ID.Key) {
		t.Errorf("the panel lacks the leak's size or its oldest lock:\n%s", panel)
	}
}

func TestSuspectsAreALowerBoundOnlyIfLocksWereLeftOut(t *testing.T) {
	for problems, want := range map[int]string{mostAssessed: "and 1 more", mostAssessed + 1: "and at least 1 more"} {
		locks := groupOfLocks("order", problems)
		for _, l := range locks {
			l.Findings = []inspect.Finding{{ID: "overdue", Severity: inspect.Medium}}
		}
		locks = append(locks, oldLock("import"), oldLock("report"))
		v := new(View)
		sc := show(v, snapshotAt(0, locks...), 120, 36)
		facts := v.withSuspects(sc, words.Brief{Level: words.LevelClear}).Facts
		if len(facts) != 1 || !strings.HasSuffix(string(facts[0].Text), want) {
			t.Errorf("with %d problems: %+v", problems, facts)
		}
	}
}
