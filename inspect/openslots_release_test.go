package inspect

import (
	"strings"
	"testing"
	"time"

	"github.com/redis/go-redis/v9"

	"dlock/demo/lab"
	"dlock/demo/lab/labtest"
	"dlock/lockcore/node"
)

// halfMoved is a cluster whose second server is migrating the slot of the tag {t} to the first.
type halfMoved struct {
	*field
	cluster labtest.Deployment
}

// openSlotAfter runs commands on the slot's old server, and then opens the slot.
func openSlotAfter(t *testing.T, commands ...[]any) halfMoved {
	t.Helper()
	d := labtest.StartCluster(t, 2)
	f := fieldOn(t, d, Config{})
	for _, command := range commands {
		f.exec(2, command...)
	}
	d.OpenSlot(t, node.Slot("{t}"), 1, 0)
	return halfMoved{f, d}
}

func (h halfMoved) move(keys ...string) { h.cluster.MoveKeys(h.t, 1, 0, keys...) }

// client follows the cluster's redirects.
func (h halfMoved) client() redis.UniversalClient { return h.nodes[0].Client() }

func (h halfMoved) wantRelease(key string, p Plan, want Outcome, keysLeft int64) {
	h.t.Helper()
	r := h.Execute(h.t.Context(), p, false)
	left, err := h.client().Exists(h.t.Context(), key).Result()
	if err != nil || r.Outcome != want || left != keysLeft {
		h.t.Errorf("%s: %s, %d left, %v: %+v", key, r.Outcome, left, err, r.Nodes)
	}
}

func TestServersReleaseARedissonLockInAnOpenSlot(t *testing.T) {
	t.Parallel()
	const stays, moves, queue = "lock:{t}stays", "lock:{t}moves", "redisson_lock_queue:lock:{t}moves"
	h := openSlotAfter(t,
		[]any{"hset", stays, thread1, 1},
		[]any{"hset", moves, thread1, 1},
		[]any{"rpush", queue, thread2},
	)
	h.move(moves)
	ctx := t.Context()

	for _, key := range []string{stays, moves} {
		stale := h.plan(key, thread1)
		h.client().HSet(ctx, key, thread2, 1)
		h.client().HDel(ctx, key, thread1)
		h.wantRelease(key, stale, OutChanged, 1)

		waiter := h.clients[1].Subscribe(ctx, "redisson_lock__channel:"+key)
		t.Cleanup(func() { _ = waiter.Close() })
		if _, err := waiter.ReceiveTimeout(ctx, patient); err != nil {
			t.Fatal(err)
		}
		h.wantRelease(key, h.plan(key, thread2), OutReleased, 0)
		if _, err := waiter.ReceiveTimeout(ctx, patient); err != nil {
			t.Fatalf("the waiter of %s is not woken: %v", key, err)
		}
	}
	if h.client().LIndex(ctx, queue, 0).Val() != thread2 {
		t.Error("the fair lock's waiter has lost its place")
	}
}

func TestServersKeepAReaderWhoseTimeoutKeyHasNotMoved(t *testing.T) {
	t.Parallel()
	const key = "lock:{t}shared"
	timeoutOf := func(reader string) string { return key + ":" + reader + ":rwlock_timeout:1" }
	h := openSlotAfter(t,
		[]any{"hset", key, "mode", "read", thread1, 1, thread2, 1},
		[]any{"set", timeoutOf(thread1), 1, "ex", 3600},
		[]any{"set", timeoutOf(thread2), 1, "ex", 3600},
		[]any{"expire", key, 3600},
	)
	p := h.plan(key, thread1)
	h.move(key, timeoutOf(thread1))
	h.wantRelease(key, p, OutReleased, 1)
}

func TestServersReportTheReleaseOfASymfonyLockInAnOpenSlot(t *testing.T) {
	t.Parallel()
	const key = "lock:{t}job"
	token := strings.Repeat("A", 43) + "="
	expiry := time.Now().Add(time.Hour).UnixMilli()
	h := openSlotAfter(t, []any{"zadd", key, expiry, token, expiry, "__write__"}, []any{"pexpireat", key, expiry})
	h.wantRelease(key, h.plan(key, token), OutReleased, 0)
}

func TestServersTakeADeniedExistsForNoOpenSlot(t *testing.T) {
	t.Parallel()
	const key = "lock:{t}shared"
	f, i := hand(t, lab.Process, 1)
	f.exec(1, "hset", key, "mode", "read", thread1, 1, thread2, 1)
	f.exec(1, "set", key+":"+thread1+":rwlock_timeout:1", 1, "ex", 3600) // the other reader's has expired
	f.exec(1, "expire", key, 3600)
	p := f.plan(key, thread1)
	f.exec(1, "acl", "setuser", "default", "-exists")
	r := i.Execute(t.Context(), p, false)
	if r.Outcome != OutReleased || f.clients[0].Type(t.Context(), key).Val() != "none" {
		t.Errorf("the lock is not free: %s, %+v", r.Outcome, r.Nodes)
	}
}
