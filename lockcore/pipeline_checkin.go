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

// restartGuard begins a pipeline to one of several nodes with a check-in: what follows runs on the same server.
// A borrowed node needs one in each pipeline, since the program opens connections too, and any of them may lead to a
// restarted server. Other nodes need one only when they have lost their scripts, see guardFor.
type restartGuard struct {
	locker *Locker
	node   int
	// unchecked is when a script last ran behind a check-in that the server refused.
	unchecked atomic.Pointer[time.Time]
	// isDue is set while the last check-in has failed for a reason that may pass.
	isDue atomic.Bool
}

// guardFor returns the guard of a pipeline that begins with this batch, or nil if it needs none.
//
// A proxy can keep a connection open while the server behind it restarts. But a restarted server has no scripts.
// So a script is loaded only behind a check-in, and a server that runs it by its hash has had one.
func (p *pipeliner) guardFor(first *scriptBatch) *restartGuard {
	if p.reloadGuard != nil && (first.whole || p.reloadGuard.isDue.Load()) {
		return p.reloadGuard
	}
	return p.restartGuard
}

// checkInSource is sent whole, since the rest of a pipeline would run after a NOSCRIPT.
var checkInSource = sync.OnceValue(func() string { return withoutComments(body("checkin")) })

// withoutComments shortens a script that is sent often.
func withoutComments(source string) string {
	return regexp.MustCompile(`(?m)^ *(--.*\n)?`).ReplaceAllString(source, "")
}

func (g *restartGuard) queueCheckIn(ctx context.Context, pipe redis.Pipeliner) *redis.Cmd {
	l := g.locker
	if l.marker == "" {
		return pipe.Eval(ctx, checkInSource(), nil)
	}
	return pipe.Eval(ctx, checkInSource(), []string{l.marker}, l.cfg.trustRestarts)
}

// verifyCheckIn fails the replies that follow a failed check-in. Their error is not a
// redis.Error, since the scripts did run and what they granted must be released.
func (g *restartGuard) verifyCheckIn(checkIn *redis.Cmd, batches []*scriptBatch) {
	if !g.locker.voters[g.node].Borrowed() {
		g.verifyPipeline(checkIn, batches)
		return
	}

	if err := checkIn.Err(); node.Classify(err) == node.Replica {
		g.rejectHarmless(batches, err)
	}
	if run, err := checkIn.Text(); err == nil {
		g.locker.voters[g.node].recordRun(run)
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

// verifyPipeline is verifyCheckIn without a bar on later votes.
// Own connections have checked in, unless a proxy hides the restart.
func (g *restartGuard) verifyPipeline(checkIn *redis.Cmd, batches []*scriptBatch) {
	l := g.locker
	run, err := checkIn.Text()
	if isDue := mayPass(err); isDue != g.isDue.Load() { // a write by every pipeline would make them contend
		g.isDue.Store(isDue)
	}

	switch {
	case err == nil && run != "":
		l.voters[g.node].recordRun(run)
	case mayPass(err):
		failUnchecked(batches, err)
	}
}

// failUnchecked fails the replies that must not count after a check-in has failed.
func failUnchecked(batches []*scriptBatch, cause error) {
	for _, b := range batches {
		script := b.calls[0].script
		switch {
		case b.cmd.Err() != nil:
		case node.Classify(cause) == node.Replica:
			b.cmd.SetErr(cause)
		case script == acquireScript || script == attachScript:
			b.cmd.SetErr(errors.New("rejected the restart check: " + node.Explain(cause)))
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

// A demoted primary rejects the check-in with READONLY, but runs the scripts behind it that only read. Barring the
// node for those would cost its vote after a planned failover. The rejection does not prove that they have only read,
// since the server may have been promoted in the middle of the pipeline. So their replies must show it.

// rejectHarmless gives the error of a replica's check-in to the batches that have left nothing to distrust.
// Their replies then do not count, and the primary is queried instead.
func (g *restartGuard) rejectHarmless(batches []*scriptBatch, rejection error) {
	for _, b := range batches {
		if b.cmd.Err() == nil && g.areHarmless(b) {
			b.cmd.SetErr(rejection)
		}
	}
}

func (g *restartGuard) areHarmless(b *scriptBatch) bool {
	for i, c := range b.calls {
		reply, ok := b.reply(i)
		if !ok || !g.isHarmless(c, reply) {
			return false
		}
	}
	return true
}

// isHarmless reports whether a reply shows that the call has stored nothing that this Locker could count as a vote.
// A script that is not listed is distrusted.
func (g *restartGuard) isHarmless(c *call, reply string) bool {
	switch c.script {
	case holderScript, holdsScript, markerScript, leftoverScript, clockScript, subscribedStep.script:
		return true
	case longScript, overScript, discardScript: // They store no entry, and can be repeated.
		return true
	case restoreScript:
		return reply == "0" || reply == "-1"
	case admitScript:
		r := replyReader{rest: reply}
		isAdmitted := r.int() == 0
		return r.err == nil && !isAdmitted
	case retireScript, raiseScript, birthScript, claimScript, reclaimScript, settleScript:
		return reply == "0"
	case extendScript, warilyExtend, lengthenScript, attachScript:
		r := replyReader{rest: reply}
		got := standing(r.int())
		return r.err == nil && got != isOurs && got != isBack
	case acquireScript:
		got := c.vote(reply)
		if got.err != nil || got.verdict == granted {
			return false
		}
		// A refusal may have queued the caller, or handed the lock to another of our waiters.
		mayHandOver := c.window != 0 || g.locker.handovers.isRegistered(got.found)
		return got.verdict != refused || !mayHandOver
	}
	return false
}
