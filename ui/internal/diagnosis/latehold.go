package diagnosis

import (
	"slices"

	"dlock/ui/internal/text"
	"dlock/ui/internal/words"
)

// The age of a hold is often known only from when the scan found it. Until that is [inspect.LongWait] ago, a dead lock
// cannot be told from one of the many short holds, so it is no suspect yet.

// isFoundLate reports whether only its unknown age keeps a hold out of the suspects.
func (s *Survey) isFoundLate(c Case) bool {
	return c.Lock.OnRedis() && c.mayBeForgotten() && !c.isOld(s.At) && !s.beganMeanwhile(c)
}

// FoundLate returns the sorted keys of the holds that are worth watching for some more seconds.
// There are none if the survey has a problem to report.
func (s *Survey) FoundLate() []string {
	if s.Asked != nil || s.Count() > 0 {
		return nil
	}
	return slices.Sorted(slices.Values(s.foundLate))
}

// lateHolds leaves the answer complete, since a healthy system has such holds too.
func (s *Survey) lateHolds(w Writer) Gap {
	const mostNamed = 3
	keys := s.FoundLate()
	if len(keys) == 0 {
		return Gap{}
	}
	names := text.Some(keys, mostNamed, w.Voice.Key)
	return Gap{What: "whether " + names + ", found only seconds ago, " + words.Verb(len(keys), "stays", "stay") + " held"}
}
