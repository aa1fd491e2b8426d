package inspect

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"dlock/demo/lab"
	"dlock/inspect/dialect"
	"dlock/lockcore/node"
)

const madeUpSecret = "3d138b8f04a5c97e61b20040ec5c19"

// showsNoSecret checks all exported fields. Pointers to what was read print as addresses.
func showsNoSecret[T Lock | Plan | Event](t *testing.T, all ...T) {
	t.Helper()
	for _, one := range all {
		if shown := fmt.Sprintf("%+v", one); strings.Contains(shown, madeUpSecret) || strings.Contains(shown, "hunter") {
			t.Errorf("a secret is in %s", shown)
		}
	}
}

func TestSearchesMaskValuesOfPossibleLocks(t *testing.T) {
	t.Parallel()
	f := newField(t, lab.Process, 1, Config{All: true, Match: []string{"lock:*", "job:*"}})
	values := map[string]string{
		"api_key:42":     madeUpSecret,
		"credentials:db": "hunter:4711", // reads as host:pid
		"vault:lease:db": `{"username":"hunter","password":"` + madeUpSecret + `"}`,
		"job:forever":    "hunter",
	}
	for key, value := range values {
		f.set(key, value, 5*time.Minute, 1)
	}
	f.clients[0].Persist(t.Context(), "job:forever")
	f.clients[0].HSet(t.Context(), "lease:db", "dsn", madeUpSecret)
	f.clients[0].Expire(t.Context(), "lease:db", time.Hour)
	f.set("lock:sure", "web-1:4711", time.Hour, 1)

	snap, streamed := f.look(), 0
	showsNoSecret(t, lock(t, snap, "lease:db"))
	if o := lock(t, snap, "lock:sure").Owners[0]; o.Token != "web-1:4711" || o.PID != 4711 {
		t.Errorf("a certain lock is masked: %+v", o)
	}
	if _, err := f.Stream(t.Context(), func(_ time.Time, locks []*Lock) error {
		for _, l := range locks {
			streamed++
			showsNoSecret(t, *l)
		}
		return nil
	}); err != nil || streamed != len(snap.Locks) {
		t.Errorf("%d of %d locks were streamed: %v", streamed, len(snap.Locks), err)
	}
	for key, value := range values {
		l := lock(t, snap, key)
		hash := l.Owners[0].Token
		got, err := f.Get(t.Context(), key)
		if err != nil || hash != dialect.Mask(value) || l.Owners[0].Called() != "" || got.Locks[0].Owners[0].Token != value {
			t.Fatalf("%s: %+v, %v", key, l.Owners, err)
		}
		masked, err := PlanRelease(l, hash)
		plain, _ := PlanRelease(*got.Locks[0], value)
		if err != nil || masked.Weak != plain.Weak || !slices.Equal(masked.Warnings, plain.Warnings) {
			t.Errorf("%s: %v: %+v, want %+v", key, err, masked, plain)
		}
		showsNoSecret(t, l)
		showsNoSecret(t, masked)
		if _, err := PlanRelease(l, value); err != nil {
			t.Errorf("%s by its value: %v", key, err)
		}
		if _, err := PlanRelease(*got.Locks[0], hash); err != nil {
			t.Errorf("%s by its hash: %v", key, err)
		}
	}
}

func TestAMaskedKeyIsWatchedReleasedAndPutBack(t *testing.T) {
	t.Parallel()
	const key, first, second = "credentials:db", "hunter:4711", "hunter:4712"
	f := newField(t, lab.Process, 3, Config{})
	f.Inspector = New(open(t, f.lab.URLs(), node.Options{}), Config{All: true, Interval: 100 * time.Millisecond})
	f.set(key, first, 5*time.Minute, 1, 2, 3)
	w := f.watch()
	holds := func(value string) func(Lock) bool {
		return func(l Lock) bool { return l.Votes.Agree == 3 && l.Owners[0].Token == dialect.Mask(value) }
	}
	stale, err := PlanRelease(w.untilLock("the first value", key, holds(first)), dialect.Mask(first))
	if err != nil {
		t.Fatal(err)
	}
	f.set(key, second, 6*time.Minute, 1, 2, 3)
	showsNoSecret(t, w.untilLock("the second value", key, holds(second)))
	if r := f.Execute(t.Context(), stale, false); r.Outcome != OutChanged {
		t.Errorf("the plan for the first value: %s", r.Outcome)
	}

	fresh, err := f.Get(t.Context(), key)
	if err != nil {
		t.Fatal(err)
	}
	showsNoSecret(t, *fresh.Locks[0])
	p, err := PlanRelease(*fresh.Locks[0], dialect.Mask(second))
	if err != nil {
		t.Fatal(err)
	}
	released := f.Execute(t.Context(), p, false)
	if released.Outcome != OutReleased || f.clients[0].Exists(t.Context(), key).Val() != 0 {
		t.Fatalf("%+v", released)
	}
	showsNoSecret(t, w.until("the events", func(s Snapshot) bool {
		return hasEvent(s.Events, key, HandedOver) && hasEvent(s.Events, key, Released) && hasEvent(s.Events, key, Operator)
	}).Events...)
	undo, err := PlanUndo(released, time.Now())
	if err != nil {
		t.Fatal(err)
	}
	if r := f.Execute(t.Context(), undo, false); r.Outcome != OutPutBack || f.clients[0].Get(t.Context(), key).Val() != second {
		t.Errorf("%+v", r)
	}
}
