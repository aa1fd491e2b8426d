package redis

import (
	"fmt"
	"testing"
	"time"

	"dlock/demo/lab/labtest"
)

// sweep measures how long run takes at round-trip times from 0.1 to 300 ms, on a fast and on a slow link. A nearer
// server may take at most slack longer than any farther one.
func sweep(t *testing.T, keys int, slack time.Duration, run func(*testing.T, *simulatedServer)) {
	// A fast link carries all names, which is slow to simulate.
	links := labtest.Size([]time.Duration{time.Microsecond}, []time.Duration{time.Microsecond, 10 * time.Nanosecond})
	distances := labtest.Size(
		[]time.Duration{100, 3000, 30_000, 300_000},
		[]time.Duration{100, 300, 1000, 1900, 3000, 9000, 11_000, 30_000, 80_000, 300_000},
	)
	for _, perByte := range links {
		var slowestNearer time.Duration
		for _, microseconds := range distances {
			rtt := microseconds * time.Microsecond
			simulate(t, fmt.Sprint(perByte, " a byte at ", rtt), func(t *testing.T) {
				server := keyspace(keys, rtt)
				server.perByte = perByte
				start := time.Now()
				run(t, server)
				took := time.Since(start)

				u := server.takeUsage()
				if slowestNearer > took+slack {
					t.Errorf("it takes %v, but %v for a nearer server", took, slowestNearer)
				}
				if u.longest > 10*time.Millisecond {
					t.Errorf("a page blocks the server for %v", u.longest)
				}
				slowestNearer = max(slowestNearer, took)
			})
		}
	}
}

func TestASingleScanOfANearerServerIsNotSlower(t *testing.T) {
	sweep(t, 500_000, surveyDelay, func(t *testing.T, server *simulatedServer) {
		search := server.search(t, "lock:*")
		search.Survey = true
		search.poll(t, nil)

		search.requireAll(t, server)
		server.change(func() {
			if time.Duration(server.used.bytes)*server.perByte > time.Second/2 {
				t.Errorf("a hint has cost %d bytes", server.used.bytes)
			}
		})
		if server.rtt == nearbyRTT && server.perByte < slowLinkPerByte && search.Last.Unsurveyed {
			t.Error("there is no hint, although the names are cheap")
		}
	})
}

func TestAWatchOfANearerServerDoesNotFindLocksLater(t *testing.T) {
	labtest.NotQuick(t)
	sweep(t, 300_000, 2*time.Second, func(t *testing.T, server *simulatedServer) {
		search := server.search(t, "lock:*")
		search.Discover = true
		for polls := 0; polls < 100 && !search.found["lock:last"]; polls++ {
			search.watch(t, 1, nil)
		}
		search.requireAll(t, server)
	})
}
