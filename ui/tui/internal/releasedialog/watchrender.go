package releasedialog

import (
	"time"

	"dlock/inspect/release"
	"dlock/inspect/timeorder"
	"dlock/ui/internal/draw"
	"dlock/ui/internal/text"
	"dlock/ui/internal/words"
	"dlock/ui/tui/internal/fn"
	"dlock/ui/tui/internal/screen"
)

// What the dialog says of a watch, and of the locks that it leaves out.

func (d *releaseDialog) leftOutLines() (lines []text.Safe) {
	for _, g := range d.leftOut.ByReason() {
		lines = append(lines, words.LeftOutCount(g.Why, g.Count)+": "+words.LeftOutNames(g, screen.Live.Key))
	}
	return lines
}

// leftOutOfList counts the locks that have no row.
func (d *releaseDialog) leftOutOfList() int {
	n := d.overflow
	for _, g := range d.leftOut.ByReason() {
		n += g.Count
	}
	return n
}

// watchOffer says how to watch the locks that may be stuck too, "" if there are none.
func (d *releaseDialog) watchOffer() text.Safe {
	if len(d.rest) == 0 {
		return ""
	}
	press := text.Safe("Afterwards, press w")
	if d.canWatchRest() {
		press = "Press w"
	}
	rest := words.Plural(len(d.rest), "lock", "locks") + " whose age is not proven"
	return press + " to watch " + rest + ", for about " + text.Exact(d.watch.Conditions.HeldFor) + "."
}

// renderRest names the locks that may be stuck too.
func (d *releaseDialog) renderRest(sc *screen.Context, p *draw.Page) {
	if d.step == releaseDone {
		renderUndecided(sc, p, d.leftOut.Undecided())
	}
	d.renderSpared(sc, p)
	if d.overflow > 0 {
		more := words.Plural(d.overflow, "more lock", "more locks")
		p.Text(sc.Strong, "The list has no room for "+more+": repeat the command afterwards.")
	}
}

func renderUndecided(sc *screen.Context, p *draw.Page, undecided release.Omission) {
	if undecided.Count == 0 {
		return
	}
	shortKey := func(key string) text.Safe { return sc.TruncateMiddle(screen.Live.Key(key), p.Width/2) }
	heading := text.Safe("May be stuck, but not proven: ")
	if len(undecided.Suggested()) == 0 {
		heading = "Age not proven: "
	}
	p.Text(sc.Weak, heading+words.LeftOutNames(undecided, shortKey))
	for i, one := range undecided.Suggested() {
		if i == 0 {
			p.Text(sc.Plain, "If you know that its holder has stopped, press esc and release it by key:")
		}
		p.Text(sc.Plain, ":lock "+text.Argument(one.Lock.ID.Key)+" and then X")
	}
}

func (d *releaseDialog) renderWatch(sc *screen.Context, p *draw.Page) {
	const barWidth = 30
	if !d.isPrepared {
		p.Text(sc.Plain, "Reading "+words.Plural(len(d.items), "lock", "locks")+".")
		return
	}

	end := timeorder.Later(d.watch.End(), sc.Wall)
	unproven := d.stillUnproven()
	purpose := text.Safe("Watching for locks that are in use.")
	if unproven.Count > 0 {
		purpose = "Watching to prove the age of the locks."
	}
	p.Paragraph(sc.Strong, purpose+" Nothing is released until you confirm.")
	p.Text(sc.Plain, "Locks that change or are renewed are left out.")
	p.Gap()

	bar := draw.NewLine(p.Width)
	sc.AddBar(bar, sc.Strong, sc.Wall.Sub(d.watchBegan).Seconds()/end.Sub(d.watchBegan).Seconds(), barWidth)
	left := text.Seconds(end.Sub(sc.Wall).Round(time.Second))
	locks := len(d.watch.Keys())
	unchanged := fn.OnlyIf(locks > 0, ", "+words.Number(locks)+" unchanged")
	p.Add(bar.Add(sc.Plain, "  "+left+" left"+unchanged).String())
	renderUndecided(sc, p, unproven)
}

// stillUnproven are the locks whose age the watch is to prove, without those that have changed.
func (d *releaseDialog) stillUnproven() release.Omission {
	var unproven release.Omissions
	for _, t := range d.at(stageUnread) {
		e, _ := d.watch.Evidence(t.id.Key)
		if e.LeftOut == release.Unread {
			unproven.Add(&t.history, t.leftOut)
		}
	}
	return unproven.Undecided()
}
