package dialect

import (
	"testing"
	"time"

	"pgregory.net/rapid"
)

func identityOf(of Libraries, e Entry, ttl time.Duration) Identity {
	c := Clues{Entry: e, Life: ttl}
	c.Decoded, c.By = of.Recognise(e)
	if len(c.Decoded.Holders) > 0 {
		h := c.Decoded.Holders[0]
		c.Process, c.Signed = h.PID != 0, h.Owner != "" || !h.Since.IsZero()
	}
	return of.Identify(c)
}

func TestLocksWithALongTTLOrNone(t *testing.T) {
	for _, c := range []struct {
		key, value string
		want       What
	}{
		{"ta:rescan", vTimeUUID, Perhaps},
		{"example.org:lock:worker_process", "i:0;", Perhaps},
		{"account:sync:lock", "1", Perhaps},
		{"crawl:job:shop", vRandomUUID, Perhaps},
		{"crawler:current_task_id", vRandomUUID, Perhaps},
		{"report:running", "1", Perhaps},
		{"report_in_progress", "true", Perhaps},
		{"nightly_job", "running", Perhaps},
		{"access_sync_task", vTimeUUID, Perhaps},
		{"solo:queue:mail:job:7", "1", Perhaps},
		{"library:scanning", `{"host":"web-1","pid":47}`, Perhaps},
		{"unique:visitor:7", "1", Data},
		{"lock:front:battery", "90", Perhaps},
		{"lock:front:millivolts", "3300", Perhaps},
		{"lock:front:temperature", "-4.5", Perhaps},
		{"lock:nightly", "1", Lock},
		{"lock:nightly", "1796118050", Lock},
		{"session:7", vTimeUUID, Data},
		{"job:7:token", vRandomUUID, Data},
		{"job:7:status", "running", Data},
		{"jobs:running", "17", Data},
		{"job:7", `{"name":"resize"}`, Data},
		{"user:7:id", vRandomUUID, Data},
		{"login:lock:bob", "1", Data},
	} {
		for _, ttl := range []time.Duration{48 * time.Hour, Endless} {
			if got := identityOf(Libraries{}, Text(c.key, c.value), ttl); got.Is != c.want {
				t.Errorf("%+v with a TTL of %v is %d: %s", c, ttl, got.Is, got.Why)
			}
		}
	}
	if got := identityOf(Libraries{}, Text("lock:nightly", "90"), time.Minute); got.Is != Lock {
		t.Errorf("a number with a TTL under lock: is %d: %s", got.Is, got.Why)
	}
}

func TestASearchForAWordShowsTokensAndMarks(t *testing.T) {
	of := Libraries{Searched: []string{"*", "*lock*", "*invoice*"}}
	listed, hidden := Identity{Data, Sought}, Identity{Data, noPattern}
	for e, want := range map[[2]string]Identity{
		{"invoice:7", vRandomUUID}: listed, {"invoice:7", "1"}: listed, {"invoice:7", "{}"}: hidden, {"invoice:7", "19"}: hidden,
		{"invoice:7:token", vRandomUUID}: hidden, {"blocked:7", "1"}: hidden, {"order:7", vRandomUUID}: hidden,
		{"myjob:42", vRandomUUID}: {Perhaps, longLived},
	} {
		if got := identityOf(of, Text(e[0], e[1]), 6*time.Hour); got != want {
			t.Errorf("%q is %d: %s", e, got.Is, got.Why)
		}
	}
}

// A key is the same whether it is found or given in full, and a name that a scan counts is in the list.
func TestOneDecisionForAllCommands(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		e := anyEntry(t)
		e.Key += rapid.SampledFrom([]string{"", "_lock", ":lock:account", ":lock_wait_ms", ":job", ":lock:config"}).Draw(t, "end")
		ttl := rapid.SampledFrom([]time.Duration{time.Second, time.Hour, Endless}).Draw(t, "TTL")
		found := identityOf(Libraries{}, e, ttl)
		if given := identityOf(Libraries{Named: []string{globbed(e.Key)}}, e, ttl); given != found {
			t.Fatalf("%+v is %v when found and %v when given", e, found, given)
		}
		if searched := identityOf(Libraries{Searched: []string{"*e*", "*o*"}}, e, ttl); searched.Is != found.Is {
			t.Fatalf("%+v is %v when found and %v when searched for by a word", e, found, searched)
		}
		if found.Is == Data && new(Libraries).Suggests(e.Key) {
			t.Fatalf("%+v is counted and not listed", e)
		}
	})
}

func TestShopDataIsNoCertainLock(t *testing.T) {
	for _, c := range []struct {
		key, value string
		ttl        time.Duration
	}{
		{"task:" + vRandomUUID, "1234@qq.com", Endless},
		{"product:bike-lock:views", "1", time.Hour},
	} {
		if got := identityOf(Libraries{}, Text(c.key, c.value), c.ttl); got.Is == Lock {
			t.Errorf("%s = %s is a certain lock", c.key, c.value)
		}
	}
}
