package who

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"dlock/inspect"
	"dlock/inspect/trace"
)

// running returns the output of a sample that has not ended.
func running(rows string) *Recent {
	m := new(sample)
	m.output.WriteString(strings.TrimSuffix(monitorLines(rows), ":0\r\n") + `+1700000002.000000 [0 10.0.0.9:5000] "SET" "k" "`)
	return &Recent{samples: []recentSample{{sample: m}}}
}

func TestANewHolderIsNamedInTheSnapshotThatHasItsToken(t *testing.T) {
	const (
		replayed = "0 1 SET k $A NX EX 10; 100 2 SET k $B NX EX 10; 200 2 SET k $B NX EX 10; 300 3 SET k $C NX EX 10; 400 3 SET k $C NX EX 10"
		handover = "1100 1 DEL k; 1200 2 SET k $B NX EX 10"
	)
	for _, c := range []struct{ name, rows, stored, want string }{
		{"a waiter acquires the lock", handover, tokenB, "2 holds, 3 waits"},
		{"by a script", "1200 2 EVALSHA s 1 k $B 10000; 1200 lua exists k; 1200 lua set k $B PX 10000", tokenB, "2 holds, 3 waits"},
		{"the last holder waits again", handover + "; 1300 1 SET k $1 NX EX 10; 1400 1 SET k $1 NX EX 10", tokenB, "2 holds, 1 waits, 3 waits"},
		{"the last holder has tried once", handover + "; 1300 1 SET k $1 NX EX 10", tokenB, "2 holds, 3 waits"},
		{"two hosts send the value", "1150 4 SET k $B NX EX 10;" + handover, tokenB, "nothing"},
		{"the attempt asks for another expiry", "1700 2 SET k $B NX EX 10", tokenB, "nothing"},
		{"a constant", "1200 2 SET k 1 NX EX 10", "1", "nothing"},
		{"a command that is no attempt", "1200 2 EVALSHA s 1 k $B 10000; 1200 lua get k", tokenB, "nothing"},
	} {
		l := play(t, newReplay(), 1, replayed, tokenA, 10000)
		l.Key, l.State, l.At = "k", heldLock(tokenA, 10*time.Second, time.Second), second(1)
		var r Results
		r.Set(Report{Locks: []Lock{l}})
		polled := heldLock(c.stored, 11200*time.Millisecond, 1800*time.Millisecond)
		polled.Flags, polled.HeldSince = nil, second(1.8)
		s := inspect.Snapshot{At: second(1.8), Locks: []*inspect.Lock{polled}}
		// The same clients have other connections to a second node.
		recent, other := running(c.rows), running(strings.NewReplacer(" 1 SET", " 1:1 SET", " 2 SET", " 2:1 SET").Replace(c.rows)).samples[0]
		other.addr = "n2"
		recent.samples = append(recent.samples, other)
		r.AddNewHolds(s, recent)
		got := traceSummary(r.AddTo(s).Locks[0])
		if got != c.want || len(l.Waiters) != 2 {
			t.Errorf("%s: %q, want %q", c.name, got, c.want)
		}
	}
}

func TestOnlyARunningTraceWithoutGapsShowsThatNoClientWaits(t *testing.T) {
	unbroken, broken := Server{continuous: true}, Server{}
	for name, c := range map[string]struct {
		servers []Server
		at      float64
		want    bool
	}{
		"no gaps":               {[]Server{unbroken}, 1, true},
		"gaps":                  {[]Server{broken}, 1, false},
		"the trace has stopped": {[]Server{unbroken}, 5, false},
		"one of several nodes":  {[]Server{broken, unbroken}, 1, true},
		"one of several shards": {[]Server{{Shard: true, continuous: true}, {Shard: true}}, 1, false},
	} {
		var r Results
		r.Set(Report{At: epoch, Servers: c.servers})
		polled := heldLock(tokenA, time.Minute, 0)
		polled.Flags, polled.HeldSince = nil, second(c.at)
		s := inspect.Snapshot{At: second(c.at), Locks: []*inspect.Lock{polled}}
		r.AddNewHolds(s, new(Recent))
		if r.AddTo(s).Locks[0].TracedWithoutWaiters() != c.want {
			t.Errorf("%s: want %v", name, c.want)
		}
	}
}

func TestResultsKeepEnoughHoldsForALane(t *testing.T) {
	var r Results
	var all []trace.Hold
	for n := range 200 {
		all = append(all, trace.Hold{TokenHash: fmt.Sprint(n), Start: second(float64(n)), End: second(float64(n) + 0.9), Ending: trace.Released})
		r.Set(Report{Locks: []Lock{{Key: "k", At: second(float64(n + 1)), Holds: all[max(0, len(all)-trace.MaxHistory):]}}})
		holds := r.AddTraced(inspect.Snapshot{Locks: []*inspect.Lock{heldLock(tokenA, 0, 0)}}).Locks[0].Traced.Holds
		want := all[max(0, len(all)-60):]
		if len(holds) != len(want) || holds[0].TokenHash != want[0].TokenHash {
			t.Fatalf("after %d holds: %d from %s", n+1, len(holds), holds[0].TokenHash)
		}
	}
}

func TestRecentOutputIsDropped(t *testing.T) {
	var r Recent
	for n := range 100 {
		r.add(recentSample{sample: &sample{opened: second(float64(n))}})
	}
	if len(r.samples) != 4 {
		t.Errorf("%d samples are kept", len(r.samples))
	}
}
