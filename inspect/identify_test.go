package inspect

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/google/uuid"
	"github.com/redis/go-redis/v9"

	"dlock/demo/lab"
	"dlock/inspect/dialect"
	"dlock/inspect/internal/holds"
)

// load puts the keys of a file in testdata on the first node, and returns the fifth column of each.
func (f *field) load(file string) map[string]string {
	f.t.Helper()
	lines, err := os.ReadFile("testdata/" + file)
	if err != nil {
		f.t.Fatal(err)
	}
	ctx, pipe, classes := f.t.Context(), f.clients[0].Pipeline(), make(map[string]string)
	for line := range bytes.Lines(lines) {
		var kind, key, class string
		var value any
		var ttl time.Duration
		if err := json.Unmarshal(line, &[]any{&kind, &key, &value, &ttl, &class}); err != nil {
			f.t.Fatalf("%s: %v", line, err)
		}
		key = stored(key)
		command := []any{map[string]string{"string": "set", "hash": "hset", "list": "rpush", "set": "sadd", "zset": "zadd"}[kind], key}
		items, many := value.([]any)
		if !many {
			items = []any{value}
		} else if kind == "zset" {
			slices.Reverse(items) // scores first
		}
		for _, item := range items {
			command = append(command, stored(item.(string)))
		}
		pipe.Do(ctx, command...)
		if ttl > 0 {
			pipe.PExpire(ctx, key, max(ttl*time.Millisecond, 30*time.Second)) // so that it is there to be found
		}
		classes[key] = class
	}
	if _, err := pipe.Exec(ctx); err != nil {
		f.t.Fatal(err)
	}
	return classes
}

var momentMark = regexp.MustCompile(`@(now|ms|iso)([+-]\d+)?@`)

// stored turns the text of a row into bytes, see testdata/README.md.
func stored(text string) string {
	text = momentMark.ReplaceAllStringFunc(text, func(mark string) string {
		m := momentMark.FindStringSubmatch(mark)
		seconds, _ := strconv.Atoi(m[2])
		at := time.Now().Add(time.Duration(seconds) * time.Second).UTC()
		return map[string]string{"now": fmt.Sprint(at.Unix()), "ms": fmt.Sprint(at.UnixMilli()), "iso": at.Format("2006-01-02T15:04:05.000Z")}[m[1]]
	})
	var raw []byte
	for _, c := range text {
		if c > 0xff {
			return text
		}
		raw = append(raw, byte(c))
	}
	return string(raw)
}

// Of keys as public code writes them four in five locks are found, and nine in ten rows are
// locks. A row that says "perhaps" counts as shown.
func TestLocksAmongAllKeys(t *testing.T) {
	t.Parallel()
	for _, file := range []string{"keys.jsonl", "second.jsonl"} {
		t.Run(file, func(t *testing.T) {
			f := newField(t, lab.Process, 1, Config{All: true})
			classes := f.load(file)
			rows, found, missed := f.look().Locks, 0, 0
			for _, l := range rows {
				if class := classes[l.ID.Key]; class == "lock" {
					found++
				} else {
					t.Logf("%s, and shown: %q %v", class, l.ID.Key, l.Flags)
				}
				delete(classes, l.ID.Key)
			}
			for key, class := range classes {
				if class == "lock" {
					missed++
					t.Logf("missed: %q", key)
				}
			}
			t.Logf("%d of %d locks are found; %d of %d rows are none", found, found+missed, len(rows)-found, len(rows))
			if found < 4*missed || 10*found < 9*len(rows) {
				t.Fail()
			}
		})
	}
}

func TestOrdinaryKeysAreNoLocks(t *testing.T) {
	f := newField(t, lab.Process, 1, Config{Match: []string{"*"}})
	keys := len(f.load("ordinary.jsonl"))
	rows := f.look().Locks
	for _, l := range rows {
		t.Logf("shown: %q %v", l.ID.Key, l.Flags)
		if l.IsCertain() || l.Findings[0].Severity != Low {
			t.Errorf("%q is called a lock: %+v", l.ID.Key, l.Findings)
		}
	}
	t.Logf("%d of %d are shown", len(rows), keys)
	if 40*len(rows) > keys {
		t.Fail()
	}
}

// standings says of each row whether it is a certain lock.
func standings(locks []*Lock) string {
	var out []string
	for _, l := range locks {
		out = append(out, fmt.Sprint(l.ID.Key, l.Flags))
	}
	slices.Sort(out)
	return strings.Join(out, " ")
}

