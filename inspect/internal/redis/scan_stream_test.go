package redis

import (
	"fmt"
	"testing"
	"time"

	"github.com/redis/go-redis/v9"

	"dlock/demo/lab"
	"dlock/demo/lab/labtest"
	"dlock/inspect/evidence"
	"dlock/inspect/store"
	"dlock/lockcore/node"
)

// startServer starts a node with the given number of locks, and returns the [server] that queries it.
func startServer(t *testing.T, c lab.Config, locks int) (*server, *lab.Node, *redis.Client) {
	t.Helper()
	c.Nodes = 1
	l := labtest.Start(t, c)
	n, err := node.Open(l.URLs()[0], node.Options{Timeout: labtest.Patience, DialTimeout: labtest.Patience})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { n.Close() })
	client := labtest.Client(t, l.Nodes()[0])
	pipe := client.Pipeline()
	for i := range locks {
		pipe.Set(t.Context(), fmt.Sprint("lock:", i), "token", time.Hour)
	}
	if _, err := pipe.Exec(t.Context()); err != nil {
		t.Fatal(err)
	}
	d := Open([]*node.Node{n}, Options{Prefix: "lock:", ScanCount: 500, MaxKeys: 1 << 20, Now: time.Now})
	return d.Layout().Servers[0].(*server), l.Nodes()[0], client
}

func feedOf(srv *server, glob string, budget float64) *feed {
	return newFeed(srv,
		store.Find{Match: []string{glob}, Budget: budget, Limit: store.Limit{Names: 2000}, Sort: func(names []string) (about []store.Question, _ []string) {
			for _, name := range names {
				about = append(about, store.Question{Key: name})
			}
			return about, nil
		}}, store.NewNameSet())
}

// A stream remembers only the names that it lists, whatever the globs are.
func TestStreamRemembersOnlyWhatItIsAskedFor(t *testing.T) {
	srv, _, client := startServer(t, lab.Config{Kind: lab.Embedded}, 1)
	client.Set(t.Context(), "jobs", "token", time.Hour)
	for _, globs := range [][]string{{"lock:*"}, {"a*", "b*", "c*", "lock:*"}} {
		scan := newScan(srv, globs, 1)
		scan.seen, scan.shared = store.NewNameSet(), true
		if _, _, err := srv.search(t.Context(), &cost{}, &scan, store.Limit{}); err != nil || !scan.seen.Has("lock:0") || scan.seen.Has("jobs") {
			t.Errorf("%q: %d names, %v", globs, scan.seen.Len(), err)
		}
	}
}

// The consumer may let a batch wait, as a pager does. A lock that has ended by then must not be reported as held.
func TestBatchesThatWaitedAreReadAgain(t *testing.T) {
	srv, _, client := startServer(t, lab.Config{Kind: lab.Embedded}, 2)
	feed := feedOf(srv, "lock:*", 1)
	for _, waited := range []time.Duration{0, 2 * store.StaleAfter} {
		feed.batches = make(chan report, 1)
		r := report{Report: store.Report{Answers: []store.Question{{Key: "lock:0"}, {Key: "lock:1"}}}}
		feed.ask(t.Context(), &r)
		if r.Err != nil {
			t.Fatal(r.Err)
		}
		r.at = r.at.Add(-waited)
		feed.batches <- r
		if err := client.Del(t.Context(), "lock:1").Err(); err != nil {
			t.Fatal(err)
		}
		got := feed.Next(t.Context())
		if got.Err != nil || got.Answers[0].Sample.Presence != evidence.Present || (got.Answers[1].Sample.Presence == evidence.Absent) != (waited > 0) {
			t.Errorf("after %v: %+v", waited, got)
		}
		client.Set(t.Context(), "lock:1", "token", time.Hour)
	}
}

// If a server reports no run ID, a new connection counts as a possible restart.
func TestStreamLosesNothingInARestartWithoutInfo(t *testing.T) {
	const many = 40_000
	srv, server, _ := startServer(t, lab.Config{Kind: lab.Process, Args: []string{"--rename-command", "INFO", ""}}, many)
	feed := feedOf(srv, "lock:*", 1)
	found := 0
	for more, batches := true, 0; more; batches++ {
		if batches == 8 {
			if err := server.Restart(t.Context(), false); err != nil {
				t.Fatal(err)
			}
		}
		r := feed.find(t.Context())
		if r.Err != nil && batches != 8 { // the restart may fail one batch
			t.Fatal(r.Err)
		}
		found += len(r.Answers)
		more = !r.Progress.Over
	}
	if found != many {
		t.Errorf("%d of %d locks", found, many)
	}
}

// A proxy may keep closing connections, and the scan must still end.
func TestFeedEndsThoughConnectionsDoNotLast(t *testing.T) {
	srv, _, _ := startServer(t, lab.Config{Kind: lab.Process, Args: []string{"--rename-command", "INFO", ""}}, 10)
	feed := feedOf(srv, "lock:*", 1)
	for n := 0; ; n++ {
		srv.connectedAt = time.Now()
		r := feed.find(t.Context())
		if r.Err != nil || n > 100 {
			t.Fatalf("after %d times: %v", n, r.Err)
		}
		if r.Progress.Over {
			if !r.Progress.Cut {
				t.Error("it counts as complete")
			}
			return
		}
	}
}
