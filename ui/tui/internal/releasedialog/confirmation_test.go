package releasedialog

import (
	"slices"
	"strings"
	"testing"
	"time"

	"dlock/inspect"
	"dlock/inspect/judge"
	"dlock/ui/internal/draw"
	"dlock/ui/internal/holder"
	"dlock/ui/tui/internal/lockinfo"
	"dlock/ui/tui/internal/screen"
	"dlock/ui/tui/internal/tuitest"
)

// stoppedBy is the result of a plan that a change has stopped.
func stoppedBy(p inspect.Plan, c inspect.Change, now time.Time) inspect.Result {
	e, _ := judge.NewExecution(p, 3, false, false, now)
	for step := range p.Steps {
		e.Changed(step, c)
	}
	e.Finish(nil, now)
	return e.Result
}

// releaseAll answers the requests, and those that follow from them, with success.
func releaseAll(d *releaseDialog, sent []Request, now time.Time) {
	for _, r := range sent {
		releaseAll(d, d.onResult(r.ID, inspect.Result{Outcome: inspect.OutReleased}, nil, now).Send, now)
	}
}

// firstScreen is the text that the dialog shows at 80x24.
func firstScreen(d *releaseDialog) string {
	return strings.Join(strings.Fields(strings.Join(d.lines(drawnOn(80, 24), 76, 18), " ")), " ")
}

func TestARetryLeavesOutTheLocksThatHaveChanged(t *testing.T) {
	escape := func(d *releaseDialog, now time.Time) { d.onKey(draw.Key{Name: "esc", At: now}) }
	for name, c := range map[string]struct {
		// run returns a dialog of ten locks, whose first has changed.
		run     func(t *testing.T) *releaseDialog
		marked  int
		summary string
	}{
		"cancelled after a renewal": {func(t *testing.T) *releaseDialog {
			d, _, _ := withOneRenewed(t, 10)
			return d
		}, 9, ""},
		"kept at the second question": {func(t *testing.T) *releaseDialog {
			d, _, now := withOneRenewed(t, 10)
			releaseAll(d, d.press(arm(d, now)).Send, now)
			return d
		}, 0, ""},
		"stopped after a renewal": {func(t *testing.T) *releaseDialog {
			d, _, now := withOneRenewed(t, 10)
			now = arm(d, now)
			sent := d.press(now).Send
			escape(d, now)
			releaseAll(d, sent, now)
			return d
		}, 5, "4 released, 1 skipped, 5 not released. They stay marked"},
		"stopped before the write was reported": {func(t *testing.T) *releaseDialog {
			d, now := listing(t, 10)
			now = arm(d, now)
			sent := d.press(now).Send
			escape(d, now)
			d.onResult(sent[0].ID, stoppedBy(sent[0].Plan, inspect.ChangeWritten, now), nil, now)
			for _, r := range sent[1:] {
				d.onResult(r.ID, stoppedBy(r.Plan, inspect.ChangeHeldBack, now), nil, now)
			}
			return d
		}, 9, "0 released, 1 skipped, 9 not released. They stay marked"},
		"free for a moment": {func(t *testing.T) *releaseDialog {
			d, now := listing(t, 10)
			d.onRead(d.read(now).ID, tuitest.Fresh(5, tuitest.Several(10)[1:]...), nil, now)
			releaseAll(d, d.press(arm(d, now)).Send, now)
			return d
		}, 0, "9 released, 1 skipped."},
	} {
		t.Run(name, func(t *testing.T) {
			d := c.run(t)
			var marks lockinfo.Marks
			for _, it := range d.items {
				marks.Set(it.id, it.token)
			}
			shown := firstScreen(d)
			if !strings.Contains(shown, c.summary) || d.step == releaseDone && strings.Contains(shown, "token a91f") {
				t.Errorf("want %q and no plan as a result in: %s", c.summary, shown)
			}
			d.updateMarks(&marks)
			if marks.Has(d.items[0].id) || marks.Len() != c.marked {
				t.Errorf("want %d marks, and none on the lock that has changed: %v", c.marked, marks.Tokens)
			}
		})
	}
}

func TestTheLastQuestionOfALongListShowsItsLock(t *testing.T) {
	d, now := listing(t, 40)
	locks := tuitest.Several(40)
	locks[30] = renewedLater(locks[30], time.Minute)
	d.onRead(d.read(now).ID, tuitest.Fresh(5, locks...), nil, now)
	releaseAll(d, d.press(arm(d, now)).Send, now)
	shown := firstScreen(d)
	if !strings.Contains(shown, `"release 1"`) || !strings.Contains(shown, locks[30].ID.Key) {
		t.Errorf("it shows: %s", shown)
	}

	d.onRead(d.read(now).ID, tuitest.Fresh(5), nil, now)
	shown = firstScreen(d)
	if !strings.Contains(shown, "39 released, 1 skipped.") {
		t.Errorf("with no lock left to ask about, it shows: %s", shown)
	}
}

func TestALockThatIsRenewedAfterItWasHeldBackIsPostponed(t *testing.T) {
	for _, change := range []inspect.Change{inspect.ChangeHeldBack, inspect.ChangeInBatch} {
		locks, now := tuitest.Several(2), tuitest.Now
		d, e := newRelease("2 marked locks", tuitest.Refs(locks...), nil, now)
		d.seen = true
		d.onGuard(&inspect.Guard{})
		d.onRead(e.ID, tuitest.Fresh(5, locks...), nil, now)
		now = arm(d, now)
		for _, r := range d.press(now).Send {
			d.onResult(r.ID, stoppedBy(r.Plan, change, now), nil, now)
		}
		d.onRead(d.read(now).ID, tuitest.Fresh(5, renewedLater(locks[0], time.Minute), locks[1]), nil, now)
		sent := d.press(arm(d, now)).Send
		if len(sent) != 1 || sent[0].Plan.ID != locks[1].ID || !sent[0].Plan.ComparesHold() {
			t.Errorf("after change %d, %d plans are sent; want one that compares the hold of the other lock", change, len(sent))
		}
	}
}

func TestReadsGoOnAfterOneWasOvertakenByTheConfirmation(t *testing.T) {
	d, locks, now := withOneRenewed(t, 3)
	now = arm(d, now)
	read := d.read(now)
	sent := d.press(now).Send
	d.onRead(read.ID, tuitest.Fresh(5, locks...), nil, now)
	releaseAll(d, sent, now)
	if d.step != releaseConfirming || d.onTick(now.Add(reread)).Read == nil {
		t.Error("the second question does not read its lock again")
	}
}

func TestALiveHolderIsReportedInTheQuestionAboutItsLock(t *testing.T) {
	d, _, now := withOneRenewed(t, 3)
	d.holderCheck = &screen.Inquiry{Answers: map[screen.HoldID]holder.Answer{screen.HoldIDOf(d.items[0].hold()): {State: holder.Alive}}}
	for _, want := range [][]bool{{false, false}, {true, true}} {
		shown := firstScreen(d)
		got := []bool{strings.Contains(shown, "ALIVE and would lose"), strings.Contains(shown, "that may be in use")}
		if !slices.Equal(got, want) {
			t.Errorf("the warnings of a live holder and of a change are %v, want %v: %s", got, want, shown)
		}
		releaseAll(d, d.press(arm(d, now)).Send, now)
	}
}
