package lockview

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"dlock/inspect"
	"dlock/ui/tui/internal/screen"
	"dlock/ui/tui/internal/tuitest"
)

func after(seconds int) time.Time { return tuitest.Now.Add(time.Duration(seconds) * time.Second) }

func endedLock(key string, second int) *inspect.Lock {
	l := tuitest.LockOf(key, "f", inspect.Expired, 0)
	l.GoneAt = after(second)
	return &l
}

// snapshotAt returns a snapshot of lock:* on one node, so many seconds after the start.
func snapshotAt(second int, locks ...*inspect.Lock) inspect.Snapshot {
	s := inspect.Snapshot{At: after(second), Locks: locks, Scan: inspect.Progress{Passes: 1, Match: []string{"lock:*"}}, Target: tuitest.Incident().Target}
	s.Target.Nodes, s.Target.Quorum = s.Target.Nodes[:1], 1
	return s
}

func show(v *View, s inspect.Snapshot, w, h int) *screen.Context {
	sc := tuitest.ContextOf(&s, w, h)
	v.Resize(sc.Layout)
	v.SetRows(v.Arrangement(v.WithFreeLocks(s), false).Arrange())
	return sc
}

func tableLines(v *View, sc *screen.Context) []string {
	_, _, lines := v.lines(sc, sc.Layout.Width, sc.Layout.Body())
	return lines
}

func TestAcquisitionsDescribeTheRecentPast(t *testing.T) {
	one := func(int) []*inspect.Lock { return []*inspect.Lock{heldLock("lock:a")} }
	freeAfter := func(last int) func(int) []*inspect.Lock {
		return func(s int) []*inspect.Lock {
			if s < last {
				return one(s)
			}
			return []*inspect.Lock{endedLock("lock:a", last)}
		}
	}
	for name, c := range map[string]struct {
		pattern string
		locks   func(second int) []*inspect.Lock
		ended   func(second int) int
		want    int
	}{
		"a hold every 5 s":     {"lock:a", one, func(s int) int { return s / 5 }, 10},
		"and then a long one":  {"lock:a", one, func(s int) int { return min(s, 55) / 5 }, 0},
		"which has just ended": {"lock:a", freeAfter(95), func(s int) int { return min(s, 55)/5 + s/95 }, 0},
		"a rare job":           {"lock:a", one, func(s int) int { return 500 + s/90 }, 0},
		"a group that drains":  {"lock:a:*", func(s int) []*inspect.Lock { return groupOfLocks("lock:a", 120-s) }, func(s int) int { return s }, 0},
	} {
		v := &View{Folding: FoldAll}
		for second := range 100 {
			s, stats := snapshotAt(second, c.locks(second)...), &inspect.Group{Pattern: c.pattern, Watched: 55 * time.Second}
			stats.Released, stats.Longest, stats.LongestAt = int64(c.ended(second)), time.Hour, after(second)
			s.Groups = inspect.Groups{stats}
			show(v, s, 120, 36)
		}
		if len(v.Rows) != 1 {
			t.Errorf("%s: %d rows", name, len(v.Rows))
			continue
		}
		got := perMinute(v.sorter.folder.groups[c.pattern].activity.acquisitions())
		if got != c.want {
			t.Errorf("%s: %d a minute, want %d", name, got, c.want)
		}
	}
}

func TestALockKeepsItsRowBetweenTwoHolds(t *testing.T) {
	v := &View{Folding: FoldAll}
	for second := range 200 {
		locks, endedAt := append(groupOfLocks("job", 20), heldLock("a"), heldLock("c")), min(second, 59)/30*30+6
		if second < endedAt {
			locks = append(locks, heldLock("b"))
		} else if second < endedAt+10 { // after that, snapshots do not list it
			locks = append(locks, endedLock("b", endedAt))
		}
		want := "a b c job:*"
		if second >= 156 {
			want = "a c job:*"
		}
		if second >= 20 {
			locks, want = append(locks, heldLock("added")), want+" added"
		}
		got := orderAt(v, second, locks...)
		if got != want {
			t.Fatalf("after %d s: %s, want %s", second, got, want)
		}
		for i := 1; i < len(v.Rows); i++ {
			if v.CompareRows(i-1, v, i) >= 0 {
				t.Fatalf("the rows of several deployments would have %d and %d in another order", i-1, i)
			}
		}
	}
}

