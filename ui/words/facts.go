package words

import (
	"slices"
	"time"

	"dlock/inspect"
	"dlock/ui/text"
)

// plainFacts are the lines about a lock that `dlock get` and the detail view print alike, in
// this order after their own. A label has at most 9 lower-case letters. An empty text leaves
// the line out.
var plainFacts = []struct {
	label text.Safe
	text  func(l *inspect.Lock, now time.Time) text.Safe
}{
	{"stats", func(l *inspect.Lock, _ time.Time) text.Safe { return lockStats(l) }},
}

// lockStats says what the statistics leave out, where that may be most of the acquisitions.
func lockStats(l *inspect.Lock) text.Safe {
	stats := Stats(l.Stats)
	wasHot := l.Hot() || slices.ContainsFunc(l.History, func(e inspect.Event) bool { return e.Hot() })
	return stats + when(stats != "" && wasHot, "; excludes holds shorter than a refresh")
}

// Facts returns the facts about a lock that need no layout beyond a label and a text.
func Facts(l *inspect.Lock, now time.Time) (facts []Fact) {
	for _, f := range plainFacts {
		if said := f.text(l, now); said != "" {
			facts = append(facts, Fact{Label: f.label, Text: said})
		}
	}
	return facts
}
