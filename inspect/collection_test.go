package inspect

import (
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/alicebob/miniredis/v2/server"
	"github.com/redis/go-redis/v9"

	"dlock/demo/lab"
	"dlock/demo/lab/labtest"
	"dlock/inspect/dialect"
	"dlock/inspect/evidence"
	"dlock/lockcore/node"
)

const (
	thread1 = "5f0c62c6-9f1c-4c3c-8f63-1c1c7c1b0a01:77"
	thread2 = "0d9e2c55-2b6e-4a57-9a64-33f0a3a4b502:12"
)

// exec runs one command on the node with this number.
func (f *field) exec(n int, words ...any) {
	f.t.Helper()
	if err := f.clients[n-1].Do(f.t.Context(), words...).Err(); err != nil && !errors.Is(err, redis.Nil) {
		f.t.Fatal(words, err)
	}
}

// One lock of each form is told, shown in one row, and released without
// touching what is not its own.
func TestEveryForm(t *testing.T) {
	t.Parallel()
	bothKinds(t, func(t *testing.T, kind lab.Kind) {
		f, i := hand(t, kind, 1)
		ms := func(d time.Duration) string { return fmt.Sprint(time.Now().Add(d).UnixMilli()) }
		symfony := strings.Repeat("A", 43) + "="
		sem1, sem2 := "\x010123456789abcde", "\xff0edcba987654321"
		f.exec(1, "hset", "jobs:nightly", thread1, 2)
		f.exec(1, "pexpire", "jobs:nightly", 25_000)
		f.exec(1, "hset", "doc:7", "mode", "read", thread1, 1, thread2, 1)
		f.exec(1, "pexpire", "doc:7", 25_000)
		for _, thread := range []string{thread1, thread2} {
			f.exec(1, "set", "{doc:7}:"+thread+":rwlock_timeout:1", 1, "px", 25_000)
		}
		until := ms(time.Minute) // of both: the mark is its writer's
		f.exec(1, "zadd", "invoice", until, symfony, until, "__write__")
		f.exec(1, "pexpire", "invoice", 60_000)
		f.exec(1, "zadd", "{pool}:timeout", ms(time.Minute), sem1, ms(-time.Minute), sem2)
		f.exec(1, "pexpire", "{pool}:timeout", 90_000)
		f.exec(1, "zadd", "{empty}:timeout", ms(-time.Minute), sem1)
		f.exec(1, "pexpire", "{empty}:timeout", 90_000)

		snap, err := f.Get(t.Context(), "jobs:nightly", "doc:7", "invoice", "{pool}:timeout", "{empty}:timeout")
		if err != nil {
			t.Fatal(err)
		}
		for _, w := range []struct {
			key, by, kind, typ string
			state              State
			holders            []string
			shared             bool
		}{
			{"jobs:nightly", "redisson", dialect.Mutex, "hash", Held, []string{thread1}, false},
			{"doc:7", "redisson", dialect.ReadWrite, "hash", Held, []string{thread2, thread1}, true},
			{"invoice", "symfony", "", "zset", Held, []string{symfony}, false},
			{"{pool}:timeout", "redisson", dialect.Semaphore, "zset", Held, []string{sem1}, true},
			{"{empty}:timeout", "redisson", dialect.Semaphore, "zset", Expired, nil, true},
		} {
			l := lock(t, snap, w.key)
			var tokens []string
			for _, o := range l.Holders() {
				tokens = append(tokens, o.Token)
			}
			if l.Library != w.by || w.kind != "" && l.Kind != w.kind || l.Type != w.typ || l.State != w.state || !slices.Equal(tokens, w.holders) || w.kind != "" && l.Shared != w.shared {
				t.Errorf("%s: %s %s %s %s shared %v %q", w.key, l.Library, l.Kind, l.Type, l.State, l.Shared, tokens)
			}
			if len(w.holders) > 0 && slices.Contains(findingIDs(l), "wrong-type") {
				t.Errorf("%s: %v", w.key, l.Findings)
			}
		}
		if o := lock(t, snap, "jobs:nightly").Owners[0]; o.Count != 2 || o.Thread != "77" {
			t.Errorf("%+v", o)
		}
		if c := lock(t, snap, "{empty}:timeout").Copies[0]; c.Answer != AnswerFree || c.Type != "zset" || !c.Expiry.IsKnown() {
			t.Errorf("%+v", c)
		}

		release := func(key, token string) Result {
			t.Helper()
			p, err := PlanRelease(lock(t, snap, key), token)
			if err != nil {
				t.Fatalf("%s: %v", key, err)
			}
			return i.Execute(t.Context(), p, false)
		}
		if r := release("doc:7", thread1); r.Outcome != OutReleased || r.Freed {
			t.Errorf("one of two readers: %s, freed %v %+v", r.Outcome, r.Freed, r.Nodes)
		}
		if got := f.clients[0].HGetAll(t.Context(), "doc:7").Val(); got[thread1] != "" || got[thread2] != "1" {
			t.Errorf("left of the readers: %v", got)
		}
		if r := release("{pool}:timeout", sem1); r.Outcome != OutReleased || !r.Freed {
			t.Errorf("the holder of a semaphore: %s, freed %v %+v", r.Outcome, r.Freed, r.Nodes)
		}
		if r := release("invoice", symfony); r.Outcome != OutReleased || !r.Freed {
			t.Errorf("%s %v", r.Outcome, r.Freed)
		}
	})
}

