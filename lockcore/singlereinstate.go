package lockcore

import (
	"errors"
	"time"
)

// A single server grants nothing in its quarantine. So a holder whose lease is still valid may put back an entry
// that the server has lost, and go on. script/reinstate.lua has the conditions that the server checks.

var reinstateScript = lockScript([]string{"token", "fence", "held", "silence"}, 2, prelude{},
	"common", "confirm", "reinstate")

var errUnsuspended = errors.New("lacks the lock, and has rejected the restart check")

// renew is renewOn for a single server.
func (s *singleServer) renew(k *Lock, e *entry, attaching bool, done func(answer)) {
	s.voter().extend(e, k.Fence(), false, func(a answer) {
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
	s.reinstate(k, a, 0, func(got answer) { // no new lease begins, so any server will do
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
	s.voter().setExpiry(request, func(got answer) {
		mayReturnLater := missed.standing == isMissing && missed.fence <= k.attempt.fence
		switch {
		case got.err == nil && got.standing == isOurs || mayPass(got.err):
			done(got)
		case s.state() == stateUnchecked && mayReturnLater:
			done(answer{err: errUnsuspended}) // the quarantine has yet to begin
		default:
			done(missed)
		}
	})
}
