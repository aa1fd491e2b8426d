package words

import (
	"strings"
	"testing"
	"time"

	"dlock/inspect"
)

// What silent nodes have is not said to be nothing.
func TestSilenceIsNoAbsence(t *testing.T) {
	l := &inspect.Lock{State: inspect.Expired, Companion: &inspect.Companion{Of: "lock:a", Role: "queue"}, Findings: []inspect.Finding{{ID: "orphan"}}}
	for silent, gone := range []bool{true, true, false} {
		l.Votes = inspect.Votes{Need: 2, Of: 3, Unreachable: silent}
		if why := (Voice{}).Why(&inspect.Snapshot{}, l, time.Time{}); strings.Contains(string(why), "does not exist") != gone {
			t.Errorf("%d silent: %s", silent, why)
		}
	}
	for answer, want := range map[inspect.Answer]string{inspect.AnswerFree: "-", inspect.AnswerUnreachable: "?", inspect.AnswerDenied: "?"} {
		if _, _, ttl := (Voice{}).Copy(l, &inspect.Copy{Answer: answer}, time.Time{}); string(ttl) != want {
			t.Errorf("%s: %s", answer, ttl)
		}
	}
}