func TestWhatAPersonNamesAndTeaches(t *testing.T) {
	f := newField(t, lab.Embedded, 3, Config{})
	for _, key := range []string{"lock:job", "config:lock", "server:7.writer", "blocked:ip"} {
		f.set(key, "web-1", 0, 1, 2, 3)
	}
	f.set("job:7", "1", time.Hour, 1, 2, 3)
	f.set("lock:login:bob", "1", time.Hour, 1, 2, 3)
	for _, c := range []struct {
		Config
		want string
	}{
		{Config{}, "lock:job[no-expiry]"},
		{Config{All: true}, "config:lock[perhaps] lock:job[no-expiry]"},
		{Config{Match: []string{"*lock*"}}, "config:lock[perhaps] lock:job[no-expiry]"},
		{Config{Match: []string{"job:*", "server:*"}}, "job:7[] server:7.writer[no-expiry perhaps]"},
		{Config{Locks: []string{"server:*"}}, "lock:job[no-expiry] server:7.writer[no-expiry]"},
		{Config{All: true, Locks: []string{"lock:*"}, Data: []string{"*job", "config:*"}}, "lock:login:bob[]"},
	} {
		f.Inspector = New(f.nodes, c.Config)
		var streamed []*Lock
		_, err := f.Stream(t.Context(), func(_ time.Time, locks []*Lock) error {
			for _, l := range locks {
				streamed = append(streamed, new(*l))
			}
			return nil
		})
		if got := standings(f.look().Locks); got != c.want || standings(streamed) != c.want || err != nil {
			t.Errorf("%+v:\n%s, streamed %s (%v), want %s", c.Config, got, standings(streamed), err, c.want)
		}
	}
	f.set("lock:account:42", "1", time.Hour, 1, 2, 3)
	f.Inspector = New(f.nodes, Config{})
	if standings(f.look().Locks) != "lock:account:42[perhaps] lock:job[no-expiry]" {
		t.Errorf("an account may be worked on as well as locked out: %s", standings(f.look().Locks))
	}
	snap, err := New(f.nodes, Config{}).Get(t.Context(), "blocked:ip")
	if err != nil || standings(snap.Locks) != "blocked:ip[data]" {
		t.Fatalf("%s, %v", standings(snap.Locks), err)
	}
	if p, err := PlanRelease(*snap.Locks[0], "web-1"); err != nil || !strings.Contains(p.Warnings[0], "may not be a lock") {
		t.Errorf("%q, %v", p.Warnings, err)
	}
	snap, _ = New(f.nodes, Config{Data: []string{"*job"}}).Get(t.Context(), "lock:job")
	if _, err := PlanRelease(lock(t, snap, "lock:job"), "web-1"); !errors.As(err, new(ErrCannotRelease)) {
		t.Errorf("what was declared data is released: %v", err)
	}
}

func TestAWatchWidensAndNarrows(t *testing.T) {
	f := newField(t, lab.Embedded, 3, Config{Interval: MinInterval, Survey: true})
	for _, key := range []string{"lock:a", "import_lock", "clock"} {
		f.set(key, "1", time.Hour, 1, 2, 3)
	}
	w := f.watch()
	shows := func(rows string, others int) Snapshot {
		return w.until(rows, func(s Snapshot) bool { return s.Complete && standings(s.Locks) == rows && s.Scan.Others == others })
	}
	shows("lock:a[]", 1)
	f.SetAll(true)
	if s := shows("import_lock[] lock:a[]", 0); len(withoutGaps(s.Events)) > 0 {
		t.Errorf("what was there before is an event: %+v", s.Events)
	}
	f.set("jobMutex", "1", time.Hour, 1, 2, 3)
	w.until("a new lock", func(s Snapshot) bool { return hasEvent(s.Events, "jobMutex", Taken) })
	f.SetAll(false)
	shows("lock:a[]", 2)
}

// calls is how often a server has run a command.
func calls(t *testing.T, c *redis.Client, command string) (n int) {
	_, stats, _ := strings.Cut(c.Info(t.Context(), "commandstats").Val(), "cmdstat_"+command+":calls=")
	_, _ = fmt.Sscanf(stats, "%d", &n) // none is 0
	return n
}

