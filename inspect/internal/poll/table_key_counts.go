package poll

import (
	"dlock/inspect/evidence"
	"dlock/inspect/judge"
)

// keyCounts counts how many of the classified keys each member has. The counts are updated whenever a key is classified
// or dropped, so that building a snapshot needs no loop over all keys.
type keyCounts struct {
	// Both are indexed by member. locks counts the keys that the member has, and denied those that dlock may not read
	// there.
	locks, denied []int
	// elsewhere counts the keys that a cluster node has redirected to another.
	elsewhere int

	patterns []pattern
	numbers  map[pattern]counted
	last     counted // the pattern of the key added last; the next key usually has the same
}

// counted is a key's 1-based index in keyCounts.patterns, or 0 while it is not counted.
type counted uint32

// pattern says for each voter of a key whether the voter has the key. Most keys have the same pattern, so each distinct
// pattern is stored once, and a key stores only its index.
type pattern struct {
	base int    // the first voter's index in the members
	as   string // one keyPresence for each voter
}

type keyPresence uint8

const (
	notThere keyPresence = iota
	there
	denied
	elsewhere
)

// add adds k to the counts of each voter that has it, according to ballots. base is the index of k's first voter among
// the members. If isOptional is true, a voter that refuses to let dlock read k is not counted in c.denied, and so does
// not make the snapshot incomplete.
func (c *keyCounts) add(k *knownKey, base int, ballots judge.Ballots, isOptional bool) {
	all := make([]byte, 0, 8)
	for _, b := range ballots {
		as := denied
		switch s := &b.Sample; {
		case !b.Sampled || s.Presence == evidence.Absent:
			as = notThere
		case s.Presence == evidence.Present || !b.Answers || isOptional:
			as = there
		case s.Reading != nil && s.Reading.Elsewhere:
			as = elsewhere
		}
		all = append(all, byte(as))
	}
	if c.last == 0 || c.patterns[c.last-1].base != base || c.patterns[c.last-1].as != string(all) {
		c.last = c.number(pattern{base, string(all)})
	}
	k.counted = c.last
	c.count(k, 1)
}

func (c *keyCounts) number(p pattern) counted {
	if c.numbers[p] == 0 {
		if c.numbers == nil {
			c.numbers = make(map[pattern]counted)
		}
		c.patterns = append(c.patterns, p)
		c.numbers[p] = counted(len(c.patterns))
	}
	return c.numbers[p]
}

func (c *keyCounts) remove(k *knownKey) {
	c.count(k, -1)
	k.counted = 0
}

func (c *keyCounts) count(k *knownKey, by int) {
	if k.counted == 0 {
		return
	}
	p := c.patterns[k.counted-1]
	for n := range len(p.as) {
		as := keyPresence(p.as[n])
		if as != notThere {
			c.locks[p.base+n] += by
		}
		switch as {
		case denied:
			c.denied[p.base+n] += by
		case elsewhere:
			c.elsewhere += by
		}
	}
}
