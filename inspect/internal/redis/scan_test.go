package redis

import (
	"fmt"
	"slices"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"pgregory.net/rapid"

	"dlock/demo/lab/labtest"
	"dlock/inspect/dialect"
	"dlock/inspect/store"
)

const laptopRTT, nearbyRTT = 80 * time.Millisecond, 100 * time.Microsecond

// keyspace has locks at the start, in the middle and at the end of a pass.
func keyspace(keys int, rtt time.Duration) *simulatedServer {
	locks := map[int]string{1: "lock:first", keys / 2: "lock:middle", keys - 1: "lock:last"}
	return &simulatedServer{keys: keys, locks: locks, perKey: time.Microsecond, rtt: rtt}
}

func simulate(t *testing.T, name string, test func(*testing.T)) {
	t.Run(name, func(t *testing.T) { synctest.Test(t, test) })
}

func TestASingleScanFromAfarNeedsFewRoundTripsAndBytes(t *testing.T) {
	for _, tt := range []struct {
		name, rejects   string
		globs           []string
		perKey          time.Duration
		trips, maxBytes int
	}{
		{"one glob", "", []string{"lock:*"}, time.Microsecond, 140, 50_000},
		{"two globs", "", []string{"job:*", "lock:*"}, time.Microsecond, 140, 50_000},
		{"a fast server", "", []string{"lock:*"}, 200 * time.Nanosecond, 55, 50_000},
		{"a slow server", "", []string{"lock:*"}, 5 * time.Microsecond, 640, 100_000},
		{"without TIME", "time", []string{"lock:*"}, time.Microsecond, 140, 50_000},
		{"without INFO", "info", []string{"lock:*"}, time.Microsecond, 145, 300_000},
	} {
		simulate(t, tt.name, func(t *testing.T) {
			server := keyspace(1_000_000, laptopRTT)
			server.perKey = tt.perKey
			server.rejects = tt.rejects
			search := server.search(t, tt.globs...)
			search.Survey = true
			search.poll(t, nil)

			search.requireAll(t, server)
			if u := server.takeUsage(); u.trips > tt.trips || u.bytes > tt.maxBytes || u.longest > 10*time.Millisecond {
				t.Errorf("%+v", u)
			}
			if !search.Last.Unsurveyed {
				t.Error("the locks under other names count as none")
			}
			if tt.rejects == "info" && search.Last.Outside != 0 {
				t.Errorf("the first %d names count as all", search.Last.Outside)
			}
		})
	}
}

func TestASurveyCountsWhatTheLinkAllows(t *testing.T) {
	for _, tt := range []struct {
		keys   int
		rtt    time.Duration
		others int
	}{{100_000, nearbyRTT, 2}, {20_000, laptopRTT, 2}, {100_000, laptopRTT, 1}} {
		simulate(t, fmt.Sprint(tt), func(t *testing.T) {
			server := keyspace(tt.keys, tt.rtt)
			server.locks[15_000] = "orders:LOCK"
			server.locks[15_001] = "orders:mutex"
			search := server.search(t, "lock:*")
			search.Survey = true
			search.poll(t, nil)
			if p := search.Last; p.Others != tt.others || p.Outside != tt.keys-3 || p.Unsurveyed {
				t.Errorf("%+v", p)
			}
		})
	}
}

func TestASearchSaysIfItHadNoTimeForAllNames(t *testing.T) {
	for rtt, isUnsampled := range map[time.Duration]bool{nearbyRTT: false, laptopRTT: true} {
		simulate(t, rtt.String(), func(t *testing.T) {
			server := keyspace(100_000, rtt)
			search := server.search(t, "lock:*")
			search.Discover = true
			search.Survey = true
			search.poll(t, nil)
			search.requireAll(t, server)
			if search.Last.Unsampled != isUnsampled {
				t.Errorf("%+v", search.Last)
			}
		})
	}
}