func TestRowsWithWaitersDoNotMoveBackAndForth(t *testing.T) {
	for name, waiters := range map[string]func(second int) (b, c int){
		"queues that grow in turns": func(s int) (int, int) { return 1 << (min(s+2, 12) / 4 * 2), 2 << (min(s, 12) / 4 * 2) },
		"similar queues":            func(s int) (int, int) { return 4 + s/30%2*2, 5 },
		"waiters every 90 s": func(s int) (int, int) {
			if s%90 < 3 {
				return 1, 2
			}
			return 0, 2
		},
	} {
		v := new(View)
		for second := range 300 {
			b, c := waiters(second)
			if got := orderAt(v, second, heldLock("a"), withWaiters("b", b), withWaiters("c", c)); got != "c b a" {
				t.Errorf("%s, after %d s: %s", name, second, got)
				break
			}
		}
	}
}

func TestAFreeRowDoesNotOutlastAGapInTheSnapshots(t *testing.T) {
	for next, want := range map[int]string{6: "a b", 60: "b", 4: "b"} {
		v := new(View)
		orderAt(v, 5, endedLock("a", 0), heldLock("b"))
		got := orderAt(v, next, heldLock("b"))
		if got != want {
			t.Errorf("at %d s: %s, want %s", next, got, want)
		}
	}
}

func TestShortHoldsOfAGroupShareARow(t *testing.T) {
	for median, shares := range map[time.Duration]bool{0: true, 2 * time.Second: true, time.Minute: false} {
		v := new(View)
		for second := range 30 {
			s := snapshotAt(second, heldLock("lock:a"), heldLock(fmt.Sprint("lock:order:", second)))
			s.Groups = inspect.Groups{{Pattern: "lock:order:*", P50: median, Endings: inspect.Endings{Released: int64(second)}}}
			s.Locks[1].HeldSince = s.At
			show(v, s, 120, 36)
			if second > handful && (len(v.Rows) != 2+len(v.groups) || (v.groupAt(1) != nil) != shares) {
				t.Fatalf("holds of %s, after %d s: %v", median, second, v.IDs)
			}
		}
	}
}

func TestNoNameIsCutForAColumnThatIsMostlyEmpty(t *testing.T) {
	const key, host = "lock:name-that-is-longer-than-the-first", "2001:db8:85a3::8a2e:370:7334"
	traced := heldLock(key)
	traced.Refused, traced.Waiters = 3, inspect.Known(1)
	traced.TraceResult = &inspect.TraceResult{
		Counted: true, Holders: []inspect.TracedClient{{Addr: "[" + host + "]:5000", Certain: true, Token: tuitest.PlainToken}},
	}
	for w := 80; w <= 158; w += 2 {
		v, others := new(View), append(groupOfLocks("lock:job", 20), heldLock("lock:a"), heldLock("lock:b"))
		show(v, snapshotAt(0, others...), w, 36)
		table := strings.Join(tableLines(v, show(v, snapshotAt(1, append(slices.Clip(others), traced)...), w, 36)), "\n")
		isWhole := strings.Contains(table, strings.TrimPrefix(key, "lock:")) && strings.Contains(table, host)
		isNarrow := w < wideTable // a wide table always has WAITERS
		hasSparse := isNarrow && strings.Contains(table, "WAITERS") || strings.Contains(table, "REFUSED")
		if hasSparse && !isWhole || w == 158 && !hasSparse {
			t.Errorf("%d columns:\n%s", w, table)
		}
	}
}

func TestANarrowTableKeepsTheHolderOnceItHadNames(t *testing.T) {
	v, group, named := new(View), groupOfLocks("lock:job", 20), heldLock("lock:a")
	named.Owners[0].Name = "worker-1"
	for second, l := range []*inspect.Lock{named, heldLock("lock:b")} {
		sc := show(v, snapshotAt(second, append(slices.Clip(group), l)...), 80, 24)
		v.Measure()
		tuitest.LineWith(t, tableLines(v, sc), "HOLDER")
	}
}

func TestKeysAreWholeIfAllFit(t *testing.T) {
	for other, want := range map[string]string{"lock:q": " lock:p ", "lock:reports:nightly:eu": " lock:p ", "lock:" + strings.Repeat("long", 20): "  p "} {
		v := new(View)
		tuitest.LineWith(t, tableLines(v, show(v, snapshotAt(0, heldLock("lock:p"), heldLock(other)), 80, 24)), want)
	}
}

func TestAFreeRowCountsFromTheLastTracedHold(t *testing.T) {
	l := endedLock("lock:a", 0)
	l.Traced = &inspect.Traced{Holds: []inspect.TracedHold{{Start: after(24), End: after(25)}}}
	sc := tuitest.ContextOf(new(snapshotAt(27, l)), 80, 24)
	sc.Now = after(27)
	cell := lastHoldText(sc, l, 30)
	if cell != "ended 2s ago" {
		t.Error(cell)
	}
}

