package lockcore

import "errors"

// WithoutWait does not wait for a lock that somebody else holds: the error is
// [ErrNotAcquired]. Clients that ask at the same moment, as cron jobs do, may split the
// nodes' votes so that nobody wins. Unlike WithWait(0), WithoutWait then asks again, with
// pauses of about a second in all. Of WithWait and WithoutWait the later counts.
func WithoutWait() Option { return func(c *config) { c.wait, c.revotes = 0, mostRevotes } }

const mostRevotes = 8

// split reports whether the candidate was refused although nobody was seen to have a quorum.
func (c *candidate) split(refusal error) bool {
	var taken *NotAcquiredError
	if !errors.As(refusal, &taken) {
		return false
	}
	votes := 0
	for i := range c.ballots {
		if b := &c.ballots[i]; b.answered && b.vote.err == nil && b.vote.verdict == refused && b.vote.found == taken.Holder {
			votes++
		}
	}
	return votes < c.locker.quorum
}
