package inspect

import (
	"context"
	"errors"
	"fmt"
	"reflect"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"dlock/demo/lab"
	"dlock/demo/lab/labtest"
	"dlock/inspect/judge"
	"dlock/lockcore/node"
)

// stream collects what a Stream hands on.
func (f *field) stream() (map[string]Lock, Snapshot) {
	f.t.Helper()
	locks := make(map[string]Lock)
	snap, err := f.Stream(f.t.Context(), func(_ time.Time, some []*Lock) error {
		for _, l := range some {
			if _, twice := locks[l.ID.Key]; twice {
				f.t.Errorf("%q was handed on twice", l.ID.Key)
			}
			one := *l // it is good for this call only
			one.Owners, one.Copies = slices.Clone(l.Owners), slices.Clone(l.Copies)
			locks[l.ID.Key] = one
		}
		return nil
	})
	if err != nil {
		f.t.Fatalf("Stream: %v", err)
	}
	return locks, snap
}

// What a Stream hands on is what a Look lists, whatever the keys are, on however
// many nodes, and with one of them down.
func TestStreamIsALookBitByBit(t *testing.T) {
	parallelUnlessRace(t)
	bothKinds(t, func(t *testing.T, kind lab.Kind) {
		many := 3 * streamLot
		if kind == lab.Embedded {
			many = 300 // they answer a SCAN in one page, and slowly
		}
		f := newField(t, kind, 3, Config{Match: []string{"*"}, ScanBudget: labtest.Size(0.5, DefaultScanBudget)})
		ctx := t.Context()
		for n, c := range f.clients {
			pipe := c.Pipeline()
			for k := range many {
				if k%7 == n { // here and there one node does not have it
					continue
				}
				value := "token"
				if k%11 == n {
					value = "another"
				}
				pipe.Set(ctx, fmt.Sprint("lock:", k), value, time.Hour)
			}
			pipe.HSet(ctx, "lock:hash", thread1, 1)
			pipe.RPush(ctx, "lock:list", "x")
			for i := range 3 {
				pipe.Set(ctx, fmt.Sprintf("rueidislock:%d:job", i), "012345678901234567890123", time.Hour)
			}
			if _, err := pipe.Exec(ctx); err != nil {
				t.Fatal(err)
			}
		}
		compare := func() {
			t.Helper()
			want := f.look()
			got, snap := f.stream()
			if len(got) != len(want.Locks) || len(got) < many {
				t.Errorf("%d locks, and a look lists %d", len(got), len(want.Locks))
			}
			for _, w := range want.Locks {
				g := got[w.ID.Key]
				if g.State != w.State || g.Votes != w.Votes || g.Library != w.Library || g.Type != w.Type || !reflect.DeepEqual(tokensOf(g), tokensOf(*w)) {
					t.Fatalf("%q: %v %+v %v, want %v %+v %v", w.ID.Key, g.State, g.Votes, tokensOf(g), w.State, w.Votes, tokensOf(*w))
				}
			}
			if snap.Complete != want.Complete || snap.Scan.Cut || len(snap.Target.Nodes) != 3 || !reflect.DeepEqual(states(snap), states(want)) {
				t.Errorf("%+v, want %+v", snap, want.Target)
			}
		}
		compare()
		if err := f.lab.Nodes()[1].Kill(); err != nil {
			t.Fatal(err)
		}
		compare()
	})
}

func tokensOf(l Lock) []string {
	var out []string
	for _, o := range l.Owners {
		out = append(out, o.Token+fmt.Sprint(o.Votes))
	}
	slices.Sort(out)
	return out
}

func states(s Snapshot) []NodeState {
	var out []NodeState
	for _, n := range s.Target.Nodes {
		out = append(out, n.State)
	}
	return out
}

