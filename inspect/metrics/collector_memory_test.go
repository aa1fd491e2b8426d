package metrics

import (
	"context"
	"fmt"
	"runtime"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"dlock/demo/lab/labtest"
	"dlock/inspect"
	"dlock/inspect/dialect"
	"dlock/inspect/evidence"
	"dlock/inspect/store"
)

// newNames is a server on which no name is used twice. A lock begins about every second, and lasts for a poll.
type newNames struct{ began time.Time }

const pollInterval = 10 * time.Minute

func (newNames) Describe() store.Description {
	return store.Description{Name: "n1", Addr: "simulated", Timeout: time.Second}
}

func (s newNames) Look(_ context.Context, q store.Request) store.Report {
	const apart, lasts = 1250 * time.Millisecond, pollInterval
	now, locks := time.Now(), make(map[string]evidence.Sample)
	elapsed := now.Sub(s.began)
	for n := max(0, elapsed-lasts) / apart; n <= elapsed/apart; n++ {
		word := strings.Map(func(digit rune) rune { return digit - '0' + 'k' }, fmt.Sprint(int(n)))
		// Names with a number share a group, those with a word are folded into one, and the rest each have their own.
		key := []string{fmt.Sprint("lock:order:", int(n)), "lock:user:" + word + ":cart", "lock:" + word}[n%3]
		ttl := []time.Duration{time.Hour, lasts + apart}[n%2] // released, or expired
		entry := dialect.Text(key, fmt.Sprintf("8743c9c0-0795-4907-87fd-%012x", int(n)))
		locks[key] = evidence.Sample{Presence: evidence.Present, Life: ttl - (elapsed - n*apart), Reading: evidence.Decode(entry, dialect.Libraries{})}
	}
	return q.AnswerFrom(locks, &evidence.Trip{Sent: now, Received: now})
}

func (newNames) Release(context.Context, evidence.Action) (dialect.Effect, error) {
	return dialect.Gone, nil
}

func liveHeap() int64 {
	var m runtime.MemStats
	runtime.GC()
	runtime.ReadMemStats(&m)
	return int64(m.HeapAlloc)
}

// The test is not parallel, since it measures the heap of the process.
func TestADayOfNewNamesLeavesMemoryLevel(t *testing.T) {
	labtest.NotQuick(t)
	synctest.Test(t, func(t *testing.T) {
		const tolerance = 1 << 20 // 45 bytes for each name of the last eight hours
		server, c := newNames{time.Now()}, New(0)
		ctx, stop := context.WithCancel(t.Context())
		defer stop()
		var heap []int64 // after each two hours
		var events uint64
		before := liveHeap()
		_ = inspect.Open([]store.Server{server}, inspect.Config{Interval: pollInterval}).Watch(ctx, func(s inspect.Snapshot) {
			c.Observe(s)
			if s.At.Sub(server.began) >= time.Duration(len(heap)+1)*2*time.Hour {
				heap, events = append(heap, liveHeap()-before), s.EventCount()
			}
			if len(heap) == 12 {
				stop()
			}
		})
		if len(heap) != 12 || events < 80_000 {
			t.Fatalf("the watch ended after %d events", events)
		}
		// The events of single locks reach their limit within twelve hours, and other tables fill and empty in turn.
		if slices.Max(heap[8:]) > slices.Max(heap[:8])+tolerance {
			t.Errorf("the heap grows: %d", heap)
		}
	})
}
