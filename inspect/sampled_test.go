package inspect

import (
	"fmt"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"dlock/demo/lab"
	"dlock/demo/lab/labtest"
	"dlock/inspect/evidence"
)

const (
	sampledUUID     = "3f2b8c1e-7a4d-4e9b-b6c5-91d0e8a27f43"
	sampledRedisPy  = "f7440f9273f511ee96733e0000000001"
	sampledRedisson = sampledUUID + ":112"
)

func samplingConfig() Config {
	return Config{Discover: true, Survey: true, ForReader: true, SampleForms: true}
}

// setIdle writes count strings on the first node. The nth has been idle for n minutes.
func (f *field) setIdle(format, value string, count int, ttl time.Duration) {
	f.t.Helper()
	f.exec(1, "EVAL", `for n = 1, ARGV[3] do
		local key = string.format(ARGV[1], n)
		redis.call('set', key, ARGV[2])
		redis.call('restore', key, ARGV[4], redis.call('dump', key), 'replace', 'idletime', 60 * n)
	end`, 0, format, value, count, ttl.Milliseconds())
}

func (f *field) setRedissonLocks(prefix string, count int) {
	f.t.Helper()
	f.exec(1, "EVAL", `for n = 1, ARGV[3] do
		redis.call('hset', ARGV[1] .. n, ARGV[2], 1)
		redis.call('expire', ARGV[1] .. n, 600)
	end`, 0, prefix, sampledRedisson, count)
}

// statistic returns the number that follows a pattern in the first node's INFO, or 0.
func (f *field) statistic(pattern string) int {
	info := f.clients[0].Info(f.t.Context(), "all").Val()
	match := regexp.MustCompile(pattern + `(\d+)`).FindStringSubmatch(info)
	if match == nil {
		return 0
	}
	n, _ := strconv.Atoi(match[1])
	return n
}

func statusesOf(s Snapshot) string {
	var rows []string
	for _, l := range s.Locks {
		rows = append(rows, l.ID.Key+" "+string(l.Status().Name))
	}
	slices.Sort(rows)
	return strings.Join(rows, ", ")
}

func TestASampledKeyIsALockOnlyInAnUnmistakableFormat(t *testing.T) {
	t.Parallel()
	for forReader, want := range map[bool]string{
		false: "settlement:1 held",
		true:  "invoice:6 perhaps, invoice:7 perhaps, invoice:8 perhaps, nightly perhaps, settlement:1 held",
	} {
		config := samplingConfig()
		config.ForReader = forReader
		f := newField(t, lab.Process, 1, config)
		f.setRedissonLocks("settlement:", 1)
		f.setIdle("invoice:%d", sampledRedisPy, 8, time.Hour)
		f.setIdle("nightly", sampledUUID, 1, time.Hour)
		f.setIdle("installation", sampledUUID, 1, 0)
		s := f.look()
		if statusesOf(s) != want || forReader && (s.Scan.MorePossible != 5 || s.Scan.Outside != 0) {
			t.Errorf("ForReader %v: %s; %+v", forReader, statusesOf(s), s.Scan)
		}
		for _, l := range s.Locks {
			if !l.IsCertain() && !strings.HasPrefix(l.Owners[0].Token, "sha256:") {
				t.Errorf("%s shows %s", l.ID.Key, l.Owners[0].Token)
			}
		}
	}
}

func TestASampledSortedSetOfTokensIsMasked(t *testing.T) {
	t.Parallel()
	const token = "ZPXX/Yc7fOR8KmkX3QO3BkjtjpXM8F2V+YRJnN93zlU="
	f := newField(t, lab.Process, 1, samplingConfig())
	until := time.Now().Add(time.Hour).UnixMilli()
	f.exec(1, "ZADD", "user:7:devices", until, token)
	f.exec(1, "ZADD", "invoice:7", until, token, until, "__write__")
	f.exec(1, "EXPIRE", "user:7:devices", 3600)
	f.exec(1, "EXPIRE", "invoice:7", 3600)
	s := f.look()
	if statusesOf(s) != "invoice:7 held, user:7:devices perhaps" {
		t.Error(statusesOf(s))
	}
	for _, l := range s.Locks {
		if !l.IsCertain() && !strings.HasPrefix(l.Owners[0].Token, "sha256:") {
			t.Errorf("%s shows %s", l.ID.Key, l.Owners[0].Token)
		}
	}
}

