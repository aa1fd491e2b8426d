package dialect

import (
	"strings"
	"testing"
	"time"
)

func TestLockIsAWholeWord(t *testing.T) {
	for says, names := range map[bool]string{
		true: "lock a:lock:b a_LOCK orderLock DBLock lockOrder joblock mylock synclock orderlock filemutex 7lock9 a/lease/b redlock:x",
		false: "clock blocked unlocked unlock lastblock wallclock sherlock deadlock locket " +
			"lockout release please BlockList flock yarn.lock package-lock.json dhcp:lease:1",
	} {
		for name := range strings.FieldsSeq(names) {
			if got := cluesOfName(name)&saysLock != 0; got != says {
				t.Errorf("%s: %v", name, got)
			}
		}
	}
}

func TestIdentify(t *testing.T) {
	for _, c := range []struct {
		key, value string
		ttl        time.Duration
		want       What
	}{
		{"import_lock", "1", time.Hour, Lock},
		{"import_lock", "1", Endless, Perhaps},
		{"import_lock", "0", Endless, Perhaps},
		{"import_lock", vRandomUUID, Endless, Lock},
		{"import_lock", "web-1:" + vRandomUUID, Endless, Lock},
		{"price_lock:1", "19.99", time.Minute, Perhaps},
		{"price_lock:1", "1900,50 EUR", time.Minute, Perhaps},
		{"rate:lock:7", "$450", time.Minute, Perhaps},
		{"stock:lock:7", "3", time.Minute, Perhaps},
		{"price_lock:1", "1796118050.25", time.Minute, Lock},
		{"price_lock:1", "10.0.0.7", time.Minute, Lock},
		{"metrics:lock_wait_ms", "1233", time.Minute, Perhaps},
		{"build:lockfile_hash:7", strings.Repeat("9f86d081884c7d65", 4), time.Hour, Data},
		{"services:pay:7", "10.0.3.4:8080", time.Minute, Data},
		{"route:device:7", "gateway-2:812", time.Minute, Data},
		{"shard:7:leader", "10.0.3.4:8080", time.Minute, Perhaps},
		{"magic_link:7", vRandomUUID, time.Minute, Data},
		{"app:lock:total:7", "1233", time.Hour, Lock},
		{"total_lock", "1", time.Hour, Lock},
		{"lock_timeout", "30", Endless, Data},
		{"config:lock", "web-1", time.Hour, Perhaps},
		{"lock:orders:42:fence", "881", Endless, Perhaps},
		{"lock:export:last_run", `{"host":"web-1"}`, Endless, Perhaps},
		{"deploy:lock", `{"user":"ann"}`, Endless, Perhaps},
		{"deploy:lock", `{"colour":"red"}`, Endless, Perhaps},
		{"cron:nightly:running", "cron-1:991", Endless, Perhaps},
		{"version:lock", "1", time.Hour, Lock},
		{"login:lock:bob", "1", time.Hour, Data},
		{"login:lock:bob", "1", 5 * time.Second, Lock},
		{"lock:login-sync", "1", Endless, Perhaps},
		{"nightly", vRandomUUID, time.Minute, Perhaps},
		{"nightly", vRandomUUID, Endless, Data},
		{"nightly", "1", time.Minute, Data},
		{"nightly:running", "1", time.Minute, Perhaps},
		{"csrf:7", vRandomUUID, time.Minute, Data},
		{"user:7:id", vRandomUUID, time.Minute, Data},
	} {
		var of Libraries
		e := Text(c.key, c.value)
		d, by := of.Recognise(e)
		if got := of.Identify(Clues{Entry: e, Decoded: d, By: by, Life: c.ttl, Process: d.Holders[0].PID != 0, Signed: d.Holders[0].Owner != ""}); got.Is !=
			c.want || (got.Why == noDoubt) != (c.want == Lock) {
			t.Errorf("%+v is %d: %s", c, got.Is, got.Why)
		}
	}
}

// Whatever a key is, what a person has said of it counts, and it is worth reading if a
// library's pattern matches.
func FuzzIdentify(f *testing.F) {
	f.Add("bull:a:1:lock", `"`, int64(0))
	f.Add("qo_A\xffLock", "{}", int64(Endless))
	f.Fuzz(func(t *testing.T, key, value string, ttl int64) {
		c := Clues{Entry: Text(key, value), Life: time.Duration(ttl)}
		c.Decoded, c.By = Recognise(c.Entry)
		every := []string{"*"}
		if (&Libraries{Named: every}).Identify(c).Is == Data || (&Libraries{Locks: every}).Identify(c).Is != Lock ||
			(&Libraries{Locks: every, Data: every}).Identify(c).Is != Data {
			t.Error("a person's word does not count")
		}
		if MatchesAny(Patterns(), key) && !new(Libraries).Hints(key) {
			t.Error("the key would not be read")
		}
	})
}

func TestAGlobMakesNoLockOfData(t *testing.T) {
	of := Libraries{Named: []string{"route:*", "mine:*"}}
	for want, rows := range map[What][]string{
		Lock: {"mine:7 1", "mine:7 web-1", "mine:7 web-1:812", "mine:7 4711", "mine:7 1798139662",
			"mine:cache " + vRandomUUID, "route:7:lock 1", "route:rebuilding 1"},
		Perhaps: {"route:7 web-1", "route:7 web-1:812", "route:7 " + vRandomUUID, "mine:route:7 web-1", "mine:7 17", "mine:7 999.5", "mine:7 10.0.3.7:8080"},
	} {
		for _, row := range rows {
			key, value, _ := strings.Cut(row, " ")
			c := Clues{Entry: Text(key, value), Life: time.Minute}
			c.Decoded, c.By = of.Recognise(c.Entry)
			c.Process = c.Decoded.Holders[0].PID != 0
			if got := of.Identify(c); got.Is != want {
				t.Errorf("%s is %d: %s", row, got.Is, got.Why)
			}
		}
	}
}

func TestChanceDoesNotChangeAKeysClass(t *testing.T) {
	for _, values := range [][]string{
		{"3f9a1c7e5b2d", "abcdef123456", "123abcdef456"},
		{"x7Kq2Lm9Zp4Rt8Vw1Bn5", "xKqTLmWZpQRtJVwHBnYc"},
		{"ingest-3f9a1c7e5b", "ingest-abcde12345"},
		{"q7/Kx2+Lm9Zp4Rt8Vw1Bn5Cd3Fg=", "/qKxTLmWZpQRtJVwHBnYcDkFgPs="},
	} {
		for _, value := range values {
			l, e := new(Libraries), Text("billing:lock:42", value)
			d, by := l.Recognise(e)
			if got := l.Identify(Clues{Entry: e, Decoded: d, By: by, Life: Endless}); got.Is != Lock {
				t.Errorf("%s: %+v", value, got)
			}
		}
	}
}
