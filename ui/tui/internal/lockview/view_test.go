package lockview

import (
	"strings"
	"testing"
	"time"

	"pgregory.net/rapid"

	"dlock/inspect"
	"dlock/ui/internal/text"
	"dlock/ui/tui/internal/filter"
	"dlock/ui/tui/internal/tuitest"
)

func TestShortenedTokenIsNotCutInASecondPlace(t *testing.T) {
	k, l := tuitest.PlainStyles(), tuitest.PlainLock("lock:a", "h", time.Minute)
	for w := 1; w < 20; w++ {
		for _, got := range []text.Safe{fitOwners(k, l, w), k.TruncateMiddle("was 7613…e9fb", w)} {
			if strings.Count(string(got), "…") > 1 || text.Width(got) > w {
				t.Errorf("in %d cells: %q", w, got)
			}
		}
		if got := fitOwners(k, l, w); w >= 9 && !strings.HasSuffix(string(got), "7613…e9fb") {
			t.Errorf("in %d cells: %q", w, got)
		}
	}
}

func TestPanelCountsVeryManyHolders(t *testing.T) {
	l, snap := tuitest.CrowdedLock(), tuitest.Incident()
	snap.Locks = tuitest.Refs(l)
	sc := tuitest.ContextOf(&snap, 120, 36)
	tuitest.LineWith(t, panelOf(sc, &l).boxed(sc, sc.Layout.Width, sc.Layout.Below), "holders   worker-0 and 2999 more")
}

// Holders share a cell fairly, and the cell never understates their number.
func TestOwnersInACell(t *testing.T) {
	k := tuitest.PlainStyles()
	lock := func(state inspect.State, names ...string) *inspect.Lock {
		l := &inspect.Lock{State: state}
		for _, n := range names {
			l.Owners = append(l.Owners, inspect.Owner{Token: n, Name: n, Votes: []string{"n1"}, Holds: state == inspect.Held})
		}
		return l
	}
	for _, c := range []struct {
		l    *inspect.Lock
		w    int
		want string
	}{
		{lock(inspect.Split, "worker-7f9c:4411", "api-2"), 30, "worker-7f9c:4411 + api-2"},
		{lock(inspect.Split, "worker-7f9c:4411", "api-2"), 20, "worker-7f9c + api-2"},
		{lock(inspect.Split, "worker-7f9c:4411", "worker-0b13:1", "c"), 20, "worker-7f9c +2"},
		{lock(inspect.Split, "worker-a", "worker-b", "worker-c"), 25, "worker-a + worker-b +1"},
		{lock(inspect.Split, "checkout-a", "invoices-b", "c"), 20, "checko… + invoic… +1"},
		{lock(inspect.Split, "worker-7f9c:4411", "worker-0b13:1"), 12, "worker-7… +1"},
		{lock(inspect.Held, "reader-a", "reader-b", "reader-c"), 20, "reader-a +2"},
		{lock(inspect.Held, "reader-a", "reader-b", "reader-c"), 23, "reader-a + reader-b +1"},
		{lock(inspect.Held, "a"), 5, "a"},
	} {
		if got := string(fitOwners(k, c.l, c.w)); got != c.want {
			t.Errorf("in %d cells %q, want %q", c.w, got, c.want)
		}
	}
}

func TestOwnersFitTheirCell(t *testing.T) {
	k := tuitest.PlainStyles()
	rapid.Check(t, func(rt *rapid.T) {
		l := &inspect.Lock{State: rapid.SampledFrom([]inspect.State{inspect.Held, inspect.Split, inspect.Unknown}).Draw(rt, "state")}
		for range rapid.IntRange(2, 12).Draw(rt, "owners") {
			l.Owners = append(l.Owners, inspect.Owner{
				Token: tuitest.Hostile().Draw(rt, "token"), Name: tuitest.Hostile().Draw(rt, "name"), Votes: []string{"n1"}, Holds: l.State == inspect.Held,
			})
		}
		w := rapid.IntRange(12, 80).Draw(rt, "w")
		if got := fitOwners(k, l, w); text.Width(got) > w {
			rt.Fatalf("%q has %d cells of %d", got, text.Width(got), w)
		}
	})
}

// The panel gives no advice without the reason for it.
func TestPanelHasNoAdviceWithoutItsReason(t *testing.T) {
	for _, severity := range []inspect.Severity{inspect.Medium, inspect.Low} {
		for _, size := range [][2]int{{120, 36}, {100, 30}, {80, 24}, {60, 16}} {
			l := tuitest.LockOf("k", "hhh", inspect.Held, 9*time.Second)
			l.Findings = []inspect.Finding{
				{
					ID: "waiters", Severity: severity, Text: "40 clients wait.",
					Advice: "Check that its holder is making progress; if it always takes this long, the work under the lock is more than it can bear.",
				},
			}
			snap := tuitest.Incident()
			snap.Locks = []*inspect.Lock{&l}
			sc := tuitest.ContextOf(&snap, size[0], size[1])
			message := strings.Join(strings.Fields(strings.Join(panelOf(sc, &l).lines(sc, size[0], sc.Layout.Below), " ")), " ")
			if strings.Contains(message, "Check that its holder") && !strings.Contains(message, "40 clients wait") {
				t.Errorf("%s, %dx%d: %s", severity, size[0], size[1], message)
			}
			if severity == inspect.Medium && size[1] > 16 && !strings.Contains(message, "40 clients wait") {
				t.Errorf("%dx%d: a trouble is not told: %s", size[0], size[1], message)
			}
		}
	}
}

func TestTombstonesStandLast(t *testing.T) {
	locks := tuitest.Refs(tuitest.LockOf("lock:a", "fffff", inspect.Expired, 0), tuitest.HeldLock())
	for by := range NumOrders {
		for _, reverse := range []bool{false, true} {
			if rows := sortedRows(locks, filter.Filter{}, by, reverse); rows[1] != 0 {
				t.Errorf("by %s, reversed %v: what is gone stands first", orderLabels[by], reverse)
			}
		}
	}
}