func TestSamplingReadsFewKeysAndEachOnce(t *testing.T) {
	t.Parallel()
	f := newField(t, lab.Process, 1, samplingConfig())
	f.setIdle("request:%d", sampledRedisPy, 500, time.Hour)
	f.setIdle("session:%d", sampledUUID, 5, 9*time.Minute)
	f.setIdle("report:%d", strings.Repeat("x", 2000), 5, 0)
	f.clients[0].ScriptFlush(t.Context()) // or the marker is read too, since a client of dlock may have been here
	w := f.watch()
	w.until("the first search", func(s Snapshot) bool { return s.Scan.MorePossible == 500 })
	f.set("request:999", sampledRedisPy, time.Hour, 1)
	s := w.until("the next search", func(s Snapshot) bool { return s.Scan.MorePossible == 501 })
	reads := f.statistic("cmdstat_getrange:calls=")
	if reads != 3 || len(s.Locks) != 0 || s.Scan.Outside != 508 || s.Scan.LargestGroup != "request:*" {
		t.Errorf("%d reads; rows: %s; %+v", reads, statusesOf(s), s.Scan)
	}
}

func TestAListReadsAThousandKeysOfAGroup(t *testing.T) {
	t.Parallel()
	for prefix, want := range map[string]int{"settlement:": 1000, "app:lock:": 1000, "refresh_token:": 1000, "lock:": 1200} {
		f := newField(t, lab.Process, 1, samplingConfig())
		f.setRedissonLocks(prefix, 1200)
		s := f.look()
		if len(s.Locks) != want || s.Scan.Capped != 1200-want || s.Scan.Outside != 0 || !s.Complete {
			t.Errorf("%s: %d rows; %+v", prefix, len(s.Locks), s.Scan)
		}
	}
}

func TestSamplingDoesNotDelayTheFirstRows(t *testing.T) {
	t.Parallel()
	f := newField(t, lab.Process, 1, samplingConfig())
	f.set("lock:a", sampledUUID, time.Hour, 1)
	f.setIdle("invoice:%d", sampledRedisPy, 1, time.Hour)
	w := f.watch()
	first := w.until("a row", func(s Snapshot) bool { return len(s.Locks) > 0 })
	later := w.until("later passes", func(s Snapshot) bool { return s.Scan.Passes > 3 })
	if statusesOf(first) != "lock:a held" || statusesOf(later) != "invoice:1 perhaps, lock:a held" {
		t.Errorf("first %s; later %s", statusesOf(first), statusesOf(later))
	}
}

func TestAPossibleLockKeepsItsAgeUntilThereIsRoom(t *testing.T) {
	t.Parallel()
	for _, format := range []string{"import:%d:lock", "import:%d:running"} {
		t.Run(format, func(t *testing.T) {
			t.Parallel()
			f := newField(t, lab.Process, 1, samplingConfig())
			f.setIdle(format, "true", 8, 0)
			w := f.watch()
			s := w.until("three rows", func(s Snapshot) bool { return len(s.Locks) == 3 && s.Scan.MorePossible == 5 })
			for _, l := range s.Locks {
				f.del(l.ID.Key, 1)
			}
			s = w.until("three others", func(s Snapshot) bool {
				held := slices.DeleteFunc(slices.Clone(s.Locks), func(l *Lock) bool { return l.State != Held })
				return s.Scan.MorePossible == 2 && len(held) == 3
			})
			old := slices.DeleteFunc(slices.Clone(s.Locks), func(l *Lock) bool {
				return l.State != Held || l.HeldSince.IsZero() || s.At.Sub(l.HeldSince) < time.Minute
			})
			if len(old) != 3 {
				t.Errorf("%d old locks among %s", len(old), statusesOf(s))
			}
		})
	}
}

func TestSamplingStopsSendingWhatIsDenied(t *testing.T) {
	t.Parallel()
	for rules, most := range map[string]int{"-type": 1, "-memory": 1, "resetkeys ~lock:*": 12} {
		f := newField(t, lab.Process, 1, samplingConfig())
		for letter := 'g'; letter <= 'z'; letter++ {
			f.setRedissonLocks(fmt.Sprintf("x%c:", letter), 3)
		}
		command := []any{"ACL", "SETUSER", "default"}
		for rule := range strings.FieldsSeq(rules) {
			command = append(command, rule)
		}
		f.exec(1, command...)
		s := f.look()
		denials := f.statistic("errorstat_NOPERM:count=")
		if denials > most || !s.Complete {
			t.Errorf("%s: %d denials; complete %v", rules, denials, s.Complete)
		}
	}
}

