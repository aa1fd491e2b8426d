package releasedialog

import (
	"dlock/inspect"
	"dlock/ui/internal/cmdline"
	"dlock/ui/text"
)

// possibleData returns the key to save before an attempt is sent, or nil. A list has only certain locks.
func (d *releaseDialog) possibleData(t *attempt) *inspect.Lock {
	needsCopy := !t.fitsList() || cmdline.MayStoreData(&t.lock)
	if !d.oneLock() || !needsCopy {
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