// A fair lock that was released is free for the first in its queue alone, who may
// be dead, unless that one has given up.
func TestReleaseOfAFairLock(t *testing.T) {
	t.Parallel()
	bothKinds(t, func(t *testing.T, kind lab.Kind) {
		f, i := hand(t, kind, 1)
		const gone = "7c9e6679-7425-40de-944b-e07fc1f90ae7:77"
		waiting := map[string][]string{"waits": {gone, thread2}, "gave-up": {gone}, "nobody": nil}
		keys := slices.Sorted(maps.Keys(waiting))
		for key, queue := range waiting {
			f.exec(1, "hset", key, thread1, 1)
			for _, thread := range queue {
				until := time.Now().Add(time.Hour)
				if thread == gone {
					until = time.Now().Add(-time.Second)
				}
				f.exec(1, "rpush", "redisson_lock_queue:{"+key+"}", thread)
				f.exec(1, "zadd", "redisson_lock_timeout:{"+key+"}", fmt.Sprint(until.UnixMilli()), thread)
			}
		}
		snap, err := i.Get(t.Context(), keys...)
		if err != nil {
			t.Fatal(err)
		}
		var all sync.WaitGroup // each looks back for a while
		for _, key := range keys {
			p, err := PlanRelease(lock(t, snap, key), thread1)
			if err != nil {
				t.Fatal(err)
			}
			all.Go(func() {
				r := i.Execute(t.Context(), p, false)
				turn := strings.Contains(r.Reserved, "only "+thread2+", the first") && strings.Contains(r.Reserved, "others can in 59m")
				if r.Outcome != OutReleased || turn != (key == "waits") || r.Freed == turn || !turn && r.Reserved != "" {
					t.Errorf("%s: %s, freed %v %q", key, r.Outcome, r.Freed, r.Reserved)
				}
			})
		}
		all.Wait()
	})
}

// Many programs write into their lock when they took it. That is past, and the
// lock is held all the same.
func TestATimeInAValueEndsNoLock(t *testing.T) {
	f := newField(t, lab.Embedded, 1, Config{Match: []string{"lock*"}})
	taken := time.Now().Add(-time.Minute)
	f.set("lock:seconds", fmt.Sprintf("%d.25", taken.Unix()), time.Hour, 1)
	f.set("lock.millis", fmt.Sprint(taken.UnixMilli()), time.Hour, 1)
	for range 2 { // the clock is known from the first look on
		snap := f.look()
		for _, key := range []string{"lock:seconds", "lock.millis"} {
			if l := lock(t, snap, key); l.State != Held || len(l.Holders()) != 1 {
				t.Errorf("%s is %s by %+v", key, l.State, l.Owners)
			}
		}
	}
}

