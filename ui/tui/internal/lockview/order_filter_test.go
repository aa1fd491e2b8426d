package lockview

import (
	"testing"
	"time"

	"dlock/inspect"
	"dlock/ui/tui/internal/filter"
	"dlock/ui/tui/internal/tuitest"
)

// filterLocks are locks that every term of a filter tells apart.
func filterLocks() []inspect.Lock {
	held := tuitest.LockOf("lock:orders:eu", "hhh", inspect.Held, time.Minute)
	held.Owners[0].Name, held.Waiters = "worker-7f9c:4411", inspect.Known(3)
	split := tuitest.LockOf("lock:orders:us", "hof", inspect.Split, time.Minute)
	stuck := tuitest.LockOf("lock:search", "hhh", inspect.Held, time.Minute, inspect.Stuck, inspect.NoExpiry)
	stuck.Owners[0].Name, stuck.Kind, stuck.Waiters = "cron-01:1", "fair", inspect.Known(0)
	possible := tuitest.LockOf("lock:maybe", "hfh", inspect.Held, time.Minute)
	possible.Library, possible.Candidates = "redis-py/redsync", []string{"redis-py", "redsync", "redislock"}
	possible.Owners[0].Name, possible.Owners[0].Host = "", "mybox.example.org"
	gone := tuitest.LockOf("lock:gone", "fff", inspect.Expired, 0)
	expiring := tuitest.LockOf("注文", "hhh", inspect.Held, time.Second, inspect.Expiring)
	expiring.Owners[0].Name = "mybox:77"
	return []inspect.Lock{held, split, stuck, possible, gone, expiring}
}

func TestFilterTerms(t *testing.T) {
	locks := filterLocks()
	for text, want := range map[string]int{
		"": 6, "orders": 2, "ORDERS": 2, "!orders": 4, "nothing-like-this": 0, "lock:orders": 2, "注文": 1, "orders !us": 1,
		"state:split": 1, "state:stuck": 1, "state:": 6, "!state:held !state:expired": 1, "state:expired": 1, "state:released": 0,
		"flag:no-expiry": 1, "owner:cron": 1, "owner:worker-7F9C": 5, "node:n2": 4, "node:n2 orders": 2, "node:n9": 0,
		"library:redislock": 1, "library:dlock": 5, "!library:dlock": 1, "kind:fair": 1, "library:fair": 0,
		"is:problem": 2, "is:pr": 2, "is:nonsense|problem": 2, "is:no-expiry": 1,
		"is:waiting": 1, "is:mine": 2, "!is:mine": 4, "is:nonsense": 0, "is:": 6,
	} {
		f := filter.Parse(text).OnHost("mybox.example.org")
		if got := len(sortedRows(tuitest.Refs(locks...), f, ByTrouble, false)); got != want {
			t.Errorf("%q lets %d pass, want %d", text, got, want)
		}
	}
	nobody := filter.Parse("is:mine")
	if got := len(sortedRows(tuitest.Refs(locks...), nobody, ByTrouble, false)); got != 0 || nobody.Unknown(nil) == "" {
		t.Errorf("on a machine without a name %d locks are mine, and it says %q", got, nobody.Unknown(nil))
	}
}

func TestFilterAlternativesAndAnchors(t *testing.T) {
	locks := append(filterLocks(), tuitest.LockOf("lock:backorders", "hhh", inspect.Held, time.Minute),
		tuitest.LockOf("lock:a|b^c$", "hhh", inspect.Held, time.Minute))
	for text, want := range map[string]int{
		"search|maybe": 2, "search|": 1, "|search": 1, "!search|maybe": 6, "orders|search !us": 3, "orders:*|search": 3,
		"state:split|expired": 2, "state:split|is:waiting": 2, "is:waiting|no-expiry": 2, "node:n9|n2 orders:": 2,
		"orders": 3, "^orders": 2, "^lock:orders": 2, "^rders": 0, "orders$": 1, "^search$": 1, "^sea$": 0, "^orders|^back": 3, "^": 8,
		`"search|maybe"`: 0, `"^orders"`: 0, `"a|b"`: 1, "b^c$": 1, "|": 1, "$": 1, "^$": 0,
	} {
		if got := len(sortedRows(tuitest.Refs(locks...), filter.Parse(text), ByTrouble, false)); got != want {
			t.Errorf("%q matches %d locks, want %d", text, got, want)
		}
	}
	for text, want := range map[string]string{"state:split|held": "", "state:split|helt": "unknown value state:helt"} {
		if got := filter.Parse(text).Unknown(nil); string(got) != want {
			t.Errorf("%q: %q, want %q", text, got, want)
		}
	}
}

func TestEventsMatchShownAndPrintedNames(t *testing.T) {
	acquired := inspect.Event{Kind: inspect.Taken}
	failed := inspect.Event{Kind: inspect.Operator, Text: "force-release: already gone"}
	undone := inspect.Event{Kind: inspect.Operator, Text: "undo: restored"}
	for source, e := range map[string]*inspect.Event{
		"acquired": &acquired, "taken": &acquired, "state:acquired": &acquired, "kind:taken": &acquired,
		"state:attempted": &failed, "state:operator": &failed, "state:undo": &undone,
	} {
		f := filter.Parse(source)
		if !f.MatchEvent(e) || f.MatchEvent(&inspect.Event{Kind: inspect.Released}) || f.Unknown(nil) != "" {
			t.Errorf("%s does not select only its event", source)
		}
	}
}

func TestSilentSelectsTheLockThatIsNotRenewed(t *testing.T) {
	stopped := tuitest.LockOf("lock:a", "hhh", inspect.Held, time.Second)
	stopped.Renewals, stopped.LastRenewal, stopped.RenewalPeriod = 3, tuitest.Ago(29*time.Second), 5*time.Second
	renewed := stopped
	renewed.LastRenewal = tuitest.Now
	for _, source := range []string{"flag:silent", "state:silent"} {
		f := filter.Parse(source).ForSnapshot(&inspect.Snapshot{At: tuitest.Now})
		if !f.MatchLock(&stopped) || f.MatchLock(&renewed) || f.Unknown(nil) != "" {
			t.Errorf("%s does not select only the lock that is not renewed", source)
		}
	}
}
