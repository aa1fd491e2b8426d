package releasedialog

import (
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"testing"
	"time"

	"dlock/demo/lab/labtest"
	"dlock/inspect"
	"dlock/inspect/judge"
	"dlock/inspect/release"
	"dlock/ui/internal/draw"
	"dlock/ui/tui/internal/lockinfo"
	"dlock/ui/tui/internal/tuitest"
)

const uniqueToken = "5d02c1f0-8a55-4c8e-9f0e-0b7c6f1be8aa"

// storedLock is a key on one node. Its TTL counts from the start of the test, and is 0 for none.
// The view has seen its hold for as long as it was idle by then.
type storedLock struct {
	token     string
	ttl, idle time.Duration
	adjust    func(*inspect.Lock)
}

var (
	oldLock      = storedLock{token: uniqueToken, ttl: time.Hour, idle: time.Hour}
	unprovenLock = storedLock{token: "1", ttl: time.Hour}
	unprovenUUID = storedLock{token: uniqueToken, ttl: time.Hour}
	extendedLock = storedLock{token: "1", ttl: 2 * time.Hour}
)

// watchRig carries out a dialog's effects on some stored locks.
type watchRig struct {
	t *testing.T
	Dialog
	now     time.Time
	stored  map[string]storedLock
	written map[string]inspect.Change
	// unwatched are the keys for which no connection is left.
	unwatched []string
	// guarded are the keys of all guards, and released those of all plans.
	guarded, released []string
	beforeGuard       func()
}

func newWatchRig(t *testing.T, stored map[string]storedLock) *watchRig {
	return &watchRig{t: t, now: tuitest.Now, stored: stored, beforeGuard: func() {}}
}

func (r *watchRig) locks() (locks []*inspect.Lock) {
	for _, key := range slices.Sorted(maps.Keys(r.stored)) {
		s, expiry := r.stored[key], inspect.Expiry{Never: true}
		if s.ttl > 0 {
			expiry = inspect.Expiry{At: tuitest.Now.Add(s.ttl)}
		}
		l := &inspect.Lock{
			ID: inspect.ID{Key: key}, Type: "string", State: inspect.Held, Votes: inspect.Votes{Need: 1, Of: 1}, Expiry: expiry, Idle: inspect.Known(s.idle),
			Owners: []inspect.Owner{{Token: s.token, Holds: true, Votes: []string{"n1"}, Expiry: expiry}},
			Copies: []inspect.Copy{{Node: "n1", SampledAt: r.now, Answer: inspect.AnswerHeld, Token: s.token, HasToken: true, Expiry: expiry, Type: "string"}},
		}
		if s.idle > 0 {
			*l = l.SeenFrom(tuitest.Now.Add(-s.idle))
		}
		if s.adjust != nil {
			s.adjust(l)
		}
		locks = append(locks, l)
	}
	return locks
}

func (r *watchRig) byAge() Effect {
	return r.OpenReleaseByAge("*", r.locks(), release.Conditions{HeldFor: time.Minute}, Setup{}, r.now)
}

func (r *watchRig) perform(e Effect) {
	if e.Guard != nil {
		r.beforeGuard()
		g := &inspect.Guard{States: make(map[judge.NodeKey]judge.WatchState), Requested: make(map[string]bool)}
		for _, key := range e.Guard {
			g.States[judge.NodeKey{Node: "n1", Key: key}], g.Requested[key] = judge.Watching, true
			if slices.Contains(r.unwatched, key) {
				g.States[judge.NodeKey{Node: "n1", Key: key}] = judge.WatchNoConnection
			}
		}
		r.guarded = append(r.guarded, e.Guard...)
		r.OnGuard(g)
	}
	for _, g := range e.Query {
		r.OnWritten(g, r.written)
	}
	if e.Read != nil {
		r.perform(r.OnRead(e.ID, inspect.Snapshot{At: r.now, Locks: r.locks()}, nil, r.now))
	}
	for _, s := range e.Send {
		if !s.Plan.Watches(s.Plan.Steps[0]) {
			r.t.Errorf("%s is released without a guard", s.Plan.ID.Key)
		}
		r.released = append(r.released, s.Plan.ID.Key)
		r.perform(r.OnResult(s.ID, inspect.Result{Plan: s.Plan, Outcome: inspect.OutReleased, Freed: true}, nil, r.now))
	}
}

