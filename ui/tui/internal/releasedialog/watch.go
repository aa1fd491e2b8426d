package releasedialog

import (
	"slices"
	"time"

	"dlock/inspect"
	"dlock/ui/internal/release"
	"dlock/ui/internal/wording"
	"dlock/ui/text"
	"dlock/ui/tui/draw"
	"dlock/ui/tui/internal/fn"
	"dlock/ui/tui/internal/lockinfo"
	"dlock/ui/tui/internal/screen"
	"dlock/ui/words"
)

// A release by age watches its locks before it lists them:
//
//	watching -> reading -> confirming

// byAge is the state of such a release. It is zero for any other.
type byAge struct {
	watch   *release.Watch
	leftOut release.Counts
	// The watch began at watchBegan, and its next read is due at nextRead.
	watchBegan, nextRead time.Time
	isGuarding           bool          // the pending read starts a guard
	guardsBefore         int           // how many there were before it
	isPrepared           bool          // the watch has had its first read
	written              []guardWrites // for the pending read, which the watch has to take first
}

// guardWrites is what a guard has seen.
type guardWrites struct {
	guard   *inspect.Guard
	changes map[string]inspect.Change
}

// newReleaseByAge returns no dialog if the live view shows that none of the locks can be released.
func newReleaseByAge(scope text.Safe, locks []*inspect.Lock, heldFor time.Duration, now time.Time) (*releaseDialog, Effect) {
	c := release.Conditions{HeldFor: heldFor, List: true}
	d := &releaseDialog{step: releaseWatching, what: scope + " held for " + wording.Wait(heldFor)}
	d.watch, d.watchBegan = &release.Watch{Conditions: c}, now
	for _, l := range locks {
		t := attempt{id: l.ID, token: lockinfo.SoleToken(l), lock: *l, history: *l}
		t.Conditions = c
		why := t.whyNotByAge(l, now)
		if why == release.Selected || why == release.AgeUnproven {
			d.items = append(d.items, t)
		} else {
			d.leftOut[why]++
		}
	}
	switch {
	case len(d.items) == 0:
		return nil, Effect{Refusal: words.Join("; ", append([]text.Safe{"no locks to release in " + scope}, d.leftOutLines()...)...)}
	case len(d.items) > maxBulk:
		return nil, Effect{Refusal: "at most " + words.Number(maxBulk) + " locks can be reviewed at once; use dlock release --match with --watch"}
	}
	d.startQuiet(now)
	return d, d.read(now)
}

func (t *attempt) whyNotByAge(l *inspect.Lock, at time.Time) release.Reason {
	owner, _ := l.Holder()
	switch {
	case !l.SureWithoutGlob():
		return release.MayBeData
	case l.State == inspect.Unknown:
		return release.Unread
	case l.State == inspect.Expired, lockinfo.SoleToken(l) != t.token:
		return release.Changed
	case t.token == "":
		return release.Unprovable
	}
	return t.Conditions.Check(l, owner, at)
}

func (d *releaseDialog) onWatchTick(now time.Time) Effect {
	if d.pending != 0 || now.Before(d.nextRead) {
		return Effect{}
	}
	e := d.read(now)
	e.Read, e.Query = d.watch.Keys(), d.guards
	return e
}

func (d *releaseDialog) onWatchRead(id int, s inspect.Snapshot, err error, now time.Time) Effect {
	if id != d.pending {
		return Effect{}
	}
	d.pending = 0
	switch {
	case !d.isPrepared:
		d.prepareWatch(s, whyUnreliable(s.Target, err) == "")
	case d.isGuarding:
		d.watch.GuardBegan(d.guardSince(), now)
		fallthrough
	default:
		d.watch.Read(s.Locks, d.askedAt)
	}
	for _, w := range d.written {
		d.watch.Written(w.guard, w.changes, now)
	}
	d.written = nil
	keys := d.watch.KeysToGuard()
	// The next guard must cover all keys that need one by then, so this read queries none.
	d.isGuarding, d.nextRead = keys != nil, now.Add(d.watch.Pause(now))
	switch {
	case d.isGuarding:
		e := d.read(now)
		e.Read, e.Guard, d.guardsBefore = d.watch.Keys(), keys, len(d.guards)
		return e
	case d.watch.Done():
		return d.endWatch(now)
	}
	return Effect{}
}