func TestStreamEndsWithWhoTakesIt(t *testing.T) {
	parallelUnlessRace(t)
	f := newField(t, lab.Embedded, 1, Config{})
	f.set("lock:a", "token", time.Hour, 1)
	stop := errors.New("enough")
	if _, err := f.Stream(t.Context(), func(time.Time, []*Lock) error { return stop }); !errors.Is(err, stop) {
		t.Errorf("got %v", err)
	}
	ctx, cancel := context.WithCancel(t.Context())
	cancel()
	if _, err := f.Stream(ctx, func(time.Time, []*Lock) error { return nil }); !errors.Is(err, context.Canceled) {
		t.Errorf("got %v", err)
	}
	f.lab.Close()
	if snap, err := f.Stream(t.Context(), func(time.Time, []*Lock) error { return nil }); !errors.Is(err, ErrNoNode) || len(snap.Target.Nodes) != 1 || snap.Target.Nodes[0].Error == "" {
		t.Errorf("got %v %+v", err, snap.Target)
	}
}

// A name that is a lock on some nodes is one, even if another node with something else
// under it is the first to tell of it.
func TestStreamHearsEachNodeOut(t *testing.T) {
	parallelUnlessRace(t)
	f := newField(t, lab.Embedded, 3, Config{Match: []string{"*"}})
	const many = 50
	for k := range many {
		key := fmt.Sprintf("rueidislock:1:job%d", k)
		f.set(key, "token", time.Hour, 1, 3)
		f.set(key, strings.Repeat("\xff", 24), time.Hour, 2)
	}
	got, _ := f.stream()
	for k := range many {
		if key := fmt.Sprintf("rueidislock:1:job%d", k); got[key].State != Held {
			t.Errorf("%q: %+v", key, got[key])
		}
	}
}

// A node that goes away, or forgets what it had, while it is looked through takes no
// lock with it that the others still have: they do not tell of a name again that it has
// told already.
func TestStreamLosesNothingWithANode(t *testing.T) {
	parallelUnlessRace(t)
	for name, part := range map[string]func(*field) error{
		"killed":  func(f *field) error { return f.lab.Nodes()[1].Kill() },
		"flushed": func(f *field) error { return f.clients[1].FlushAll(f.t.Context()).Err() },
	} {
		for _, budget := range labtest.Size([]float64{0.5}, []float64{0.5, 1}) {
			t.Run(fmt.Sprint(name, budget), func(t *testing.T) {
				many := labtest.Size(4, 10) * streamLot
				f := newField(t, lab.Process, 3, Config{ScanBudget: budget, ScanCount: 100})
				f.fill(many)
				listed := make(map[string]bool)
				_, err := f.Stream(t.Context(), func(_ time.Time, some []*Lock) error {
					first := len(listed) == 0
					for _, l := range some {
						if listed[l.ID.Key] {
							t.Errorf("%q was handed on twice", l.ID.Key)
						}
						listed[l.ID.Key] = true
					}
					if first {
						return part(f)
					}
					return nil
				})
				if err != nil || len(listed) != many {
					t.Errorf("%d of %d locks, %v", len(listed), many, err)
				}
			})
		}
	}
}

// Cursors are worth nothing to another run of a server, which may be there by the time
// that whoever takes the locks wants more.
func TestStreamLosesNothingInARestart(t *testing.T) {
	parallelUnlessRace(t)
	for _, budget := range labtest.Size([]float64{0.5}, []float64{0.5, 1}) {
		t.Run(fmt.Sprint(budget), func(t *testing.T) {
			const many = 20 * streamLot
			f := newField(t, lab.Process, 1, Config{ScanBudget: budget})
			f.fill(many)
			scans := func() (calls string) {
				stats, err := f.clients[0].Info(t.Context(), "commandstats").Result()
				if err != nil {
					t.Fatal(err)
				}
				_, calls, _ = strings.Cut(stats, "cmdstat_scan:calls=")
				calls, _, _ = strings.Cut(calls, ",")
				return calls
			}
			listed := 0
			snap, err := f.Stream(t.Context(), func(_ time.Time, some []*Lock) error {
				first := listed == 0
				listed += len(some)
				if !first {
					return nil
				}
				before, still := "", 0
				labtest.Eventually(t, "the server to have nothing to do", func() bool {
					if now := scans(); now == before {
						still++
					} else {
						before, still = now, 0
					}
					return still > 20
				})
				return f.lab.Nodes()[0].Restart(t.Context(), false)
			})
			// On a busy machine the scan may be under way all the same. It then fails,
			// which is the truth.
			if (err == nil || snap.Complete) && (!snap.Complete || listed != many) {
				t.Errorf("%d of %d locks, complete %v, %v", listed, many, snap.Complete, err)
			}
		})
	}
}

