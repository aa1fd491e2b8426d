package lockcore

import (
	"errors"
	"strings"
	"time"

	"dlock/lockcore/node"
)

// A cluster slot is open while it migrates: each of two servers has some of its keys,
// and a script with several keys gets TRYAGAIN. That lasts until the resharding ends,
// or until an operator repairs an interrupted one. A single key is always served, so a
// call that gets TRYAGAIN is repeated in single-key steps. docs/internals/protocol.md
// lists the limitations.

// step is a script on one key of a lock.
type step struct {
	script *luaScript
	key    int // which of an entry's keys
}

var (
	claimStep   = newStep(0, "claim")
	holdStep    = newStep(0, "hold")
	releaseStep = newStep(0, "release")
	countStep   = newStep(1, "count")
	leaveStep   = newStep(2, "leave")
	forgetStep  = newStep(3, "forget")
)

func newStep(key int, name string) step { return stepOf(key, "openslot_"+name) }

func stepOf(key int, file string) step {
	name := [...]string{"LOCK", "FENCE", "QUEUE", "WAIT"}[key]
	return step{newScript(func() string {
		return "local CLOCK, LOCK, FENCE, QUEUE, WAIT, MARKER\n" + name + " = KEYS[1]\n" + body("common", file)
	}), key}
}

// OpenSlot reports whether a cluster rejected a multi-key script because the keys' slot is
// migrating; single-key scripts still run. begun reports that the script failed partway: a
// server starts a script if it has all its keys, but cannot recreate a key that the script
// has deleted, such as a lock that is being handed over.
func OpenSlot(err error) (refused, begun bool) {
	if err == nil {
		return false, false
	}
	begun = strings.Contains(err.Error(), "access a non local key in a cluster node")
	return begun || strings.HasPrefix(err.Error(), "TRYAGAIN"), begun
}

// slotIsOpen reports whether a script is to be carried out in steps. Where several
// nodes vote a key of the script is in another slot anyway.
func (v voter) slotIsOpen(err error) bool {
	if refused, _ := OpenSlot(err); refused {
		return v.alone
	}
	return errors.Is(err, node.ErrSentAround) // the slot comes and goes
}

// errNowhere is the error of a step that each server sends on to another one.
const errNowhere = callError("TRYAGAIN the lock's cluster slot is migrating between two servers, " +
	"and neither serves it: grant this user the ASKING command, or finish the resharding " +
	"(dlock doctor says how)")

// step sends a step and returns a function that waits for the answer.
func (v voter) step(s step, e *entry, args ...any) func() (*replyReader, error) {
	return v.stepOn(e.keys[s.key], s.script, args...)
}

func (v voter) stepOn(key string, script *luaScript, args ...any) func() (*replyReader, error) {
	type reply struct {
		text string
		err  error
	}
	answer := make(chan reply, 1)
	v.pipeliner.send(&call{
		script: script, args: append([]any{1, key}, args...),
		done: func(text string, _ bool, err error) { answer <- reply{text, err} },
	})
	return func() (*replyReader, error) {
		r := <-answer
		if errors.Is(r.err, node.ErrSentAround) {
			r.err = errNowhere
		}
		return &replyReader{rest: r.text}, r.err
	}
}

// acquireInSteps takes the lock: it claims the free lock for a short time, counts
// up the fencing token, and puts the lock's token in the place of the claim.
//
// The claim comes first. A client that incremented first could be paused, and then
// acquire with a smaller number than that of a grant which has come and gone
// meanwhile. The claim has a token of its own, which is sent once. So a claim that
// is still there at the end has been there all the time, and no other client was granted
// the lock since the increment. The lock's token is stored only once it has a number,
// which all other scripts rely on.
func (v voter) acquireInSteps(e *entry, least int64) vote {
	t, _ := ParseToken(e.token)
	claim := newToken(t.Ticket, t.Owner).String()
	// Long enough for the other steps. A claim that arrives after its client has
	// given up blocks the lock for no longer than this.
	ttl := min(e.terms.ttl, (2 * (v.Timeout() + v.DialTimeout())).Milliseconds())
	r, err := v.step(claimStep, e, claim, e.token, ttl)()
	if err != nil {
		if node.Classify(err).Unanswered() {
			_, _ = v.step(releaseStep, e, claim)()
		}
		return vote{err: err}
	}

	claimed := r.int()
	if claimed == 0 {
		out := vote{verdict: refused, left: r.ms(), unqueued: true}
		out.found = r.rest
		out.err = r.err
		return out
	}

	young, err := v.youthInSteps(e)
	if err == nil && young > 0 {
		_, _ = v.step(releaseStep, e, claim)()
		return vote{verdict: quarantined, left: young, unqueued: true}
	}

	var fence int64
	if err == nil {
		fence, err = v.countInSteps(e, least)
	}
	if err == nil {
		r, err = v.step(holdStep, e, claim, e.token, e.terms.ttl)()
		if err == nil && r.int() == 1 {
			return vote{verdict: granted, fence: fence, left: time.Duration(e.terms.ttl) * time.Millisecond}
		}
		if err == nil {
			err = errNodeTimeout // the claim was over by then
		}
	}

	// There is no claim if the lock was ours already, by an earlier request whose reply was lost.
	if claimed == 1 {
		_, _ = v.step(releaseStep, e, claim)()
	}
	return vote{err: err}
}

// countInSteps counts up the fencing token and has the token leave the queue, where
// it may stand since before the slot was opened: its own release would hand the
// lock to it.
func (v voter) countInSteps(e *entry, least int64) (fence int64, err error) {
	floor, err := v.readFloor(e.keys[0])
	if err != nil {
		return 0, err
	}

	counted := v.step(countStep, e, max(least, floor+1), e.terms.life)
	left := v.leaveInSteps(e)
	r, err := counted()
	if err == nil {
		fence = r.int()
		err = r.err
	}
	if failed := left(); err == nil {
		err = failed
	}
	return fence, err
}

// leaveInSteps has the token leave the queue, and returns a function that waits for
// that.
func (v voter) leaveInSteps(e *entry) func() error {
	left := v.step(leaveStep, e, e.token)
	return func() error {
		r, err := left()
		if err == nil && r.int() == 1 {
			_, err = v.step(forgetStep, e, e.token, 0)()
		}
		return err
	}
}

func (v voter) extendInSteps(e *entry) answer {
	return standingAfter(v.step(holdStep, e, e.token, e.token, e.terms.ttl)())
}

// releaseInSteps deletes the lock if it is ours. Waiters find it free by polling.
func (v voter) releaseInSteps(e *entry, late time.Duration) answer {
	if late > 0 {
		// Before the lock is deleted: else the late acquire could come in between.
		if _, err := v.step(forgetStep, e, e.token, late.Milliseconds())(); err != nil {
			return answer{err: err}
		}
	}

	a := standingAfter(v.step(releaseStep, e, e.token)())
	if a.err == nil && a.standing != isOurs {
		// An error is ignored: a client that stays queued without waiting releases what is handed over.
		_ = v.leaveInSteps(e)()
	}
	return a
}

// standingAfter reads the answer to a step that compares the lock with a token.
func standingAfter(r *replyReader, err error) answer {
	if err != nil {
		return answer{err: err}
	}
	out := answer{standing: standing(r.int())}
	out.found = r.rest
	out.err = r.err
	return out
}
