package release

import (
	"testing"
	"time"

	"dlock/inspect"
	"dlock/inspect/judge"
	"dlock/inspect/timeorder"
)

func TestASleepDoesNotCountTowardsAWatch(t *testing.T) {
	const sleep = 10 * time.Minute
	asleep := start.Add(time.Second)
	awake := asleep.Add(sleep)
	slept := func(from, to time.Time) time.Duration {
		began := timeorder.Later(from, asleep)
		return max(0, min(awake.Sub(began), to.Sub(began)))
	}
	withTTL := stored{key: "a", token: unique, expires: start.Add(time.Hour)}
	withoutTTL := stored{key: "a", token: constant}

	for name, c := range map[string]struct {
		lock  stored
		begin func(*Watch, *inspect.Lock)
	}{
		"its age": {withTTL, func(w *Watch, l *inspect.Lock) { w.Add(l, nil, start, false, true) }},
		"its age under a guard": {withoutTTL, func(w *Watch, l *inspect.Lock) {
			w.Add(l, nil, start, false, true)
			w.GuardBegan(guardOf(judge.Watching, "a"), start)
		}},
		"a renewal of an old hold": {withTTL, func(w *Watch, _ *inspect.Lock) {
			w.Add(grantedAnHourAgo(unique), nil, start, false, true)
		}},
		"signs of its owner": {withTTL, func(w *Watch, l *inspect.Lock) { w.AddOwned(l, unique, nil, start) }},
	} {
		w := &Watch{Conditions: byAge, slept: slept}
		c.begin(w, c.lock.read(start))
		end := w.End().Add(sleep)

		w.Read(nil, awake) // the network is not back yet
		w.Read([]*inspect.Lock{c.lock.read(awake)}, awake)
		if w.Done() || !w.End().Equal(end) {
			t.Errorf("%s: after the sleep, the watch ends at %v, want %v", name, w.End(), end)
		}

		w.Read([]*inspect.Lock{c.lock.read(end)}, end)
		e, _ := w.Evidence("a")
		if !w.Done() || e.LeftOut != Selected {
			t.Errorf("%s: done %t, reason %d", name, w.Done(), e.LeftOut)
		}
		if e.Lock != nil && end.Sub(e.Lock.HeldSince) != byAge.HeldFor {
			t.Errorf("%s: the proven age is %v", name, end.Sub(e.Lock.HeldSince))
		}
	}
}
