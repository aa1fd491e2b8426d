package releasedialog

import (
	"slices"
	"time"

	"dlock/inspect"
	"dlock/inspect/release"
	"dlock/ui/internal/draw"
	"dlock/ui/internal/text"
	"dlock/ui/tui/internal/fn"
)

// This file asks the questions that package release returns.

// asked returns the locks that the next confirmation releases.
func (d *releaseDialog) asked() []*attempt {
	asked, _ := d.partition()
	return asked
}

// partition divides the locks that can be released into those of the next confirmation and those of a later one.
func (d *releaseDialog) partition() (asked, postponed []*attempt) {
	return release.Next(d.at(stageReady), (*attempt).asHold)
}

// count is how many locks the next confirmation releases.
func (d *releaseDialog) count() int { return len(d.asked()) }

// hasResults reports whether an earlier confirmation of a list has sent anything.
func (d *releaseDialog) hasResults() bool {
	return d.single() == nil && slices.ContainsFunc(d.items, func(t attempt) bool { return t.result.Outcome != "" })
}

// recount takes the confirmation back if it is for other locks than before, and shows the results if
// none is left to ask about.
func (d *releaseDialog) recount(before []*attempt, now time.Time) {
	switch asked := d.asked(); {
	case d.hasResults() && len(d.at(stageReady, stageDoubtful)) == 0:
		d.turnTo(releaseDone, now)
		d.note = ""
	case slices.Equal(asked, before):
	case len(asked) > 0 && asked[0].NeedsOwnQuestion():
		d.askAgain(asked[0], now) // the word may be the same as for the locks that were asked about until now
	default:
		d.askWord()
		d.note = fn.OnlyIf(d.single() == nil, "the list has changed: review it again")
	}
}

// askAgain takes the confirmation back after a lock has changed.
func (d *releaseDialog) askAgain(t *attempt, now time.Time) {
	d.turnTo(releaseConfirming, now)
	d.askWord()
	what := map[inspect.Change]text.Safe{
		inspect.ChangeNone:      " key cannot be watched",
		inspect.ChangeUnknown:   " lock may have changed",
		inspect.ChangeWritten:   " key was written",
		inspect.ChangeRenewed:   " lock was renewed or reacquired",
		inspect.ChangeStatement: " session has run a statement",
		inspect.ChangeInBatch:   " key was written",
		inspect.ChangeHeldBack:  " key was written",
	}[t.Change]
	article := text.Safe("a")
	if d.single() != nil {
		article = "the"
	}
	d.note = article + what + ": confirm again"
	if slices.ContainsFunc(d.asked(), (*attempt).MayBeInUse) {
		d.note += " to release anyway"
		d.scroll = draw.Scroller{} // to the rows of the locks that have changed
	}
}

// askForTheRest follows the last result. It asks about the locks that a change has stopped or
// postponed, if there are any.
func (d *releaseDialog) askForTheRest(now time.Time) {
	for _, t := range d.at(stageDone) {
		if t.auditErr == "" && t.Reopen(&t.result, true) {
			t.stage = stageReady
		}
	}
	asked := d.asked()
	if len(asked) > 0 {
		d.askAgain(asked[0], now)
	}
}

// confirm fixes the plans that are sent.
func (d *releaseDialog) confirm() {
	asked := d.asked()
	for i, plan := range release.Confirm(fn.Map(asked, (*attempt).asHold)) {
		plan.Reason = d.reason.value()
		asked[i].confirmed = &plan
	}
}
