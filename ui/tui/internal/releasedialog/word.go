package releasedialog

import (
	"strconv"
	"time"

	"dlock/inspect"
	"dlock/ui/internal/words"
)

// This file decides what has to be typed, and which change to a lock does not take that back.

const releaseWord = "release"

// askWord clears the input, and asks for the confirmation word that applies now.
func (d *releaseDialog) askWord() {
	d.typed = ""
	d.noteRenewals()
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
	mayBeData := !t.lock.SureWithoutGlob() || t.history.MayBeData()
	return mayBeData || !t.lock.OnRedis()
}

// answers are the words that arm the dialog.
func (d *releaseDialog) answers() []string {
	if !d.oneLock() {
		return []string{d.word}
	}
	return append(words.WholeNames(&d.items[0].lock), d.word)
}

// noteRenewals decides, before the user types, whether the confirmation covers the next renewal.
func (d *releaseDialog) noteRenewals() {
	t := d.single()
	if t != nil {
		t.expectsRenewal = t.showsRenewals(d.readAt)
	}
}

// showsRenewals reports whether the dialog says that the holder of a unique token renews it. One that had stopped is news
// when it renews again, and the new TTL of a value that repeats may be that of the next holder.
func (t *attempt) showsRenewals(readAt time.Time) bool {
	hasUniqueToken := t.Shown != nil && !t.Shown.Weak && t.lock.OnRedis()
	facts := t.facts()
	return hasUniqueToken && facts.Sign(readAt).Alive()
}

// hasNews reports whether the lock has changed in a way that the user has to confirm. known is its change so far.
func (t *attempt) hasNews(known inspect.Change) bool {
	isExpected := t.expectsRenewal && t.Change == inspect.ChangeRenewed
	return t.Change != known && !isExpected
}

// allowingRenewal returns a plan that an expected renewal does not stop, if that comes after the last read.
func (t *attempt) allowingRenewal(p inspect.Plan) inspect.Plan {
	if t.expectsRenewal {
		return p.Reconfirmed()
	}
	return p
}
