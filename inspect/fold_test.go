package inspect

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"dlock/demo/lab"
	"dlock/inspect/dialect"
	"dlock/inspect/judge"
	"dlock/lockcore"
	"dlock/lockcore/node"
)

// random is a value of 24 bytes that is no text.
func random(c byte) string { return "\xff\xfe" + strings.Repeat(string(rune('a'+c%26)), 22) }

// A lock of several keys is one row: held while most of its keys hold one
// token, torn apart when none has most, and released key by key.
func TestSeveralKeys(t *testing.T) {
	t.Parallel()
	bothKinds(t, func(t *testing.T, kind lab.Kind) {
		minute := time.Minute
		keys := []string{"rueidislock:0:job", "rueidislock:1:job", "rueidislock:2:job"}
		a, b := random(1), random(2)
		for _, tt := range []struct {
			name   string
			values [3]string // "" is none
			state  State
			ids    []string
		}{
			{"all", [3]string{a, a, a}, Held, nil},
			{"two of three", [3]string{"", a, a}, Held, []string{"parts"}},
			{"the first of others", [3]string{b, a, a}, Held, []string{"parts"}},
			{"none has most", [3]string{a, b, ""}, Split, []string{"parts", "split"}},
			{"the first alone, as it may be set", [3]string{a, "", ""}, Held, []string{"parts"}},
			{"one of three", [3]string{"", a, ""}, Partial, []string{"parts"}},
		} {
			t.Run(tt.name, func(t *testing.T) {
				f, i := hand(t, kind, 1)
				for n, v := range tt.values {
					if v != "" {
						f.set(keys[n], v, minute+time.Duration(n)*minute, 1)
					}
				}
				all := New(f.nodes, Config{All: true})
				snap, err := all.Look(t.Context())
				if err != nil {
					t.Fatal(err)
				}
				got, err := f.Get(t.Context(), keys[0])
				if err != nil {
					t.Fatal(err)
				}
				part, err := f.Get(t.Context(), keys[1])
				if err != nil {
					t.Fatal(err)
				}
				if l := part.Locks[0]; tt.values[1] != "" && (l.Companion == nil || l.Companion.Of != keys[0] || l.State == Held) {
					t.Errorf("one of its keys by itself: %+v", l)
				}
				for _, s := range []Snapshot{snap, got} {
					if len(s.Locks) != 1 {
						t.Fatalf("%d rows: %+v", len(s.Locks), s.Locks)
					}
					l := s.Locks[0]
					ids := slices.DeleteFunc(findingIDs(*l), func(id string) bool { return id != "parts" && id != "split" })
					slices.Sort(ids)
					if l.ID.Key != keys[0] || l.State != tt.state || l.Library != "rueidislock" || !slices.Equal(ids, tt.ids) {
						t.Errorf("%q %s %s %v", l.ID.Key, l.State, l.Library, findingIDs(*l))
					}
					if !l.HeldSince.IsZero() && !l.HeldIsMinimum {
						t.Errorf("held since %v, which one look cannot tell", l.HeldSince)
					}
					if tt.state == Held {
						if o, _ := l.Holder(); o.Token != a || !o.Holds {
							t.Errorf("%+v", o)
						}
					}
				}
				if tt.state != Held {
					return
				}
				ends := 2 * minute // with the second last of its keys
				if tt.values[1] == "" {
					ends = minute // with its only one
				}
				if left, _ := got.Locks[0].Expiry.Remaining(got.At); left < ends-30*time.Second || left > ends {
					t.Errorf("ends in %v, want %v", left, ends)
				}
				p, err := PlanRelease(*got.Locks[0], a)
				if err != nil || len(p.Steps) != 3 {
					t.Fatalf("%+v %v", p.Steps, err)
				}
				if r := i.Execute(t.Context(), p, false); r.Outcome != OutReleased || !r.Freed || len(r.Nodes) != 3 {
					t.Errorf("%s freed %v %+v", r.Outcome, r.Freed, r.Nodes)
				}
				for n, v := range tt.values {
					if left, _ := f.clients[0].Get(t.Context(), keys[n]).Result(); left == a || v == b && left != b {
						t.Errorf("%s is %q", keys[n], left)
					}
				}
			})
		}
	})
}

