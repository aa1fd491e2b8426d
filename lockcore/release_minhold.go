package lockcore

import (
	"context"
	"fmt"
	"time"
)

var (
	keepScript = lockScript([]string{"token", "fence", "late"}, 2, prelude{}, "common", "keep")
	// lengthenScript renews a lock whose least hold is longer than its TTL.
	lengthenScript = lockScript([]string{"token", "fence", "back"}, 2, prelude{},
		"common", "confirm", "lengthen", "extend")
)

// keepRounds is how often the nodes are asked to keep a lock. The process may be about to
// end, so that cannot be left to the background.
const keepRounds = 3

// holdAfterQuarantine is how much of a minimum hold a quarantine cannot use up. The clients that have waited
// try again at different times, and each must find the lock held.
const holdAfterQuarantine = 5 * time.Second

// quarantineDelay is how long quarantines have delayed an acquisition.
type quarantineDelay struct {
	ended time.Duration
	since time.Time // of the last refusal, if a quarantine caused it
}

func (d *quarantineDelay) recordRefusal(refusal error, now time.Time) {
	*d = quarantineDelay{ended: d.at(now)}
	if _, isQuarantine := quarantineLeft(refusal); isQuarantine {
		d.since = now
	}
}

func (d *quarantineDelay) at(now time.Time) time.Duration {
	if d.since.IsZero() {
		return d.ended
	}
	return d.ended + elapsed(d.since, now)
}

// holdAfter is the minimum hold less the time in a quarantine, so that a late job does not cover the next tick of cron.
func (c *config) holdAfter(delay time.Duration) time.Duration {
	return max(c.minHold-delay, min(c.minHold, holdAfterQuarantine))
}

// delay is how long the acquisition has spent in quarantines.
func (k *Lock) delay() time.Duration { return k.attempt.delay.at(k.granted) }

// leastHold is what remains of the minimum hold at the grant.
func (k *Lock) leastHold() time.Duration { return k.cfg.holdAfter(k.delay()) }

// delay is that of all the locks. It shortens the hold of each, since the next tick needs them all.
func (g *guard) delay() (sum time.Duration) {
	for _, k := range g.locks {
		sum += k.delay()
	}
	return sum
}

// holdStart is the time from which the least hold of k counts, so that all the holds end together.
// It is zero, for no hold, if the work has not begun.
func (g *guard) holdStart(k *Lock, delay time.Duration) time.Time {
	if g.began.IsZero() {
		return time.Time{}
	}
	end := g.began.Add(k.cfg.holdAfter(delay))
	return end.Add(-k.leastHold())
}

// keep leaves the entry on the nodes until the least hold is over, which counts from
// since. It reports false if the entry is to be released after all: the time is over, or
// the lock is lost, and its remains would only take votes from the next holder.
func (k *Lock) keep(ctx context.Context, since time.Time) (kept bool, err error) {
	l := k.locker
	lost, _ := k.Err().(*LostError)
	if lost != nil && lost.Reason != LossMaxHold && lost.Reason != LossClosed {
		return false, nil
	}
	hold := lease{base: since, length: k.leastHold()}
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

	// A late hand-over to a token without a handler is answered with a release.
	token := k.attempt.entry.token
	time.AfterFunc(min(hold.remaining(k.cfg.now()), k.attempt.tombstone()), func() { l.handovers.unregister(token) })
	switch {
	case lost != nil:
		return true, lost
	case round.ours < l.quorum:
		return true, fmt.Errorf(
			"%w: %q may expire in less than %v, because only %d of %d nodes confirmed that TTL (%s)",
			ErrNotKept, k.resource, hold.length, round.ours, len(l.voters), joinNodes(k.silent(round.got)))
	}
	return true, nil
}

// keepAll is one round of keep. Nothing renews the entry afterwards, so the nodes beyond
// the quorum get a node timeout, too.
func (k *Lock) keepAll(e *entry, hold lease) roundResult {
	l := k.locker
	att := k.attempt
	answers := make(chan indexedAnswer, len(l.voters))
	for i, v := range l.voters {
		att.sequencers[i].then(func(done func()) {
			send := func(replied func(answer)) {
				rest := *e
				rest.terms.ttl = max(0, hold.remaining(k.cfg.now()).Milliseconds()) + 1
				v.setExpiry(rest.call(keepScript, att.raiseOn(i), att.late(i).Milliseconds()), replied)
			}
			report := func(a answer) {
				answers <- indexedAnswer{i, a}
				done()
			}
			send(func(a answer) {
				if k.mayClear(a) {
					k.reclaim(i, a.found, func() { send(report) })
				} else {
					l.single.reinstateForRelease(k, a, func() { send(report) }, report)
				}
			})
		})
	}

	timer := time.NewTimer(max(k.cfg.nodeTimeout, l.slowest()))
	defer timer.Stop()
	round := roundResult{got: make([]*answer, len(l.voters))}
	for !all(round.got) {
		select {
		case a := <-answers:
			round.add(a)
			if a.answer.standing == isOurs && round.ours == l.quorum {
				timer.Reset(k.cfg.nodeTimeout)
			}
		case <-timer.C:
			return round
		}
	}
	return round
}
