package release

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"
	"time"

	"dlock/inspect"
	"dlock/inspect/judge"
)

// limitedGuard divides keys as the inspector does, if so many connections are free and open.
func limitedGuard(keys []string, free inspect.Maybe[int], open int) (g *inspect.Guard, batches [][]string) {
	count := inspect.Guard{FreeConnections: free}
	room := min(inspect.MaxGuarded, count.ConnectionLimit(open)-open)
	if room <= 0 {
		return guardOf(judge.WatchNoConnection, keys...), nil
	}
	g = guardOf(judge.Watching, keys...)
	g.FreeConnections = free
	batches = slices.Collect(slices.Chunk(keys, max(1, (len(keys)+room-1)/room)))
	if len(keys) > room {
		g.Sharing = make(map[string]int)
		for _, batch := range batches {
			for _, key := range batch {
				g.Sharing[key] = len(batch)
			}
		}
	}
	return g, batches
}

// watchAmongBusy watches constant values, of which the busy ones are written every so many seconds. It returns
// the finished watch, and the most connections that were open. free is how many the server has left, or 0 if it does not tell.
func watchAmongBusy(keys []string, busy map[string]int, free int) (w *Watch, peak int) {
	type connection struct {
		guard *inspect.Guard
		keys  []string
	}
	var open []connection
	var locks []*inspect.Lock
	var guards []*inspect.Guard
	w = &Watch{Conditions: byAge}
	for _, key := range keys {
		locks = append(locks, stored{key: key, token: constant}.read(start))
		w.Add(locks[len(locks)-1], nil, start, false, true)
	}
	for second := 0; !w.Done(); second++ {
		now, changes := start.Add(time.Duration(second)*time.Second), make(map[*inspect.Guard]map[string]inspect.Change)
		if !now.Before(w.End()) {
			w.Read(locks, now)
		}
		for _, g := range guards {
			changes[g] = make(map[string]inspect.Change)
		}
		open = slices.DeleteFunc(open, func(c connection) bool {
			if !slices.ContainsFunc(c.keys, func(key string) bool { return busy[key] > 0 && second%busy[key] == 0 }) {
				return false
			}
			for _, key := range c.keys {
				changes[c.guard][key] = inspect.ChangeInBatch
				if c.guard.Sharing == nil {
					changes[c.guard][key] = inspect.ChangeWritten
				}
			}
			return true
		})
		for _, g := range guards {
			w.Written(g, changes[g], now)
		}
		for next := w.KeysToGuard(); next != nil; next = w.KeysToGuard() {
			g, batches := limitedGuard(next, inspect.Maybe[int]{Value: free - len(open), Known: free > 0}, len(open))
			for _, batch := range batches {
				open = append(open, connection{g, batch})
			}
			guards, peak = append(guards, g), max(peak, len(open))
			w.GuardBegan(g, now)
		}
	}
	return w, peak
}

func TestBusyLocksDoNotKeepTheirNeighbours(t *testing.T) {
	for _, c := range []struct{ locks, busy, passes, free, limit int }{
		{220, 20, 2, 0, inspect.MaxGuardConnections}, {40, 30, 1, 0, inspect.MaxGuardConnections}, {400, 80, 4, 10_000, inspect.MaxGuardConnections},
		{220, 20, 6, 80, 40}, {220, 20, 12, 32, inspect.MaxGuarded}, {30, 3, 4, 12, 6},
	} {
		for seed := range uint64(3) {
			r, busy := rand.New(rand.NewPCG(seed, 1)), make(map[string]int)
			var keys []string
			for n, rank := range r.Perm(c.locks) {
				keys = append(keys, fmt.Sprint("lock:", n))
				if rank < c.busy {
					busy[keys[n]] = 1 + r.IntN(7)
				}
			}
			proven := 0
			for range c.passes {
				w, peak := watchAmongBusy(keys, busy, c.free)
				if peak > c.limit || slices.ContainsFunc(w.Keys(), func(key string) bool { return busy[key] > 0 }) {
					t.Fatalf("%+v: %d connections have selected %q", c, peak, w.Keys())
				}
				proven += len(w.Keys())
				keys = slices.DeleteFunc(keys, func(key string) bool { return !reasonOf(w, key).WatchCanSettle() })
			}
			if proven != c.locks-c.busy {
				t.Errorf("%+v, seed %d: %d are proven", c, seed, proven)
			}
		}
	}
}

