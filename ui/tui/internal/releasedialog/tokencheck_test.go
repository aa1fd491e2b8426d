package releasedialog

import (
	"testing"

	"dlock/inspect"
	"dlock/ui/tui/internal/tuitest"
)

func TestASplitKeyWhoseTokensClientsCheckCanBeReleasedWhole(t *testing.T) {
	possible := tuitest.Several(1)[0]
	possible.State = inspect.Split
	possible.Flags = []inspect.Flag{inspect.Perhaps}
	possible.Owners = []inspect.Owner{{Token: "one", Votes: []string{"n1"}}, {Token: "other", Votes: []string{"n2"}}}
	waitedFor := possible.WithTraceResult(inspect.TraceResult{Waiters: []inspect.TracedClient{{Certain: true, Count: 1}}})

	for l, choices := range map[*inspect.Lock]int{waitedFor: 2, waitedFor.WithTokenCheck(): 3} {
		a := &attempt{lock: *l, history: *l}
		if a.choices() != choices {
			t.Errorf("%d choices, want %d", a.choices(), choices)
		}
		var request Request
		(&releaseDialog{allOwners: true, what: "both holders"}).requireCopy(&request, a)
		needsCopy := request.PossibleData != nil && request.MustCopy
		if a.fitsList() || !needsCopy {
			t.Errorf("in a list of locks: %v, saved first: %v", a.fitsList(), needsCopy)
		}
	}
}
