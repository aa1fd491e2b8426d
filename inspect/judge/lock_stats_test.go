package judge

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"dlock/inspect/internal/holds"

	"pgregory.net/rapid"
)

// The histories of single locks take no more room than they may, those that
// changed last are there, and what was handed out does not change.
func TestPast(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		most := rapid.IntRange(10, 200).Draw(t, "most")
		p := newLockHistories(most)
		last := map[string]int{}
		var views, copies [][]Event
		n := rapid.IntRange(1, 300).Draw(t, "n")
		for i := range n {
			key := fmt.Sprint(rapid.IntRange(0, 30).Draw(t, "key"))
			p.add(Event{Key: key, At: time.Unix(int64(i), 0)})
			last[key] = i
			view := p.of(key).ring.view()
			if len(view) == 0 || len(view) > maxEventsPerLock || !view[len(view)-1].At.Equal(time.Unix(int64(i), 0)) {
				t.Fatalf("%v", view)
			}
			views, copies = append(views, view), append(copies, slices.Clone(view))
		}
		events, stories := 0, 0
		oldestKept := n
		for key, at := range last {
			if one := p.of(key); one != nil {
				events += len(one.ring.events)
				stories++
				oldestKept = min(oldestKept, at)
			}
		}
		if p.events != events+lockHistoryCost*stories || p.events > most && stories > 1 {
			t.Fatalf("counts %d, has %d events of %d locks, may have %d", p.events, events, stories, most)
		}
		for key, at := range last {
			if p.of(key) == nil && at > oldestKept {
				t.Fatalf("%s was dropped before one that changed earlier", key)
			}
		}
		for i := range views {
			if !slices.Equal(views[i], copies[i]) {
				t.Fatal("a view changed after it was handed out")
			}
		}
	})
}

// Holds that were seen whole make the statistics, others do not.
func TestStats(t *testing.T) {
	a, b := has("aaaa", time.Minute), has("bbbb", time.Minute)
	s := newStage(t, 3, Rules{})
	s.step(all(3, a)...) // was there before
	s.step(all(3, free)...)
	for _, d := range []time.Duration{2 * time.Second, 4 * time.Second} {
		s.step(all(3, a)...)
		s.step(all(3, has("aaaa", 59*time.Second))...)
		s.after(d-time.Second, all(3, free)...)
	}
	s.step(all(3, a)...)
	s.step(all(3, has("aaaa", 59*time.Second))...)
	l, _ := s.after(2*time.Second, all(3, b)...) // handed over
	if l.Stats.Holds != 3 || l.Stats.Total != 9*time.Second || l.Stats.Longest != 4*time.Second {
		t.Errorf("%+v", l.Stats)
	}
	if mean, ok := l.Stats.MeanHold(); !ok || mean != 3*time.Second {
		t.Errorf("%v", mean)
	}
	if _, ok := l.Stats.MeanWait(); ok {
		t.Error("a wait that nothing tells of")
	}
	want := []EventKind{Released, Taken, Released, Taken, Released, Taken, HandedOver}
	l, _ = s.step(all(3, b)...)
	if !slices.Equal(kinds(l.History, "lock:x"), want) {
		t.Errorf("%v, want %v", kinds(l.History, "lock:x"), want)
	}
	var held []time.Duration
	for _, e := range l.History {
		if e.Held.Known {
			held = append(held, e.Held.Value)
		}
	}
	if !slices.Equal(held, []time.Duration{2 * time.Second, 4 * time.Second, 3 * time.Second}) {
		t.Errorf("the events tell of holds of %v", held)
	}
}

func TestRing(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		r := ring{size: rapid.IntRange(1, 7).Draw(t, "size")}
		var views [][]Event
		var copies [][]Event
		n := rapid.IntRange(0, 60).Draw(t, "n")
		for i := range n {
			r.add(Event{At: time.Unix(int64(i), 0)})
			view := r.view()
			if len(view) != min(i+1, r.size) || !view[len(view)-1].At.Equal(time.Unix(int64(i), 0)) {
				t.Fatalf("after %d: %v", i+1, view)
			}
			views = append(views, view)
			copies = append(copies, append([]Event(nil), view...))
		}
		for i, view := range views {
			for j := range view {
				if view[j] != copies[i][j] {
					t.Fatal("a view changed after it was handed out")
				}
			}
		}
	})
}

func TestTheEventsOfAnOrderAreDroppedWithItsHold(t *testing.T) {
	h, began := NewHistory(usual(Rules{}, 1)), time.Now()
	step := func(at time.Time, events ...Event) {
		h.Begin(at, time.Second)
		for _, e := range events {
			h.Add(e)
		}
		h.End()
	}
	for i := range 2000 {
		key := fmt.Sprint("lock:order:", i)
		h.Holds.Polled(key, holds.Hold{Start: began, End: began, Ending: holds.Released}, began, time.Second)
		step(began, Event{At: began, Kind: Taken, Key: key}, Event{At: began, Kind: Released, Key: key})
	}
	step(began.Add(5*time.Minute), Event{At: began.Add(5 * time.Minute), Kind: Taken, Key: "lock:order:7"})
	if n := len(h.locks.byKey); n != 2000 {
		t.Errorf("%d locks are left after five minutes", n)
	}
	step(began.Add(11 * time.Minute))
	if n := len(h.locks.byKey); n != 1 || h.locks.of("lock:order:7") == nil {
		t.Errorf("%d locks are left, want only the one that is held again", n)
	}
}
