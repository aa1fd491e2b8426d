package lockcore

import (
	"context"
	"errors"
	"regexp"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/redis/go-redis/v9"

	"dlock/lockcore/node"
)

// restartGuard detects restarts of a borrowed node that votes among others. The program
// opens connections too, so any connection may lead to a restarted server. Each pipeline
// therefore begins with a check-in: what follows it runs on the same server.
type restartGuard struct {
	locker *Locker
	node   int
	// unchecked is when a script last ran behind a check-in that the server refused.
	unchecked atomic.Pointer[time.Time]
}

// checkInSource is sent whole, since the rest of a pipeline would run after a NOSCRIPT.
// So comments and indents are left out.
var checkInSource = sync.OnceValue(func() string {
	return regexp.MustCompile(`(?m)^ *(--.*\n)?`).ReplaceAllString(body("checkin"), "")
})

func (g *restartGuard) queueCheckIn(ctx context.Context, pipe redis.Pipeliner) *redis.Cmd {
	if g.locker.marker == "" {
		return pipe.Eval(ctx, checkInSource(), nil)
	}
	return pipe.Eval(ctx, checkInSource(), []string{g.locker.marker}, g.locker.cfg.trustRestarts)
}

// verifyCheckIn fails the replies that follow a failed check-in. Their error is not a
// redis.Error, since the scripts did run and what they granted must be released.
func (g *restartGuard) verifyCheckIn(checkIn *redis.Cmd, batches []*scriptBatch) {
	if err := checkIn.Err(); node.Classify(err) == node.Replica {
		g.rejectHarmless(batches, err)
	}
	if run, err := checkIn.Text(); err == nil {
		g.locker.voters[g.node].noteRun(run)
	} else if slices.ContainsFunc(batches, func(b *scriptBatch) bool { return b.cmd.Err() == nil }) {
		g.unchecked.Store(new(time.Now()))
	}

	err := g.voteError()
	for _, b := range batches {
		if err != nil && b.cmd.Err() == nil {
			b.cmd.SetErr(err)
		}
	}
}

var errUnchecked = errors.New("cannot vote until the longest TTL has elapsed, because it rejected the restart check")

// voteError returns why the node's replies do not count, or nil if they do.
func (g *restartGuard) voteError() error {
	// What was granted unchecked stays on the node, and would confirm a renewal.
	longest := max(g.locker.cfg.ttl, time.Duration(g.locker.longest.Load()))
	if at := g.unchecked.Load(); at != nil && time.Since(*at) < withDrift(min(longest, longestTTL)) {
		return errUnchecked
	}
	return nil
}

// trusted reports whether the node's handovers count, which arrive without a check-in.
func (g *restartGuard) trusted() bool {
	return g.locker.voters[g.node].run.seen.Load() != nil && g.voteError() == nil
}
