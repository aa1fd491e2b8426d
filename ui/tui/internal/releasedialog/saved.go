package releasedialog

import (
	"dlock/inspect/release/policy"
	"dlock/ui/internal/text"
)

// requireCopy has the key saved before an attempt is sent, if the policy wants that.
func (d *releaseDialog) requireCopy(r *Request, t *attempt) {
	choice := policy.InList
	if d.oneLock() {
		choice = policy.AtPrompt
	}
	strictest := min(policy.For(&t.lock, t.token, choice), policy.For(&t.history, t.token, choice))
	if strictest != policy.Delete {
		r.PossibleData = new(t.lock)
		r.MustCopy = strictest != policy.TryCopy
	}
}

// OnSaved takes the sentence about a request's saved copy, before OnResult takes its result.
func (d *Dialog) OnSaved(sentence text.Safe) {
	if d.release != nil && sentence != "" {
		d.release.saved = sentence
	}
}
