package redis

import (
	"slices"
	"strings"

	"dlock/inspect/dialect"
)

const (
	// More names than maxSiblings that differ in one word are records, such as cart:alice and cart:bob.
	// All names of a single word differ in that way, so they have a higher limit.
	maxSiblings, maxSingleWords = 5, 100
	// These bound the memory in a keyspace of unrelated names.
	maxRareNames, maxNamePatterns = 10_000, 200_000
	maxNameLength, maxNameWords   = 128, 8
)

// siblingCounter finds the names of a pass that may be a job's: they have no ID and few siblings, and
// do not suggest data.
type siblingCounter struct {
	counts map[namePattern]int
	// hinted has the names with a word such as job, which the others must not crowd out.
	hinted, others []string
	named          namedSiblings
}

// namePattern is a name without one of its words.
type namePattern struct{ before, after string }

func newSiblingCounter() *siblingCounter { return &siblingCounter{counts: make(map[namePattern]int)} }

// patternsOf appends a pattern for each word of a name. Of a name with one ID it gives only the pattern without
// that ID, and none if the name has several or is too long.
func patternsOf(name string, patterns []namePattern) (_ []namePattern, hasID bool) {
	if len(name) > maxNameLength {
		return nil, false
	}
	isDigit := func(c byte) bool { return c-'0' <= 9 }
	start := len(name) - len(strings.TrimPrefix(name, ":1:")) // Django's cache version is no ID
	for to := start; to < len(name); to++ {
		from := to
		digits := 0
		for ; to < len(name) && isInWord(name[to]); to++ {
			if isDigit(name[to]) {
				digits++
			}
		}
		pattern := namePattern{name[:from], name[to:]}
		isID := digits > 1 || digits == to-from // s3 and v2 are words
		switch {
		case from == to:
		case isID && hasID, len(patterns) == maxNameWords:
			return nil, hasID
		case isID:
			patterns = append(patterns[:0], pattern)
			hasID = true
		case !hasID:
			patterns = append(patterns, pattern)
		}
	}
	return patterns, hasID
}

func (s *siblingCounter) isCommon(p namePattern) bool {
	if p == (namePattern{}) {
		return s.counts[p] > maxSingleWords
	}
	return s.counts[p] > maxSiblings
}

func (s *siblingCounter) add(name string, of *dialect.Libraries) {
	var buffer [maxNameWords]namePattern
	patterns, hasID := patternsOf(name, buffer[:0])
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

// rareNames has the hinted names first. They are sorted, so that each run and each node picks the same.
func (s *siblingCounter) rareNames() []string {
	slices.Sort(s.hinted)
	slices.Sort(s.others)
	return slices.DeleteFunc(slices.Compact(slices.Concat(s.hinted, s.others)), func(name string) bool {
		patterns, _ := patternsOf(name, nil)
		return slices.ContainsFunc(patterns, s.isCommon)
	})
}