func TestOnlyUnlistedTokensAndWorkersAreReported(t *testing.T) {
	t.Parallel()
	var keys []string
	config := samplingConfig()
	config.Unlisted = func(key string, _ evidence.Sample) { keys = append(keys, key) }
	f := newField(t, lab.Process, 1, config)
	for key, value := range map[string]string{
		"billing:42": sampledUUID, "rollup": "worker-7", "nightly": sampledUUID,
		"job:nightly": "true", "job:title": "Head of sales", "beta": "true",
		"greeting": "hello", "page:1": `{"id": 1}`, "session:1": sampledUUID,
	} {
		f.setIdle(key, value, 1, 2*time.Hour)
	}
	s := f.look()
	slices.Sort(keys)
	want := []string{"billing:42", "job:nightly", "rollup"}
	if labtest.KeepsIdleTimes(t, f.clients[0]) {
		want = nil
	}
	if !slices.Equal(keys, want) {
		t.Errorf("reported %v; rows: %s", keys, statusesOf(s))
	}
}

func TestSamplingFindsThePrefixThatAnACLAllows(t *testing.T) {
	t.Parallel()
	for rule, lastDenied := range map[string]rune{"+acl": 'z', "-acl": 'n'} {
		f := newField(t, lab.Process, 1, samplingConfig())
		if f.clients[0].Do(t.Context(), "ACL", "DRYRUN", "default", "PING").Err() != nil {
			t.Skip("the server lacks ACL DRYRUN")
		}
		for letter := 'g'; letter <= lastDenied; letter++ {
			f.setRedissonLocks(fmt.Sprintf("x%c:", letter), 3)
		}
		f.set("billing:invoice:1", sampledUUID, 9*time.Minute, 1)
		f.exec(1, "ACL", "SETUSER", "default", "resetkeys", "~lock:*", "~billing:*", rule)
		s := f.look()
		denials := f.statistic("errorstat_NOPERM:count=")
		if statusesOf(s) != "billing:invoice:1 perhaps" || denials > 12 || !s.Scan.SamplesDenied {
			t.Errorf("%s: %d denials; rows: %s; %+v", rule, denials, statusesOf(s), s.Scan)
		}
	}
}

func TestTheTTLShowsTheOldestPossibleLockWithoutAnIdleTime(t *testing.T) {
	t.Parallel()
	f := newField(t, lab.Process, 1, samplingConfig())
	f.setIdle("invoice:%d", sampledRedisPy, 8, time.Hour)
	f.set("invoice:777", sampledRedisPy, 39*time.Minute, 1)
	got := statusesOf(f.look())
	if got != "invoice:7 perhaps, invoice:777 perhaps, invoice:8 perhaps" {
		t.Error(got)
	}
}

func TestKeysThatAnotherNodeHasFoundAreNotUnread(t *testing.T) {
	t.Parallel()
	f := newField(t, lab.Process, 3, samplingConfig())
	for n := 1; n <= 3; n++ {
		f.exec(n, "EVAL", `for n = 1, 1500 do redis.call('set', 'app:lock:' .. n, ARGV[1], 'ex', 600) end`, 0, sampledUUID)
	}
	s := f.look()
	if len(s.Locks)+s.Scan.Capped != 1500 {
		t.Errorf("%d rows; %+v", len(s.Locks), s.Scan)
	}
}

func TestASmallFormIsFollowedAndPollingMakesNoLockOfIt(t *testing.T) {
	t.Parallel()
	f := newField(t, lab.Process, 1, samplingConfig())
	f.set("invoice:777", sampledRedisPy, time.Hour, 1)
	f.set("lock:control", sampledRedisPy, time.Hour, 1)
	w := f.watch()
	s := w.until("the first search", func(s Snapshot) bool { return len(s.Locks) == 2 })
	for n := range 10 {
		key := fmt.Sprint("invoice:", n)
		f.set(key, sampledRedisPy, time.Hour, 1)
		due := s.Scan.Passes + 4
		s = w.until(key, func(s Snapshot) bool { return strings.Contains(statusesOf(s), key+" perhaps") })
		if s.Scan.Passes > due {
			t.Fatalf("%s is listed after pass %d, and was due after %d", key, s.Scan.Passes, due)
		}
		f.del(key, 1)
	}

	poll := func() {
		f.exec(1, "GET", "invoice:777")
		f.exec(1, "GET", "lock:control")
	}
	s = w.until("the polling is noticed", func(s Snapshot) bool {
		poll()
		return slices.ContainsFunc(s.Locks, (*Lock).LikelyAwaited)
	})
	due := s.Scan.Passes + 10
	s = w.until("further passes", func(s Snapshot) bool {
		poll()
		return s.Scan.Passes >= due
	})
	if !strings.Contains(statusesOf(s), "invoice:777 perhaps") {
		t.Error(statusesOf(s))
	}
}