func (r *watchRig) wait(d time.Duration) {
	for range d / time.Second {
		r.now = r.now.Add(time.Second)
		r.perform(r.OnTick(r.now))
	}
}

func (r *watchRig) press(name string) Effect {
	r.wait(time.Second)
	k := draw.Key{Name: name, At: r.now}
	if len(name) == 1 {
		k.Typed = name
	}
	e := r.OnKey(k, new(lockinfo.Marks))
	r.perform(e)
	return e
}

func (r *watchRig) mustShow(texts ...string) {
	r.t.Helper()
	sc := tuitest.ContextOf(&inspect.Snapshot{}, 200, 50)
	sc.Wall = r.now
	shown := strings.Join(r.release.lines(sc, 190, 45), "\n")
	for _, text := range texts {
		if !strings.Contains(shown, text) {
			r.t.Fatalf("%q is not in:\n%s", text, shown)
		}
	}
}

// mustRelease confirms the list.
func (r *watchRig) mustRelease(keys ...string) {
	r.t.Helper()
	r.mustShow("to confirm:")
	r.released = nil
	for _, name := range append(strings.Split(r.release.word, ""), "enter") {
		r.press(name)
	}
	if !slices.Equal(r.released, keys) {
		r.t.Fatalf("released %q, want %q", r.released, keys)
	}
}

func TestTheFinalGuardHasExactlyTheOfferedKeys(t *testing.T) {
	r := newWatchRig(t, map[string]storedLock{
		"a-live": unprovenLock, "b-live": {token: "1"}, "c-dead": unprovenUUID, "d-dead": unprovenUUID, "e-dead": unprovenLock,
	})
	r.perform(r.byAge())
	r.stored["a-live"], r.written, r.guarded = extendedLock, map[string]inspect.Change{"b-live": inspect.ChangeWritten}, nil
	r.wait(59 * time.Second)
	r.mustShow("Watching to prove", "3 unchanged", "not proven: c-dead, d-dead, e-dead")
	r.wait(time.Second)
	if !slices.Equal(r.guarded, []string{"c-dead", "d-dead"}) { // e-dead keeps its guard
		t.Errorf("guarded %q", r.guarded)
	}
	r.mustShow("left out 2 locks", "a-live, b-live")
	r.mustRelease("c-dead", "d-dead", "e-dead")
	r.press("w")
	r.mustShow("3 released")
}

func TestAHandoverBetweenTheWatchAndItsFinalGuardIsLeftOut(t *testing.T) {
	r := newWatchRig(t, map[string]storedLock{"dead": unprovenUUID, "gone": unprovenUUID, "new": unprovenUUID})
	r.beforeGuard = func() {
		r.stored["new"] = storedLock{token: uniqueToken, ttl: 2 * time.Hour}
		delete(r.stored, "gone")
	}
	r.perform(r.byAge())
	r.wait(time.Minute)
	r.mustShow("skipped: it was released or written")
	r.mustRelease("dead")
}

func TestAJobThatRenewsRarelyIsLeftOutHoweverOldItsLockIs(t *testing.T) {
	r := newWatchRig(t, map[string]storedLock{"dead": unprovenUUID, "job": oldLock})
	r.perform(r.byAge())
	r.wait(50 * time.Second)
	r.mustShow("Watching to prove", "2 unchanged")
	r.stored["job"] = storedLock{token: uniqueToken, ttl: 2 * time.Hour, idle: time.Hour}
	r.wait(10 * time.Second)
	r.mustShow("renews it: job")
	r.mustRelease("dead")
}

