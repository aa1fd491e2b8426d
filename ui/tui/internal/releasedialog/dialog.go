// Package releasedialog is the force-release dialog and its undo. A [Dialog] takes events and
// returns an [Effect] for each; it has no client and no clock, so tests can go through every
// sequence of events.
//
// release.go is the state machine of a release, attempt.go that of one lock in it, watch.go that of
// the watch before a release of a list, and undo.go that of the undo. word.go decides what confirms a release,
// and reason.go has the field for its reason. owner.go keeps the jobs of a running holder out of a release.
// The other files draw: list.go the rows of a list, and listsummary.go what comes before them.
// cursornotice.go draws the notice that precedes the dialog if the view has moved the cursor.
package releasedialog

import (
	"slices"
	"time"

	"dlock/inspect"
	"dlock/inspect/release"
	"dlock/ui/internal/draw"
	"dlock/ui/internal/holder"
	"dlock/ui/internal/text"
	"dlock/ui/internal/words"
	"dlock/ui/tui/internal/lockinfo"
	"dlock/ui/tui/internal/screen"
)

// Dialog is the release and undo dialogs of one deployment, and the release that can be
// undone. At most one of the two is open. The zero value is closed and has nothing to undo.
type Dialog struct {
	release *releaseDialog
	undo    *undoDialog
	last    lastRelease
}

// Setup is what a release dialog needs to know of the view.
type Setup struct {
	// Recorded says where a release is recorded, "" if nowhere.
	Recorded text.Safe
	// AsksHolders says that there is a holder command.
	AsksHolders bool
	// InQuietGroup says that a single lock is one of a large group that may be data, so that its name confirms its release.
	InQuietGroup bool
}

// Effect is what the caller has to do after an event. Requests are numbered, so that a late
// reply is not taken for the awaited one.
type Effect struct {
	// Read are keys to read from all nodes. The reply goes to OnRead with ID.
	Read []string
	ID   int
	// AsPoll says that the read is periodic, and must not reset idle times more often than the view does.
	AsPoll bool
	// Guard are keys to watch from before that read until the dialog closes. The result goes to OnGuard.
	Guard []string
	// Trace takes the samples of the view's trace, if it has one, until the dialog closes.
	Trace *release.OwnerTrace
	// EndGuards says that the guards so far are no longer needed.
	EndGuards bool
	// Query are the guards to query for writes after that read. The results go to OnWritten.
	Query release.Guards
	// Send are plans to execute, as a dry run if DryRun is set. Each result goes to OnResult.
	Send   []Request
	DryRun bool
	// Inquire are holds to ask the holder command about. The query goes to OnInquiry when it
	// starts, and to OnAnswers when it ends.
	Inquire []holder.Hold
	// Copy is text for the clipboard.
	Copy string
	// Refresh asks for a new snapshot.
	Refresh bool
	// Refusal is why nothing was done, for the message line.
	Refusal text.Safe
	// Forward says that the key has closed the dialog and is meant for the screen below.
	Forward bool
}

// Request is a plan to execute, and the number under which its result is expected.
type Request struct {
	ID   int
	Plan inspect.Plan
	// PossibleData is the key as it was read, if its value must be saved first. The result goes to OnSaved.
	PossibleData *inspect.Lock
	// MustCopy says that Plan must not be sent if that fails.
	MustCopy bool
}

// Open reports whether either dialog is on the screen.
func (d *Dialog) Open() bool { return d.release != nil || d.undo != nil }

// Releasing reports whether the release dialog is on the screen.
func (d *Dialog) Releasing() bool { return d.release != nil }

// TakesText reports whether letters go into the confirmation field.
func (d *Dialog) TakesText() bool { return d.release != nil && d.release.step == releaseConfirming }

// OpenRelease opens the release dialog for locks as they are on the screen. what names a
// list, such as "3 marked locks", and is "" for a single lock. tokens are the holders that
// are meant; a lock without one is meant as it is.
func (d *Dialog) OpenRelease(
	what text.Safe, locks []*inspect.Lock, tokens map[inspect.ID]string, setup Setup, now time.Time,
) Effect {
	return d.open(len(locks), setup, func() (*releaseDialog, Effect) {
		return newRelease(what, locks, tokens, now)
	})
}

// OpenReleaseByOwner is OpenRelease for the locks of one holder's name. If that holder is seen running, it
// keeps them all.
func (d *Dialog) OpenReleaseByOwner(
	what text.Safe, locks []*inspect.Lock, tokens map[inspect.ID]string, setup Setup, now time.Time,
) Effect {
	return d.open(len(locks), setup, func() (*releaseDialog, Effect) {
		return newReleaseByOwner(what, locks, tokens, now)
	})
}

func (d *Dialog) open(locks int, setup Setup, create func() (*releaseDialog, Effect)) (e Effect) {
	switch {
	case locks == 0:
		return Effect{Refusal: "no locks to release"}
	case locks > maxBulk:
		return Effect{
			Refusal: "at most " + words.Number(maxBulk) + " locks can be reviewed and released at once; mark fewer",
		}
	}
	d.release, e = create()
	d.release.setup = setup
	return e
}