// An error of whoever takes the locks ends a scan in which no further lock turns up.
func TestStreamWithoutEndEndsWithWhoTakesIt(t *testing.T) {
	parallelUnlessRace(t)
	var scans atomic.Int64
	addr := labtest.Answering(t, func(command []string) (string, bool) {
		switch strings.ToLower(command[0]) {
		case "scan": // for ever, with one lock on the first page
			name := "*0\r\n"
			if scans.Add(1) == 1 {
				name = "*1\r\n$6\r\nlock:a\r\n"
			}
			return "*2\r\n$1\r\n7\r\n" + name, true
		case "pttl":
			return ":60000\r\n", true
		case "getrange":
			return "$5\r\ntoken\r\n", true
		}
		return "-ERR unknown command\r\n", true
	})
	enough := errors.New("enough")
	i := New(open(t, []string{"redis://" + addr}, node.Options{}), Config{})
	if _, err := i.Stream(t.Context(), func(time.Time, []*Lock) error { return enough }); !errors.Is(err, enough) {
		t.Error(err)
	}
}

// What a node lacked when some locks were handed on is not made good by what it has
// later.
func TestStreamStaysIncomplete(t *testing.T) {
	parallelUnlessRace(t)
	f := newField(t, lab.Process, 2, Config{})
	ctx, c := t.Context(), f.clients[1]
	f.exec(1, "config", "set", "repl-diskless-sync-delay", 0)
	f.fill(10 * streamLot)
	if err := c.Do(ctx, "replicaof", "127.0.0.1", "1").Err(); err != nil {
		t.Fatal(err)
	}
	host, port, _ := strings.Cut(f.lab.Nodes()[0].Addr(), ":")
	var once sync.Once
	snap, err := New(open(t, f.lab.URLs()[1:], node.Options{ReadOnly: true}), Config{}).Stream(ctx, func(time.Time, []*Lock) error {
		once.Do(func() {
			c.Do(ctx, "replicaof", host, port)
			labtest.Eventually(t, "the link", func() bool {
				return strings.Contains(c.Info(ctx, "replication").Val(), "master_link_status:up")
			})
			c.Do(ctx, "client", "kill", "type", "normal", "skipme", "yes")
		})
		return nil
	})
	if err == nil && snap.Complete {
		t.Error("it is complete")
	}
}

// A lock may end while it waits to be handed on.
func TestStreamHandsOnNothingThatRanOut(t *testing.T) {
	parallelUnlessRace(t)
	f := newField(t, lab.Process, 1, Config{ScanBudget: 1})
	f.exec(1, "eval", `for k = 1, ARGV[1] do redis.call("set", "lock:" .. k, "x", "ex", 2) end return 1`, 0, 10*streamLot)
	f.set("outlives-them", "", 3*time.Second, 1) // for longer than an answer takes
	var over time.Time                           // when all of them had ended
	_, err := f.Stream(t.Context(), func(at time.Time, some []*Lock) error {
		if !over.IsZero() && at.After(over) && slices.ContainsFunc(some, func(l *Lock) bool { return l.State == Held }) {
			return errors.New("a lock is held that had ended before")
		}
		if over.IsZero() {
			labtest.Eventually(t, "all locks to end", func() bool { return f.clients[0].Exists(t.Context(), "outlives-them").Val() == 0 })
			over = time.Now()
		}
		return nil
	})
	if err != nil {
		t.Error(err)
	}
}