func TestALostConnectionCostsAHoldItsAge(t *testing.T) {
	lost, at := map[string]inspect.Change{"a": inspect.ChangeUnknown}, start.Add(30*time.Second)
	for _, token := range []string{unique, constant} {
		w, l := Watch{Conditions: byAge}, stored{key: "a", token: token}.read(start)
		w.Add(l, nil, start, false, true)
		g := guardOf(judge.Watching, "a")
		w.GuardBegan(g, start)
		w.Written(g, lost, at)
		for n := 1; w.KeysToGuard() != nil; n++ {
			g = guardOf(judge.Watching, "a")
			w.GuardBegan(g, at)
			if !w.End().Equal(at.Add(time.Minute)) || n > maxRestarts {
				t.Fatalf("%s: guard %d is watched until %v", token, n, w.End())
			}
			w.Written(g, lost, at)
		}
		w.Read([]*inspect.Lock{l}, at.Add(time.Minute))
		if reasonOf(&w, "a") != GuardLost {
			t.Errorf("%s: reason %d", token, reasonOf(&w, "a"))
		}
	}
}

func TestJobsThatEndDoNotUseUpTheRestartsOfADeadLock(t *testing.T) {
	const jobs = 3 * maxRestarts
	w := Watch{Conditions: byAge}
	dead := stored{key: "dead", token: unique}.read(start)
	w.Add(dead, nil, start, false, true)
	for n := range jobs {
		w.Add(stored{key: fmt.Sprint(n), token: unique}.read(start), nil, start, false, true)
	}
	w.GuardBegan(nil, start) // it only counts the connections

	at := start
	for n := range jobs {
		changes := make(map[string]inspect.Change)
		for _, key := range w.KeysToGuard() {
			changes[key] = inspect.ChangeInBatch
		}
		g := guardOf(judge.Watching, w.KeysToGuard()...)
		w.GuardBegan(g, at)
		at = at.Add(time.Second)
		w.Read([]*inspect.Lock{stored{key: fmt.Sprint(n), token: otherUnique}.read(at)}, at)
		w.Written(g, changes, at)
	}
	w.GuardBegan(guardOf(judge.Watching, "dead"), at)
	end := at.Add(time.Minute)
	if !w.End().Equal(end) {
		t.Fatalf("it is watched until %v, and has the reason %d", w.End(), reasonOf(&w, "dead"))
	}
	w.Read([]*inspect.Lock{dead}, end)
	if reasonOf(&w, "dead") != Selected {
		t.Errorf("reason %d", reasonOf(&w, "dead"))
	}
}

func TestAUniqueTokenGoesWithoutAGuardOnlyIfTheServerHasNone(t *testing.T) {
	for name, c := range map[string]struct {
		guards []judge.WatchState // each is lost, except the last
		want   Reason
	}{
		"WATCH is denied":          {[]judge.WatchState{judge.WatchRejected}, Selected},
		"the first fails":          {[]judge.WatchState{judge.WatchFailed}, GuardLost},
		"the server is full":       {[]judge.WatchState{judge.WatchNoConnection}, NoConnection},
		"a restart":                {[]judge.WatchState{judge.Watching, judge.WatchFailed}, GuardLost},
		"a restart behind a proxy": {[]judge.WatchState{judge.Watching, judge.WatchRejected}, GuardLost},
		"a new connection":         {[]judge.WatchState{judge.Watching, judge.Watching}, Selected},
	} {
		w, l := Watch{Conditions: byAge}, stored{key: "a", token: unique}.read(start)
		w.Add(l, nil, start, false, true)
		var g *inspect.Guard
		for _, state := range c.guards {
			if g != nil {
				w.Written(g, map[string]inspect.Change{"a": inspect.ChangeUnknown}, start)
			}
			g = guardOf(state, "a")
			w.GuardBegan(g, start)
		}
		w.Read([]*inspect.Lock{l}, start.Add(time.Minute))
		if reasonOf(&w, "a") != c.want {
			t.Errorf("%s: reason %d", name, reasonOf(&w, "a"))
		}
	}
}

func TestAQuorumOfGuardsIsEnoughForAUniqueToken(t *testing.T) {
	for watching, want := range map[int]Reason{1: GuardLost, 2: Selected} {
		l := stored{key: "a", token: unique}.read(start)
		l.Votes = inspect.Votes{Need: 2, Of: 3}
		g := guardOf(judge.Watching, "a")
		for n, node := range []string{"n2", "n3"} {
			other := l.Copies[0]
			other.Node = node
			l.Copies = append(l.Copies, other)
			if n+1 < watching {
				g.States[judge.NodeKey{Node: node, Key: "a"}] = judge.Watching
			}
		}
		w := Watch{Conditions: byAge}
		w.Add(l, nil, start, false, true)
		w.GuardBegan(g, start)
		w.Read([]*inspect.Lock{l}, start.Add(time.Minute))
		if reasonOf(&w, "a") != want {
			t.Errorf("%d nodes watch: reason %d", watching, reasonOf(&w, "a"))
		}
	}
}

