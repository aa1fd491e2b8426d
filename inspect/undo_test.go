package inspect

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"dlock/demo/lab"
	"dlock/demo/lab/labtest"
	"dlock/inspect/judge"
	"dlock/lockcore"
	"dlock/lockcore/node"
)

func seenBy(t *testing.T, i *Inspector, key string) Lock {
	t.Helper()
	snap, err := i.Get(t.Context(), key)
	if err != nil {
		t.Fatal(err)
	}
	return lock(t, snap, key)
}

// forced releases the first owner of a lock.
func forced(t *testing.T, i *Inspector, key string) Result {
	t.Helper()
	l := seenBy(t, i, key)
	p, err := PlanRelease(l, l.Owners[0].Token)
	if err != nil {
		t.Fatal(err)
	}
	r := i.Execute(t.Context(), p, false)
	if r.Outcome != OutReleased {
		t.Fatalf("%s: %+v", r.Outcome, r.Nodes)
	}
	return r
}

// undone takes a release back, and expects an outcome in sum and, if given, by node.
func undone(t *testing.T, i *Inspector, release Result, want Outcome, nodes ...Outcome) Result {
	t.Helper()
	p, err := PlanUndo(release, time.Now())
	if err != nil {
		t.Fatal(err)
	}
	r := i.Execute(t.Context(), p, false)
	if r.Outcome != want || nodes != nil && !slices.Equal(outcomes(r), nodes) {
		t.Fatalf("%s (%s): %+v", r.Outcome, r.Why, r.Nodes)
	}
	return r
}

func TestUndoWritesWhatWasThere(t *testing.T) {
	t.Parallel()
	const thread, member = "8743c9c0-0795-4907-87fd-6c719a6b4586:1", "q8Zk3vPb0xR7nW1eJt5YcHu9Lm2DsAf6Gi4KoXwE7zQ="
	until := time.Now().Add(time.Hour).UnixMilli()
	bothKinds(t, func(t *testing.T, kind lab.Kind) {
		f, i := hand(t, kind, 1)
		for name, c := range map[string]struct {
			write  []any
			noUndo string
		}{
			"string":   {write: []any{"set", "a\x00\xff--token"}},
			"endless":  {write: []any{"set", "token-aaaa"}},
			"redisson": {write: []any{"hset", thread, 3}},
			"writer":   {write: []any{"hset", "mode", "write", thread + ":write", 1}},
			"symfony":  {write: []any{"zadd", until, member, until, "__write__"}},
			"readers":  {[]any{"zadd", until, member, until, "A" + member[1:]}, "the key is shared with other holders"},
		} {
			t.Run(name, func(t *testing.T) {
				t.Parallel()
				key, client := "lock:"+name, f.clients[0]
				if err := client.Do(t.Context(), slices.Insert(c.write, 1, any(key))...).Err(); err != nil {
					t.Fatal(err)
				}
				if name != "endless" {
					client.PExpire(t.Context(), key, time.Hour)
				}
				content := func() string {
					e, _ := seenBy(t, i, key).Copies[0].Entry()
					return fmt.Sprint(e.Type, e.Value, e.Items)
				}
				before, end := content(), client.PExpireTime(t.Context(), key).Val()
				r := forced(t, i, key)
				if _, err := PlanUndo(r, time.Now()); r.Plan.NoUndo != c.noUndo || (err == nil) != (c.noUndo == "") {
					t.Fatalf("%q, %v", r.Plan.NoUndo, err)
				} else if err != nil {
					return
				}
				undo := undone(t, i, r, OutPutBack)
				if after := content(); after != before {
					t.Errorf("%q came back as %q", before, after)
				}
				// Embedded nodes keep no moment at which a key ends. The script reads the server's
				// clock and then sets a TTL, so the key is late by any delay between the two.
				if now := client.PExpireTime(t.Context(), key).Val(); (now < 0) != (end < 0) || kind != lab.Embedded && now > end+undo.Took {
					t.Errorf("ended at %d, and now at %d", end, now)
				}
				if _, err := PlanUndo(r, time.Now().Add(2*time.Hour)); (err == nil) != (name == "endless") {
					t.Errorf("after the lease: %v", err)
				}
			})
		}
	})
}

func TestUndoGoesToTheNodesThatHadTheLockAndOnlyIfNobodyCame(t *testing.T) {
	t.Parallel()
	f, i := hand(t, lab.Embedded, 5)
	f.set("lock:a", "token-aaaa", time.Hour, 1, 2, 3)
	f.set("lock:a", "token-left", time.Hour, 4)
	r := forced(t, i, "lock:a")

	f.set("lock:a", "token-next", time.Hour, 5)
	if u := undone(t, i, r, judge.OutNotPutBack, slices.Repeat([]Outcome{OutNotSent}, 5)...); u.Taker.Token != "token-next" {
		t.Errorf("%+v", u.Taker)
	}
	f.del("lock:a", 5)
	undone(t, f.Inspector, r, OutRefused) // read-only
	undone(t, i, r, OutPutBack, OutPutBack, OutPutBack, OutPutBack, OutNotSent, OutNotSent)
	if l := seenBy(t, i, "lock:a"); l.State != Held || l.Votes.Agree != 3 || l.Copies[3].Token != "token-left" {
		t.Errorf("%+v", l.Copies)
	}
	undone(t, i, r, judge.OutNotPutBack)

	f.del("lock:a", 1, 2, 3)
	kill(t, f.lab, "n3")
	undone(t, i, r, OutNotReached, OutNotSent, OutNotSent, OutNotReached, OutNotSent, OutNotSent)
}

