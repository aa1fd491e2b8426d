package lockcore

import (
	"cmp"
	"context"
	"fmt"
	"time"
)

// WithMinHold keeps others out for at least d from the grant, in DoAll from the last
// grant. With [WithoutWait], a short job then runs once a tick although the hosts' clocks
// differ. Choose d longer than that difference, and shorter than the tick by as much.
//
// An earlier release does not sleep: it has the key expire when d is over, so the process
// may end at once. That holds for work that fails or panics, too. The lock of a holder
// that dies before its release ends with the TTL. d may be longer than the TTL, and is
// then to restarted nodes what a TTL of that length is (see [QuarantineError]).
//
// Attach, ReleaseToken and Lead ignore the option, so ReleaseToken ends such a hold.
func WithMinHold(d time.Duration) Option { return func(c *config) { c.minHold = d } }

var (
	keepScript = lockScript([]string{"token", "fence", "late"}, 2, prelude{}, "common", "keep")
	// lengthenScript renews a lock whose least hold is longer than its TTL.
	lengthenScript = lockScript([]string{"token", "fence", "back"}, 2, prelude{}, "common", "lengthen", "extend")
)

// keepRounds is how often the nodes are asked to keep a lock. The process may be about to
// end, so that cannot be left to the background.
const keepRounds = 3

// keep leaves the entry on the nodes until the least hold is over, which counts from
// since. It reports false if the entry is to be released after all: the time is over, or
// the lock is lost, and its remains would only take votes from the next holder.
func (k *Lock) keep(ctx context.Context, since time.Time) (kept bool, err error) {
	l := k.locker
	lost, _ := k.Err().(*LostError)
	if lost != nil && lost.Reason != LossMaxHold && lost.Reason != LossClosed {
		return false, nil
	}
	hold := lease{base: since, length: k.cfg.minHold}
	if hold.remaining(k.cfg.now()) <= 0 {
		return false, nil
	}
	round := k.keepAll(k.entry(ctx), hold)
	if k.gone(round) != nil {
		return false, nil
	}
	// From here on a missing entry shows no loss: the first round may have had it expire.
	for try := 1; try < keepRounds && round.ours < l.quorum && hold.remaining(k.cfg.now()) > 0; try++ {
		round = k.keepAll(k.entry(ctx), hold)
	}
	// Late news of a hand-over to a token that nobody listens for is answered with a release.
	token := k.candidate.entry.token
	time.AfterFunc(min(hold.remaining(k.cfg.now()), k.candidate.tombstone()), func() { l.ear.forget(token) })
	switch {
	case lost != nil:
		return true, lost
	case round.ours < l.quorum:
		return true, fmt.Errorf("%w: %q may be free before %v are over, since only %d of %d nodes confirmed that time (%s)",
			ErrNotKept, k.resource, k.cfg.minHold, round.ours, len(l.voters), joinNodes(k.silent(round.got)))
	}
	return true, nil
}

// keepAll is one round of keep. Nothing renews the entry afterwards, so the nodes beyond
// the quorum get a node timeout, too.
func (k *Lock) keepAll(e *entry, hold lease) tally {
	l, c := k.locker, k.candidate
	answers := make(chan indexedAnswer, len(l.voters))
	for i, v := range l.voters {
		c.chains[i].then(func(done func()) {
			rest := *e
			rest.terms.ttl = max(0, hold.remaining(k.cfg.now()).Milliseconds()) + 1
			call := rest.call(cmp.Or(k.cfg.mutant.keep, keepScript), c.raiseOn(i), c.late(i).Milliseconds())
			v.setExpiry(call, func(a answer) {
				answers <- indexedAnswer{i, a}
				done()
			})
		})
	}
	timer := time.NewTimer(max(k.cfg.nodeTimeout, l.slowest()))
	defer timer.Stop()
	round := tally{got: make([]*answer, len(l.voters))}
	for !all(round.got) {
		select {
		case a := <-answers:
			if round.add(a); a.answer.standing == isOurs && round.ours == l.quorum {
				timer.Reset(k.cfg.nodeTimeout)
			}
		case <-timer.C:
			return round
		}
	}
	return round
}
