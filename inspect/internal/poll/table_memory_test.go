package poll

import (
	"fmt"
	"runtime"
	"strings"
	"testing"
	"time"

	"github.com/google/uuid"

	"dlock/inspect/dialect"
	"dlock/inspect/evidence"
	"dlock/inspect/judge"
	"dlock/inspect/store"
	"dlock/lockcore"
)

// populated returns the state of a Watch of many locks, each held on all nodes.
func populated(locks, n int) *watchScheduler {
	s := schedulerOf(inspectorOf(n, Config{}))
	own := dialect.Libraries{Own: dialect.Dlocks("lock:", n)}
	tokens := make([]string, locks)
	for i := range tokens {
		tokens[i] = lockcore.Token{UUID: uuid.New(), Ticket: int64(i + 1), Owner: "web-12:4711"}.String()
	}
	now := time.Now()
	for m := range n {
		r := store.Report{Answers: make([]store.Question, locks)}
		var at *evidence.Trip
		for i, token := range tokens {
			if i%500 == 0 {
				at = when(now)
			}
			key := fmt.Sprintf("lock:tenant-%d:orders:%d", i%100, i)
			one := evidence.Sample{Presence: evidence.Present, Life: time.Minute, Asked: at, Read: at, IdleAsked: true, Touched: at}
			one.Reading = evidence.Decode(dialect.Text(key, strings.Clone(token)), own)
			one.Beside = evidence.BesideOf(dialect.Extra{Fence: int64(i), FenceKnown: true, Granted: now})
			r.Answers[i] = store.Question{Key: key, Sample: one}
		}
		sendReport(s.inspection, m, r)
	}
	return s
}

// BenchmarkMemory measures the bytes that a lock on five nodes takes in a Watch: its samples alone, with its history,
// and with its row in the snapshot.
func BenchmarkMemory(b *testing.B) {
	const locks = 100_000
	heap := func() float64 {
		runtime.GC()
		runtime.GC()
		var m runtime.MemStats
		runtime.ReadMemStats(&m)
		return float64(m.HeapAlloc)
	}
	for b.Loop() {
		before := heap()
		s := populated(locks, 5)
		stored := heap() - before
		s.compose()
		whole := heap() - before
		s.shown = nil
		b.ReportMetric(stored/locks, "B/lock-told")
		b.ReportMetric((heap()-before)/locks, "B/lock-remembered")
		b.ReportMetric(whole/locks, "B/lock")
		runtime.KeepAlive(s)
	}
}

// BenchmarkOutage measures the two snapshots after one of five nodes fails or returns: the first with the visible
// locks, and the second with all locks classified again.
func BenchmarkOutage(b *testing.B) {
	s := populated(100_000, 5)
	s.compose()
	b.ReportAllocs()
	var elapsed time.Duration
	for down := true; b.Loop(); down = !down {
		state := judge.NodeUp
		if down {
			state = judge.NodeDown
		}
		s.setState(s.members[4], state, "no answer", time.Now())
		start, first := time.Now(), time.Duration(0)
		showTo(s, func(judge.Snapshot) {
			if first == 0 {
				first = time.Since(start)
			}
		})
		elapsed += first
	}
	b.ReportMetric(elapsed.Seconds()*1000/float64(b.N), "ms-to-first")
}