// Until then a worker with one UUID could have acquired the lock again, unseen.
func TestTheAgeOfALockWithoutATTLCountsFromItsFirstGuard(t *testing.T) {
	afterPrompt := start.Add(time.Hour)
	for _, token := range []string{unique, constant} {
		w := Watch{Conditions: byAge}
		w.Add(stored{key: "a", token: token}.read(start), nil, start, false, true)
		w.GuardBegan(guardOf(judge.Watching, "a"), afterPrompt)
		if !w.End().Equal(afterPrompt.Add(time.Minute)) {
			t.Errorf("%s is watched until %v", token, w.End())
		}
	}
}

// addYoung adds locks without a TTL that seem to be half a minute old.
func addYoung(w *Watch, token string, locks int) {
	for n := range locks {
		l := stored{key: fmt.Sprint(token, n), token: token}.read(start)
		l.EstimatedSince = start.Add(-30 * time.Second)
		w.Add(l, nil, start, false, true)
	}
}

func TestASleepDoesNotTurnTheCountOfConnectionsIntoAGuard(t *testing.T) {
	w := Watch{Conditions: byAge, slept: func(from, to time.Time) time.Duration { return to.Sub(from) }}
	addYoung(&w, unique, 20)
	w.GuardBegan(guardOf(judge.Watching, w.KeysToGuard()...), start.Add(time.Hour))
	if len(w.KeysToGuard()) == 0 {
		t.Error("the holds get no guard")
	}
}

func TestTheConnectionsOfYoungHoldsCostNoOtherItsGuard(t *testing.T) {
	w := Watch{Conditions: byAge}
	addYoung(&w, constant, maxAlone+32)
	addYoung(&w, unique, 32)
	var last *inspect.Guard
	for keys := w.KeysToGuard(); keys != nil; keys = w.KeysToGuard() {
		last = guardOf(judge.Watching, keys...)
		w.GuardBegan(last, start)
	}
	ended, neighbour := unique+"0", unique+"1"
	w.Read([]*inspect.Lock{stored{key: ended}.read(start)}, start)
	w.Written(last, map[string]inspect.Change{ended: inspect.ChangeInBatch, neighbour: inspect.ChangeInBatch}, start)
	if !slices.Equal(w.KeysToGuard(), []string{neighbour}) {
		t.Errorf("the next guard is for %q", w.KeysToGuard())
	}
}

func TestConstantValuesAreGuardedApartFromUniqueTokens(t *testing.T) {
	w := Watch{Conditions: byAge}
	for _, token := range []string{unique, constant} {
		w.Add(stored{key: token, token: token}.read(start), nil, start, false, true)
	}
	for _, want := range []string{constant, unique} {
		if !slices.Equal(w.KeysToGuard(), []string{want}) {
			t.Fatalf("%q instead of %s", w.KeysToGuard(), want)
		}
		w.GuardBegan(guardOf(judge.Watching, want), start)
	}
}

func TestHoldsThatLookYoungGetConnectionsOfTheirOwn(t *testing.T) {
	const old, young = 100, 60
	for name, c := range map[string]struct {
		count *inspect.Guard
		alone int
	}{
		"an unknown limit":     {&inspect.Guard{}, maxAlone},
		"half of the free":     {&inspect.Guard{FreeConnections: inspect.Known(80)}, 40 - inspect.MaxGuarded},
		"a nearly full server": {&inspect.Guard{FreeConnections: inspect.Known(20)}, 0},
		"a tunnel":             {&inspect.Guard{MaxConnections: 4}, 0},
	} {
		w := Watch{Conditions: byAge}
		var want, alone []string
		for n := range old + young {
			l := stored{key: fmt.Sprint(n), token: constant, expires: start.Add(time.Hour + time.Duration(n)*time.Second)}.read(start)
			if n < old {
				l.EstimatedSince = start.Add(-time.Hour)
			}
			if n >= old+young-c.alone {
				want = append(want, l.ID.Key)
			}
			w.Add(l, nil, start, false, true)
		}
		first := w.KeysToGuard()
		if first == nil || len(first) > 0 {
			t.Fatalf("%s: %q are guarded before the count", name, first)
		}
		w.GuardBegan(c.count, start)
		for keys := w.KeysToGuard(); keys != nil; keys = w.KeysToGuard() {
			if len(keys) <= inspect.MaxGuarded {
				alone = append(alone, keys...)
			}
			w.GuardBegan(guardOf(judge.Watching, keys...), start)
		}
		if !slices.Equal(alone, want) || len(w.Keys()) != old+young {
			t.Errorf("%s: %q are alone, of %d", name, alone, len(w.Keys()))
		}
	}
}
