package judge

import (
	"strings"
	"testing"
)

func TestDeadlockAdviceFitsTheCycle(t *testing.T) {
	for cycle, want := range map[string]string{"a": "reentrant", "a b": "same order", "a b c": "same order"} {
		if _, advice := describeDeadlock(strings.Fields(cycle)); !strings.Contains(advice, want) {
			t.Errorf("%s: %q lacks %q", cycle, advice, want)
		}
	}
}