func TestOnlyTinyHashesAreReadUnderTheNamesOfSecrets(t *testing.T) {
	t.Parallel()
	f := newField(t, lab.Process, 1, samplingConfig())
	f.setRedissonLocks("refresh_token:", 8)
	f.setIdle("api_key:%d", sampledRedisPy, 5, time.Hour)
	f.exec(1, "HSET", "session:1", sampledRedisson, 1, "cart", strings.Repeat("x", 500))
	s := f.look()
	if len(s.Locks) != 8 || s.Scan.Outside != 6 || s.Scan.MorePossible != 0 {
		t.Errorf("rows: %s; %+v", statusesOf(s), s.Scan)
	}

	for _, l := range s.Locks {
		f.del(l.ID.Key, 1)
	}
	f.exec(1, "CONFIG", "RESETSTAT")
	f.look()
	reads := f.statistic("cmdstat_(?:get|getrange|hlen|hgetall|hscan):calls=")
	if reads != 0 {
		t.Errorf("%d reads of secrets", reads)
	}
}

func TestANumberedLockMakesNoPossibleLocksOfOtherNumberedKeys(t *testing.T) {
	t.Parallel()
	for _, lock := range []string{"basket", "stock"} { // before and after the samples of their form
		f := newField(t, lab.Process, 1, samplingConfig())
		f.setIdle("item%d", `{"id": 1}`, 500, 0)
		f.setRedissonLocks(lock, 1)
		w := f.watch()
		w.until("the lock", func(s Snapshot) bool { return len(s.Locks) == 1 })
		f.setRedissonLocks("refresh_token:", 1)
		s := w.until("the next search", func(s Snapshot) bool { return len(s.Locks) == 2 })
		if s.Scan.MorePossible != 0 {
			t.Errorf("rows: %s; %+v", statusesOf(s), s.Scan)
		}
	}
}

func TestTheSearchForHashesEndsAtADenial(t *testing.T) {
	t.Parallel()
	f := newField(t, lab.Process, 1, samplingConfig())
	for letter := 'g'; letter <= 'z'; letter++ {
		f.setRedissonLocks(fmt.Sprintf("session:x%c:", letter), 3)
	}
	f.setRedissonLocks("billing:", 1)
	f.exec(1, "ACL", "SETUSER", "default", "resetkeys", "~lock:*", "~billing:*")
	s := f.look()
	aclLog := f.clients[0].Do(t.Context(), "ACL", "LOG", 128).Val()
	denials := strings.Count(fmt.Sprint(aclLog), "session:")
	if statusesOf(s) != "billing:1 held" || denials == 0 || denials > 20 || !s.Complete || s.Scan.SamplesDenied {
		t.Errorf("%d denials; rows: %s; %+v", denials, statusesOf(s), s.Scan)
	}
}

func TestACachedPageIsNoLockOfACronJob(t *testing.T) {
	t.Parallel()
	f := newField(t, lab.Process, 1, Config{Discover: true, Isolated: true})
	f.set("cache:page:bike-lock", "<html><p>news</p></html>", time.Hour, 1)
	f.set("nightly", sampledUUID, time.Hour, 1)
	got := statusesOf(f.look())
	if got != "nightly perhaps" {
		t.Error(got)
	}
}

func TestRedisPysTokenIsALockOnlyUnderARareName(t *testing.T) {
	t.Parallel()
	f := newField(t, lab.Process, 1, samplingConfig())
	for letter := 'g'; letter <= 'z'; letter++ {
		f.set(fmt.Sprintf("pwreset_jo%c", letter), sampledRedisPy, time.Hour, 1)
	}
	for _, key := range []string{"ledger-close", "s3-mirror", "job:payroll", "invite:alice", "verify_bob@example.com"} {
		f.set(key, sampledRedisPy, time.Hour, 1)
	}
	s := f.look()
	s.Locks = slices.DeleteFunc(s.Locks, func(l *Lock) bool { return !l.IsCertain() })
	if statusesOf(s) != "job:payroll held, ledger-close held, s3-mirror held" {
		t.Error(statusesOf(s))
	}
}

func TestALinkNearItsEndIsCountedLikeItsSiblings(t *testing.T) {
	t.Parallel()
	f := newField(t, lab.Process, 1, samplingConfig())
	for n := range 8 {
		key := fmt.Sprint("magiclink:16dc368a89b428b2485484313ba67a3", n)
		f.set(key, sampledUUID, 100*time.Second+time.Duration(n)*time.Minute, 1)
	}
	s := f.look()
	if len(s.Locks) != 0 || s.Scan.MorePossible != 8 {
		t.Errorf("rows: %s; %+v", statusesOf(s), s.Scan)
	}
}