// Redisson's lock over several nodes has another client on each, so what differs
// may have one holder. What is the same on a quorum has one without doubt, and can
// be released on all nodes at once.
func TestOneLockOnSeveralNodes(t *testing.T) {
	t.Parallel()
	f, i := hand(t, lab.Embedded, 3)
	for n, thread := range []string{thread1, thread2, "7c9e6679-7425-40de-944b-e07fc1f90ae7:77"} {
		f.exec(n+1, "hset", "differ", thread, 1)
		f.exec(n+1, "pexpire", "differ", 25_000)
		f.exec(n+1, "hset", "same", thread1, 1)
		f.exec(n+1, "pexpire", "same", 25_000)
	}
	snap, err := f.Get(t.Context(), "differ", "same")
	if err != nil {
		t.Fatal(err)
	}
	differ, same := lock(t, snap, "differ"), lock(t, snap, "same")
	if differ.State != Unknown || len(differ.Owners) != 0 || !slices.Equal(findingIDs(differ), []string{"unknown"}) || !strings.Contains(differ.Findings[0].Text, "redisson") {
		t.Errorf("%s by %+v: %+v", differ.State, differ.Owners, differ.Findings)
	}
	if _, err := PlanRelease(differ, thread1); err == nil || !strings.Contains(err.Error(), "each node separately") {
		t.Errorf("a release of what cannot be told apart: %v", err)
	}
	if same.State != Held || same.Votes.Agree != 3 || len(same.Holders()) != 1 {
		t.Fatalf("%s with %d votes by %+v", same.State, same.Votes.Agree, same.Owners)
	}
	plan, err := PlanRelease(same, thread1)
	if err != nil {
		t.Fatal(err)
	}
	if r := i.Execute(t.Context(), plan, false); r.Outcome != OutReleased || !r.Freed {
		t.Errorf("%s, freed %v %+v", r.Outcome, r.Freed, r.Nodes)
	}
}

// A list, a stream, and a collection that is
// far too large are said to be what they are and are not fetched.
func TestWhatIsNoLock(t *testing.T) {
	f := newField(t, lab.Process, 1, Config{})
	f.exec(1, "xadd", "lock:stream", "*", "a", "b")
	f.exec(1, "rpush", "lock:list", "a")
	huge := []any{"hset", "lock:huge"}
	for n := range 64 {
		huge = append(huge, fmt.Sprint(n), strings.Repeat("x", 10_000))
	}
	f.exec(1, huge...)
	many := []any{"sadd", "lock:many"}
	for n := range 5000 {
		many = append(many, n)
	}
	f.exec(1, many...)
	snap := f.look()
	for key, kind := range map[string]string{"lock:stream": "stream", "lock:list": "list", "lock:huge": "hash", "lock:many": "set"} {
		l := lock(t, snap, key)
		if l.Type != kind || l.Library != dialect.Unknown || !slices.Contains(findingIDs(l), "wrong-type") || len(l.Owners) != 0 {
			t.Errorf("%s: %s %s %v", key, l.Type, l.Library, findingIDs(l))
		}
		if _, err := PlanRelease(l, ""); !errors.As(err, new(ErrCannotRelease)) {
			t.Errorf("%s: %v", key, err)
		}
	}
	c := lock(t, snap, "lock:huge").Copies[0]
	if _, read := c.Entry(); c.Error != evidence.WhyTooLarge || read {
		t.Errorf("%+v", c)
	}
	if e, _ := lock(t, snap, "lock:many").Copies[0].Entry(); !e.Cut || len(e.Items) != dialect.MaxItems {
		t.Errorf("%+v", e)
	}
}

// What may not be read is told, and the rest is read with what is permitted.
func TestCollectionPermissions(t *testing.T) {
	f := newField(t, lab.Process, 1, Config{})
	f.exec(1, "hset", "lock:h", thread1, 1)
	f.exec(1, "pexpire", "lock:h", 60_000)
	for _, tt := range []struct {
		name  string
		rules []any
		owner bool
	}{
		{"nothing", nil, false},
		{"type", []any{"+type"}, false},
		{"a page", []any{"+type", "+hscan"}, true},
		{"all without the size", []any{"+type", "+hgetall"}, false},
		{"all", []any{"+type", "+hgetall", "+hlen"}, true},
	} {
		t.Run(tt.name, func(t *testing.T) {
			if err := f.clients[0].Do(t.Context(), append([]any{"acl", "setuser", "eye", "reset", "on", ">pw", "~*", "+scan", "+pttl", "+getrange"}, tt.rules...)...).Err(); err != nil {
				t.Fatal(err)
			}
			snap, err := New(open(t, []string{"redis://eye:pw@" + f.nodes[0].Addr()}, node.Options{}), Config{}).Look(t.Context())
			if err != nil {
				t.Fatal(err)
			}
			l := lock(t, snap, "lock:h")
			if o, ok := l.Holder(); ok != tt.owner || ok && o.Token != thread1 || l.State != Held {
				t.Errorf("%s %+v %+v", l.State, l.Owners, l.Copies)
			}
		})
	}
}