func TestProvenLocksAreReleasedFirstAndTheRestCanBeWatched(t *testing.T) {
	wanted := storedLock{token: "1", ttl: time.Hour, adjust: func(l *inspect.Lock) { l.Waiters = inspect.Known(1) }}
	r := newWatchRig(t, map[string]storedLock{"old": oldLock, "read": unprovenLock, "wanted": wanted})
	r.unwatched = []string{"read", "wanted"}
	r.perform(r.byAge())
	r.wait(time.Minute)
	r.press("w")
	r.press("backspace")
	r.mustShow("wanted (has waiters), read", "1 will be released, and 2 are left out. Afterwards, press w to watch 2 locks")
	r.mustRelease("old")
	r.mustShow(":lock wanted and then X", "Press w to watch 2 locks")
	r.stored["read"] = storedLock{token: "1", ttl: time.Hour, idle: time.Minute}
	r.unwatched = nil
	if !r.press("w").EndGuards {
		t.Error("the guards of the first list stay open")
	}
	r.mustShow("Watching to prove", "not proven: wanted")
	r.wait(time.Minute)
	r.mustRelease("read", "wanted")
}

func TestTheRestCanBeWatchedIfNoProvenLockIsLeft(t *testing.T) {
	r := newWatchRig(t, map[string]storedLock{"old": oldLock, "read": unprovenLock})
	r.unwatched = []string{"read"}
	r.perform(r.byAge())
	r.beforeGuard = func() {
		r.mustShow("Rechecking")
		if r.release.canWatchRest() {
			t.Error("the offer comes before the list")
		}
		delete(r.stored, "old")
	}
	r.wait(time.Minute)
	r.mustShow("None of these can be released", "Press w to watch 1 lock")
}

func TestWhatAReleaseByAgeLeavesOut(t *testing.T) {
	for says, adjust := range map[string]func(*inspect.Lock){
		"it may be data":      func(l *inspect.Lock) { l.Flags = []inspect.Flag{inspect.Perhaps} },
		"could not be read":   func(l *inspect.Lock) { l.State = inspect.Unknown },
		"released or written": func(l *inspect.Lock) { l.State = inspect.Expired },
		"younger than that": func(l *inspect.Lock) {
			*l = l.SeenFrom(tuitest.Now)
			l.HeldIsMinimum = false
			l.Expiry.At = tuitest.Now.Add(10 * time.Second) // else it would reach the age during the watch
		},
		"its holder renews it":    func(l *inspect.Lock) { l.Renewals, l.LastRenewal, l.RenewalPeriod = 2, tuitest.Now, time.Minute },
		"expires within a minute": func(l *inspect.Lock) { l.Expiry.At = tuitest.Now.Add(time.Second) },
		"left out 1 lock":         func(l *inspect.Lock) { l.Owners = append(l.Owners, inspect.Owner{Token: "2", Holds: true}) },
	} {
		for _, inView := range []bool{true, false} {
			other := storedLock{token: uniqueToken, ttl: time.Hour}
			r := newWatchRig(t, map[string]storedLock{"dead": unprovenLock, "other": other})
			e := r.byAge()
			other.adjust = adjust
			r.stored["other"] = other
			if inView {
				e = r.byAge()
			}
			r.perform(e)
			r.wait(time.Minute)
			r.mustShow(says, ": other")
			r.mustRelease("dead")
		}
	}
}

func TestAFailedFirstReadProvesNothing(t *testing.T) {
	for _, err := range []error{nil, errors.New("timeout")} {
		r := newWatchRig(t, map[string]storedLock{"old": oldLock})
		e := r.byAge()
		var locks []*inspect.Lock
		if err != nil {
			locks = r.locks()
		}
		r.perform(r.OnRead(e.ID, inspect.Snapshot{At: r.now, Locks: locks}, err, r.now))
		r.mustShow("None of these can be released", "could not be read")
	}
}

func TestAWatchHasOneReadAtATime(t *testing.T) {
	r := newWatchRig(t, map[string]storedLock{"a": unprovenLock})
	r.perform(r.byAge())
	early, due, pending := r.OnTick(r.now), r.OnTick(r.now.Add(time.Second)), r.OnTick(r.now.Add(time.Hour))
	if early.Read != nil || due.Read == nil || pending.Read != nil {
		t.Errorf("reads: %q, %q, %q", early.Read, due.Read, pending.Read)
	}
}

