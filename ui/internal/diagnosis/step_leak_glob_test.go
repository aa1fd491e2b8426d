package diagnosis

import (
	"math/rand/v2"
	"slices"
	"testing"
	"time"

	"dlock/inspect"
	"dlock/inspect/dialect"
	"dlock/lockcore/testdata/seedtest"
	"dlock/ui/internal/diagnosis/diagnosistest"
)

func TestAGlobFindsExactlyTheLocksThatItMatches(t *testing.T) {
	random := rand.New(rand.NewPCG(seedtest.Seed(t), 0))
	draw := func(parts ...string) (joined string) {
		for range 1 + random.IntN(4) {
			joined += parts[random.IntN(len(parts))]
		}
		return joined
	}
	s := diagnosistest.New()
	for range 100 {
		s.Add(draw("a", "b", ":", "*", "\xff"), assessment{})
	}
	w := surveyOf(s, time.Second).writer()

	for range 1000 {
		glob := draw("a", "b", ":", "\xff", "*", "?", "[ab]", `\*`)
		found := make(map[*inspect.Lock]bool)
		w.globMatchesLock(glob, func(l *inspect.Lock) bool {
			found[l] = true
			return false
		})
		isWrong := func(l *inspect.Lock) bool { return found[l] != dialect.GlobMatches(glob, l.ID.Key) }
		i := slices.IndexFunc(s.Locks, isWrong)
		if i >= 0 {
			t.Fatalf("%q finds %q: %v", glob, s.Locks[i].ID.Key, found[s.Locks[i]])
		}
	}
}
