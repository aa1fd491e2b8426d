package diagnosis

import (
	"fmt"
	"math/rand/v2"
	"testing"
	"time"

	"dlock/inspect"
	"dlock/inspect/dialect"
	"dlock/inspect/evidence"
	"dlock/inspect/who"
	"dlock/lockcore/testdata/seedtest"
	"dlock/ui/internal/diagnosis/diagnosistest"
)

func TestAFairLockIsReservedOnlyIfATraceHasSeenNoHolder(t *testing.T) {
	const run = 14 * time.Second
	reserved := []string{"reserved for a waiter", "Only web-1", "one DEL", "!free now"}
	onlyQueue := []string{"4 clients in its queue", "short holds may be missed", "!reserved", "!DEL"}
	for name, c := range map[string]struct {
		traced             time.Duration
		acquired, refusals int
		wasPolled          bool
		want               []string
	}{
		"tried":         {traced: run, refusals: 7, want: reserved},
		"not tried":     {traced: run, want: reserved},
		"acquired":      {traced: run, refusals: 7, acquired: 3, want: []string{"free now"}},
		"polled":        {traced: run, refusals: 7, wasPolled: true, want: []string{"free now"}},
		"no trace":      {want: onlyQueue},
		"a short trace": {traced: time.Second, refusals: 1, want: onlyQueue},
	} {
		t.Run(name, func(t *testing.T) {
			scene := diagnosistest.New()
			l := scene.Add("settle", assessment{})
			l.State = inspect.Expired
			if !c.wasPolled {
				l.Owners = nil
			}
			var sample who.Lock
			sample.Acquisitions = c.acquired
			sample.FailedAttempts = c.refusals
			s := surveyOf(scene, run, asking("settle"), func(r *Run) {
				r.Traced = c.traced
				r.Samples = map[string]who.Lock{"settle": sample}
			})

			queued := *l
			queued.Waiters = evidence.Known(4)
			queued.Findings = []inspect.Finding{{ID: evidence.FindingReserved, Text: "Only web-1 can acquire it."}}
			if s.IsMissing() || s.IsTriedButFree() {
				s.RecordQueue(inspect.Snapshot{Locks: []*inspect.Lock{&queued}})
			}
			wantIn(t, fmt.Sprint(s.writer().Explain(*s.Asked)), c.want...)
		})
	}
}

// readWith is a read of a free fair lock with these waiters.
func readWith(queue ...dialect.Waiter) inspect.Snapshot {
	l := &inspect.Lock{ID: inspect.ID{Key: "settle"}, State: inspect.Expired, WaiterList: queue}
	if len(queue) > 0 {
		l.Waiters = evidence.Known(4)
		l.Findings = []inspect.Finding{{ID: evidence.FindingReserved, Text: "Only web-1 can acquire it."}}
	}
	return inspect.Snapshot{At: now, Locks: []*inspect.Lock{l}}
}

func TestOnlyAnAcquisitionIsProgressInAFairQueue(t *testing.T) {
	random := rand.New(rand.NewPCG(seedtest.Seed(t), 0))
	for range 200 {
		offset := time.Duration(random.IntN(121)-60) * time.Second
		turn := time.Duration(100+random.IntN(3000)) * time.Millisecond
		firstRead := now.Add(offset - time.Second) // by the server's clock
		var queue []dialect.Waiter
		timedOut := 0
		for n := range 40 {
			until := firstRead.Add(time.Duration(n+1) * turn)
			queue = append(queue, dialect.Waiter{Token: fmt.Sprint("web-", n), Until: until})
			if !until.After(now.Add(offset)) {
				timedOut++
			}
		}
		acquired := 10 * random.IntN(2)
		second := readWith(queue[timedOut+acquired:]...)
		second.Target.Nodes = []inspect.NodeStatus{{ClockOffset: evidence.Known(offset)}}

		s := surveyOf(diagnosistest.New(), 14*time.Second)
		s.AddStalledQueues(readWith(queue...), second)
		switch {
		case acquired > 0:
			wantIn(t, string(s.Headline()), "No lock was found")
		case timedOut > 0:
			wantIn(t, string(s.Headline()), "1 lock is not held", "time out in turn", "No acquisition was seen")
		default:
			wantIn(t, string(s.Headline()), "1 lock is not held", "does not take its turn")
		}
		if s.Count() > 0 {
			t.Error("a queue raises an alarm")
		}
	}
}

func TestAFairLockIsASuspectOnlyIfItsQueueDoesNotMove(t *testing.T) {
	waiter := dialect.Waiter{Token: "web-1", Until: now.Add(time.Hour)}
	for name, c := range map[string]struct {
		second inspect.Snapshot
		want   string
	}{
		"the same waiter": {readWith(waiter), "1 lock is not held, but reserved for a waiter"},
		"the next waiter": {readWith(dialect.Waiter{Token: "web-2", Until: waiter.Until}), "No lock was found"},
		"its next turn":   {readWith(dialect.Waiter{Token: "web-1", Until: waiter.Until.Add(time.Second)}), "No lock was found"},
		"no queue":        {readWith(), "No lock was found"},
		"a failed read":   {inspect.Snapshot{}, "No lock was found"},
	} {
		t.Run(name, func(t *testing.T) {
			s := surveyOf(diagnosistest.New(), 14*time.Second)
			s.AddStalledQueues(readWith(waiter), c.second)
			wantIn(t, string(s.Headline()), c.want)
			for _, suspect := range s.Suspects {
				wantIn(t, fmt.Sprint(s.writer().Explain(*suspect)), "reserved for a waiter", "Only web-1")
			}
			if s.Count() > 0 {
				t.Error("a queue raises an alarm")
			}
		})
	}

	held := diagnosistest.New()
	held.Add("settle", assessment{})
	keys := surveyOf(held, 14*time.Second).ReservedIn(readWith(waiter))
	if len(keys) > 0 {
		t.Errorf("a lock with a known holder is read again: %q", keys)
	}
}