func TestListsLeaveOutRenewedHolds(t *testing.T) {
	renews := func(l *inspect.Lock) { l.Renewals, l.LastRenewal, l.RenewalPeriod = 2, tuitest.Now, time.Minute }
	stored := map[string]storedLock{
		"dead": {token: "web-3", ttl: time.Hour}, "known": {token: "web-3", ttl: time.Hour, adjust: renews}, "running": {token: "web-3", ttl: time.Hour},
	}
	r := newWatchRig(t, stored)
	r.perform(r.OpenRelease("marked", r.locks()[:2], nil, Setup{}, r.now))
	r.mustShow("skipped: its holder renews it")
	r.mustRelease("dead")
	r.perform(r.OpenRelease("", r.locks()[1:2], nil, Setup{}, r.now))
	r.mustRelease("known")

	stored["new"] = stored["dead"]
	stored["dead"] = storedLock{token: "web-3", ttl: time.Hour, idle: time.Hour}
	r = newWatchRig(t, stored)
	r.perform(r.OpenReleaseByOwner("web-3", r.locks(), nil, Setup{}, r.now))
	r.wait(20 * time.Second)
	r.mustShow("Watching for locks that are in use")
	r.stored["running"] = storedLock{token: "web-3", ttl: 2 * time.Hour}
	r.wait(10 * time.Second)
	r.mustShow("seems to be RUNNING", "skipped: its holder renews it", ":lock dead and then X")
	r.mustKeepAll()
}

func TestARunningOwnerKeepsItsHolds(t *testing.T) {
	named := func(l *inspect.Lock) { l.Owners[0].Name = "web-3" }
	job := storedLock{token: "web-3", adjust: named}
	for name, c := range map[string]struct {
		meanwhile func(*watchRig)
		released  []string
	}{
		"no sign of it": {func(*watchRig) {}, []string{"dead", "job"}},
		"it acquires the key again": {
			func(r *watchRig) { r.written = map[string]inspect.Change{"job": inspect.ChangeWritten} }, nil,
		},
		"it acquires another key": {func(r *watchRig) { r.stored["next"] = job }, nil},
	} {
		t.Run(name, func(t *testing.T) {
			r := newWatchRig(t, map[string]storedLock{"dead": {token: "web-3", idle: time.Hour}, "job": job})
			r.perform(r.OpenReleaseByOwner("web-3", r.locks(), nil, Setup{}, r.now))
			c.meanwhile(r)
			r.OnSnapshot(r.locks(), r.now)
			delete(r.stored, "next")
			r.wait(30 * time.Second)
			if c.released == nil {
				r.mustKeepAll()
			} else {
				r.mustRelease(c.released...)
			}
		})
	}
}

// mustKeepAll checks that a running owner's list offers nothing to confirm.
func (r *watchRig) mustKeepAll() {
	r.t.Helper()
	r.mustShow("seems to be RUNNING", "None of these can be released", "first check that the job is not running")
	if r.release.count() > 0 {
		r.t.Errorf("%d locks can be released", r.release.count())
	}
}

func TestOldHoldsAreReleasedUnlessTheirOwnerIsTraced(t *testing.T) {
	open := func() (*watchRig, Effect) {
		stored := make(map[string]storedLock)
		for _, key := range []string{"a", "b", "c", "d"} {
			stored[key] = storedLock{token: "web-3", ttl: time.Hour, idle: 2 * time.Minute}
		}
		r := newWatchRig(t, stored)
		e := r.OpenReleaseByOwner("web-3", r.locks(), nil, Setup{}, r.now)
		r.perform(e)
		r.wait(2 * time.Second)
		r.mustShow("Watching for locks that are in use", "3s left")
		return r, e
	}
	r, _ := open()
	r.wait(3 * time.Second)
	r.mustShow(`"release 4"`, `value "web-3", `)

	for key, want := range map[string]string{"d": ":lock d and then X", "other:lock": "That covers 3 of the 4 locks"} {
		r, e := open()
		e.Trace.Add(`+1700000000.000001 [0 10.0.0.1:1] "SET" "` + key + `" "web-3" "NX"` + "\r\n")
		r.wait(2 * time.Second)
		r.mustKeepAll()
		r.mustShow(want)
	}
}