func TestAGivenCountIsKept(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		server := keyspace(50_000, laptopRTT)
		search := server.search(t, "lock:*")
		search.server.SizePages = false
		search.poll(t, nil)
		if u := server.takeUsage(); u.smallest != 500 || u.largest != 500 {
			t.Errorf("%+v", u)
		}
	})
}

func TestAFeedPausesAlsoWithoutLocks(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		server := keyspace(1_000_000, nearbyRTT)
		feed := feedOf(server.open(t), "nothing:*", 0.02)
		start := time.Now()
		for r := (store.Report{Progress: new(store.Progress)}); !r.Progress.Over; {
			r = feed.find(t.Context()).Report
			if r.Err != nil {
				t.Fatal(r.Err)
			}
		}
		if used := server.takeUsage().server; used-shortScan > time.Since(start)/2 {
			t.Errorf("the server worked for %v of %v", used, time.Since(start))
		}
	})
}

func TestMatchedPassesFindLocksAheadOfASlowPass(t *testing.T) {
	labtest.NotQuick(t)
	synctest.Test(t, func(t *testing.T) {
		server := keyspace(1_000_000, laptopRTT)
		server.locks[999_000] = "orders:lock"
		search := server.search(t, "lock:*")
		search.Discover = true
		search.watch(t, 14*time.Second, nil)

		search.requireAll(t, server)
		if p := search.Last; p.Passes > 0 || p.Percent < 10 || p.LockNamesPercent != 100 {
			t.Errorf("%+v", p)
		}
	})
}

func TestALockThatAMatchedPassHasNotFoundIsNew(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		server := keyspace(1_000_000, laptopRTT)
		search := server.search(t, "lock:*")
		search.Discover = true
		began := time.Now()
		isNew := func(key string, globs ...string) bool {
			about := []store.Question{{Key: key}}
			search.server.presumeAbsent(about, store.Request{Matched: search.Last.MatchBegan, Match: globs, PassedAll: true}, nil)
			return about[0].Known
		}
		for search.Last.MatchPercent < 100 && search.Last.Passes == 0 {
			if isNew("lock:new", "lock:*") {
				t.Fatalf("a lock counts as new at %+v", search.Last)
			}
			search.watch(t, time.Millisecond, nil)
		}

		search.requireAll(t, server)
		if p := search.Last; p.Passes > 0 || p.MatchBegan.Sub(began) > time.Second || !isNew("lock:new", "lock:*") {
			t.Errorf("%+v", p)
		}
		if isNew("orders:lock", "lock:*") || isNew("lock:new", "job:*", "*") {
			t.Error("a key that the pass need not have found counts as new")
		}
	})
}

func TestAScanOfOnlyLockNamesSuspendsTheOthers(t *testing.T) {
	for _, tt := range []struct {
		name           string
		rtt            time.Duration
		maxConnections int
	}{
		{name: "far away", rtt: 200 * time.Millisecond},
		{name: "nearby", rtt: nearbyRTT},
		{name: "without a second connection", rtt: laptopRTT, maxConnections: 1},
	} {
		simulate(t, tt.name, func(t *testing.T) {
			server := keyspace(1_000_000, tt.rtt)
			server.locks[999_000] = "orders:lock"
			server.maxConnections = tt.maxConnections
			search := server.search(t, "lock:*")
			search.Discover = true
			var onlyLockNames atomic.Bool
			search.server.OnlyLockNames = onlyLockNames.Load
			search.watch(t, 2*time.Second, nil)

			onlyLockNames.Store(true)
			search.watch(t, time.Second, nil)
			before := search.Last.Percent
			server.takeUsage()
			for start := time.Now(); search.Last.Passes == 0 && search.Last.LockNamesPercent < 100; {
				if time.Since(start) > 10*time.Minute {
					t.Fatalf("%+v", search.Last)
				}
				search.watch(t, time.Second, nil)
			}

			search.requireAll(t, server)
			p := search.Last
			u := server.takeUsage()
			isSuspended := p.Passes == 0 && p.Percent == before && p.MatchPercent == 100 && u.bytes < 100_000
			if isSuspended != (tt.maxConnections == 0) {
				t.Errorf("%+v after %d%%: %+v", p, before, u)
			}
		})
	}
}