// guardSince is the guard that the last read has started, or nil if the source has none.
func (d *releaseDialog) guardSince() *inspect.Guard {
	if len(d.guards) == d.guardsBefore {
		return nil
	}
	return d.guards[len(d.guards)-1]
}

// prepareWatch takes the first read.
func (d *releaseDialog) prepareWatch(s inspect.Snapshot, isReliable bool) {
	d.isPrepared = true
	found := d.among(s.Locks)
	for i := range d.items {
		t := &d.items[i]
		l, why := found[t.id], release.Unread
		if l != nil && isReliable {
			t.lock, why = *l, t.whyNotByAge(l, s.At)
		}
		if why == release.Selected || why == release.AgeUnproven {
			why = d.watch.Add(l, s.Groups.Of(t.id.Key), s.At, false, true)
			t.firstRead = l
		}
		_, included := d.watch.Evidence(t.id.Key)
		if why != release.Selected && !included {
			t.leaveOut(why)
		}
	}
}

func (t *attempt) leaveOut(why release.Reason) {
	t.stop(stageRefused, wording.LeftOut(why))
	t.leftOut = why
}

// endWatch goes on as for any list. Its guard begins only now, since the locks that were left out would have stopped it.
func (d *releaseDialog) endWatch(now time.Time) Effect {
	var unguarded []*inspect.Lock
	for _, t := range d.at(stageUnread) {
		t.evidence, _ = d.watch.Evidence(t.id.Key)
		switch {
		case t.evidence.LeftOut != release.Selected:
			t.leaveOut(t.evidence.LeftOut)
		case !d.guards.Has(t.id.Key):
			unguarded = append(unguarded, &t.lock)
		}
	}
	if len(d.at(stageUnread)) > 0 { // else the rows say why none can be released
		for _, t := range d.at(stageRefused) {
			d.leftOut[t.leftOut]++
		}
		d.items = slices.DeleteFunc(d.items, func(t attempt) bool { return t.stage == stageRefused })
	}
	d.step, d.note = releaseReading, ""
	e := d.read(now)
	e.Guard = release.KeysToGuard(unguarded, now)
	return e
}

// recheckWatched ties the read that the plans are made from to the holds whose age is proven.
func (d *releaseDialog) recheckWatched(locks []*inspect.Lock) {
	found := d.among(locks)
	for _, t := range d.at(stageUnread) {
		l := found[t.id]
		if l != nil && !release.IsSameHold(t.firstRead, l, t.token) {
			t.leaveOut(release.Changed)
		}
	}
}

func (d *releaseDialog) leftOutLines() (lines []text.Safe) {
	for why, locks := range d.leftOut {
		if locks > 0 {
			lines = append(lines, wording.LeftOutCount(release.Reason(why), locks))
		}
	}
	return lines
}

func (d *releaseDialog) renderWatch(sc *screen.Context, p *draw.Page) {
	const barWidth = 30
	if !d.isPrepared {
		p.Text(sc.Plain, "Reading "+words.Plural(len(d.items), "lock", "locks")+".")
		return
	}
	end := fn.Later(d.watch.End(), sc.Wall)
	p.Paragraph(sc.Strong, "Watching to prove the age of the locks. Nothing is released until you confirm.")
	p.Text(sc.Plain, "Locks that change or are renewed are left out.")
	p.Gap()
	bar := draw.NewLine(p.Width)
	sc.AddBar(bar, sc.Strong, sc.Wall.Sub(d.watchBegan).Seconds()/end.Sub(d.watchBegan).Seconds(), barWidth)
	p.Add(bar.Add(sc.Plain, "  "+wording.Wait(end.Sub(sc.Wall))+" left, "+words.Number(len(d.watch.Keys()))+" unchanged").String())
}
