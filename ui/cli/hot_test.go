package cli

import (
	"bytes"
	"context"
	"fmt"
	"io"
	"math/rand/v2"
	"path/filepath"
	"strings"
	"sync"
	"sync/atomic"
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
//
// stalledSince reports whether a client has kept a token for so long since then that two
// reads may have found it. An alarm is then a true one.
func contendForHotLock(s *site, key string) (stop func(), stalledSince func(time.Time) bool) {
	const twoReads = 90 * time.Millisecond // judge.confirmedAfter
	var attempts sync.RWMutex              // read-locked during each attempt
	var lastStall atomic.Pointer[time.Time]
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
				attempts.RLock()
				began := time.Now()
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
				if time.Since(began) >= twoReads {
					lastStall.Store(new(time.Now()))
				}
				attempts.RUnlock()
			}
		})
	}
	stop = func() { cancel(); workers.Wait() }
	s.t.Cleanup(stop)
	return stop, func(since time.Time) bool {
		attempts.Lock()
		defer attempts.Unlock()
		last := lastStall.Load()
		return last != nil && last.After(since)
	}
}

// hotOutput is the output of a watch. It ends the watch some refreshes after the lock has
// become hot, however long that takes.
type hotOutput struct {
	text strings.Builder
	end  func()
}

func (o *hotOutput) Write(p []byte) (int, error) {
	if bytes.Contains(p, []byte("hot: ")) {
		time.AfterFunc(1700*time.Millisecond, o.end)
	}
	return o.text.Write(p)
}

// watchUntilHot records a watch and returns its output.
func watchUntilHot(s *site, rec string) string {
	ctx, cancel := context.WithTimeout(s.t.Context(), labtest.Patience)
	defer cancel()
	out := &hotOutput{end: cancel}
	env := []string{"DLOCK_NODES=" + strings.Join(s.urls, " "), "XDG_STATE_HOME=" + s.state, "DLOCK_TIMEOUT=10s"}
	Main(ctx, []string{"watch", "--interval", "200ms", "--record", rec}, env, strings.NewReader(""), out, io.Discard)
	return out.text.String()
}

func TestHotLockRaisesNoAlarm(t *testing.T) {
	t.Parallel()
	labtest.NeedServer(t)
	const key, alarms = "lock:hot", "split,partial,degraded,leftover,unknown"
	s := newSite(t, lab.Process, 5)
	stop, stalledSince := contendForHotLock(s, key)

	// Without the second read, most of these lists fail.
	lists, failed := 0, 0
	labtest.Eventually(t, "ten lists without a true alarm", func() bool {
		began := time.Now()
		if e := s.run("ls", "--fail-on", alarms); e.code != exit.OK {
			if stalledSince(began) {
				return false
			}
			failed++
			t.Log(e.err)
		}
		lists++
		return lists == 10
	})
	if failed > 2 {
		t.Errorf("%d of 10 lists failed", failed)
	}

	labtest.Eventually(t, "a watch that ends while the lock is hot", func() bool {
		began, rec := time.Now(), filepath.Join(t.TempDir(), "hot.rec")
		out := watchUntilHot(s, rec)
		lines := strings.Split(strings.TrimSpace(out), "\n")
		if !strings.Contains(lines[len(lines)-1], "hot: holder changes") || strings.Count(out, "hot: ") != 1 || strings.Contains(out, "split") {
			return false
		}
		if listed := s.run("ls", "--from", rec, "--fail-on", alarms, "-o", "json"); listed.code != exit.OK && !strings.Contains(listed.out, `"degraded"`) {
			if stalledSince(began) {
				return false
			}
			t.Errorf("the recording: %+v", listed)
		}
		return true
	})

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
	s.do([]int{1, 2}, "SET", key, "token-a", "PX", 3_600_000)
	s.do([]int{3, 4}, "SET", key, "token-b", "PX", 3_600_000)
	wantCode(t, s.run("ls", "--fail-on", "split"), exit.Trouble)
	x.await(`dlock_locks{group="hot",state="split"} 1`)
}