func TestAllPassesShareOneBudget(t *testing.T) {
	labtest.NotQuick(t)
	const length = 2 * time.Second
	for _, tt := range []struct {
		name        string
		rtt, delay  time.Duration
		saturated   bool
		budget      float64
		least, most float64
	}{
		{name: "nearby", rtt: nearbyRTT, budget: 0.02, least: 0.2, most: 0.25},
		{name: "at 30 ms", rtt: 30 * time.Millisecond, budget: 0.02, least: 0.2, most: 0.25},
		{name: "a given budget", rtt: laptopRTT, budget: 0.005, least: 0.03, most: 0.065},
		{name: "late replies", rtt: laptopRTT, delay: 200 * time.Millisecond, budget: 0.02, least: 0.01, most: 0.06},
		{name: "no idle time", rtt: laptopRTT, saturated: true, budget: 0.02, least: 0.04, most: 0.09},
	} {
		simulate(t, tt.name, func(t *testing.T) {
			server := keyspace(5_000_000, tt.rtt)
			server.perKey = 3 * time.Microsecond
			server.saturated = tt.saturated
			search := server.search(t, "lock:*")
			search.Discover = true
			search.Budget = tt.budget
			search.watch(t, 3*time.Second, nil)
			server.change(func() { server.delay = tt.delay })
			server.takeUsage()

			start := time.Now()
			search.watch(t, length, nil)
			u := server.takeUsage()
			share := float64(u.server) / float64(time.Since(start))
			if share < tt.least || share > tt.most || u.longest > 10*time.Millisecond {
				t.Errorf("a share of %.3f: %+v", share, u)
			}
		})
	}
}

func TestAScanNeedsNoSecondConnection(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		server := keyspace(200_000, laptopRTT)
		server.maxConnections = 1
		search := server.search(t, "lock:*")
		search.watch(t, 14*time.Second, nil)
		search.requireAll(t, server)
	})
}

func TestACursorOutlastsAnOutageOnlyOnTheSameServer(t *testing.T) {
	for _, tt := range []struct {
		name, rejects        string
		restarts, slotsMoved bool
		outage               time.Duration
		starts               int
	}{
		{name: "the same server", outage: 3 * time.Second},
		{name: "a closed connection"},
		{name: "a restart", restarts: true, outage: 3 * time.Second, starts: 1},
		{name: "a restart that fails no poll", restarts: true, starts: 1},
		{name: "no run ID", rejects: "info", outage: 3 * time.Second, starts: 1},
		{name: "moved slots", slotsMoved: true, outage: 3 * time.Second, starts: 1},
	} {
		simulate(t, tt.name, func(t *testing.T) {
			server := keyspace(2_000_000, laptopRTT)
			server.rejects = tt.rejects
			search := server.search(t, "lock:*")
			search.SlotsMoved = tt.slotsMoved
			// The connection drops in the poll that has found a lock, before it is read.
			dropped := false
			for !dropped {
				search.watch(t, 1, func(names []string) {
					dropped = slices.Contains(names, "lock:middle")
					if dropped {
						server.interrupt(tt.outage, tt.restarts)
					}
				})
			}
			server.takeUsage()
			search.watch(t, 8*time.Second, nil)
			if u := server.takeUsage(); u.starts != tt.starts {
				t.Errorf("%+v", u)
			}
			search.watch(t, 20*time.Second, nil)
			search.requireAll(t, server)
		})
	}
}

func (s *simulatedServer) interrupt(outage time.Duration, restarts bool) {
	s.change(func() {
		s.disconnect()
		s.down = outage > 0
		if restarts {
			s.run++
		}
	})
	time.AfterFunc(outage, func() { s.change(func() { s.down = false }) })
}