func TestAnOwnerThatIsKnownToRenewNeedsNoWatch(t *testing.T) {
	renews := func(l *inspect.Lock) {
		l.Renewals = 2
		l.LastRenewal = tuitest.Now
		l.RenewalPeriod = time.Minute
	}
	r := newWatchRig(t, map[string]storedLock{
		"dead":   {token: "web-3", idle: time.Hour},
		"job":    {token: "web-3", idle: 20 * time.Second},
		"leader": {token: "web-3", ttl: time.Hour, adjust: renews},
	})
	r.perform(r.OpenReleaseByOwner("web-3", r.locks(), nil, Setup{}, r.now))
	r.mustShow("seems to be RUNNING", "skipped")
	r.mustKeepAll()
}

func TestAnOldLockThatMayBeInUseIsNotListedAtOnce(t *testing.T) {
	r := newWatchRig(t, map[string]storedLock{
		"old": oldLock, "constant": {token: "1", idle: time.Hour}, "expiring": {token: uniqueToken, ttl: 20 * time.Second, adjust: func(l *inspect.Lock) {
			*l = l.SeenFrom(tuitest.Now.Add(-time.Hour))
		}},
	})
	r.perform(r.byAge())
	r.mustShow("Watching to prove", "2 unchanged")
	r.written = map[string]inspect.Change{"constant": inspect.ChangeWritten}
	r.wait(time.Minute)
	r.mustShow("first read: constant", "renews it: expiring")
	r.mustRelease("old")
}

func TestAReleaseByAgeTakesALeakOfAnySize(t *testing.T) {
	labtest.NotQuick(t)
	for size, want := range map[int][]string{
		2500:         {"Releasing 2500 locks"},
		maxByAge + 7: {"Releasing 5000 locks", "no room for 7 more locks"},
	} {
		stored := make(map[string]storedLock)
		for n := range size {
			stored[fmt.Sprint("order:", n)] = oldLock
		}
		r := newWatchRig(t, stored)
		r.perform(r.byAge())
		r.wait(time.Minute)
		r.mustShow(want...)
	}
}

func TestATraceShowsThatAnOwnerIsRunning(t *testing.T) {
	const line = `+1700000000.000001 [0 10.0.0.1:1] "SET" "job" "%s" "NX"` + "\r\n"
	open := func(t *testing.T) (*watchRig, func(owner string)) {
		r := newWatchRig(t, map[string]storedLock{"dead": {token: "web-3", idle: time.Hour}, "job": {token: "web-3"}})
		e := r.OpenReleaseByOwner("web-3", r.locks(), nil, Setup{}, r.now)
		r.perform(e)
		return r, func(owner string) { e.Trace.Add(fmt.Sprintf(line, owner)) }
	}
	t.Run("during the watch", func(t *testing.T) {
		r, traceAttemptOf := open(t)
		traceAttemptOf("web-3")
		r.wait(30 * time.Second)
		r.mustKeepAll()
		r.mustShow("10.0.0.1:1 sent SET job with web-3", ":lock dead and then X")
	})
	t.Run("at the confirmation", func(t *testing.T) {
		r, traceAttemptOf := open(t)
		traceAttemptOf("web-30")
		r.wait(31 * time.Second)
		r.mustShow("no traced command", `"release 2"`)
		traceAttemptOf("web-3")
		r.wait(time.Second)
		r.mustKeepAll()
	})
	t.Run("without one the confirmation warns", func(t *testing.T) {
		r, _ := open(t)
		r.wait(31 * time.Second)
		r.mustShow("without a trace (MONITOR)", `"release 2"`)
	})
}

func TestOnlyRepeatedReadsSpareTheIdleTime(t *testing.T) {
	r := newWatchRig(t, map[string]storedLock{"old": oldLock})
	first := r.OpenRelease("", r.locks(), nil, Setup{}, r.now)
	r.perform(first)
	repeated := r.OnTick(r.now.Add(reread))
	if first.AsPoll || repeated.Read == nil || !repeated.AsPoll {
		t.Errorf("first %+v, then %+v", first, repeated)
	}
}

func TestTheGuardsOfAWatchBeginWithAPoll(t *testing.T) {
	r := newWatchRig(t, map[string]storedLock{"a": unprovenLock})
	first := r.byAge()
	guarding := r.OnRead(first.ID, inspect.Snapshot{At: r.now, Locks: r.locks()}, nil, r.now)
	if first.AsPoll || guarding.Guard == nil || !guarding.AsPoll {
		t.Errorf("first %+v, then %+v", first, guarding)
	}
}
