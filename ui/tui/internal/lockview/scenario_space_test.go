package lockview

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"dlock/inspect"
	"dlock/ui/internal/draw"
	"dlock/ui/tui/internal/screen"
	"dlock/ui/tui/internal/tuitest"
)

func TestAGroupOfThreeLocksIsNotFolded(t *testing.T) {
	v := new(View)
	v.SetHeight(3)
	for second := range 12 {
		var locks []*inspect.Lock
		for name := range strings.FieldsSeq("a b c d e") {
			for n := range 3 {
				locks = append(locks, heldLock(fmt.Sprint(name, ":", 1000+3*second+n)))
			}
		}
		got := orderAt(v, second, locks...)
		if strings.Contains(got, "*") {
			t.Fatal(got)
		}
	}
}

func TestNamesThatAreUsedOnceDoNotFillTheList(t *testing.T) {
	locks := []*inspect.Lock{endedLock("recurring", 0), heldLock("z")}
	locks[0].Stats = &inspect.Stats{Holds: 2}
	for i := range mostFreeRows + 5 {
		locks = append(locks, endedLock(fmt.Sprintf("%c:%c", 'k'+i/6, 'k'+i%6), 1+i))
	}
	got := strings.Fields(orderAt(new(View), 40, locks...))
	if len(got) != mostFreeRows+1 || !slices.Contains(got, "recurring") || slices.Contains(got, "k:k") {
		t.Error(got)
	}
}

func TestAGroupWithoutLocksKeepsItsPlace(t *testing.T) {
	v := &View{Folding: FoldAll}
	v.SetHeight(2)
	orderAt(v, 0, slices.Concat(groupOfLocks("a", 20), groupOfLocks("b", 20), groupOfLocks("c", 20))...)
	got := orderAt(v, 1, slices.Concat(groupOfLocks("b", 20), groupOfLocks("c", 20))...)
	if got != "a:* b:* c:*" {
		t.Error(got)
	}
}

func TestHolderTTLVotesAndAgeOutlastTheColumnsOfGroups(t *testing.T) {
	named := tuitest.PlainLock("lock:invoices", "hhh", time.Minute)
	named.Owners[0].Name, named.Waiters = "billing-3", inspect.Known(1)
	s := snapshotAt(0, append(groupOfLocks("lock:order", 60), named)...)
	s.Target.Nodes = tuitest.Incident().Target.Nodes[:3]
	s.Target.Quorum = 2
	for w := 80; w <= 200; w += 10 {
		v := &View{Folding: FoldAll}
		lines := tableLines(v, show(v, s, w, 24))
		for _, title := range []string{"HOLDER", "TTL", "AGE", "WAITERS"} {
			tuitest.LineWith(t, lines[:1], title)
		}
		tuitest.LineWith(t, []string{strings.ReplaceAll(lines[1], "  ", "")}, "●●●")
		tuitest.LineWith(t, lines[1:2], "━━")
		tuitest.LineWith(t, lines[2:], "60 locks")
	}
}

func TestLanesFillTheFreeLinesAndHoldStill(t *testing.T) {
	v, at := new(View), -1
	for second, n := range []int{6, 4, 5, 6} {
		s := snapshotAt(second, append(groupOfLocks("lock:job", n+3), heldLock("lock:leader"))...)
		s.Target = tuitest.Incident().Target
		lines := v.Render(show(v, s, 120, 36))
		axis := slices.Index(lines, tuitest.LineWith(t, lines, "─ Holds "))
		if second > 0 && axis != at {
			t.Errorf("the axis moved from line %d:\n%s", at, strings.Join(lines, "\n"))
		}
		at = axis
		for i, label := range []string{"lock:leader", "lock:job:*", "nodes"} {
			tuitest.LineWith(t, lines[axis+1+i:][:1], label)
		}
	}
}

func TestTheLanesFitAnyScreen(t *testing.T) {
	for h := screen.MinHeight; h <= 70; h++ {
		for _, w := range []int{screen.MinWidth, 100, 200} {
			v, s := new(View), tuitest.Incident()
			sc := show(v, s, w, h)
			lines := v.Render(sc)
			if len(lines) != sc.Layout.Body() {
				t.Fatalf("%dx%d: %d lines:\n%s", w, h, len(lines), strings.Join(lines, "\n"))
			}
			section := v.laneSection(sc, v.innerWidth(sc))
			if section.height() > max(0, tableHeight(sc.Layout)-len(v.Rows)) {
				t.Fatalf("%dx%d: the lanes need %d lines:\n%s", w, h, section.height(), strings.Join(lines, "\n"))
			}
		}
	}
}

func TestAHolderHasOneColourInItsRowAndItsLane(t *testing.T) {
	var locks []*inspect.Lock
	for _, name := range []string{"api-1", "billing-1", "cron-1"} {
		l := heldLock("lock:" + name[:3])
		l.Owners[0].Name = name
		locks = append(locks, l)
	}
	v := new(View)
	sc := show(v, snapshotAt(0, locks...), 120, 36)
	sc.Kit, _ = draw.NewKit("", draw.Depth256, false)
	sc.Holders = new(screen.HolderColours)
	view := strings.Join(v.Render(sc), "\n")
	for i, l := range locks {
		st, _ := sc.Series(i)
		open, _, _ := strings.Cut(draw.NewLine(1).Add(st, "x").String(), "x")
		if !strings.Contains(view, open+l.Owners[0].Name) || !strings.Contains(view, open+"━") {
			t.Errorf("%s lacks colour %d:\n%s", l.Owners[0].Name, i, view)
		}
	}
}

func TestAWorseStatusNeverHasAWeakerBadge(t *testing.T) {
	k := new(screen.Styles)
	k.Kit, _ = draw.NewKit("", draw.Depth256, false)
	strengths, last := []draw.Style{k.Alarm, k.Warn, k.Minor}, 0
	for _, s := range slices.DeleteFunc(inspect.Statuses(), func(s inspect.Status) bool { return !s.Problem() }) {
		st, _ := k.Badge(s)
		now := slices.Index(strengths, st)
		if now < last {
			t.Errorf("%s has strength %d after %d", s, now, last)
		}
		last = now
	}
}

func TestAKeyIsTheLastThingToShrink(t *testing.T) {
	l := tuitest.PlainLock("lock:inventory:sku:55-0192", "hhhhh", time.Minute)
	l.Owners[0].Name = "checkout-worker-10"
	l.Waiters = inspect.Known(2)
	l.Refused = 4
	l.TraceResult = &inspect.TraceResult{Holders: []inspect.TracedClient{{Addr: "127.0.0.1:50000", Certain: true}}}
	s := snapshotAt(0, l)
	s.Target = tuitest.Fresh(5).Target
	for w := 80; w <= 200; w++ {
		v := new(View)
		tuitest.LineWith(t, tableLines(v, show(v, s, w, 36)), "inventory:sku:55-0192")
	}
}

func TestTheRoomForALongAddressIsNotTakenFromAKey(t *testing.T) {
	l := tuitest.PlainLock("lock:inventory:sku:55-0192", "hhhhh", time.Minute)
	s := snapshotAt(0, l)
	s.Target = tuitest.Fresh(5).Target
	for w := 80; w <= 120; w++ {
		v := new(View)
		sc := show(v, s, w, 24)
		v.seen.address = len("127.0.0.1:43716")
		tuitest.LineWith(t, tableLines(v, sc), "inventory:sku:55-0192")
	}
}
