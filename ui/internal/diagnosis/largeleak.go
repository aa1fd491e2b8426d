package diagnosis

import (
	"time"

	"dlock/inspect"
)

// CountInLeaks adds locks that were left out of the survey's snapshot to their leaks. There may be very many, so
// it assesses only those that can change more than a leak's size.
func (s *Survey) CountInLeaks(omitted []*inspect.Lock) {
	if len(s.leaks) == 0 {
		return
	}
	for _, l := range omitted {
		k := s.leaks[s.groupOf(l)]
		if k == nil {
			continue
		}
		if l.HoldStatus().Name == inspect.StatusLeaked && k.spans(l.Age(s.At).Since()) {
			k.size++
			k.holders.add(l)
			continue
		}
		c := Of(&s.Snapshot, l)
		if c.mayBeLeaked() {
			k.add(c)
		}
	}
}

// spans reports whether a hold that began at this time is neither the leak's oldest nor its newest.
func (k *leak) spans(since time.Time) bool {
	return !since.Before(k.oldest.Age.Since()) && !since.After(k.newest.Age.Since())
}