// That somebody has looked at a queue without its lock does not hide it from the
// next one who looks.
func TestAnOrphanIsFoundAgain(t *testing.T) {
	f := newField(t, lab.Process, 1, Config{})
	const queue = "lock:queue:{lock:q}"
	f.exec(1, "zadd", queue, 1, "waiter")
	dump := f.clients[0].Dump(t.Context(), queue).Val()
	f.exec(1, "restore", queue, 600_000, dump, "replace", "idletime", 60)
	for n := range 3 {
		snap, err := New(f.nodes, Config{}).Look(t.Context())
		if err != nil {
			t.Fatal(err)
		}
		if len(snap.Locks) != 1 || snap.Locks[0].Companion == nil || snap.Locks[0].Type != "zset" || len(snap.Locks[0].Findings) != 1 {
			t.Errorf("look %d: %+v", n+1, snap.Locks)
		}
	}
}

// What stands beside a lock is in its row, a queue that is there for good
// without its lock is a row that is no lock, and a lock whose name only looks
// like a companion's is a lock.
func TestCompanions(t *testing.T) {
	t.Parallel()
	bothKinds(t, func(t *testing.T, kind lab.Kind) {
		config := Config{Match: []string{"*"}, Interval: MinInterval}
		f := newField(t, kind, 1, config)
		f.exec(1, "hset", "orders", thread1, 1)
		f.exec(1, "pexpire", "orders", 60_000)
		f.exec(1, "rpush", "redisson_lock_queue:{orders}", thread2)
		f.exec(1, "zadd", "redisson_lock_timeout:{orders}", fmt.Sprint(time.Now().Add(time.Minute).UnixMilli()), thread2)
		f.exec(1, "rpush", "redisson_lock_queue:{alone}", thread1)
		f.exec(1, "set", "redisson_lock_token:{alone}", 7)
		f.set("redisson_lock_queue:{fake}", "token", time.Minute, 1)
		f.set("lock:queue:{lock:fake}", "token", time.Minute, 1)
		f.exec(1, "zadd", "lock:queue:{lock:gone}", 1, "waiter")

		var ahead atomic.Int64 // time flies, for the inspector
		f.Inspector = onRedis(f.nodes, config, func() time.Time { return time.Now().Add(time.Duration(ahead.Load())) })
		w := f.watch()
		w.until("the first look", func(s Snapshot) bool { return s.Complete })
		ahead.Add(int64(judge.OrphanAfter))
		orphan := w.untilLock("a queue without its lock", "redisson_lock_queue:{alone}", func(l Lock) bool { return l.Companion != nil })
		if orphan.State != Expired || orphan.Companion.Of != "alone" || orphan.Companion.Role != dialect.RoleQueue || orphan.Type != "list" || len(orphan.Owners) != 0 || !slices.Equal(findingIDs(orphan), []string{"orphan"}) {
			t.Errorf("%+v", orphan)
		}
		if _, err := PlanRelease(orphan, ""); !errors.As(err, new(ErrCannotRelease)) {
			t.Errorf("%v", err)
		}
		w.untilLock("dlock's own", "lock:queue:{lock:gone}", func(l Lock) bool { return l.Companion != nil })
		snap := w.until("the next", func(Snapshot) bool { return true })
		var rows []string
		for _, l := range snap.Locks {
			rows = append(rows, l.ID.Key)
		}
		slices.Sort(rows)
		if want := []string{"lock:queue:{lock:fake}", "lock:queue:{lock:gone}", "orders", "redisson_lock_queue:{alone}", "redisson_lock_queue:{fake}"}; !slices.Equal(rows, want) {
			t.Errorf("rows %q, want %q", rows, want)
		}
		l := lock(t, snap, "orders")
		if l.Kind != dialect.Fair || l.Waiters != Known(1) || len(l.WaiterList) != 1 || l.WaiterList[0].Owner != thread2 || l.WaitersAreProcesses || len(l.Companions) != 2 {
			t.Errorf("%s, waiters %+v %+v, companions %+v", l.Kind, l.Waiters, l.WaiterList, l.Companions)
		}
		for _, key := range []string{"redisson_lock_queue:{fake}", "lock:queue:{lock:fake}"} {
			if l := lock(t, snap, key); l.State != Held || l.Companion != nil {
				t.Errorf("%+v", l)
			}
		}
		// The lock comes: its queue goes into its row.
		f.exec(1, "hset", "alone", thread2, 1)
		w.until("the queue in its lock's row", func(s Snapshot) bool {
			at := slices.IndexFunc(s.Locks, func(l *Lock) bool { return l.ID.Key == "alone" })
			return at >= 0 && len(s.Locks[at].Companions) == 2 && !slices.ContainsFunc(s.Locks, func(l *Lock) bool { return l.ID.Key == "redisson_lock_queue:{alone}" })
		})
	})
}