// OpenReleaseByAge watches the locks for some time, and then opens the release dialog for those that have stayed
// unchanged. scope names the locks, such as "lock:orders:*". Of the conditions it needs HeldFor.
func (d *Dialog) OpenReleaseByAge(
	scope text.Safe, locks []*inspect.Lock, c release.Conditions, setup Setup, now time.Time,
) Effect {
	r, e := newReleaseByAge(scope+" held for "+text.Exact(c.HeldFor), locks, c, now)
	if r != nil {
		d.release = r
		r.setup = setup
	}
	return e
}

// OnKey takes a key press while a dialog is open. Closing the release of a list updates marks.
func (d *Dialog) OnKey(k draw.Key, marks *lockinfo.Marks) Effect {
	r := d.release
	// What follows a slash is text, so a dialog that takes letters for answers gives way.
	opensFilter := k.Name == "/" || k.Name == "f4"
	givesWay := r == nil || slices.Contains([]releaseStep{releaseChoosing, releaseRefused, releaseDone}, r.step)
	if opensFilter && givesWay {
		e := d.OnKey(draw.Key{Name: "esc", At: k.At}, marks)
		e.Forward = !d.Open()
		return e
	}
	if r == nil {
		return d.onUndoKey(k)
	}

	// A TTL may be short, so u need not wait for the dialog to be closed.
	if r.step == releaseDone && k.Name == "u" && len(r.released.results) > 0 {
		d.closeRelease(marks)
		return Effect{Forward: true}
	}
	if k.Name == "w" && r.canWatchRest() {
		d.closeRelease(marks)
		next, e := r.watchRest(k.At)
		d.release = next
		e.EndGuards = true
		return e
	}

	e := r.onKey(k)
	if r.step == releaseClosed {
		d.closeRelease(marks)
	} else if e.Inquire == nil {
		e.Inquire = r.holdsToQuery(false)
	}
	return e
}

func (d *Dialog) closeRelease(marks *lockinfo.Marks) {
	if q := d.release.holderCheck; q != nil {
		q.Stop()
	}
	d.release.updateMarks(marks)
	d.release = nil
}

// OnTick lets an open release dialog read its locks again.
func (d *Dialog) OnTick(now time.Time) Effect {
	if d.release == nil {
		return Effect{}
	}
	return d.release.onTick(now)
}

// OnGuard takes the result of Effect.Guard, before OnRead takes that of the read.
func (d *Dialog) OnGuard(g *inspect.Guard) {
	if d.release != nil {
		d.release.onGuard(g)
	}
}

// OnWritten takes what a guard of Effect.Query has seen, before OnRead takes the read.
func (d *Dialog) OnWritten(g *inspect.Guard, changes map[string]inspect.Change) {
	if d.release != nil && d.release.step == releaseWatching {
		d.release.written = append(d.release.written, guardWrites{g, changes})
	}
}

// OnRead takes the reply to Effect.Read.
func (d *Dialog) OnRead(id int, s inspect.Snapshot, err error, now time.Time) Effect {
	if d.release == nil {
		return Effect{}
	}
	if d.release.step == releaseWatching {
		return d.release.onWatchRead(id, s, err, now)
	}
	d.release.onRead(id, s, err, now)
	return Effect{Inquire: d.release.holdsToQuery(false)}
}

// OnSnapshot takes the locks of the live view, which may show a new holder between two reads.
func (d *Dialog) OnSnapshot(locks []*inspect.Lock, now time.Time) {
	if d.release != nil {
		d.release.onSnapshot(locks, now)
	}
}

// OnInquiry takes the query that was started for Effect.Inquire.
func (d *Dialog) OnInquiry(q *screen.Inquiry) {
	d.release.holderCheck = q
	d.release.impatient = false
}

// OnAnswers takes the result of a holder query, also of one that the dialog did not start.
func (d *Dialog) OnAnswers(q *screen.Inquiry) {
	if d.release != nil {
		d.release.onAnswers(q)
	}
}

// OnResult takes the result of a Request. auditErr is why it could not be recorded, if so.
func (d *Dialog) OnResult(id int, r inspect.Result, auditErr error, now time.Time) Effect {
	switch {
	case d.undo != nil:
		d.undo.items[id].finish(r, auditErr)
		return d.sendUndos()
	case d.release != nil:
		if more := d.release.onResult(id, r, auditErr, now); d.release.step == releaseSending {
			return more
		}
		d.keepForUndo(now)
	}
	return Effect{Refresh: true}
}

// Render draws the open dialog over the screen below.
func (d *Dialog) Render(sc *screen.Context, below []string) []string {
	if d.release != nil {
		return d.release.render(sc, below)
	}
	return d.undo.render(sc, below)
}
