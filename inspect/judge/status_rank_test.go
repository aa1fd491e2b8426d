package judge

import "testing"

// Reports and why name a lock by the worst status that it had, and failing nodes bring all of these.
func TestAPossibleLossIsWorseThanAnyShortageOfCopies(t *testing.T) {
	order := []string{"two-holders?", "lost?", "partial", "unknown", "degraded"}
	for i, word := range order[1:] {
		if StatusNamed(order[i]).Rank() >= StatusNamed(word).Rank() {
			t.Errorf("%s is not worse than %s", order[i], word)
		}
	}
}
