package redis

import (
	"errors"
	"slices"
	"testing"
	"time"

	"pgregory.net/rapid"

	"dlock/demo/lab"
	"dlock/inspect/evidence"
	"dlock/inspect/store"
)

// A rejected command is not sent again, but a denied key says nothing about other keys. Servers word the two errors
// differently, and quote names that may contain any words.
func TestRefusalsOfCommandsAndOfKeys(t *testing.T) {
	for words, command := range map[string]bool{
		"this user has no permissions to run the 'scan' command or its subcommand": true,
		"this user has no permissions to run the 'scan' command":                   true,
		"User monkey has no permissions to run the 'get' command":                  true,
		"The user executing the script can't run this command or subcommand":       true,
		"this user has no permissions to access one of the keys used as arguments": false,
		"No permissions to access a key":                                           false,
		"User command has no permissions to access the 'lock: to run command' key": false,
		"User viewer has no permissions to access the 'lock:a command' channel":    false,
	} {
		if got := refusesCommand(errors.New("NOPERM " + words)); got != command {
			t.Errorf("%q: refuses a command: %v", words, got)
		}
	}
}

func TestRefusalsAreRememberedUntilARetry(t *testing.T) {
	srv, _, client := startServer(t, lab.Config{Kind: lab.Process}, 0)
	srv.recordRejection("SOMETHING", errors.New("not a server's word"))
	if !srv.allowed("SOMETHING") {
		t.Error("a broken connection is taken for a refusal")
	}
	srv.recordRejection("SOMETHING", client.Do(t.Context(), "no-such-command").Err())
	for _, retry := range []bool{false, true} {
		if r := srv.Look(t.Context(), store.Request{Retry: retry}); r.Err != nil || slices.Contains(r.Denied, "SOMETHING") == retry {
			t.Errorf("retry: %v; denied %q, %v", retry, r.Denied, r.Err)
		}
	}
}

func TestBatchSizeFollowsTheSizeOfReplies(t *testing.T) {
	srv := &server{}
	if srv.batchSize("GETRANGE") != chunk || srv.batchSize("GET") != 1 {
		t.Errorf("%d %d at first", srv.batchSize("GETRANGE"), srv.batchSize("GET"))
	}
	srv.recordReplySizes("GET", 4<<20, 4)
	if srv.batchSize("GET") != 1 {
		t.Errorf("%d after megabytes", srv.batchSize("GET"))
	}
	for range 40 {
		srv.recordReplySizes("GET", 40, 1)
	}
	if srv.batchSize("GET") != 2 {
		t.Errorf("%d after small ones, one at a time", srv.batchSize("GET"))
	}
	for range 10 {
		srv.recordReplySizes("GET", 40*srv.batchSize("GET"), srv.batchSize("GET"))
	}
	if srv.batchSize("GET") != maxWholeValues {
		t.Errorf("%d after many small ones", srv.batchSize("GET"))
	}
	srv.recordReplySizes("GET", 0, 0)
}

func TestCompanionCache(t *testing.T) {
	var n companionCache
	now := time.Now()
	if n.has("a", now) {
		t.Error("in an empty set")
	}
	n.add("a", now)
	if !n.has("a", now) || n.has("b", now) || n.has("a", now.Add(companionCacheAge+1)) {
		t.Error("wrong about what was added")
	}
	n.add("b", now.Add(companionCacheAge+1))
	if n.has("a", now.Add(companionCacheAge+1)) {
		t.Error("what is too old is not forgotten")
	}
}