// Servers have several ways to say that a user may not scan. A Stream has no locks then,
// and an end.
func TestStreamWithoutScanEnds(t *testing.T) {
	parallelUnlessRace(t)
	for _, words := range []string{
		"this user has no permissions to run the 'scan' command or its subcommand",
		"User monkey has no permissions to run the 'scan' command",
		"viewer has no ACL permissions",
	} {
		var scans atomic.Int64
		addr := labtest.Answering(t, func(command []string) (string, bool) {
			if strings.EqualFold(command[0], "scan") {
				return "-NOPERM " + words + "\r\n", scans.Add(1) < 100 // and not for ever
			}
			return "-ERR unknown command\r\n", true
		})
		i := New(open(t, []string{"redis://" + addr}, node.Options{}), Config{})
		if _, err := i.Stream(t.Context(), func(time.Time, []*Lock) error { return nil }); scans.Load() > 10 {
			t.Errorf("%q: asked %d times, %v", words, scans.Load(), err)
		}
	}
}

// How long a lock has been held is as in a Look: that a node did not tell of a name that
// another one had told does not mean that the lock was not there.
func TestStreamKnowsAges(t *testing.T) {
	parallelUnlessRace(t)
	hour := time.Now().Add(-time.Hour)
	for _, budget := range []float64{0.5, 1} {
		f := newField(t, lab.Embedded, 3, Config{ScanBudget: budget, Memory: firstSeen{at: hour}})
		f.set("lock:a", "token", 0, 1, 2, 3)
		got, _ := f.stream()
		if l := got["lock:a"]; l.HeldSince.After(hour) || !l.HeldIsMinimum {
			t.Errorf("held since %v, at least: %v", l.HeldSince, l.HeldIsMinimum)
		}
	}
}

// A key that may not be asked about counts whenever it was found. One that is given by
// its name is the first.
func TestStreamTellsThatKeysAreBarred(t *testing.T) {
	parallelUnlessRace(t)
	f := newField(t, lab.Process, 1, Config{})
	f.fill(5 * streamLot)
	f.set("secret", "token", time.Hour, 1)
	permit(t, f.clients[0], "u", "reset", "on", ">"+aclPassword, "~lock:*", "+@all")
	i := New(as(t, "u", f.lab.URLs()...), Config{Match: []string{"lock:*", "secret"}})
	seen := 0
	snap, err := i.Stream(t.Context(), func(_ time.Time, some []*Lock) error {
		seen += len(some)
		return nil
	})
	told := slices.ContainsFunc(snap.Findings, func(one NodeFinding) bool { return one.ID == "forbidden-keys" })
	if err != nil || snap.Complete || !told || seen != 5*streamLot+1 {
		t.Errorf("%d locks, complete %v, %+v, %v", seen, snap.Complete, snap.Findings, err)
	}
}

// Neither does a Stream count as complete if a node goes away at its very end, when locks
// of several keys are asked about.
func TestStreamIsIncompleteWithoutANodeAtItsEnd(t *testing.T) {
	parallelUnlessRace(t)
	f := newField(t, lab.Process, 3, Config{All: true, ScanBudget: labtest.Size(0.5, DefaultScanBudget)})
	for _, c := range f.clients {
		pipe := c.Pipeline()
		for k := range 3 * streamLot {
			pipe.Set(t.Context(), fmt.Sprintf("rueidislock:0:job%d", k), "012345678901234567890123", time.Hour)
		}
		if _, err := pipe.Exec(t.Context()); err != nil {
			t.Fatal(err)
		}
	}
	killed, without := false, 0
	snap, err := f.Stream(t.Context(), func(_ time.Time, some []*Lock) error {
		for _, l := range some {
			without += l.Votes.Unreachable
		}
		if killed {
			return nil
		}
		killed = true
		return f.lab.Nodes()[1].Kill()
	})
	if err != nil || without == 0 || snap.Complete {
		t.Errorf("%d answers are missing, complete %v, %v", without, snap.Complete, err)
	}
}

// parallelUnlessRace is for tests of many locks, which starve all others under the race detector.
func parallelUnlessRace(t *testing.T) {
	if !labtest.UnderRace {
		t.Parallel()
	}
}

type firstSeen struct {
	judge.NoMemory
	at time.Time
}

func (m firstSeen) Since(ID, string, Expiry, time.Time) (own, word time.Time) { return m.at, m.at }