// A hundred keys of a megabyte do not make a node miss its timeout, also where
// only whole values can be fetched.
func TestLargeValues(t *testing.T) {
	f := newField(t, lab.Process, 1, Config{})
	big := strings.Repeat("x", 1<<20)
	large := labtest.Size(20, 100)
	for n := range large {
		f.set(fmt.Sprintf("lock:%03d", n), big, time.Minute, 1)
	}
	f.set("lock:small", "token", time.Minute, 1)
	if err := f.clients[0].Do(t.Context(), "acl", "setuser", "eye", "reset", "on", ">pw", "~*", "+scan", "+pttl", "+get").Err(); err != nil {
		t.Fatal(err)
	}
	for name, url := range map[string]string{"getrange": "redis://" + f.nodes[0].Addr(), "get": "redis://eye:pw@" + f.nodes[0].Addr()} {
		snap, err := New(open(t, []string{url}, node.Options{}), Config{}).Look(t.Context())
		if err != nil || !snap.Complete || len(snap.Locks) != large+1 {
			t.Fatalf("%s: %v, complete %v, %d locks", name, err, snap.Complete, len(snap.Locks))
		}
		if l := lock(t, snap, "lock:small"); l.Owners[0].Token != "token" {
			t.Errorf("%s: %+v", name, l.Owners)
		}
	}
}

// Nothing that a server answers to the questions about a collection makes the
// inspector panic, or say that the lock is free.
func TestHostileCollections(t *testing.T) {
	status := func(s string) server.Cmd { return func(c *server.Peer, _ string, _ []string) { c.WriteInline(s) } }
	failing := func(s string) server.Cmd { return func(c *server.Peer, _ string, _ []string) { c.WriteError(s) } }
	list := func(items ...string) server.Cmd {
		return func(c *server.Peer, _ string, _ []string) { c.WriteStrings(items) }
	}
	nested := func(c *server.Peer, _ string, _ []string) {
		c.WriteLen(2)
		c.WriteBulk("17")
		c.WriteLen(1)
		c.WriteLen(0)
	}
	ballots := map[string]server.Cmd{
		"negative": reply1(-99), "huge": reply1(1<<63 - 1), "status": status("\x1b[2J"), "odd": list("a", "b", "c"),
		"pair": list("99999999999999999999", "-1"), "nested": nested, "error": failing("ERR \x1b]0;x\a"), "denied": failing("NOPERM x"),
		"wrong type": failing("WRONGTYPE x"), "null": func(c *server.Peer, _ string, _ []string) { c.WriteNull() },
	}
	for name, b := range ballots {
		for _, kind := range []string{"hash", "set", "zset", "list", "stream"} {
			t.Run(kind+"/"+name, func(t *testing.T) {
				t.Parallel()
				commands := map[string]server.Cmd{
					"SCAN": pages([]string{"lock:a"}), "PTTL": reply1(5000), "GETRANGE": failing("WRONGTYPE x"), "GET": failing("WRONGTYPE x"),
					"TYPE": func(c *server.Peer, _ string, _ []string) { c.WriteInline(kind) },
				}
				for _, c := range []string{"HLEN", "SCARD", "ZCARD", "LLEN", "MEMORY", "HGETALL", "HSCAN", "SMEMBERS", "SSCAN", "ZRANGE", "ZSCAN", "LRANGE", "TIME", "PUBSUB", "HMGET"} {
					commands[c] = b
				}
				f := newFake(t, commands)
				snap, err := f.inspector(t, Config{}).Get(t.Context(), "lock:a")
				if err != nil || len(snap.Locks) != 1 {
					t.Fatalf("%v %+v", err, snap.Locks)
				}
				// Nothing where a collection should be is nothing.
				if l := snap.Locks[0]; name != "null" && l.State != Held {
					t.Errorf("%s %+v", l.State, l.Copies)
				}
			})
		}
	}
}