func TestAValueIsReadAgainInTime(t *testing.T) {
	base := time.Now()
	rapid.Check(t, func(t *rapid.T) {
		never, idle := rapid.Bool().Draw(t, "never"), rapid.Bool().Draw(t, "idle")
		key := rapid.String().Draw(t, "key")
		a := text("a")
		before := evidence.Sample{Presence: evidence.Present, Reading: a, Never: never, Asked: when(base), Read: when(base)}
		most := maxRereadInterval
		if never || !idle {
			most = blindRereadInterval
		}
		now := base
		for range 12 {
			read := now
			for {
				now = now.Add(100 * time.Millisecond)
				next := evidence.Sample{Presence: evidence.Present, Reading: a, Never: never, IdleAsked: idle, Asked: when(now), Read: before.Read}
				if rereadIsDue(before, next, key, 1) {
					next.Read = when(now)
					before = next.Succeeds(before)
					break
				}
				before = next.Succeeds(before)
				if now.Sub(read) > most {
					t.Fatalf("not read again for %v", now.Sub(read))
				}
			}
			if now.Sub(read) < 2*time.Second {
				t.Fatalf("read again after %v, which is too soon for an idle time to speak", now.Sub(read))
			}
		}
		if before.Gap < most/2 {
			t.Fatalf("the pause does not grow: %v", before.Gap)
		}
		changed := evidence.Sample{Presence: evidence.Present, Reading: text("b"), Never: never, Asked: when(now), Read: when(now)}
		if got := changed.Succeeds(before); got.Gap != 0 {
			t.Fatalf("the pause of the last value stays: %v", got.Gap)
		}
	})
	if rereadIsDue(evidence.Sample{}, evidence.Sample{Asked: when(base.Add(time.Hour))}, "a", 1) {
		t.Error("what cannot be read is not tried again because of its age")
	}
}

// dlock's own reads do not change the idle time that it shows.
func TestRereadingKeepsIdleTime(t *testing.T) {
	base := time.Now()
	used := base.Add(-time.Hour)
	s := evidence.Sample{Presence: evidence.Present, Reading: text("a"), Never: true, IdleAsked: true, Touched: when(used), Asked: when(base), Read: when(base)}
	for n := 1; n < 20; n++ {
		at := base.Add(time.Duration(n) * blindRereadInterval)
		next := s
		next.Asked, next.Touched = when(at), when(s.ReadAt().Add(time.Second)) // as the server counts
		if evidence.TouchedBetween(s, next.TouchedAt()) {
			t.Fatal("our own reading looks like somebody's use")
		}
		next.Read = when(at)
		s = next.Succeeds(s)
		if !s.TouchedAt().Equal(used) {
			t.Fatalf("after %d readings it was last used at %v", n, s.TouchedAt())
		}
	}
}

func TestClampTTL(t *testing.T) {
	now := time.Now()
	for _, ms := range []int64{-5, 0, 1, 12345, 31_557_600_000_000, 1<<63 - 1} {
		s := evidence.Sample{Presence: evidence.Present, Asked: when(now), Life: clampTTL(ms)}
		if s.Life < 0 || s.Expiry().At.Before(now) || s.RanOut(now) {
			t.Errorf("%d ms gives %v", ms, s.Life)
		}
	}
	if clampTTL(12345) != 12345*time.Millisecond {
		t.Error("milliseconds are not kept")
	}
}

func TestAClampedTTLIsRenewedOnlyIfItsExpiryMoves(t *testing.T) {
	now := time.Now()
	read := func(after time.Duration, ms int64) evidence.Sample {
		return evidence.Sample{Presence: evidence.Present, Asked: when(now.Add(after)), Life: clampTTL(ms)}
	}
	for _, ms := range []int64{2 * maxTTL.Milliseconds(), 1_800_000_000_000_000, 1<<63 - 1} {
		first := read(0, ms)
		if first.Life > maxTTL || evidence.Renewed(first, read(time.Minute, ms-60_000)) {
			t.Errorf("%d ms, read as %v, do not count down", ms, first.Life)
		}
		if !evidence.Renewed(first, read(time.Minute, ms)) {
			t.Errorf("a renewal for %d ms is missed", ms)
		}
	}
}

// The next pass is due when the server time of the last one equals the budget's share of the time since.
func TestScanBudget(t *testing.T) {
	start := time.Unix(1000, 0)
	for budget, pause := range map[float64]time.Duration{0.02: 50 * time.Second, 0.5: 2 * time.Second, 1: time.Second} {
		s := scanState{pass: pass{running: true, started: start, spent: time.Second}}
		s.seen = store.NewNameSet()
		s.budget = budget
		s.finish(0)
		if got := s.nextDue.Sub(start); got != pause {
			t.Errorf("with a budget of %v the next pass is due after %v, not %v", budget, got, pause)
		}
	}
}
