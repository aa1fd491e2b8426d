package releasedialog

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"pgregory.net/rapid"

	"dlock/inspect"
	"dlock/ui/internal/draw"
	"dlock/ui/internal/text"
	"dlock/ui/tui/internal/tuitest"
)

// The sum of a release that did not free the lock claims nothing of nodes where
// it went another way.
func TestSumOfAReleaseThatDidNotFree(t *testing.T) {
	sc := tuitest.ContextOf(&inspect.Snapshot{}, 120, 36)
	const done, refused, silent, gone = inspect.OutReleased, inspect.OutRefused, inspect.OutNotReached, inspect.OutAlreadyGone
	for _, c := range []struct {
		sum   inspect.Outcome
		nodes []inspect.Outcome
		want  text.Safe
	}{
		{done, []inspect.Outcome{done}, "Key deleted. Another client has acquired it, or is about to."},
		{refused, []inspect.Outcome{refused}, "The release was rejected. It is not free: the key still exists."},
		{silent, []inspect.Outcome{silent}, "The server did not confirm the release. It is unknown whether it is free."},
		{refused, []inspect.Outcome{refused, refused, refused}, "The release was rejected. It is not free yet: too many nodes still have the key."},
		{refused, []inspect.Outcome{done, refused, refused}, "Deleted on only 1 of 3 nodes. It is not free yet: too many nodes still have the key."},
		{silent, []inspect.Outcome{done, silent, silent}, "Deleted on only 1 of 3 nodes. It is not free yet: too many nodes may still have the key."},
		{silent, []inspect.Outcome{gone, silent, silent}, "Too few nodes were reachable. It is not free yet: too many nodes may still have the key."},
		{silent, []inspect.Outcome{silent, silent, silent}, "No node was reachable. It is not free yet: too many nodes may still have the key."},
	} {
		d := &attempt{lock: inspect.Lock{Copies: make([]inspect.Copy, len(c.nodes))}, result: inspect.Result{Outcome: c.sum}}
		for _, o := range c.nodes {
			d.result.Nodes = append(d.result.Nodes, inspect.NodeOutcome{Outcome: o})
		}
		if got := sc.Voice().Outcome(d.release()); got != c.want {
			t.Errorf("%v: %q, want %q", c.nodes, got, c.want)
		}
	}
	unchecked := &attempt{result: inspect.Result{Outcome: done, Nodes: []inspect.NodeOutcome{{Outcome: done, Unchecked: true}}}}
	if got := sc.Voice().Outcome(unchecked.release()); got != "Key deleted. The follow-up check failed, so it is unknown whether it is free." {
		t.Errorf("%q", got)
	}
	d := &attempt{result: inspect.Result{Outcome: done, Reserved: "only b\x1b can take it", Nodes: []inspect.NodeOutcome{{Outcome: done}}}}
	if got := sc.Voice().Outcome(d.release()); got != `Key deleted. It is not free for all clients: only b\x1b can take it.` {
		t.Errorf("%q", got)
	}
	// A client that has acquired it meanwhile is not to be released next.
	d.result.Plan.Token = "old"
	d.history = inspect.Lock{State: inspect.Held, Owners: []inspect.Owner{{Token: "new", Name: "worker-9", Holds: true, Votes: []string{"n1"}}}}
	if got := sc.Voice().Outcome(d.release()); got != "Key deleted. worker-9 is the new holder; do not release it." {
		t.Errorf("%q", got)
	}
}

func TestCopiedCommandsSelectTheDatabase(t *testing.T) {
	lock := tuitest.Several(1)[0]
	lock.ID.DB = 3
	d, e := newRelease("", tuitest.Refs(lock), nil, tuitest.Now)
	d.onRead(e.ID, tuitest.Fresh(5, lock), nil, tuitest.Now)
	if got := d.commands(); !strings.HasPrefix(got, "SELECT 3\n") {
		t.Errorf("%q", got)
	}
}

// releaseRig drives the dialog's machine by hand.
type releaseRig struct {
	t   testing.TB
	d   *releaseDialog
	now time.Time
	eff Effect
}

func openRig(t testing.TB, l inspect.Lock) *releaseRig {
	d, eff := newRelease("", tuitest.Refs(l), nil, tuitest.Now)
	d.seen = true // the rig has no screen
	return &releaseRig{t: t, d: d, now: tuitest.Now, eff: eff}
}

