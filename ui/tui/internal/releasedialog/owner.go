package releasedialog

import (
	"time"

	"dlock/inspect"
	"dlock/inspect/release"
	"dlock/ui/internal/draw"
	"dlock/ui/internal/text"
	"dlock/ui/internal/words"
	"dlock/ui/tui/internal/fn"
	"dlock/ui/tui/internal/screen"
)

// What a release by owner does with the evidence that its holder is running.

// ownerEvidence is zero for any other release.
type ownerEvidence struct {
	owner    *release.Watch
	isTraced bool
	spared   []*inspect.Lock // the locks that may be jobs of the running holder
}

// collectTrace takes what the view's trace has found, and reports whether that has changed the confirmation.
// The trace counts until the first release, whose commands have the holder's name too.
func (d *releaseDialog) collectTrace(now time.Time) (changed bool) {
	isBeforeRelease := d.step == releaseWatching || d.step == releaseReading || d.step == releaseConfirming
	if d.owner == nil || !d.owner.OwnerIsInDoubt() || !isBeforeRelease || d.hasResults() {
		return false
	}
	d.isTraced = d.owner.CollectTrace()
	if !d.owner.OwnerIsRunning() || d.step == releaseWatching {
		return false
	}

	before := d.asked()
	for _, t := range d.at(stageUnread, stageReady, stageDoubtful) {
		if d.owner.Spares(t.id.Key, t.token) {
			d.leaveOut(t, release.OwnerRunning)
		}
	}
	if d.step == releaseConfirming {
		d.recount(before, now)
	}
	return len(before) != d.count()
}

// leaveOut is [attempt.leaveOut] that remembers the locks of a running holder.
func (d *releaseDialog) leaveOut(t *attempt, why release.Reason) {
	t.leaveOut(why)
	if why == release.OwnerRunning {
		d.spared = append(d.spared, new(t.history))
	}
}

// renderOwner says that the holder is running, or else what may have gone unnoticed.
func (d *releaseDialog) renderOwner(sc *screen.Context, p *draw.Page) {
	isBeforeRelease := d.step == releaseWatching || d.step == releaseConfirming && d.count() > 0
	switch {
	case d.owner == nil:
	case d.owner.OwnerIsRunning() && !d.owner.OwnerIsInDoubt():
		p.Text(sc.Weak, words.OwnerRunning)
		if d.owner.OwnerCommand() != nil {
			p.Text(sc.Plain, words.OwnerCommand(d.owner.OwnerCommand()))
		}
	case d.owner.OwnerIsInDoubt() && isBeforeRelease && d.items[0].lock.OnRedis():
		p.Text(sc.Weak, words.OwnerUnseen("", 0, fn.OnlyIf(d.isTraced, "the trace's samples")))
	}
}

// renderSpared says how to free a lock that a restarted holder waits for, unless a confirmation is awaited.
func (d *releaseDialog) renderSpared(sc *screen.Context, p *draw.Page) {
	if len(d.spared) == 0 || d.step == releaseConfirming && d.count() > 0 {
		return
	}
	const forAnyKey text.Safe = ":lock KEY and then X"
	suggested := d.owner.Suggested(d.spared)
	p.Text(sc.Plain, words.Restarted)
	for _, l := range suggested {
		p.Text(sc.Plain, ":lock "+text.Argument(l.ID.Key)+" and then X")
	}
	switch {
	case len(suggested) == 0:
		p.Text(sc.Plain, forAnyKey)
	case len(suggested) < len(d.spared):
		p.Text(sc.Plain, words.OtherSpared(len(suggested), len(d.spared), forAnyKey))
	}
}