// Very many keys that could be locks by their lives hide no lock, and few of them are read.
func TestASearchAmongManyKeysIsBounded(t *testing.T) {
	t.Parallel()
	const sessions, many = 60_000, 4000
	f := newField(t, lab.Process, 1, Config{All: true})
	f.exec(1, "eval", `for i = 1, ARGV[1] do redis.call("set", "session:" .. i, "{}", "ex", 600) end
		for i = 1, ARGV[2] do redis.call("set", "goods:" .. i, redis.sha1hex(i), "ex", 600) end return 1`, 0, sessions, many)
	f.set("session:7:lock", "1", time.Hour, 1)
	f.set("nightly", uuid.NewString(), 5*time.Minute, 1)
	snap := f.look()
	if len(snap.Locks) != many+2 || !snap.Complete || snap.Scan.Unread < sessions-4000 {
		t.Errorf("%d locks, complete: %v, %+v", len(snap.Locks), snap.Complete, snap.Scan)
	}
	if scans, reads := calls(t, f.clients[0], "scan"), calls(t, f.clients[0], "getrange"); scans > (sessions+many)/500+1 || reads > 2*many+4000 {
		t.Errorf("%d pages, %d values", scans, reads)
	}
}

// Finding out that a key is a lock reads it, which must not cost the evidence of its age.
func TestASearchKeepsIdleTimes(t *testing.T) {
	f := newField(t, lab.Process, 1, Config{All: true})
	f.set("import_lock", uuid.NewString(), time.Hour, 1)
	f.exec(1, "restore", "import_lock", 3_600_000, f.clients[0].Dump(t.Context(), "import_lock").Val(), "replace", "idletime", 1800)
	if l := lock(t, f.look(), "import_lock"); !l.Has(Stuck) || l.Idle.Value < 29*time.Minute {
		t.Errorf("%v, idle for %v", l.Flags, l.Idle)
	}
}

// Some keys stay when their lock is given back.
func TestALockThatBecomesDataLosesItsRow(t *testing.T) {
	f := newField(t, lab.Embedded, 1, Config{All: true, Interval: MinInterval, Tombstone: time.Millisecond})
	f.exec(1, "hset", "sess_a", "data", "cart", "lock", 1, "pid", "web-1|47", "req", "GET shop/")
	f.set("import_job", "web-1:47", 0, 1)
	w := f.watch()
	w.until("both", func(s Snapshot) bool { return len(s.Locks) == 2 && (s.Locks[0].IsCertain() || s.Locks[1].IsCertain()) })
	f.exec(1, "hset", "sess_a", "lock", 0)
	f.set("import_job", "0", 0, 1)
	f.Refresh()
	w.until("none", func(s Snapshot) bool { return len(s.Locks) == 0 && hasEvent(s.Events, "sess_a", Released) })
}

// Each lock of a well-known program is found as a certain lock, and what stands beside it is no row.
func TestLocksOfWellKnownPrograms(t *testing.T) {
	f := newField(t, lab.Process, 1, Config{All: true})
	f.load("stuck.jsonl")
	rows := f.look().Locks
	for _, l := range rows {
		if !l.IsCertain() || l.State != Held || l.Library == dialect.Unknown {
			t.Errorf("%q is %s %v of %s", l.ID.Key, l.State, l.Flags, l.Library)
		}
	}
	if len(rows) != 20 {
		t.Errorf("%d rows: %s", len(rows), standings(rows))
	}
}

// Whatever is in a Redis can be watched from its first poll to its end.
func TestAllKindsOfKeysAreWatched(t *testing.T) {
	t.Parallel()
	for _, file := range []string{"keys.jsonl", "second.jsonl", "stuck.jsonl", "ordinary.jsonl"} {
		t.Run(file, func(t *testing.T) {
			f := newField(t, lab.Process, 1, Config{Locks: []string{"*"}, Interval: MinInterval, Tombstone: time.Millisecond})
			keys := len(f.load(file))
			w := f.watch()
			w.until("several looks", func(s Snapshot) bool { return s.Complete && s.Seq > 3 && len(s.Locks) > keys/2 })
			// After a flush the locks would stay listed as lost.
			f.exec(1, "eval", "for _, key in ipairs(redis.call('keys', '*')) do redis.call('del', key) end return 1", 0)
			w.until("their ends", func(s Snapshot) bool { return len(s.Locks) == 0 })
		})
	}
}