func (r *releaseRig) wait(d time.Duration) { r.now = r.now.Add(d) }

// key presses a key after everything has been quiet for long enough.
func (r *releaseRig) key(name string) Effect {
	r.wait(quiet + time.Millisecond)
	return r.keyNow(name)
}

func (r *releaseRig) keyNow(name string) Effect {
	k := draw.Key{Name: name, At: r.now}
	if len(name) == 1 {
		k.Typed = name
	}
	r.eff = r.d.onKey(k)
	return r.eff
}

func (r *releaseRig) typeWord(s string) {
	for _, c := range s {
		r.key(string(c))
	}
}

// answer brings the answer to the read that is awaited.
func (r *releaseRig) answer(s inspect.Snapshot, err error) {
	r.d.onRead(r.d.pending, s, err, r.now)
}

func (r *releaseRig) want(step releaseStep) {
	r.t.Helper()
	if r.d.step != step {
		r.t.Fatalf("step %d instead of %d (%s)", r.d.step, step, r.d.single().why)
	}
}

// confirming is a rig that has come to the facts.
func confirming(t testing.TB) *releaseRig {
	r := openRig(t, tuitest.HeldLock())
	r.answer(tuitest.Fresh(5, tuitest.HeldLock()), nil)
	r.want(releaseConfirming)
	return r
}

func TestReleaseReadsAfreshBeforeItAsks(t *testing.T) {
	r := openRig(t, tuitest.HeldLock())
	if r.eff.Read == nil {
		t.Fatal("no fresh read was asked for")
	}
	r.want(releaseReading)
	r.typeWord("release")
	if eff := r.key("enter"); eff.Sends() {
		t.Fatal("sent before the fresh read came")
	}
	r.want(releaseReading)
}

func TestReleaseIsRefused(t *testing.T) {
	gone := tuitest.HeldLock()
	gone.State = inspect.Expired
	unreadable := tuitest.HeldLock()
	unreadable.Owners, unreadable.Type = nil, "hash"
	for i := range unreadable.Copies {
		unreadable.Copies[i].Type, unreadable.Copies[i].HasToken = "hash", false
	}
	newHold := tuitest.OtherOwner()
	newHold.Owners[0].Name = tuitest.HeldLock().Owners[0].Name
	silent := tuitest.HeldLock()
	silent.Owners, silent.State = nil, inspect.Unknown
	for i := range silent.Copies {
		silent.Copies[i].Answer = inspect.AnswerUnreachable
	}
	for name, c := range map[string]struct {
		snap inspect.Snapshot
		err  error
		says text.Safe
	}{
		"too few nodes":     {tuitest.Fresh(2, tuitest.HeldLock()), nil, "2 of 5 nodes replied"},
		"no node":           {tuitest.Fresh(0), errors.New("no node answered"), "0 of 5"},
		"could not recheck": {inspect.Snapshot{}, errors.New("dial: \x1b[2J"), `could not recheck the lock: dial: \x1b[2J`},
		"no time left": {tuitest.Fresh(3, tuitest.HeldLock()), fmt.Errorf("look: %w", context.DeadlineExceeded),
			"timed out rechecking the lock; try again"},
		"gone":               {tuitest.Fresh(5, gone), nil, "was free when checked"},
		"not listed":         {tuitest.Fresh(5), nil, "was free when checked"},
		"another owner":      {tuitest.Fresh(5, tuitest.OtherOwner()), nil, "the holder changed (reacquired by api-2:88)"},
		"same owner anew":    {tuitest.Fresh(5, newHold), nil, "(reacquired by worker-7f9c:4411)"},
		"value not read":     {tuitest.Fresh(5, unreadable), nil, "cannot release this safely: the key is a hash"},
		"only silent stores": {tuitest.Fresh(3, silent), nil, "not found on any reachable node"},
	} {
		t.Run(name, func(t *testing.T) {
			r := openRig(t, tuitest.HeldLock())
			r.answer(c.snap, c.err)
			r.want(releaseRefused)
			if !strings.Contains(string(r.d.single().why), string(c.says)) {
				t.Fatalf("it says %q, not %q", r.d.single().why, c.says)
			}
			for _, k := range []string{"tab", "r", "ctrl+d", "right"} {
				if eff := r.key(k); eff.Sends() {
					t.Fatalf("%s sends something", k)
				}
			}
			r.key("enter")
			if r.d.step != releaseClosed {
				t.Fatal("enter does not close it")
			}
		})
	}
}

