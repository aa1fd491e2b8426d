package lockcore

import (
	"strings"
	"sync"
)

// This file has the functions that mutations.txt calls. .ci/mutate adds it to the package, and declares
// scriptEdits: for each mutation, the old and the new text of the Lua files that it changes.

func init() {
	for name := range scriptEdits {
		mutations[name] = func(c *config) { c.mutation = name }
	}
}

func (c *config) broken(mutation string) bool { return c.mutation == mutation }

// cfg has the mutation of the call's Locker, for code that has no other access to it.
func (c *call) cfg() *config {
	if c.entry == nil {
		return new(config)
	}
	return &config{mutation: c.entry.mutation}
}

// mutatedScripts has one script for each source, since calls share a batch only if they share the script.
var mutatedScripts sync.Map

// mutated returns the script with the edits of a mutation.
func (s *luaScript) mutated(mutation string) *luaScript {
	if s == nil || len(scriptEdits[mutation]) == 0 {
		return s
	}
	source := s.load().source
	for old, edited := range scriptEdits[mutation] {
		source = strings.Replace(source, old, edited, 1)
	}
	if source == s.source {
		return s
	}
	shared, _ := mutatedScripts.LoadOrStore(source, &luaScript{
		assemble: func() string { return source },
		own:      s.own,
		terms:    s.terms,
		many:     s.many.mutated(mutation),
	})
	return shared.(*luaScript)
}

// grantUnanswered counts each request without a reply as a grant, and reports whether there was any.
func (a *attempt) grantUnanswered() bool {
	found := false
	for i := range a.ballots {
		if a.ballots[i].inFlight && !a.ballots[i].granted {
			found = true
			a.box.post(event{node: i, pushed: true, vote: vote{verdict: granted, fence: a.highest()}})
		}
	}
	return found
}
