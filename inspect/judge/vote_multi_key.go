package judge

import (
	"slices"

	"dlock/inspect/evidence"
)

// Parts is one node's state of a lock that consists of several keys.
type Parts struct {
	seen   []Part
	torn   bool     // no token is in a majority of the keys
	others []string // the tokens other than the first, if torn
}

// SumParts picks the sample that represents a lock with several keys on one node. The lock is held there
// while a majority of its keys store one token, so that is the key whose expiry ends the majority. The
// number of keys is a client setting. It is odd, and is inferred from the last key that exists.
func SumParts(keys []string, samples []evidence.Sample) (evidence.Sample, *Parts) {
	p := &Parts{}
	var there []evidence.Sample
	count := make(map[string]int)
	first := ""
	unknownAt := -1
	last := 0
	for n, s := range samples {
		one := Part{Key: keys[n]}
		switch {
		case s.Presence == evidence.Absent:
			p.seen = append(p.seen, one)
			continue
		case s.Presence == evidence.Present && s.Content() == evidence.Legible && !s.Reading.Nobody():
			token := s.Reading.Tokens()[0]
			count[token]++
			if c := count[token]; c > count[first] || c == count[first] && token < first {
				first = token
			}
			one.Expiry = s.Expiry()
			one.read = s.Reading
		default:
			one.Expiry = s.Expiry()
			unknownAt = n
		}
		last = n
		there = append(there, s)
		p.seen = append(p.seen, one)
	}

	need := Majority((last + 1) | 1)
	var mine []evidence.Sample
	for _, s := range there {
		if _, ok := s.Reading.Holder(first); ok && s.Content() == evidence.Legible {
			mine = append(mine, s)
		}
	}
	slices.SortStableFunc(mine, func(a, b evidence.Sample) int { return evidence.LastFirst(a.Expiry(), b.Expiry()) })
	switch {
	case len(there) == 0:
		return samples[0], p
	case len(mine) >= need:
		return mine[need-1], p
	case unknownAt >= 0:
		// Whether the lock is held depends on a key whose token is unknown.
		return samples[unknownAt], p
	}

	p.torn = true
	for token := range count {
		if token != first {
			p.others = append(p.others, token)
		}
	}
	slices.Sort(p.others)
	return mine[0], p
}
