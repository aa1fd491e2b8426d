package livecmd

import (
	"testing"

	"dlock/inspect/who"
)

func TestARefusalNamesTheCommandThatTraces(t *testing.T) {
	const incomplete = "the server does not fully report its load and memory"
	for want, refusal := range map[string]*who.Refusal{
		"cannot sample Redis: it rejects RESET; dlock who --force can, but may harm it": {Cause: who.Unguarded, Reason: "it rejects RESET"},
		"cannot sample Redis safely; dlock who --force can, but may harm it":            {Cause: who.Unguarded, Reason: incomplete},
		"cannot sample Redis: it is 90% busy; see dlock who":                            {Cause: who.Risky, Reason: "it is 90% busy"},

		"cannot sample Redis: it is a replica": {Cause: who.Unsupported, Reason: "it is a replica"},
	} {
		if got := explainRefusal("Redis", refusal); got != want {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}