// A node that hangs makes a read take longer than the time between two. Its
// answer is waited for, else none would ever count.
func TestReleaseWaitsForASlowRead(t *testing.T) {
	r := confirming(t)
	r.wait(reread)
	r.eff = r.d.onTick(r.now)
	if r.eff.Read == nil {
		t.Fatal("an open dialog does not read again")
	}
	r.wait(reread)
	if eff := r.d.onTick(r.now); eff.Read != nil {
		t.Fatal("the answer that is on its way is dropped")
	}
	r.answer(tuitest.Fresh(5, tuitest.OtherOwner()), nil)
	if r.d.single().why == "" {
		t.Fatal("the slow answer did not count")
	}
}

func TestReleaseNeedsTheWordAndEnter(t *testing.T) {
	r := confirming(t)
	r.typeWord("reindey")
	if eff := r.key("enter"); eff.Sends() || r.d.step != releaseConfirming {
		t.Fatal("enter after a wrong word is a yes, or closes the dialog")
	}
	r.key("ctrl+u")
	r.typeWord("release")
	if !r.d.armed() {
		t.Fatal("not armed by the word")
	}
	r.d.onTick(r.now)
	r.answer(tuitest.Fresh(5, tuitest.HeldLock()), nil)
	eff := r.key("enter")
	if !eff.Sends() || eff.DryRun {
		t.Fatalf("enter does not send: %+v", eff)
	}
	r.want(releaseSending)
	if r.d.single().Plan.Token != tuitest.TokenA {
		t.Fatalf("the plan is for %q", r.d.single().Plan.Token)
	}
	if eff := r.key("enter"); eff.Sends() {
		t.Fatal("a second enter sends again")
	}
	if eff := r.key("q"); eff.Sends() || r.d.note == "" {
		t.Fatal("q while it is on its way says nothing")
	}
	r.key("esc")
	r.want(releaseSending)
	r.d.onResult(eff.Send[0].ID-1, inspect.Result{Outcome: inspect.OutReleased}, nil, r.now)
	r.want(releaseSending) // that answered something else
	r.d.onResult(eff.Send[0].ID, inspect.Result{Outcome: inspect.OutReleased, Freed: true}, errors.New("disk full"), r.now)
	r.want(releaseDone)
	if r.d.single().auditErr != "disk full" {
		t.Fatalf("audit error %q", r.d.single().auditErr)
	}
	r.key("esc")
	r.want(releaseClosed)
}

func TestReleaseWordCannotBePasted(t *testing.T) {
	r := confirming(t)
	r.wait(time.Second)
	r.d.onKey(draw.Key{Typed: "release", Paste: true, At: r.now})
	if r.d.typed != "" {
		t.Fatal("a paste counts as typing")
	}
	// A terminal without bracketed paste delivers the lot at once.
	r.wait(time.Second)
	for _, c := range "release" {
		r.keyNow(string(c))
	}
	if eff := r.keyNow("enter"); eff.Sends() {
		t.Fatal("a paste with a newline in it releases")
	}
}

func TestEarlyTypingIsExplained(t *testing.T) {
	r := confirming(t)
	r.d.startQuiet(r.now)
	r.keyNow("r")
	if r.d.typed != "" || !strings.Contains(string(r.d.note), "input is disabled") {
		t.Fatalf("typed %q, with the note %q", r.d.typed, r.d.note)
	}
	r.wait(quiet)
	r.keyNow("r")
	if r.d.typed != "r" || r.d.note != "" {
		t.Fatalf("after a pause: typed %q, with the note %q", r.d.typed, r.d.note)
	}
}

