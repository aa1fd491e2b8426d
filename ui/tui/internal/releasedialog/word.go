package releasedialog

import (
	"strconv"

	"dlock/ui/internal/words"
)

// This file decides what has to be typed, and which change to a lock does not take that back.

const releaseWord = "release"

// askWord clears the input, and asks for the confirmation word that applies now.
func (d *releaseDialog) askWord() {
	d.typed = ""
	d.decideRenewalCover()
	switch t := &d.items[0]; {
	case !d.oneLock():
		d.word = releaseWord + " " + strconv.Itoa(d.count())
	case d.setup.InQuietGroup || t.needsItsName():
		d.word, _ = words.ArmWord(t.lock, t.token)
	default:
		d.word = releaseWord
	}
}

// needsItsName reports whether a wrong row would cost too much for a word that is typed by habit: the key may be
// data, or its store has no undo.
func (t *attempt) needsItsName() bool {
	mayBeData := !t.lock.IsCertainWithoutGlob() || t.history.MayBeData()
	return mayBeData || !t.lock.OnRedis()
}

// answers are the words that arm the dialog.
func (d *releaseDialog) answers() []string {
	if !d.oneLock() {
		return []string{d.word}
	}
	return append(words.WholeNames(&d.items[0].lock), d.word)
}

// decideRenewalCover decides, before the user types, whether the confirmation covers the next renewal.
func (d *releaseDialog) decideRenewalCover() {
	t := d.single()
	if t == nil {
		return
	}
	// A holder that had stopped is news when it renews again.
	facts := t.facts()
	t.ShowedRenewals(&t.lock, facts.Sign(d.readAt).Alive())
}