// ownLock takes a lock on all nodes. Durable counters go up by one, which is the
// smallest trace that a grant can leave.
func ownLock(t *testing.T, i *Inspector, urls []string, resource string) *lockcore.Lock {
	t.Helper()
	locker, err := lockcore.New(open(t, urls, node.Options{}), lockcore.WithTTL(time.Hour), lockcore.WithNodeTimeout(patient), lockcore.WithDurable())
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { locker.Close() })
	held, err := locker.TryAcquire(t.Context(), resource)
	if err != nil {
		t.Fatal(err)
	}
	labtest.Eventually(t, "all votes", func() bool { return seenBy(t, i, held.Key()).Votes.Agree == len(urls) })
	return held
}

func TestUndoOfOwnLocks(t *testing.T) {
	t.Parallel()
	bothKinds(t, func(t *testing.T, kind lab.Kind) {
		f, i := hand(t, kind, 3)
		giveBack := func(k *lockcore.Lock) {
			if err := k.Release(t.Context()); err != nil {
				t.Fatal(err)
			}
			labtest.Eventually(t, "no copy", func() bool { return seenBy(t, i, k.Key()).State == Expired })
		}

		// A holder that has not noticed goes on, and the next fence is larger.
		first := ownLock(t, i, f.lab.URLs(), "a")
		undone(t, i, forced(t, i, "lock:a"), OutPutBack)
		if err := first.Extend(t.Context()); err != nil {
			t.Fatal(err)
		}
		giveBack(first)
		second := ownLock(t, i, f.lab.URLs(), "a")
		if second.Fence() <= first.Fence() {
			t.Errorf("fence %d after %d", second.Fence(), first.Fence())
		}

		// Another client had the lock meanwhile, on two nodes. The third cannot know.
		r := forced(t, i, "lock:a")
		giveBack(ownLock(t, i, f.lab.URLs()[:2], "a"))
		u := undone(t, i, r, judge.OutNotPutBack, judge.OutNotPutBack, judge.OutNotPutBack, OutTakenBack)
		if !strings.Contains(u.Why, "it was acquired in the meantime") {
			t.Error(u.Why)
		}
		if err := second.Extend(t.Context()); !errors.Is(err, lockcore.ErrLost) || seenBy(t, i, "lock:a").State != Expired {
			t.Errorf("something is left: %v", err)
		}

		// A holder that has learned of the loss does not get the lock back.
		holder := ownLock(t, i, f.lab.URLs(), "b")
		r = forced(t, i, "lock:b")
		lost := holder.Extend(t.Context())
		undone(t, i, r, OutPutBack)
		if !errors.Is(lost, lockcore.ErrLost) || holder.Valid() {
			t.Errorf("%v, valid %v", lost, holder.Valid())
		}
	})
}

func TestUndoInACluster(t *testing.T) {
	t.Parallel()
	d := labtest.StartCluster(t, 2)
	i := New(open(t, []string{d.URL}, node.Options{}), Config{})
	held := ownLock(t, i, []string{d.URL}, "a")
	undone(t, i, forced(t, i, held.Key()), OutPutBack)
	if err := held.Extend(t.Context()); err != nil {
		t.Fatal(err)
	}

	// In an open slot a release leaves the counter alone, so the next grant would look like no grant.
	slot := int(labtest.Client(t, d.Lab.Nodes()[0]).ClusterKeySlot(t.Context(), held.Key()).Val())
	d.OpenSlot(t, slot, slot/8192, 1-slot/8192)
	if _, err := PlanUndo(forced(t, i, held.Key()), time.Now()); err == nil {
		t.Error("a release that has not counted up can be undone")
	}
}

func TestUndoKeepsTheAge(t *testing.T) {
	t.Parallel()
	f, i := hand(t, lab.Embedded, 1)
	i.SetInterval(MinInterval)
	w := watchOf(t, i)
	w.until("a first scan", func(s Snapshot) bool { return s.Complete })
	f.set("lock:a", random(1), time.Hour, 1)
	w.untilLock("the lock", "lock:a", func(l Lock) bool { return l.State == Held && !l.HeldSince.IsZero() })
	since := seenBy(t, i, "lock:a").HeldSince
	r := forced(t, i, "lock:a")
	w.untilLock("the release", "lock:a", func(l Lock) bool { return l.State == Expired })
	undone(t, i, r, OutPutBack)
	w.untilLock("the earlier age", "lock:a", func(l Lock) bool { return l.State == Held && l.HeldSince.Equal(since) })
}
