package redis

import (
	"slices"

	"dlock/inspect/dialect"
	"dlock/inspect/internal/keyname"
)

const (
	// Siblings are names that differ in one word, such as cart:alice and cart:bob. More than maxSiblings of them are
	// taken for data. All one-word names are siblings of each other, so they have the higher limit maxSingleWords.
	maxSiblings, maxSingleWords = 5, 100
	// These bound the memory in a keyspace of unrelated names.
	maxRareNames, maxNamePatterns = 10_000, 200_000
)

// siblingCounter finds the names of a pass that may be a job's: they have no ID and few siblings, and
// do not suggest data.
type siblingCounter struct {
	counts map[keyname.Pattern]int
	// These are the candidate names. hinted has the names with a word such as "job", and others has the rest. Each list
	// has its own size limit, so that many other names cannot displace a hinted name.
	hinted, others []string
	named          namedSiblings
}

func newSiblingCounter() *siblingCounter {
	return &siblingCounter{counts: make(map[keyname.Pattern]int)}
}

func (s *siblingCounter) isCommon(p keyname.Pattern) bool {
	if p == (keyname.Pattern{}) {
		return s.counts[p] > maxSingleWords
	}
	return s.counts[p] > maxSiblings
}

func (s *siblingCounter) add(name string, of *dialect.Libraries) {
	var buffer [keyname.MaxWords]keyname.Pattern
	patterns, hasID := keyname.Patterns(name, buffer[:0])
	if len(patterns) > 0 && !hasID {
		s.named.add(name)
	}
	if len(patterns) == 0 || slices.ContainsFunc(patterns, s.isCommon) {
		return
	}

	list := &s.others
	if !hasID && of.Hints(name) {
		list = &s.hinted
	}
	keep := !hasID && len(*list) < maxRareNames && of.MayNameJob(name)
	if keep {
		*list = append(*list, name)
	}
	for _, p := range patterns {
		if keep || len(s.counts) < maxNamePatterns || s.counts[p] > 0 {
			s.counts[p]++
		}
	}
}

// rareNames returns the names that have few siblings. Names with a word such as "job" come first. Both parts are
// sorted, so that each run and each node reads the same keys when only the first few can be read.
func (s *siblingCounter) rareNames() []string {
	slices.Sort(s.hinted)
	slices.Sort(s.others)
	return slices.DeleteFunc(slices.Compact(slices.Concat(s.hinted, s.others)), func(name string) bool {
		patterns, _ := keyname.Patterns(name, nil)
		return slices.ContainsFunc(patterns, s.isCommon)
	})
}