func TestReleaseAcceptsFastTyping(t *testing.T) {
	r := confirming(t)
	r.wait(quiet)
	for _, c := range "release" {
		r.keyNow(string(c))
		r.wait(20 * time.Millisecond)
	}
	if !r.d.armed() {
		t.Fatalf("typed quickly after a pause, %q got through", r.d.typed)
	}
	split := tuitest.LockOf("lock:search:reindex", "hhoof", inspect.Split, 20*time.Second)
	r = openRig(t, split)
	r.answer(tuitest.Fresh(5, split), nil)
	r.wait(quiet / 2)
	r.keyNow("down") // still too early
	r.wait(quiet)
	r.keyNow("down")
	r.keyNow("up")
	r.keyNow("down")
	r.keyNow("enter")
	r.want(releaseConfirming)
	if r.d.single().token != tuitest.TokenB {
		t.Fatalf("chose %q", r.d.single().token)
	}
}

func TestReleaseCollectsNothingWhileDisarmed(t *testing.T) {
	r := confirming(t)
	r.typeWord("rele")
	r.now = r.now.Add(reread)
	r.d.onTick(r.now)
	r.answer(tuitest.Fresh(2, tuitest.HeldLock()), nil)
	r.typeWord("release")
	if r.d.typed != "" {
		t.Fatalf("%q was collected while disarmed", r.d.typed)
	}
	r.now = r.now.Add(reread)
	r.d.onTick(r.now)
	r.answer(tuitest.Fresh(5, tuitest.HeldLock()), nil)
	if r.d.armed() {
		t.Fatal("armed by what was typed while disarmed")
	}
	r.typeWord("release")
	if !r.d.armed() {
		t.Fatal("not armed again")
	}
}

func TestReleaseIgnoresKeysInFlight(t *testing.T) {
	r := confirming(t)
	for range 8 { // a key is held down: every 100 ms another
		r.wait(100 * time.Millisecond)
		r.keyNow("r")
	}
	if r.d.typed != "" {
		t.Fatalf("%q got through", r.d.typed)
	}
	r.wait(quietCap)
	r.keyNow("r")
	if r.d.typed != "r" {
		t.Fatal("keys are ignored for longer than the cap")
	}
	r2 := confirming(t)
	r2.wait(100 * time.Millisecond)
	r2.keyNow("esc")
	r2.want(releaseClosed)
}

func TestReleaseDisarms(t *testing.T) {
	split := tuitest.LockOf("lock:search:reindex", "hhoof", inspect.Split, 20*time.Second)
	gone := tuitest.HeldLock()
	gone.State = inspect.Expired
	for name, c := range map[string]struct {
		snap  inspect.Snapshot
		err   error
		final bool
	}{
		"holder changed":    {tuitest.Fresh(5, tuitest.OtherOwner()), nil, true},
		"went split":        {tuitest.Fresh(5, split), nil, true},
		"gone":              {tuitest.Fresh(5, gone), nil, true},
		"nodes lost":        {tuitest.Fresh(2, tuitest.HeldLock()), nil, false},
		"could not recheck": {inspect.Snapshot{}, tuitest.ErrBoom, false},
	} {
		t.Run(name, func(t *testing.T) {
			r := confirming(t)
			r.typeWord("release")
			r.key("tab")
			r.now = r.d.askedAt.Add(reread)
			if eff := r.d.onTick(r.now); eff.Read == nil {
				t.Fatal("an open dialog is not read again")
			}
			r.answer(c.snap, c.err)
			if r.d.armed() || r.d.single().why == "" {
				t.Fatal("still armed")
			}
			r.key("tab")
			if strings.Contains(string(r.d.note), "type the confirmation") {
				t.Error("asks for a word that cannot be typed now")
			}
			if eff := r.key("enter"); eff.Sends() {
				t.Fatal("sent though disarmed")
			}
			if !c.final {
				r = confirming(t)
				r.now = r.now.Add(reread)
				r.d.onTick(r.now)
				r.answer(c.snap, c.err)
			}
			r.now = r.now.Add(reread)
			r.d.step = releaseConfirming
			r.d.onTick(r.now)
			r.answer(tuitest.Fresh(5, tuitest.HeldLock()), nil)
			r.typeWord("release")
			if got := r.d.armed(); got == c.final {
				t.Fatalf("armed again: %v", got)
			}
		})
	}
}

