package release

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"dlock/inspect"
	"dlock/inspect/judge"
)

var inView = Conditions{HeldFor: time.Minute, List: true, Watches: true, TakesYoung: true}

// acquired is a lock with a TTL of an hour, whose acquisition was seen so long ago.
func acquired(key, token string, ago time.Duration) *inspect.Lock {
	l := stored{key: key, token: token, expires: start.Add(time.Hour - ago), idle: ago}.read(start)
	l.HeldIsMinimum = false
	return l
}

func TestOnlyTheViewWatchesAYoungHold(t *testing.T) {
	l := acquired("a", unique, time.Second)
	command := Watch{Conditions: Conditions{HeldFor: time.Minute, List: true, Watches: true}}
	if command.Add(l, nil, start, false, true) != Young || !command.Done() {
		t.Errorf("a command watches %q", command.Keys())
	}

	w := Watch{Conditions: inView}
	w.Add(l, nil, start, false, true)
	w.Read([]*inspect.Lock{l}, start.Add(time.Minute-time.Second))
	if w.Done() {
		t.Fatal("its age before the watch has counted")
	}
	w.Read([]*inspect.Lock{l}, start.Add(time.Minute))
	e, _ := w.Evidence("a")
	if e.LeftOut != Selected || e.Youth != KnownYoung {
		t.Errorf("%+v", e)
	}
}

func TestYoungHoldsGetOnlyTheConnectionsThatOldOnesLeave(t *testing.T) {
	const each = 100
	for free, want := range map[int]Reason{1000: Unread, 50: Unread, 20: NoConnection} {
		w := Watch{Conditions: inView}
		for n := range each {
			w.Add(acquired(fmt.Sprint("young", n), constant, time.Second), nil, start, false, true)
			w.Add(acquired(fmt.Sprint("old", n), constant, 5*time.Minute), nil, start, false, true)
		}
		open := 0
		for keys := w.KeysToGuard(); keys != nil; keys = w.KeysToGuard() {
			g, batches := limitedGuard(keys, inspect.Known(free-open), open)
			for _, batch := range batches {
				isOther := func(key string) bool { return strings.HasPrefix(key, "old") != strings.HasPrefix(batch[0], "old") }
				if slices.ContainsFunc(batch, isOther) {
					t.Fatalf("%d are free: %q share a connection", free, batch)
				}
			}
			open += len(batches)
			w.GuardBegan(g, start)
		}
		for n := range each {
			young, old := reasonOf(&w, fmt.Sprint("young", n)), reasonOf(&w, fmt.Sprint("old", n))
			if young != want || old != Unread {
				t.Fatalf("%d are free: a young hold has the reason %d, and an old one %d", free, young, old)
			}
		}
	}
}

func TestAYoungHoldDoesNotKeepTheOthersWaiting(t *testing.T) {
	for after, want := range map[time.Duration]Reason{2 * time.Second: Unread, 40 * time.Second: ChangedInBatch} {
		w := Watch{Conditions: inView}
		w.Add(acquired("a", constant, time.Second), nil, start, false, true)
		g := guardOf(judge.Watching, "a")
		w.GuardBegan(g, start)
		w.Written(g, map[string]inspect.Change{"a": inspect.ChangeInBatch}, start.Add(after))
		if reasonOf(&w, "a") != want {
			t.Errorf("after %v: reason %d", after, reasonOf(&w, "a"))
		}
	}
}
