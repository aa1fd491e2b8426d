package poll

import (
	"dlock/inspect/evidence"
	"dlock/inspect/judge"
)

// census counts the keys that were judged, so that a snapshot need not go through all.
type census struct {
	// By member: its locks, and of those the ones that it does not let us ask about.
	locks, barred []int
	// elsewhere counts the keys of which another server of a cluster has the word.
	elsewhere int
}

// counted is how one key stands in the census.
type counted struct {
	as   []standing  // by voter; nil while the key is not counted
	few  [8]standing // memory for as
	base int         // the number of the first voter among the members
}

type standing uint8

const (
	notThere standing = iota
	there
	barred
	elsewhere
)

// add counts a key by its ballots. base is as [roster.voters] returns it.
func (c *census) add(k *knownKey, base int, ballots judge.Ballots) {
	k.counted.base, k.counted.as = base, k.counted.few[:0]
	for _, b := range ballots {
		as := barred
		switch s := &b.Sample; {
		case !b.Sampled || s.Presence == evidence.Absent:
			as = notThere
		case s.Presence == evidence.Present || !b.Answers:
			as = there
		case s.Reading != nil && s.Reading.Elsewhere:
			as = elsewhere
		}
		k.counted.as = append(k.counted.as, as)
	}
	c.count(k, 1)
}

func (c *census) remove(k *knownKey) {
	c.count(k, -1)
	k.counted.as = nil
}

func (c *census) count(k *knownKey, by int) {
	for n, as := range k.counted.as {
		if as != notThere {
			c.locks[k.counted.base+n] += by
		}
		switch as {
		case barred:
			c.barred[k.counted.base+n] += by
		case elsewhere:
			c.elsewhere += by
		}
	}
}