// CLIENT NO-TOUCH makes some servers crash, and they do so on behalf of whoever looks.
func TestNoTouchIsNotSentToAnUnknownServer(t *testing.T) {
	asked := make(chan []string, 10)
	f := newFake(t, map[string]server.Cmd{
		"SCAN": pages([]string{"lock:a"}), "PTTL": reply1(5000), "GETRANGE": bulk("token"),
		"CLIENT": func(c *server.Peer, _ string, args []string) { asked <- args; c.WriteOK() },
	})
	if _, err := f.inspector(t, Config{}).Look(t.Context()); err != nil {
		t.Fatal(err)
	}
	for range len(asked) {
		if args := <-asked; slices.ContainsFunc(args, func(a string) bool { return strings.EqualFold(a, "no-touch") }) {
			t.Errorf("CLIENT %q", args)
		}
	}
}

// A reader of Redisson whose lease is over is no holder, and its field does not keep
// the lock after the last one who has a lease.
func TestReaderWhoseLeaseIsOver(t *testing.T) {
	t.Parallel()
	bothKinds(t, func(t *testing.T, kind lab.Kind) {
		f, i := hand(t, kind, 1)
		f.exec(1, "hset", "lock:rw", "mode", "read", thread1, 1, thread2, 1)
		f.exec(1, "pexpire", "lock:rw", 600_000)
		f.exec(1, "set", "{lock:rw}:"+thread2+":rwlock_timeout:1", 1, "px", 600_000)
		snap, err := f.Get(t.Context(), "lock:rw")
		if err != nil {
			t.Fatal(err)
		}
		l := lock(t, snap, "lock:rw")
		if len(l.Owners) != 1 || l.Owners[0].Token != thread2 {
			t.Errorf("held by %+v", l.Owners)
		}
		p, err := PlanRelease(l, thread2)
		if err != nil {
			t.Fatal(err)
		}
		if r := i.Execute(t.Context(), p, false); r.Outcome != OutReleased || !r.Freed {
			t.Errorf("%s, freed %v: %+v", r.Outcome, r.Freed, r.Nodes)
		}
		if n := f.clients[0].Exists(t.Context(), "lock:rw").Val(); n != 0 {
			t.Error("the key is still there and keeps writers out")
		}
	})
}

// A thread of Redisson writes the same each time, so a lock that it has taken again
// since the look is told by its life.
func TestReleaseOfAThreadThatTookItAgain(t *testing.T) {
	t.Parallel()
	f, i := hand(t, lab.Embedded, 1)
	take := func(life time.Duration) {
		f.del("orders", 1)
		f.exec(1, "hset", "orders", thread1, 1)
		f.exec(1, "pexpire", "orders", life.Milliseconds())
	}
	take(20 * time.Second)
	p := f.plan("orders", thread1)
	if !p.Weak {
		t.Errorf("nothing warns that the token may be the next holder's: %q", p.Warnings)
	}
	take(time.Minute)
	if r := i.Execute(t.Context(), p, false); r.Outcome != OutChanged || f.clients[0].Exists(t.Context(), "orders").Val() != 1 {
		t.Errorf("taken again: %s", r.Outcome)
	}
	if r := i.Execute(t.Context(), f.plan("orders", thread1), false); r.Outcome != OutReleased || !r.Freed {
		t.Errorf("untouched: %s", r.Outcome)
	}
}

// Of a lock with very many holders not all are read. One that is named and was not
// read is not taken for gone.
func TestReleaseOfOneOfVeryMany(t *testing.T) {
	t.Parallel()
	f, i := hand(t, lab.Embedded, 1)
	var threads []string
	f.exec(1, "hset", "doc", "mode", "read")
	for n := range 2 * dialect.MaxItems {
		thread := fmt.Sprintf("%s%d", strings.TrimSuffix(thread1, "77"), n+1)
		threads = append(threads, thread)
		f.exec(1, "hset", "doc", thread, 1)
		f.exec(1, "set", "{doc}:"+thread+":rwlock_timeout:1", 1, "px", 60_000)
	}
	f.exec(1, "pexpire", "doc", 60_000)
	snap, err := f.Get(t.Context(), "doc")
	if err != nil {
		t.Fatal(err)
	}
	l := lock(t, snap, "doc")
	at := slices.IndexFunc(threads, func(thread string) bool {
		return !slices.ContainsFunc(l.Owners, func(o Owner) bool { return o.Token == thread })
	})
	if at < 0 || !l.MoreOwners() {
		t.Fatalf("%d of %d holders were read, more %v", len(l.Owners), len(threads), l.MoreOwners())
	}
	var cannot ErrCannotRelease
	if _, err := PlanRelease(l, threads[at]); !errors.As(err, &cannot) || !strings.Contains(err.Error(), "more holders") {
		t.Errorf("a holder that was not read: %v", err)
	}
	for _, want := range []Outcome{OutReleased, OutChanged} {
		p, err := PlanUnread(l, threads[at])
		if err != nil {
			t.Fatal(err)
		}
		if r := i.Execute(t.Context(), p, false); r.Outcome != want || r.Freed {
			t.Errorf("%s, freed %v; want %s", r.Outcome, r.Freed, want)
		}
	}
	if n := f.clients[0].HLen(t.Context(), "doc").Val(); n != int64(len(threads)) { // the others and the mode
		t.Errorf("%d fields are left of %d holders", n, len(threads))
	}
}