func TestCoveringPatterns(t *testing.T) {
	for want, globs := range map[string][]string{
		"a[bc]?":         {"a[bc]?"},
		"[jl]o[bc][:k]*": {"job:*", "lock:*"},
		"*[:a][bl]*":     {"*:lock", "ab*"},
		"a?*":            {"a-*", "a:*"},
		"*":              {"lock:*", "[ab]*"},
	} {
		if got := coveringPattern(globs); got != want {
			t.Errorf("%q: got %q, want %q", globs, got, want)
		}
	}
}

func TestAPatternHidesNoMatchOfItsGlobs(t *testing.T) {
	// Each part of a glob, with a text that it matches.
	parts := [][2]string{
		{"*", ""}, {"*", "x-"}, {"?", "y"}, {"[ab]", "b"}, {"[lock]", "c"}, {`\*`, "*"},
		{"a", "a"}, {"-", "-"}, {"^", "^"}, {"]", "]"}, {"é", "é"}, {"Lock", "Lock"},
	}
	rapid.Check(t, func(t *rapid.T) {
		var globs, names []string
		for _, drawn := range rapid.SliceOfN(rapid.SliceOfN(rapid.SampledFrom(parts), 1, 5), 1, 3).Draw(t, "globs") {
			var glob, name string
			for _, part := range drawn {
				glob += part[0]
				name += part[1]
			}
			globs = append(globs, glob)
			names = append(names, name)
		}
		for _, name := range names {
			if !dialect.GlobMatches(coveringPattern(globs), name) || areLockNames(globs) && !dialect.GlobMatches(lockNames, name) {
				t.Fatalf("%q hide %q", globs, name)
			}
		}
	})
}

func TestTheSampleOfACacheIsBoundedAndIncludesRareNames(t *testing.T) {
	const prefix = "shop-database-shop-cache-"
	var sample cacheSample
	libraries := &dialect.Libraries{Data: []string{"*-declared"}}
	for n := range 10_000 {
		sample.picks(fmt.Sprint(prefix, "product:", n), libraries)
		sample.picks(fmt.Sprintf("%s%c%cxyz%035d", prefix, 'g'+n%20, 'g'+n/20%20, n), libraries) // a session
	}
	if sample.total != 2*samplesPerForm {
		t.Errorf("%d keys are read", sample.total)
	}
	for key, want := range map[string]bool{
		prefix + "invoices": true, "shop_database_shop_cache_:payouts": true,
		prefix + "declared": false, "shop-database-queues:default": false, "invoices": false,
	} {
		if sample.picks(key, libraries) != want {
			t.Errorf("%s: want %v", key, want)
		}
	}
}

func TestASecondConnectionToAnotherServerGetsNoCursor(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		server := keyspace(200_000, laptopRTT)
		job := readerJob{pacer: newScan(server.open(t), nil, 1).pacer, runID: "another", maxIdle: time.Second}
		pages := make(chan *page, maxQueuedPages)
		job.read(t.Context(), pass{pattern: "lock:*", cursor: 500, running: true}, pages)
		if len(pages) > 0 {
			t.Errorf("%d pages were read", len(pages))
		}
	})
}

func TestPagesOfAllNamesFitTheLink(t *testing.T) {
	for _, tt := range []struct {
		name, rejects  string
		perByte        time.Duration
		trips, largest int
	}{
		{"1 MB a second", "", time.Microsecond, 25, 4000},
		{"without TIME", "time", time.Microsecond, 25, 4000},
		{"100 KB a second", "", 10 * time.Microsecond, 90, 700},
	} {
		simulate(t, tt.name, func(t *testing.T) {
			server := keyspace(50_000, laptopRTT)
			server.perByte = tt.perByte
			server.rejects = tt.rejects
			search := server.search(t, "lock:*")
			search.Discover = true
			search.poll(t, nil)

			search.requireAll(t, server)
			if u := server.takeUsage(); u.trips > tt.trips || u.largest > tt.largest {
				t.Errorf("%+v", u)
			}
		})
	}
}