func TestTheCursorStaysOnItsOwnerWhenOwnersChangePlaces(t *testing.T) {
	split := tuitest.LockOf("lock:search:reindex", "hhoof", inspect.Split, 20*time.Second)
	r := openRig(t, split)
	r.answer(tuitest.Fresh(5, split), nil)
	r.key("down")
	r.wait(reread)
	r.d.onTick(r.now)
	split.Owners = []inspect.Owner{split.Owners[1], split.Owners[0]}
	r.answer(tuitest.Fresh(5, split), nil)
	r.key("enter")
	r.want(releaseConfirming)
	if r.d.single().token != tuitest.TokenB {
		t.Fatalf("chose %q", r.d.single().token)
	}
}

func TestReleaseOfOneOfSeveralOwners(t *testing.T) {
	split := tuitest.LockOf("lock:search:reindex", "hhoof", inspect.Split, 20*time.Second)
	r := openRig(t, split)
	r.answer(tuitest.Fresh(5, split), nil)
	r.want(releaseChoosing)
	r.key("down")
	r.key("enter")
	r.want(releaseConfirming)
	if r.d.single().token != tuitest.TokenB {
		t.Fatalf("chose %q", r.d.single().token)
	}
	r.typeWord("release")
	r.now = r.now.Add(reread)
	r.d.onTick(r.now)
	r.answer(tuitest.Fresh(5, split), nil)
	if !r.d.armed() {
		t.Fatalf("disarmed though nothing changed: %s", r.d.single().why)
	}
	r.now = r.now.Add(reread)
	r.d.onTick(r.now)
	r.answer(tuitest.Fresh(5, tuitest.HeldLock()), nil) // the other owner has won
	if r.d.armed() || r.d.single().stage != stageOvertaken {
		t.Fatal("still armed though the chosen token is gone")
	}
}

// With a node unreachable, several tokens may be reported while it could give one of
// them the quorum: which one is meant is asked as for a split.
func TestReleaseAsksWhichTokenWhileAnyCouldHoldIt(t *testing.T) {
	l := tuitest.LockOf("lock:search:reindex", "hhoou", inspect.Unknown, 20*time.Second)
	r := openRig(t, l)
	if r.d.single().token != "" {
		t.Fatal("one of several tokens is taken for the holder's")
	}
	r.answer(tuitest.Fresh(4, l), nil)
	r.want(releaseChoosing)
	r.key("down")
	r.key("enter")
	r.want(releaseConfirming)
	if r.d.single().token != tuitest.TokenB {
		t.Fatalf("chose %q", r.d.single().token)
	}
}

func TestReleaseDryRunSendsNothing(t *testing.T) {
	r := confirming(t)
	eff := r.key("ctrl+d")
	if !eff.Sends() || !eff.DryRun {
		t.Fatalf("%+v", eff)
	}
	r.d.onResult(r.d.single().pending, inspect.Result{Outcome: inspect.OutNotSent, DryRun: true}, nil, r.now)
	r.want(releaseDryRun)
	r.key("a")
	r.want(releaseDryRun)
	r.key("esc")
	r.want(releaseConfirming)
	if r.d.typed != "" {
		t.Fatal("a letter from the dry run was typed")
	}
}

func TestReleaseWithOldFactsReadsFirst(t *testing.T) {
	r := confirming(t)
	r.typeWord("release")
	r.key("tab")
	r.wait(time.Hour) // the program was suspended
	eff := r.keyNow("enter")
	if eff.Sends() || eff.Read == nil {
		t.Fatalf("%+v", eff)
	}
	r.answer(tuitest.Fresh(5, tuitest.HeldLock()), nil)
	if eff := r.key("enter"); !eff.Sends() {
		t.Fatal("it does not send after the fresh read")
	}
}

func TestReleaseIgnoresLateAnswers(t *testing.T) {
	r := openRig(t, tuitest.HeldLock())
	old := r.d.pending
	r.answer(tuitest.Fresh(5, tuitest.HeldLock()), nil)
	r.now = r.now.Add(reread)
	r.d.onTick(r.now)
	r.d.onRead(old, tuitest.Fresh(5, tuitest.OtherOwner()), nil, r.now)
	if r.d.single().why != "" {
		t.Fatal("an answer to an old question counts")
	}
}

