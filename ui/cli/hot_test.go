package cli

import (
	"context"
	"fmt"
	"math/rand/v2"
	"path/filepath"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/redis/go-redis/v9"

	"dlock/demo/lab"
	"dlock/demo/lab/labtest"
	"dlock/inspect/store"
	"dlock/ui/cli/internal/exit"
)

// contendForHotLock has eight Redlock clients take a lock for 20 ms at a time until stop is
// called. A pause between the nodes makes reads fall into an acquire or a release.
func contendForHotLock(s *site, key string) (stop func()) {
	const release = `if redis.call("get", KEYS[1]) == ARGV[1] then redis.call("del", KEYS[1]) end return 0`
	var clients []*redis.Client
	for _, n := range s.lab.Nodes() {
		clients = append(clients, labtest.Client(s.t, n))
	}
	ctx, cancel := context.WithCancel(s.t.Context())
	var workers sync.WaitGroup
	for w := range 8 {
		workers.Go(func() {
			for n := 0; store.Sleep(ctx, rand.N(40*time.Millisecond)) == nil; n++ {
				token, votes := fmt.Sprintf("7613c2aa-0d4e-4c57-b1f0-%02d%010d", w, n), 0
				for _, i := range rand.Perm(len(clients)) {
					if clients[i].SetNX(context.Background(), key, token, 10*time.Second).Val() {
						votes++
						time.Sleep(2 * time.Millisecond)
					}
				}
				if votes > len(clients)/2 {
					time.Sleep(20 * time.Millisecond)
				}
				for _, c := range clients {
					c.Eval(context.Background(), release, []string{key}, token)
				}
			}
		})
	}
	stop = func() { cancel(); workers.Wait() }
	s.t.Cleanup(stop)
	return stop
}

func TestHotLockRaisesNoAlarm(t *testing.T) {
	t.Parallel()
	labtest.NeedServer(t)
	const key, alarms = "lock:hot", "split,partial,degraded,leftover,unknown"
	s := newSite(t, lab.Process, 5)
	stop := contendForHotLock(s, key)

	// A starved machine may stall a worker halfway for longer than the second read waits,
	// and that is a true alarm. Without the second read, most of these lists fail.
	failed := 0
	for range 10 {
		if e := s.run("ls", "--fail-on", alarms); e.code != exit.OK {
			failed++
			t.Log(e.err)
		}
	}
	if failed > 2 {
		t.Errorf("%d of 10 lists failed", failed)
	}

	var watched ending
	var rec string
	labtest.Eventually(t, "a watch that ends while the lock is hot", func() bool {
		rec = filepath.Join(t.TempDir(), "hot.rec")
		watched = s.run("watch", "--for", "2500ms", "--interval", "200ms", "--record", rec)
		lines := strings.Split(strings.TrimSpace(watched.out), "\n")
		return strings.Contains(lines[len(lines)-1], "hot: holder changes") && strings.Count(watched.out, "hot: ") == 1 && !strings.Contains(watched.out, "split")
	})
	if listed := s.run("ls", "--from", rec, "--fail-on", alarms, "-o", "json"); listed.code != exit.OK && !strings.Contains(listed.out, `"degraded"`) {
		t.Errorf("the recording: %+v", listed)
	}

	x := exportNodes(t, s.urls...)
	x.await(`dlock_findings{about="lock",id="hot",severity="low"} 1`)
	labtest.Eventually(t, "a scrape of the hot lock", func() bool {
		_, body := x.get("/metrics")
		if !strings.Contains(body, `id="hot"`) {
			return false
		}
		for _, state := range []string{"split", "partial", "unknown"} {
			if strings.Contains(body, `state="`+state+`"} 1`) {
				t.Errorf("a hot lock counts as %s", state)
			}
		}
		return true
	})

	stop()
	s.do([]int{1, 2}, "SET", key, "token-a", "PX", 60_000)
	s.do([]int{3, 4}, "SET", key, "token-b", "PX", 60_000)
	wantCode(t, s.run("ls", "--fail-on", "split"), exit.Trouble)
	x.await(`dlock_locks{group="hot",state="split"} 1`)
}
