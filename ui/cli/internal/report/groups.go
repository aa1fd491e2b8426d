package report

import (
	"fmt"

	"dlock/inspect/record"
	"dlock/ui/cli/internal/output"
	"dlock/ui/cli/internal/shared"
)

// The locks of a group are used by the same code, so one bug shows on hundreds of them. This file has it reported once.

// maxExamples is how many locks of one group a table has for the same thing.
const maxExamples = 3

// topic is one thing that is said of a group's locks.
type topic struct {
	group shared.Text
	what  string
}

// partition puts the items with the same key together, in the order of their first ones.
func partition[T any, K comparable](all []T, keyOf func(T) K) (parts [][]T) {
	index := make(map[K]int)
	for _, item := range all {
		key := keyOf(item)
		i, isKnown := index[key]
		if !isKnown {
			i = len(parts)
			index[key] = i
			parts = append(parts, nil)
		}
		parts[i] = append(parts[i], item)
	}
	return parts
}

// examples returns the first few items of each topic, in their order.
func examples[T any](all []T, topicOf func(T) topic) (kept []T) {
	counts := make(map[topic]int)
	for _, item := range all {
		t := topicOf(item)
		counts[t]++
		if counts[t] <= maxExamples {
			kept = append(kept, item)
		}
	}
	return kept
}

// exampleLocks returns the first few locks of each group that have the same status.
func exampleLocks(s *record.Summary) []record.LockSummary {
	return examples(s.Locks, func(l record.LockSummary) topic {
		return topic{groupOf(s, l.Key), worstStatus(l).String()}
	})
}

// sameFindings puts the occurrences of each finding in a group together. Those about nodes stay apart.
func sameFindings(s *record.Summary, all []record.Found) [][]record.Found {
	type identity struct {
		topic
		nodeFinding int
	}
	nodeFindings := 0
	return partition(all, func(f record.Found) identity {
		if f.Key == "" {
			nodeFindings++
			return identity{nodeFinding: nodeFindings}
		}
		return identity{topic: topic{groupOf(s, f.Key), f.ID}}
	})
}

// recurrence sums up the occurrences of a finding, as a remark on the first. It is "" if there is no other.
func (r report) recurrence(s *record.Summary, same []record.Found) string {
	if len(same) == 1 {
		return ""
	}
	first := same[0].From
	last := first
	keys := make(map[string]bool)
	for _, f := range same {
		keys[f.Key] = true
		if f.From.Before(first) {
			first = f.From
		}
		if f.To.After(last) {
			last = f.To
		}
	}
	extent := output.Count(len(same), "time")
	if len(keys) > 1 {
		extent = fmt.Sprintf("on %d locks in %s", len(keys), asCode(groupOf(s, same[0].Key)))
	}
	return fmt.Sprintf(" (found %s between %s and %s)", extent, r.clock(first), r.clock(last))
}
