package audit

import "testing"

func TestAStoredOutcomeIsReadInTheWordsOfTheScreen(t *testing.T) {
	rec := entry{Outcome: "owner changed, not touched", Detail: new("token mismatch")}
	if got := releaseOf(&rec).Outcome; got != "different holder, not released: token mismatch" {
		t.Errorf("the outcome is %q", got)
	}
}
