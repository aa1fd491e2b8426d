package lockcore_test

import (
	"context"
	"errors"
	"time"

	"dlock/lockcore"
)

// guardedRound is a round of a schedule by Do, DoAll or Lead, in which Holder is asked too.
func (c *client) guardedRound(round int) {
	p, book := c.w.plan, c.w.book
	ctx, cancel := context.WithTimeout(background, 10*p.ttl)
	defer cancel()
	names := []string{c.resource(c.rng.IntN(p.resources)), c.resource(c.rng.IntN(p.resources))}
	called := time.Now()
	var held []*holding
	var lost error
	terms := 0
	work := func(ctx context.Context, locks []*lockcore.Lock) error {
		held, lost = nil, nil
		terms++
		if terms > 1 {
			c.w.net.count("elected again")
		}
		for _, k := range locks {
			held = append(held, book.granted(c, called, k))
		}
		h := held[c.rng.IntN(len(held))]
		c.hold(h, round, true)
		since := h.lock.ValidSince() // a renewal may move the lock to nodes that were read already
		got, err := c.locker.Holder(ctx, h.lock.Resource())
		if err == nil && !got.Split && got.Value != h.lock.Token().String() && h.lock.Valid() && h.lock.ValidSince().Equal(since) && !p.wild {
			book.wrong("%s holds the lock, and Holder said %+v", c.name, got)
		}
		for _, h := range held {
			if err := h.lock.Err(); err != nil {
				lost = err
				select {
				case <-ctx.Done():
				case <-time.After(c.w.tolerance):
					book.wrong("%s: the work goes on after %v", c.name, err)
				}
			}
			h.releasing()
		}
		return nil
	}

	var err error
	var least time.Duration
	if c.rng.IntN(4) == 0 {
		err = c.locker.LeadLocks(ctx, names[0], work)
	} else {
		least = []time.Duration{0, 0, p.ttl / 4, p.ttl * 3 / 2}[c.rng.IntN(4)]
		if p.brisk && c.rng.IntN(10) > 0 {
			least /= 20
		}
		if least > 0 {
			c.w.loose.Add(1)
		}
		wait := []lockcore.Option{lockcore.WithoutWait(), lockcore.WithWait(5 * p.ttl)}[c.rng.IntN(2)]
		err = c.locker.DoLocks(ctx, names, work, wait, lockcore.WithMinHold(least))
	}
	switch {
	case err == nil && (held == nil || lost != nil):
		book.wrong("%s: no error, with %d locks and the loss %v", c.name, len(held), lost)
	case err == nil:
		// A schedule may empty one node while all others are cut off. Only one TTL is covered then.
		if least > 0 && (least <= p.ttl || p.weights[faultWipe]+p.weights[faultSnapshot] == 0) {
			c.w.net.count("least hold")
			for _, h := range held {
				h.record.kept = h.lock.Granted().Round(0).Add(least - p.ttl/50 - c.skew) // the nodes' clocks drift
			}
		}
	case errors.Is(err, context.DeadlineExceeded):
	case !p.calm && (errors.Is(err, lockcore.ErrLost) || errors.Is(err, lockcore.ErrNotKept)):
	case held != nil:
		book.wrong("%s: the work was done, and the error is %v", c.name, err)
	default:
		c.expect(err)
	}
}
