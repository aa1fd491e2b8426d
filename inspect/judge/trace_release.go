package judge

import "time"

// tracedReleaseListedUntil is long past for a lock that is not among [Rules.TracedReleases].
func (c *Case) tracedReleaseListedUntil() time.Time {
	return c.TracedReleases[c.id.Key].Add(c.Tombstone)
}

// fillTracedRelease says how and when a lock ended that no poll has found held. It would otherwise read as expired.
func (c *Case) fillTracedRelease() {
	released, isTraced := c.TracedReleases[c.id.Key]
	if !isTraced || c.track.everPresent {
		return
	}
	c.lock.GoneAt = released
	for n := range c.lock.Copies {
		one := &c.lock.Copies[n]
		if one.Answer == AnswerFree {
			one.Change = Released
			one.ChangedAt = released
		}
	}
}
