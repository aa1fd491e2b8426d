package lockcore

import (
	"context"
	"errors"
	"time"

	"dlock/lockcore/node"
)

// A single server grants nothing in its quarantine. So a holder whose lease is still valid may put back an entry
// that the server has lost, and go on. script/reinstate.lua has the conditions that the server checks.

var reinstateScript = lockScript([]string{"token", "fence", "held", "silence", "confirmed_by"}, 2, prelude{},
	"common", "confirm", "reinstate")

// anyServer stands for the silence of reinstate.lua if the server need not prove that it is still the primary.
const anyServer = -time.Millisecond

var errUnsuspended = errors.New("lacks the lock, and has rejected the restart check")

// renew is renewOn for a single server.
func (s *singleServer) renew(k *Lock, e *entry, attaching bool, done func(answer)) {
	s.voter().extend(e, k.Fence(), false, func(a answer) {
		s.recordReply(k, a)

		// A token alone, as in Attach, may have been released long ago.
		if attaching || !s.mayHaveLost(k, a) {
			done(a)
			return
		}

		k.attempt.sequencers[0].then(func(next func()) {
			finish := func(a answer) {
				next()
				done(a)
			}
			if !k.lasting() {
				finish(a)
				return
			}
			s.reinstate(k, a, s.silence(k), finish)
		})
	})
}

// recordReply remembers which run of the server has confirmed the entry. If that run lacks it later, it was deleted.
func (s *singleServer) recordReply(k *Lock, a answer) {
	switch {
	case a.err != nil || a.standing != isOurs:
	case a.abstains:
		k.recordConfirmation(a.run)
	default:
		k.recordConfirmation(s.votingRun())
	}
}

// votingRun is the run that grants locks, whose replies do not name it. It is "" while the server is changing:
// a late reply of the earlier run must not keep the entry from returning to the next one.
func (s *singleServer) votingRun() string {
	known := s.known.load() // first, since the review of a quarantine sets it
	if known != s.latest.load() || s.locker.admissions[0].running.Load() {
		return ""
	}
	return known
}

// recordConfirmation ignores a run that is "".
func (k *Lock) recordConfirmation(run string) {
	if run == "" {
		return
	}
	k.mu.Lock()
	defer k.mu.Unlock()
	k.attempt.ballots[0].confirmedBy = run
}

func (k *Lock) confirmingRun() string {
	k.mu.Lock()
	defer k.mu.Unlock()
	return k.attempt.ballots[0].confirmedBy
}

// mayHaveLost reports whether the reply to a renewal can be that of a server which has lost the entry.
func (s *singleServer) mayHaveLost(k *Lock, a answer) bool {
	switch {
	case a.err != nil || a.standing == isOurs:
		return false
	case a.standing == isOthers:
		return a.fence < k.attempt.fence // a snapshot shows an earlier grant
	}
	return a.abstains || s.state() == stateUnchecked
}

// silence is how long ago the server last confirmed the lock, or 0 if no replica can have replaced it since.
func (s *singleServer) silence(k *Lock) time.Duration {
	if !s.watch.hadReplicas.Load() {
		return 0
	}
	return k.cfg.ttl - k.Remaining()
}

// reinstateForRelease is for a release, its retry, or a minimum hold. It calls repeat if the reply
// has missed an entry that is now back, and otherwise done. Without it, work that ends during or just after a
// restart would be reported as having lost its lock. s may be nil.
func (s *singleServer) reinstateForRelease(k *Lock, a answer, repeat func(), done func(answer)) {
	isMissed := a.err == nil && a.standing != isOurs
	if s == nil || !isMissed || k.lastValid.IsZero() {
		done(a)
		return
	}
	s.reinstate(k, a, anyServer, func(got answer) { // no new lease begins
		if got.err == nil && got.standing == isOurs {
			repeat()
		} else {
			done(a)
		}
	})
}

