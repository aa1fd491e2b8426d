package inspect

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"dlock/demo/lab"
	"dlock/inspect/internal/holds"
)

func TestAReaderGetsAFewPossibleLocksOfEachName(t *testing.T) {
	t.Parallel()
	for forReader, want := range map[bool]int{false: 0, true: 4} {
		f := newField(t, lab.Process, 1, Config{Discover: true, Survey: true, ForReader: forReader})
		f.exec(1, "EVAL", "for n = 1, 4000 do redis.call('set', 'user:' .. n .. ':lock', 1) end return 1", 0)
		f.exec(1, "MSET", "UserCache~lock", "", "login:lockout:7", "1", "user:7:name", "ann")
		s := f.look()
		if len(s.Locks) != want {
			t.Fatalf("ForReader %v: %d rows, want %d", forReader, len(s.Locks), want)
		}
		for _, l := range s.Locks {
			if l.Status().Name != StatusPerhaps {
				t.Errorf("%s is %s", l.ID.Key, l.Status())
			}
		}
		if forReader {
			lock(t, s, "UserCache~lock")
		}
	}
}

func TestALockThatOneNodeSkippedIsNotNew(t *testing.T) {
	t.Parallel()
	f := newField(t, lab.Process, 3, Config{Discover: true, Survey: true, ForReader: true})
	const write = "for n = ARGV[1], ARGV[2] do redis.call('set', 'user:' .. n .. ':lock', ARGV[3]) end return 1"
	for node := 1; node <= 3; node++ {
		f.exec(node, "EVAL", write, 0, 1, 30, "3iugijqmPof/fCaPmt798w==")
		if node > 1 { // these nodes stop reading the family
			f.exec(node, "EVAL", write, 0, 100, 20_000, `{"reason": "too many attempts", "count": 5}`)
		}
	}
	s := f.look()
	for n := 1; n <= 30; n++ {
		l := lock(t, s, fmt.Sprintf("user:%d:lock", n))
		if !l.HeldSince.IsZero() && !l.HeldIsMinimum {
			t.Errorf("%s counts as acquired at %s", l.ID.Key, l.HeldSince)
		}
	}
}

func TestEachScanCountsWhatAReaderDoesNotGet(t *testing.T) {
	t.Parallel()
	f := newField(t, lab.Process, 1, Config{Discover: true, ForReader: true})
	f.exec(1, "EVAL", "for n = 1, 8 do redis.call('set', 'user:' .. n .. ':lock', 1) end return 1", 0)
	f.exec(1, "SET", "billing:42", "1")
	s := f.watch().until("later scans", func(s Snapshot) bool { return s.Scan.Passes > 2 })
	if s.Scan.MorePossible != 5 || s.Scan.Outside != 1 {
		t.Errorf("%+v", s.Scan)
	}
}

func TestPossibleLocksThatAreGoneMakeRoomForOthers(t *testing.T) {
	t.Parallel()
	f := newField(t, lab.Process, 1, Config{Discover: true, ForReader: true})
	f.exec(1, "MSET", "user:1:lock", "1", "user:2:lock", "1", "user:3:lock", "1")
	w := f.watch()
	w.until("three rows", func(s Snapshot) bool { return len(s.Locks) == 3 })
	f.exec(1, "DEL", "user:1:lock")
	gone := w.until("a scan without it", func(s Snapshot) bool { return s.Scan.Keys == 2 })
	w.until("the next scans", func(s Snapshot) bool { return s.Scan.Passes > gone.Scan.Passes+1 })
	f.exec(1, "SET", "user:4:lock", "1")
	w.untilLock("listed", "user:4:lock", func(l Lock) bool { return l.Has(Perhaps) })
}

func TestAReaderGetsTheLocksThatOnlyATraceSeesHeld(t *testing.T) {
	t.Parallel()
	for forReader, want := range map[bool]int{false: 0, true: 13} {
		log := new(HoldLog)
		config := Config{Holds: log, ForReader: forReader, Tombstone: time.Hour, Data: []string{"lock:data"}}
		f := newField(t, lab.Process, 1, config)
		source := log.NewTrace()
		release := func(key string, times int) {
			for n := range times {
				now := time.Now()
				h := holds.Hold{TokenHash: fmt.Sprint(n), Start: now, StartSeen: true, End: now, Ending: holds.Released}
				source.Observe(key, nil, h, now)
			}
		}
		for n := range 500 {
			release(fmt.Sprint("lock:user:", n), 2)
		}
		release("lock:once", 1)
		release("lock:data", 2)
		release("outside:lock", 2)
		release("lock:stock", 2)

		s := f.watch().until("the rows", func(s Snapshot) bool { return s.Scan.Passes > 2 && len(s.Locks) >= want })
		if len(s.Locks) != want || len(s.Events) != 0 {
			t.Errorf("ForReader %v: %d rows, want %d; events %v", forReader, len(s.Locks), want, s.Events)
		}
		for _, l := range s.Locks {
			isExpected := l.ID.Key == "lock:stock" || strings.HasPrefix(l.ID.Key, "lock:user:")
			if !isExpected || l.Status().Name != StatusReleased {
				t.Errorf("%s is %s", l.ID.Key, l.Status())
			}
		}
	}
}

func TestAReaderLearnsOfAHashThatTheACLHides(t *testing.T) {
	t.Parallel()
	f := newField(t, lab.Process, 1, Config{Discover: true, Survey: true, ForReader: true})
	f.exec(1, "HSET", "orders:lock", "87f5f9ca-80dc-46b3-a26c-d695337413b7:1", 1)
	f.exec(1, "EXPIRE", "orders:lock", 300)
	f.exec(1, "ACL", "SETUSER", "default", "-@hash")
	s := f.look()
	if s.Scan.Denied != 1 || !s.Complete {
		t.Errorf("complete %v; %+v", s.Complete, s.Scan)
	}
}
