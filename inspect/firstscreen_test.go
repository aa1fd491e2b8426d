package inspect

import (
	"context"
	"fmt"
	"slices"
	"testing"
	"time"

	"dlock/demo/lab"
	"dlock/demo/lab/labtest"
	"dlock/lockcore/node"
)

func hasLocks(s Snapshot) bool { return len(s.Locks) > 0 }

func TestOnlyAReaderOfVeryManyLocksGetsAPreview(t *testing.T) {
	t.Parallel()
	const previewMost = 3000
	for name, c := range map[string]struct {
		nodes, locks            int
		forReader, wantsPreview bool
	}{
		"very many locks":      {nodes: 1, locks: 36_000, forReader: true, wantsPreview: true},
		"very many on Redlock": {nodes: 3, locks: 36_000, forReader: true, wantsPreview: true},
		"fewer on Redlock":     {nodes: 3, locks: 12_000, forReader: true},
		"no reader":            {nodes: 1, locks: 36_000},
	} {
		t.Run(name, func(t *testing.T) {
			// With this interval only a preview can end the first poll's scan early, and no second poll follows.
			f := newField(t, lab.Process, c.nodes, Config{ForReader: c.forReader, Interval: time.Hour})
			labtest.Fill(t, f.lab, c.locks)
			w := f.watch()
			first := w.until("a lock", hasLocks)
			isPreview := len(first.Locks) <= previewMost && !first.Complete && first.Scan.Percent > 0
			if isPreview != c.wantsPreview {
				t.Fatalf("the first snapshot has %d locks; complete: %v; %+v", len(first.Locks), first.Complete, first.Scan)
			}
			whole := first
			if !whole.Complete {
				whole = w.until("all locks", func(s Snapshot) bool { return s.Complete })
			}
			if len(whole.Locks) != c.locks || whole.Scan.Tracking {
				t.Errorf("%d locks; %+v", len(whole.Locks), whole.Scan)
			}
			isUnhealthy := func(l *Lock) bool { return l.Status().Name != StatusHeld }
			if slices.ContainsFunc(first.Locks, isUnhealthy) || slices.ContainsFunc(whole.Locks, isUnhealthy) {
				t.Error("some lock is not simply held")
			}
		})
	}
}

func TestFirstKeysAreShownBeforeAndInAPreview(t *testing.T) {
	t.Parallel()
	const key = "lock:order:77"
	f := newField(t, lab.Process, 1, Config{ForReader: true, FirstKeys: []string{key}, Interval: time.Hour})
	labtest.Fill(t, f.lab, 36_000)
	w := f.watch()
	first := w.until("a lock", hasLocks)
	if len(first.Locks) != 1 {
		t.Errorf("the first snapshot has %d locks", len(first.Locks))
	}
	lock(t, first, key)
	lock(t, w.until("more locks", func(s Snapshot) bool { return len(s.Locks) > 1 }), key)
}

// BenchmarkFirstRow measures how long a Watch for the live view takes to its first lock, and to the whole list.
func BenchmarkFirstRow(b *testing.B) {
	for _, locks := range []int{2000, 100_000} {
		b.Run(fmt.Sprint(locks), func(b *testing.B) {
			l := labtest.Start(b, lab.Config{Nodes: 1, Kind: lab.Process})
			labtest.Fill(b, l, locks)
			nodes, err := node.OpenAll(l.URLs(), node.Options{ReadOnly: true, Timeout: patient})
			if err != nil {
				b.Fatal(err)
			}
			defer node.CloseAll(nodes)
			var total time.Duration
			for b.Loop() {
				total += watchUntilComplete(b.Context(), New(nodes, Config{Discover: true, ForReader: true}))
			}
			b.ReportMetric(total.Seconds()*1000/float64(b.N), "ms/first-row")
		})
	}
}

func watchUntilComplete(ctx context.Context, i *Inspector) (untilFirstLock time.Duration) {
	ctx, stop := context.WithCancel(ctx)
	defer stop()
	began := time.Now()
	_ = i.Watch(ctx, func(s Snapshot) {
		if untilFirstLock == 0 && hasLocks(s) {
			untilFirstLock = time.Since(began)
		}
		if s.Complete {
			stop()
		}
	})
	return untilFirstLock
}
