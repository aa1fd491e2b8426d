package redis

import (
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"dlock/inspect/store"
)

func TestASingleScanOutlastsAShortOutage(t *testing.T) {
	const dropsAfter = 3 * time.Second
	for _, tt := range []struct {
		name, rejects string
		outage        time.Duration
		restarts      bool
		starts        int
		failsWithin   time.Duration
	}{
		{name: "a tunnel drops", outage: time.Second, starts: 1},
		{name: "the server restarts", outage: time.Second, restarts: true, starts: 2},
		{name: "it stays down", outage: 30 * time.Second, failsWithin: reconnectFor + time.Second},
		{name: "no run ID", rejects: "info", outage: time.Second, failsWithin: reconnectPause},
	} {
		simulate(t, tt.name, func(t *testing.T) {
			server := keyspace(500_000, laptopRTT)
			server.rejects = tt.rejects
			search := server.search(t, "lock:*")
			var found []string
			search.Sort = func(names []string) ([]store.Question, []string) {
				found = append(found, names...)
				return nil, nil
			}
			dropped := time.Now().Add(dropsAfter)
			time.AfterFunc(dropsAfter, func() { server.interrupt(tt.outage, tt.restarts) })
			r := search.server.Look(t.Context(), store.Request{Find: &search.Find, Once: true})

			if tt.failsWithin > 0 {
				if r.Err == nil || time.Since(dropped) > tt.failsWithin {
					t.Errorf("after %v: %v", time.Since(dropped), r.Err)
				}
				return
			}
			if u := server.takeUsage(); r.Err != nil || len(found) != len(server.locks) || u.starts != tt.starts {
				t.Errorf("%v: found %q with %+v", r.Err, found, u)
			}
			if r.RTT.Value < laptopRTT {
				t.Errorf("a round trip of %v", r.RTT.Value)
			}
		})
	}
}

func TestAFeedOutlastsAShortOutage(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		server := keyspace(500_000, laptopRTT)
		srv := server.open(t)
		srv.Look(t.Context(), store.Request{Facts: true})
		feed := feedOf(srv, "lock:*", 0.02)
		time.AfterFunc(3*time.Second, func() { server.interrupt(time.Second, false) })
		var found []string
		for isOver := false; !isOver; {
			r := feed.find(t.Context())
			if r.Err != nil {
				t.Fatal(r.Err)
			}
			found = append(found, r.names()...)
			isOver = r.Progress.Over
		}
		if !slices.Equal(found, []string{"lock:first", "lock:middle", "lock:last"}) {
			t.Errorf("found %q", found)
		}
	})
}
