package poll

import (
	"testing"
	"time"

	"dlock/inspect/dialect"
	"dlock/inspect/evidence"
	"dlock/inspect/judge"
	"dlock/inspect/store"
	"dlock/lockcore/testdata/leaktest"
)

// lock returns a lock of a snapshot.
func lock(t *testing.T, snap judge.Snapshot, key string) judge.Lock {
	t.Helper()
	for _, l := range snap.Locks {
		if l.ID.Key == key {
			return *l
		}
	}
	t.Fatalf("%q is not among %d locks", key, len(snap.Locks))
	return judge.Lock{}
}

// when returns a round trip that took no time.
func when(at time.Time) *evidence.Trip { return &evidence.Trip{Sent: at, Received: at} }

// text returns the reading of a string key with a value.
func text(value string) *evidence.Reading {
	return evidence.Decode(dialect.Text("lock:x", value), dialect.Libraries{})
}

// sampled returns the answers of a report that has these samples.
func sampled(samples map[string]evidence.Sample) []store.Question {
	var out []store.Question
	for key, one := range samples {
		out = append(out, store.Question{Key: key, Sample: one})
	}
	return out
}

func TestMain(m *testing.M) { leaktest.Main(m) }
