package releasedialog

import (
	"dlock/inspect"
	"dlock/ui/internal/release/policy"
	"dlock/ui/text"
)

// possibleData returns the key to save before an attempt is sent, or nil.
func (d *releaseDialog) possibleData(t *attempt) *inspect.Lock {
	choice := policy.InList
	if d.oneLock() {
		choice = policy.AtPrompt
	}
	needsCopy := func(l *inspect.Lock) bool { return policy.For(l, t.token, choice) != policy.Delete }
	if !needsCopy(&t.lock) && !needsCopy(&t.history) {
		return nil
	}
	return new(t.lock)
}

// OnSaved takes the sentence about a request's saved copy, before OnResult takes its result.
func (d *Dialog) OnSaved(sentence text.Safe) {
	if d.release != nil && sentence != "" {
		d.release.saved = sentence
	}
}
