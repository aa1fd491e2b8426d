package inspect

import (
	"context"
	"os"
	"sync/atomic"
	"testing"
	"time"

	"github.com/redis/go-redis/v9"

	"dlock/demo/lab"
)

// lossy loses the answers to some pipelines, as a server does that is slower at
// times than the timeout.
type lossy struct {
	every atomic.Int64 // one of so many is lost, none for 0
	asked atomic.Int64
}

func (l *lossy) DialHook(next redis.DialHook) redis.DialHook          { return next }
func (l *lossy) ProcessHook(next redis.ProcessHook) redis.ProcessHook { return next }
func (l *lossy) ProcessPipelineHook(next redis.ProcessPipelineHook) redis.ProcessPipelineHook {
	return func(ctx context.Context, cmds []redis.Cmder) error {
		if every := l.every.Load(); every == 0 || l.asked.Add(1)%every != 0 {
			return next(ctx, cmds)
		}
		for _, cmd := range cmds {
			cmd.SetErr(os.ErrDeadlineExceeded)
		}
		return os.ErrDeadlineExceeded
	}
}

// A node that answers is up, however many locks there are and though one answer
// of some is lost: it does not fall for that, and when it was away it is back with
// its first answers, and is asked about everything in pieces.
func TestNodeThatLosesAnswersIsUp(t *testing.T) {
	const locks = 3 * inTurnFrom
	f := newField(t, lab.Process, 3, Config{Interval: 300 * time.Millisecond, ScanBudget: 0.5})
	f.fill(locks)
	third := &lossy{}
	f.nodes[2].Client().AddHook(third)
	w := f.watch()
	whole := func(s Snapshot) bool { return len(s.Locks) == locks && s.Complete }
	w.until("all of them", whole)

	third.every.Store(1)
	w.until("it is down", func(s Snapshot) bool { return s.Target.Nodes[2].State == NodeDown })
	answers := time.Now() // from here on
	third.every.Store(5)
	f.Refresh()
	back := w.until("it is back", func(s Snapshot) bool { return s.Target.Nodes[2].State == NodeUp })
	since := back.Target.Nodes[2].Since
	settled := w.until("all was asked about again", func(s Snapshot) bool {
		for _, l := range s.Locks {
			if c := l.Copies[2]; c.Answer == AnswerHeld && c.SampledAt.Before(answers) {
				t.Fatalf("%s: what it told before it was away counts: %+v", l.ID.Key, c)
			}
		}
		return whole(s) && s.Locks[locks-1].Votes.Agree == 3
	})
	for range 10 {
		settled = w.until("the next", func(Snapshot) bool { return true })
	}
	if n := settled.Target.Nodes[2]; !n.Since.Equal(since) || n.State != NodeUp {
		t.Errorf("it fell meanwhile: %s since %v, and was back at %v", n.State, n.Since, since)
	}
}