// Where a node may not be asked for its clock, ours tells who has lapsed long ago.
func TestLapsedWithoutTheNodesClock(t *testing.T) {
	const user = "dlock-look"
	f := newField(t, lab.Process, 1, Config{})
	permit(t, f.clients[0], user, "reset", "on", ">"+aclPassword, "~*", "+@read", "+@connection", "-time")
	ms := func(d time.Duration) string { return fmt.Sprint(time.Now().Add(d).UnixMilli()) }
	long, lately, live := "\xff123456789abcdef", "\xfe123456789abcdef", "\xfd123456789abcdef"
	symfony := strings.Repeat("A", 43) + "="
	f.exec(1, "zadd", "{pool}:timeout", ms(-time.Hour), long, ms(-time.Second), lately, ms(time.Minute), live)
	f.exec(1, "zadd", "{empty}:timeout", ms(-time.Hour), long)
	f.exec(1, "zadd", "invoice", ms(-time.Hour), symfony)
	snap, err := New(as(t, user, f.lab.URLs()...), Config{}).Get(t.Context(), "{pool}:timeout", "{empty}:timeout", "invoice")
	if err != nil || !slices.Contains(snap.Target.Nodes[0].Denied, "TIME") {
		t.Fatalf("%v, denied %q", err, snap.Target.Nodes[0].Denied)
	}
	for _, key := range []string{"{empty}:timeout", "invoice"} {
		if l := lock(t, snap, key); l.State != Expired {
			t.Errorf("%s: %s by %+v", key, l.State, l.Owners)
		}
	}
	l := lock(t, snap, "{pool}:timeout")
	var held []string
	for _, o := range l.Holders() {
		held = append(held, o.Token)
		if o.Loss.Never {
			t.Errorf("%q is held for ever", o.Token)
		}
	}
	if !slices.Equal(held, []string{live, lately}) {
		t.Errorf("held by %q", held)
	}
}

// A semaphore's key has no expiry, but a permit ends by its score: nothing is left
// over, and nothing is to be released.
func TestPermitsEndThoughTheirKeyDoesNot(t *testing.T) {
	f, _ := hand(t, lab.Embedded, 3)
	ms := func(d time.Duration) string { return fmt.Sprint(time.Now().Add(d).UnixMilli()) }
	held, other := "\xfd123456789abcdef", "\xfe123456789abcdef"
	for n := 1; n <= 3; n++ {
		f.exec(n, "zadd", "{pool}:timeout", ms(time.Minute), held)
	}
	f.exec(3, "zadd", "{pool}:timeout", ms(time.Minute), other)
	check := func(without bool) {
		t.Helper()
		snap, err := f.Get(t.Context(), "{pool}:timeout")
		if err != nil {
			t.Fatal(err)
		}
		l := lock(t, snap, "{pool}:timeout")
		if got := findingIDs(l); slices.Contains(got, "no-expiry-copy") != without || !slices.Contains(got, "leftover") {
			t.Errorf("findings %q", got)
		}
		for _, one := range l.Findings {
			if one.ID == "leftover" && strings.Contains(one.Text, "with no TTL") {
				t.Errorf("of a permit that ends: %s", one.Text)
			}
		}
	}
	check(false)
	// A permit without a lease does stay.
	f.exec(1, "zadd", "{pool}:timeout", "922337203685477", held)
	check(true)
}