func TestANewRowIsAddedBelowTheOthers(t *testing.T) {
	possible := heldLock("a")
	possible.Flags = []inspect.Flag{inspect.Perhaps}
	for name, c := range map[string]struct {
		first, others []*inspect.Lock
		added         string
	}{
		"of a listed group":    {others: []*inspect.Lock{heldLock("job:73"), heldLock("z")}, added: "job:433"},
		"of an unfolded group": {others: groupOfLocks("job", 9), added: "job:1"},
		"a possible lock":      {first: []*inspect.Lock{possible}, others: []*inspect.Lock{heldLock("z")}, added: "a"},
	} {
		v := new(View)
		want := orderAt(new(View), 0, c.others...) + " " + c.added
		orderAt(v, 0, slices.Concat(c.first, c.others)...)
		for second := 1; second < 3; second++ {
			got := orderAt(v, second, append(slices.Clip(c.others), heldLock(c.added))...)
			if got != want {
				t.Errorf("%s: %s, want %s", name, got, want)
			}
		}
	}
}

func releasedBy(key, holder string) *inspect.Lock {
	l := endedLock(key, 0)
	l.Owners = []inspect.Owner{{Name: holder, Token: tuitest.PlainToken}}
	return l
}

func TestABusyLockKeepsItsRowAndNamesItsLastTracedHolder(t *testing.T) {
	v, l := new(View), releasedBy("lock:a", "")
	l.Traced = &inspect.Traced{Holds: []inspect.TracedHold{{Addr: "10.0.0.7:5000", Start: after(298), End: after(299)}}}
	tuitest.LineWith(t, tableLines(v, show(v, snapshotAt(300, l), 120, 36)), "last: 10.0.0.7")
}

func TestALongNameIsStillMarkedAsTheLastHolder(t *testing.T) {
	for w := 60; w <= 120; w += 10 {
		v, l := new(View), releasedBy("job-lock:default:expireReservations", "billing-7d9c6b5f4-93crg")
		tuitest.LineWith(t, tableLines(v, show(v, snapshotAt(1, l), w, 24)), "last: b")
	}
}

func TestAFewQueuesKeepNeitherWaitersNorTheBarBesideACutName(t *testing.T) {
	for key, fits := range map[string]bool{"lock:a": true, "job-lock:default:monthlyStatements:west": false} {
		v, locks := new(View), []*inspect.Lock{heldLock(key), heldLock("lock:b"), heldLock("lock:c")}
		locks[0].Waiters = inspect.Known(0)
		table := strings.Join(tableLines(v, show(v, snapshotAt(1, locks...), 80, 24)), "\n")
		if strings.Contains(table, "WAITERS") != fits || strings.Contains(table, "━") != fits {
			t.Errorf("\n%s", table)
		}
	}
}

func TestAColumnDoesNotComeAndGoWithHalfOfTheLocks(t *testing.T) {
	v := new(View)
	for step, c := range []struct {
		queues  int
		isShown bool
	}{{2, true}, {1, false}, {2, false}, {3, true}, {2, true}} {
		var locks []*inspect.Lock
		for i, key := range []string{"job-lock:default:monthlyStatements:west", "lock:b", "lock:c", "lock:d"} {
			locks = append(locks, heldLock(key))
			if i < c.queues {
				locks[i].Waiters = inspect.Known(0)
			}
		}
		table := strings.Join(tableLines(v, show(v, snapshotAt(20*step, locks...), 80, 24)), "\n")
		if strings.Contains(table, "WAITERS") != c.isShown {
			t.Errorf("step %d:\n%s", step, table)
		}
	}
}

func TestTheColumnsDoNotDependOnHowManyLocksAreFree(t *testing.T) {
	v := new(View)
	var first string
	for step, held := range []int{4, 1, 1, 0, 0, 1, 3, 4} {
		var locks []*inspect.Lock
		for i, key := range []string{"job-lock:monthlyStatements", "lock:b", "lock:c", "lock:d"} {
			l := releasedBy(key, "web-12:4711")
			l.GoneAt = after(20 * step)
			if i < held {
				l = heldLock(key)
				l.Owners[0].Name = "web-12:4711"
				l.Waiters = inspect.Known(0)
			}
			locks = append(locks, l)
		}
		titles := tableLines(v, show(v, snapshotAt(20*step, locks...), 80, 24))[0]
		if step == 0 {
			first = titles
		}
		if titles != first {
			t.Errorf("with %d held:\n%s\nat first:\n%s", held, titles, first)
		}
	}
}

func TestAYoungLockWithoutATTLHasANote(t *testing.T) {
	l := heldLock("lock:a")
	l.Flags = []inspect.Flag{inspect.NoExpiry}
	l.Expiry = inspect.Expiry{Never: true}
	l.Findings = []inspect.Finding{{ID: "no-expiry", Severity: inspect.Low}}
	v := new(View)
	tuitest.LineWith(t, tableLines(v, show(v, snapshotAt(0, l), 80, 24)), "HELD no TTL")
}
