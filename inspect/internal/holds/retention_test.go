package holds

import (
	"fmt"
	"slices"
	"testing"
	"time"
)

func TestWhichKeysAreDroppedByAge(t *testing.T) {
	later := start.Add(retention + time.Minute)
	for _, tc := range []struct {
		name, key, series string
		others            int
		dropped           bool
	}{
		{"an order", "lock:order:4711", "A 0..1 released", fewKeys, true},
		{"among few keys", "lock:order:4711", "A 0..1 released", fewKeys - 1, false},
		{"released lately", "lock:order:4711", "A 0..61 released", fewKeys, false},
		{"held twice", "lock:order:4711", "A 0..1 released, B 2..3 released", fewKeys, false},
		{"still held", "lock:order:4711", "A 0..", fewKeys, false},
		{"expired", "lock:order:4711", "A 0..1 expired", fewKeys, false},
		{"an hourly job", "lock:report", "A 0..1 released", fewKeys, false},
	} {
		l := newTestLog(t)
		for _, s := range parseSeries(t, tc.series) {
			l.trace.Observe(tc.key, nil, s.Hold, s.Start)
		}
		for i := range tc.others {
			l.trace.Contended(fmt.Sprint("other:", i), Contention{})
		}
		before := l.Group(tc.key)
		reported, kept := slices.Contains(l.DropObsolete(later), tc.key), l.History(tc.key) != nil
		if reported != tc.dropped || kept == tc.dropped {
			t.Errorf("%s: reported as dropped: %t, kept: %t", tc.name, reported, kept)
		}
		if before != nil && l.Group(tc.key).Holds() != before.Holds() {
			t.Errorf("%s: the group has lost holds", tc.name)
		}
	}
}

func TestATableIsSearchedOnceAMinute(t *testing.T) {
	var s Sweeper
	var due []int
	for second := 0; second <= 150; second += 30 {
		if s.Due(fewKeys+1, start.Add(time.Duration(second)*time.Second)) {
			due = append(due, second)
		}
	}
	if !slices.Equal(due, []int{0, 60, 120}) {
		t.Errorf("due after %v seconds", due)
	}
}

func TestAKeyThatAnOperatorReleasedIsNotDroppedByAge(t *testing.T) {
	l := newTestLog(t)
	for n := range fewKeys + 1 {
		l.trace.Observe(fmt.Sprint("lock:order:", n), nil, parseHold(t, "A 0..1 released"), second(1))
	}
	l.Force("lock:order:7", "A", second(1))
	l.DropObsolete(start.Add(2 * retention))
	if !slices.Equal(l.Keys(), []string{"lock:order:7"}) {
		t.Errorf("kept %q", l.Keys())
	}
}