// Whatever happens in whatever order, something is sent only with the word
// typed, facts that are fresh and the token that was
// seen (or chosen).
func TestReleaseNeverSendsUnarmed(t *testing.T) {
	split := tuitest.LockOf("lock:search:reindex", "hhoof", inspect.Split, 20*time.Second)
	reads := []inspect.Snapshot{
		tuitest.Fresh(5, tuitest.HeldLock()), tuitest.Fresh(3, tuitest.HeldLock()), tuitest.Fresh(2, tuitest.HeldLock()),
		tuitest.Fresh(5, tuitest.OtherOwner()), tuitest.Fresh(5, split), tuitest.Fresh(5),
	}
	keys := []string{"r", "e", "l", "a", "s", "x", "enter", "tab", "esc", "backspace", "ctrl+u", "ctrl+d", "ctrl+y", "down", "q", "pgdown"}
	rapid.Check(t, func(rt *rapid.T) {
		start := rapid.SampledFrom([]inspect.Lock{tuitest.HeldLock(), split}).Draw(rt, "start")
		r := openRig(t, start)
		var lastGood inspect.Snapshot
		for range rapid.IntRange(0, 60).Draw(rt, "n") {
			r.wait(time.Duration(rapid.IntRange(0, 3000).Draw(rt, "ms")) * time.Millisecond)
			before := r.d.Clone()
			var eff Effect
			switch rapid.IntRange(0, 6).Draw(rt, "what") {
			case 0:
				eff = r.d.onTick(r.now)
			case 1:
				lastGood = rapid.SampledFrom(reads).Draw(rt, "read")
				r.d.onRead(r.d.pending, lastGood, nil, r.now)
			case 2:
				r.d.onRead(r.d.pending, inspect.Snapshot{}, tuitest.ErrBoom, r.now)
			case 3:
				r.d.onResult(r.d.single().pending, inspect.Result{Outcome: inspect.OutReleased}, nil, r.now)
			case 4: // the whole word at human speed
				for _, c := range "release" {
					r.key(string(c))
				}
				before, eff = r.d.Clone(), Effect{}
			default:
				eff = r.keyNow(rapid.SampledFrom(keys).Draw(rt, "key"))
			}
			if !eff.Sends() || eff.DryRun {
				continue
			}
			switch {
			case !before.armed(), before.single().why != "":
				rt.Fatalf("sent while not armed: %+v", before)
			case r.now.Sub(before.readAt) > freshness:
				rt.Fatalf("sent on facts that are %v old", r.now.Sub(before.readAt))
			case r.d.single().Plan.Token != r.d.single().token:
				rt.Fatalf("the plan is for another token")
			case !before.single().chosen && start.State == inspect.Held && r.d.single().token != tuitest.TokenA:
				rt.Fatalf("sent for a token nobody saw")
			}
		}
	})
}

func TestReleaseDoesNotArmBeforeItIsDrawn(t *testing.T) {
	d, e := newRelease("", tuitest.Refs(tuitest.HeldLock()), nil, tuitest.Now)
	d.onRead(e.ID, tuitest.Fresh(5, tuitest.HeldLock()), nil, tuitest.Now)
	arm(d, tuitest.Now)
	if d.armed() {
		t.Fatal("armed by facts that nobody has seen")
	}
}

// A lock of several keys has several steps for a node, which is one node still.
func TestReleaseCountsEachNodeOnce(t *testing.T) {
	r := confirming(t)
	plan := &r.d.single().Plan
	plan.Steps = append(plan.Steps, plan.Steps...)
	sc := drawnOn(120, 36)
	rows, _ := r.d.list(sc, 100)
	tuitest.LineWith(t, rows, "5/5 nodes")
}

func TestReleaseOfBothOwnersOfASplit(t *testing.T) {
	split := tuitest.LockOf("lock:search:reindex", "hhoof", inspect.Split, time.Minute)
	r := openRig(t, split)
	r.answer(tuitest.Fresh(5, split), nil)
	for _, k := range []string{"down", "down", "enter"} {
		r.key(k)
	}
	r.typeWord("release")
	r.key("tab")
	sent := r.key("enter").Send
	if len(sent) != 2 || sent[0].Plan.Token != tuitest.TokenA || sent[1].Plan.Token != tuitest.TokenB || sent[0].Plan.NoUndo == "" {
		t.Fatalf("%+v", sent)
	}
}

func (e Effect) Sends() bool { return len(e.Send) > 0 }

// Clone is a dialog to which other things can happen.
func (d *releaseDialog) Clone() releaseDialog {
	c := *d
	c.items = slices.Clone(d.items)
	return c
}