// A lock that another program has named like one of dlock's own companions, or
// of another library's, is a lock like any other: it is listed, and released.
// What the names are meant for stays what it is.
func TestLocksNamedLikeCompanions(t *testing.T) {
	t.Parallel()
	bothKinds(t, func(t *testing.T, kind lab.Kind) {
		f, executor := hand(t, kind, 3)
		taken := []string{
			"lock:node", "lock:fence:{lock:a}", "lock:queue:{lock:a}", "lock:wait:{lock:a}",
			"redisson_lock_token:{a}", "redisson_unlock_latch:{a}:0f8fad5bd9cb469fa16570867728950e",
		}
		for n, key := range taken {
			f.set(key, fmt.Sprintf("token of %d", n), time.Minute, 1, 2, 3)
		}
		every := New(f.nodes, Config{Match: []string{"*"}, Locks: []string{"redisson_*"}})
		for name, look := range map[string]func() (Snapshot, error){
			"scan": func() (Snapshot, error) { return every.Look(t.Context()) },
			"name": func() (Snapshot, error) { return every.Get(t.Context(), taken...) },
			"stream": func() (Snapshot, error) {
				var all Snapshot
				s, err := every.Stream(t.Context(), func(_ time.Time, locks []*Lock) error { all.Locks = append(all.Locks, locks...); return nil })
				s.Locks = all.Locks
				return s, err
			},
		} {
			s, err := look()
			if err != nil || len(s.Locks) != len(taken) {
				t.Errorf("by %s: %d rows, %v", name, len(s.Locks), err)
			}
			for n, key := range taken {
				l := lock(t, s, key)
				if o, _ := l.Holder(); l.State != Held || l.Companion != nil || o.Token != fmt.Sprintf("token of %d", n) {
					t.Errorf("by %s: %q is %s of %q, companion %+v", name, key, l.State, o.Token, l.Companion)
				}
			}
		}
		s, err := every.Get(t.Context(), taken...)
		if err != nil {
			t.Fatal(err)
		}
		var all sync.WaitGroup // each looks back for a while
		for n, key := range taken {
			p, err := PlanRelease(lock(t, s, key), fmt.Sprintf("token of %d", n))
			if err != nil {
				t.Fatal(err)
			}
			all.Go(func() {
				if r := executor.Execute(t.Context(), p, false); r.Outcome != OutReleased || !r.Freed {
					t.Errorf("%q: %s, freed %v, %+v", key, r.Outcome, r.Freed, r.Nodes)
				}
			})
		}
		all.Wait()

		writable := open(t, f.lab.URLs(), node.Options{})
		locker, err := lockcore.New(writable, lockcore.WithNodeTimeout(patient))
		if err != nil {
			t.Fatal(err)
		}
		defer locker.Close()
		if _, err := locker.Acquire(t.Context(), "a"); err != nil {
			t.Fatal(err)
		}
		f.exec(1, "set", "redisson_lock_token:{b}", 7)
		s, err = every.Look(t.Context())
		if err != nil || len(s.Locks) != 1 || s.Locks[0].ID.Key != "lock:a" {
			t.Errorf("%d rows beside the lock's own: %v", len(s.Locks)-1, err)
		}
		s, err = every.Get(t.Context(), "lock:node", "lock:fence:{lock:a}")
		if err != nil {
			t.Fatal(err)
		}
		for _, key := range []string{"lock:node", "lock:fence:{lock:a}"} {
			l := lock(t, s, key)
			if _, err := PlanRelease(l, "x"); l.Companion == nil || l.State != Expired || len(l.Findings) != 0 || !errors.As(err, new(ErrCannotRelease)) {
				t.Errorf("%q: %+v, to be released: %v", key, l, err)
			}
		}
	})
}

// A person who asks for a companion by name is told what it is.
func TestGetOfACompanion(t *testing.T) {
	f := newField(t, lab.Embedded, 1, Config{})
	f.set("lock:a", "token", time.Minute, 1)
	f.exec(1, "zadd", "lock:queue:{lock:a}", 1, "waiter")
	snap, err := f.Get(t.Context(), "lock:queue:{lock:a}")
	if err != nil || len(snap.Locks) != 1 {
		t.Fatalf("%+v %v", snap.Locks, err)
	}
	if l := snap.Locks[0]; l.Companion == nil || l.Companion.Of != "lock:a" || l.State != Expired || len(l.Findings) != 0 {
		t.Errorf("%+v", l)
	}
}