func TestEventsTellWhatMayBeData(t *testing.T) {
	f := newField(t, lab.Embedded, 1, Config{Interval: MinInterval})
	f.set("lock:account:42", "1", time.Hour, 1)
	f.set("lock:job", "1", time.Hour, 1)
	w := f.watch()
	w.until("both", func(s Snapshot) bool { return s.Complete && len(s.Locks) == 2 })
	f.exec(1, "flushall")
	s := w.until("their ends", func(s Snapshot) bool {
		return hasEvent(s.Events, "lock:job", Released) && hasEvent(s.Events, "lock:account:42", Released)
	})
	for _, e := range s.Events {
		if e.Perhaps != (e.Key == "lock:account:42") {
			t.Errorf("%+v", e)
		}
	}
}

func TestARestartEndsTheCountOfOtherNames(t *testing.T) {
	t.Parallel()
	f := newField(t, lab.Process, 1, Config{Interval: MinInterval, Survey: true})
	f.set("import_lock", "1", time.Hour, 1)
	w := f.watch()
	w.until("the count", func(s Snapshot) bool { return s.Scan.Others == 1 })
	if err := f.lab.Nodes()[0].Restart(t.Context(), true); err != nil {
		t.Fatal(err)
	}
	w.until("the restart", func(s Snapshot) bool {
		return slices.ContainsFunc(s.Events, func(e Event) bool { return e.Restarted() })
	})
	f.set("lock:a", timeUUID, time.Hour, 1)
	if s := w.until("a later scan", func(s Snapshot) bool { return len(s.Locks) == 1 }); s.Scan.Others != 0 {
		t.Errorf("%d names are counted", s.Scan.Others)
	}
}

func TestARenewalIsAnAccess(t *testing.T) {
	t.Parallel()
	f := newField(t, lab.Process, 1, Config{Interval: MinInterval})
	f.set("lock:a", timeUUID, time.Hour, 1)
	w := f.watch()
	w.until("the lock", func(s Snapshot) bool { return len(s.Locks) == 1 })
	f.exec(1, "EXPIRE", "lock:a", 7200)
	s := w.until("the renewal", func(s Snapshot) bool { return s.Locks[0].Renewals > 0 })
	if l := s.Locks[0]; !l.Idle.Known || l.Idle.Value > s.At.Sub(l.LastRenewal) {
		t.Errorf("idle for %v, renewed %v ago", l.Idle, s.At.Sub(l.LastRenewal))
	}
}

func TestALockThatOnlyATraceFindsIsNotTakenForNew(t *testing.T) {
	t.Parallel()
	const key = "laravel_database_laravel_cache:invoices"
	log := new(HoldLog)
	f := newField(t, lab.Process, 1, Config{Discover: true, Holds: log})
	f.set(key, "x7Kq2Lm9Zp4Rt8Vw", time.Hour, 1)
	w := f.watch()
	w.until("a second scan", func(s Snapshot) bool { return s.Scan.Passes > 1 })
	log.NewTrace().Contended(key, holds.Contention{})
	l := w.untilLock("listed", key, func(l Lock) bool { return l.State == Held })
	if age := l.Assess(nil, time.Now()).Age; !age.Earliest.IsZero() {
		t.Errorf("it is taken to be younger than the scan: %+v", age)
	}
}

func TestAKeyThatItsGroupShowsToBeALockIsNotTakenForNew(t *testing.T) {
	t.Parallel()
	const key = "mutex_fax_2"
	log := new(HoldLog)
	f := newField(t, lab.Process, 1, Config{Discover: true, Holds: log})
	f.exec(1, "SET", key, "1")
	w := f.watch()
	w.until("a second scan", func(s Snapshot) bool { return s.Scan.Passes > 1 })
	traced, now := log.NewTrace(), time.Now()
	for _, other := range []string{"mutex_fax_3", "mutex_fax_4", "mutex_fax_5"} {
		h := holds.Hold{Start: now.Add(-time.Second), StartSeen: true, End: now, Ending: holds.Released, TTL: time.Minute}
		traced.Observe(other, nil, h, now)
	}
	l := w.untilLock("listed", key, func(l Lock) bool { return l.State == Held })
	if !l.Status().Problem() || !l.HeldIsMinimum && !l.HeldSince.IsZero() {
		t.Errorf("%v, held since %v", l.Status(), l.HeldSince)
	}
}