// reinstate puts the entry back if it may return. done gets missed if it may not, and an error if that is still open.
func (s *singleServer) reinstate(k *Lock, missed answer, silence time.Duration, done func(answer)) {
	if k.attempt.fence == 0 || k.Remaining() <= 0 || s.omitsMarker() {
		done(missed)
		return
	}

	held := elapsed(k.granted, k.cfg.now()).Milliseconds()
	request := k.attempt.entry.call(reinstateScript, k.attempt.fence, held, silence.Milliseconds())
	request.args = []any{k.confirmingRun()}
	s.voter().setExpiry(request, func(got answer) {
		s.recordReply(k, got)
		mayReturnLater := missed.standing == isMissing && missed.fence <= k.attempt.fence
		switch {
		case got.err == nil && got.standing == isOurs || mayPass(got.err):
			done(got)
		case got.err == nil && got.standing == needsPrimaryProof && silence != anyServer:
			asked := time.Now()
			s.locker.background.Go(func() { s.reinstateOnPrimary(k, missed, silence, asked, done) })
		case s.state() == stateUnchecked && mayReturnLater:
			done(answer{err: errUnsuspended}) // the quarantine has yet to begin
		default:
			done(missed)
		}
	})
}

// reinstateOnPrimary is reinstate for a server on which a script may not run INFO.
func (s *singleServer) reinstateOnPrimary(k *Lock, missed answer, silence time.Duration, asked time.Time, done func(answer)) {
	isPrimary, err := s.isStillPrimary(silence, asked)
	switch {
	case err != nil:
		done(answer{err: err})
	case isPrimary && k.lasting():
		s.reinstate(k, missed, anyServer, done)
	default:
		done(missed)
	}
}

// A primary that has restarted may have been replaced by its replica. An entry that returns to it would keep its
// holder working beside the holders of the new primary. reinstate.lua rules that out by INFO. Where a script may not
// run INFO, the client does so here. model/replaced.pml checks the rule.

// errNoReplicaYet passes, so that the renewal is retried. reinstate.lua gives the same reply.
const errNoReplicaYet = callError("NOREPLICAS the server has restarted without the lock, and no replica follows it yet")

// isStillPrimary reports whether an entry may return to the server. silence is that of reinstate.lua, and asked is when
// the script has replied. An error means that this is still open.
func (s *singleServer) isStillPrimary(silence time.Duration, asked time.Time) (bool, error) {
	info, err := s.directInfo.readAfter(s.voter(), asked)
	if err != nil {
		return false, err
	}
	if info == "" {
		// A restart has closed all connections, and each new one goes to the server that a sentinel names.
		return s.voter().Topology() == node.Sentinel, nil
	}

	hasRestarted := infoField(info, "uptime_in_seconds") != "" && (sighting{info: info}).uptime() < silence
	if hasRestarted && infoField(info, "connected_slaves") == "0" {
		return false, errNoReplicaYet
	}
	return true, nil
}

// sharedInfo reads INFO outside of scripts. Callers that wait share one reply, since thousands of locks may return at once.
type sharedInfo struct {
	turn chan struct{} // has a value while a caller uses the fields below
	sent time.Time
	text string
	err  error
}

// readAfter returns the reply to an INFO that was sent after a time. It is "" if the server rejects INFO.
func (i *sharedInfo) readAfter(v *voter, after time.Time) (string, error) {
	i.turn <- struct{}{}
	defer func() { <-i.turn }()
	if !i.sent.After(after) {
		i.sent = time.Now()
		i.text, i.err = v.readDirectInfo()
	}
	return i.text, i.err
}

// readDirectInfo returns INFO as a command, or "" if the server rejects that.
func (v voter) readDirectInfo() (string, error) {
	ctx, cancel := context.WithTimeout(context.Background(), v.DialTimeout()+v.Timeout())
	defer cancel()
	info, err := v.Client().Info(ctx).Result()
	return info, passRefusal(err)
}
