package releasedialog

import (
	"slices"
	"strings"
	"testing"
	"time"

	"pgregory.net/rapid"

	"dlock/inspect"
	"dlock/inspect/judge"
	"dlock/ui/internal/draw"
	"dlock/ui/tui/internal/screen"
	"dlock/ui/tui/internal/tuitest"
)

// listing is a dialog of n locks that shows what would be done.
func listing(t testing.TB, n int) (*releaseDialog, time.Time) {
	d, e := newRelease("marked locks", tuitest.Refs(tuitest.Several(n)...), nil, tuitest.Now)
	if e.Read == nil {
		t.Fatal("it does not read afresh")
	}
	d.onRead(e.ID, tuitest.Fresh(5, tuitest.Several(n)...), nil, tuitest.Now)
	if d.step != releaseConfirming {
		t.Fatalf("step %d", d.step)
	}
	d.seen = true
	return d, tuitest.Now
}

// arm types the word at human speed.
func arm(d *releaseDialog, now time.Time) time.Time {
	now = now.Add(quietCap)
	for _, c := range d.word {
		now = now.Add(50 * time.Millisecond)
		d.onKey(draw.Key{Name: string(c), Typed: string(c), At: now})
	}
	return now.Add(settle)
}

func TestBulkListsEverythingBeforeItSends(t *testing.T) {
	locks := tuitest.Several(4)
	split := tuitest.LockOf("lock:batch:90", "hhoof", inspect.Split, time.Minute)
	gone := tuitest.LockOf("lock:batch:91", "fffff", inspect.Expired, 0)
	d, e := newRelease("6 marked locks", tuitest.Refs(append(slices.Clone(locks), split, gone)...), nil, tuitest.Now)
	if got := d.keys(); len(got) != 6 || got[4] != "lock:batch:90" {
		t.Fatalf("reads %q", got)
	}
	d.onRead(e.ID, tuitest.Fresh(5, locks[0], tuitest.Taken(locks[1]), locks[2], locks[3], split), nil, tuitest.Now)
	if d.count() != 3 || d.word != "release 3" {
		t.Fatalf("%d would be released, the word is %q", d.count(), d.word)
	}
	sc := drawnOn(120, 36)
	all := strings.Join(d.lines(sc, 100, 40), "\n")
	for _, want := range []string{"lock:batch:00", "holder changed", "multiple holders", "the lock was free", "token a91f, ", "release 3"} {
		if !strings.Contains(all, want) {
			t.Errorf("%q is not listed:\n%s", want, all)
		}
	}
}

// drawnOn is a screen without colours.
func drawnOn(w, h int) *screen.Context {
	return tuitest.ContextOf(new(tuitest.Incident()), w, h)
}

func TestAListWithARunningHolderMustBeReadToItsEnd(t *testing.T) {
	d, now := listing(t, 60)
	last := &d.items[59].history
	last.Renewals = 2
	last.LastRenewal = now
	last.RenewalPeriod = time.Minute
	sc := drawnOn(80, 24)
	d.lines(sc, 76, 18)
	if d.seen {
		t.Fatal("the last row need not be read")
	}
	now = now.Add(quietCap)
	for _, c := range d.word {
		d.onKey(draw.Key{Name: string(c), Typed: string(c), At: now})
	}
	if d.typed != "" || d.armed() {
		t.Fatal("it can be armed before the list has been seen")
	}
	d.onKey(draw.Key{Name: "end", At: now})
	d.lines(sc, 76, 18)
	now = arm(d, now)
	if !d.armed() {
		t.Fatalf("not armed: %q", d.typed)
	}
	if e := d.onKey(draw.Key{Name: "enter", At: now}); len(e.Send) != minInFlight {
		t.Fatalf("%d are sent at once", len(e.Send))
	}
}

func TestBulkOfNoneSaysSo(t *testing.T) {
	d, now := listing(t, 2)
	e := d.onTick(now.Add(reread))
	d.onRead(e.ID, tuitest.Fresh(5), nil, now)
	sc := &screen.Context{Styles: tuitest.PlainStyles(), Now: now, Snap: &inspect.Snapshot{}}
	shown := strings.Join(d.lines(sc, 80, 20), "\n")
	if !strings.Contains(shown, "None of these can be released; nothing will be sent.") || strings.Contains(shown, "deletes the keys") {
		t.Fatalf("with nothing to release it shows:\n%s", shown)
	}
}

func TestBulkFollowsEveryOwner(t *testing.T) {
	d, now := listing(t, 3)
	now = arm(d, now)
	if !d.armed() {
		t.Fatal("not armed")
	}
	e := d.onTick(now.Add(reread))
	if e.Read == nil {
		t.Fatal("an open dialog does not look again")
	}
	locks := tuitest.Several(3)
	d.onRead(e.ID, tuitest.Fresh(5, locks[0], tuitest.Taken(locks[1]), locks[2]), nil, now)
	if d.armed() || d.typed != "" || d.count() != 2 || d.word != "release 2" {
		t.Fatalf("after one owner changed: armed %v, typed %q, the word is %q", d.armed(), d.typed, d.word)
	}
	// Also if it changes back it is another hold.
	e = d.onTick(now.Add(2 * reread))
	d.onRead(e.ID, tuitest.Fresh(5, locks...), nil, now)
	if d.count() != 2 {
		t.Fatal("a lock that had another owner meanwhile is taken for the same")
	}
}

func TestBulkIsStoppedAndGoesOn(t *testing.T) {
	d, now := listing(t, 10)
	now = arm(d, now)
	e := d.onKey(draw.Key{Name: "enter", At: now})
	sent := len(e.Send)
	d.onKey(draw.Key{Name: "esc", At: now})
	for _, s := range e.Send {
		if more := d.onResult(s.ID, inspect.Result{Outcome: inspect.OutReleased}, nil, now); len(more.Send) != 0 {
			t.Fatal("it goes on after it was stopped")
		}
	}
	if d.step != releaseDone {
		t.Fatalf("step %d", d.step)
	}
	settled := 0
	for _, it := range d.items {
		if it.settled() {
			settled++
		}
	}
	if settled != sent || !strings.Contains(string(d.summary()), "6 not released") {
		t.Fatalf("%d of %d settled: %s", settled, sent, d.summary())
	}
}

// However keys, reads and answers come, what is sent was listed, is what was
// marked, and is sent once.
func TestBulkNeverSendsWhatWasNotListed(t *testing.T) {
	locks := tuitest.Several(6)
	keys := []string{"r", "e", "l", " ", "6", "enter", "tab", "esc", "backspace", "ctrl+u", "ctrl+y", "down", "end", "q", "pgdown"}
	rapid.Check(t, func(rt *rapid.T) {
		d, e := newRelease("marked locks", tuitest.Refs(locks...), nil, tuitest.Now)
		sc := drawnOn(120, 36)
		now := tuitest.Now
		sent := map[string]int{}
		var inFlight []Request
		check := func(before releaseDialog, e Effect) {
			for _, s := range e.Send {
				sent[s.Plan.ID.Key]++
				inFlight = append(inFlight, s)
				switch {
				case before.step == releaseConfirming && (!before.seen || before.typed != before.word):
					rt.Fatal("sent without the word")
				case before.step == releaseConfirming && now.Sub(before.readAt) > freshness:
					rt.Fatal("sent on old facts")
				case before.step != releaseConfirming && before.step != releaseSending:
					rt.Fatalf("sent in step %d", before.step)
				case s.Plan.Token != tuitest.TokenA:
					rt.Fatal("sent for a token nobody marked")
				case sent[s.Plan.ID.Key] > 1:
					rt.Fatal("sent twice")
				}
			}
			if len(inFlight) > maxInFlight {
				rt.Fatalf("%d on their way at once", len(inFlight))
			}
		}
		for range rapid.IntRange(0, 50).Draw(rt, "n") {
			now = now.Add(time.Duration(rapid.IntRange(0, 3000).Draw(rt, "ms")) * time.Millisecond)
			before := *d
			switch rapid.IntRange(0, 6).Draw(rt, "what") {
			case 0:
				e = d.onTick(now)
			case 1:
				s := tuitest.Fresh(rapid.IntRange(1, 5).Draw(rt, "up"))
				for _, l := range locks {
					switch rapid.IntRange(0, 5).Draw(rt, "lock") {
					case 0:
						s.Locks = append(s.Locks, tuitest.Refs(tuitest.Taken(l))...)
					case 1:
					default:
						s.Locks = append(s.Locks, &l)
					}
				}
				d.onRead(d.pending, s, nil, now)
				e = Effect{}
			case 2:
				d.lines(sc, 100, rapid.IntRange(8, 40).Draw(rt, "room"))
				e = Effect{}
			case 3:
				if len(inFlight) > 0 {
					s := inFlight[0]
					inFlight = inFlight[1:]
					e = d.onResult(s.ID, inspect.Result{Outcome: inspect.OutReleased}, nil, now)
				}
			case 4:
				now = arm(d, now)
				continue
			default:
				name := rapid.SampledFrom(keys).Draw(rt, "key")
				k := draw.Key{Name: name, At: now}
				if len(name) == 1 {
					k.Typed = name
				}
				e = d.onKey(k)
			}
			check(before, e)
			if d.step == releaseDone && len(inFlight) > 0 {
				rt.Fatal("done while some are on their way")
			}
		}
	})
}

func TestBulkSparesWhatMayBeData(t *testing.T) {
	doubted := func(n int) []inspect.Lock {
		locks := tuitest.Several(4)
		locks[n].Flags = []inspect.Flag{inspect.Perhaps}
		return locks
	}
	// The screen doubts one key, the first read another, a later read a third.
	d, e := newRelease("4 locks", tuitest.Refs(doubted(0)...), nil, tuitest.Now)
	d.onRead(e.ID, tuitest.Fresh(5, doubted(1)...), nil, tuitest.Now)
	now := tuitest.Now.Add(reread)
	d.onRead(d.onTick(now).ID, tuitest.Fresh(5, doubted(2)...), nil, now)
	if shown := strings.Join(d.lines(drawnOn(120, 36), 100, 40), "\n"); strings.Count(shown, "it may be data") != 3 {
		t.Errorf("it shows:\n%s", shown)
	}
	if e := d.press(arm(d, now)); len(e.Send) != 1 || e.Send[0].Plan.ID.Key != "lock:batch:03" {
		t.Errorf("sent: %+v", e.Send)
	}

	alone := doubted(0)[0]
	d, e = newRelease("", tuitest.Refs(alone), nil, tuitest.Now)
	d.onRead(e.ID, tuitest.Fresh(5, alone), nil, tuitest.Now)
	if d.count() != 1 || d.word != alone.ID.Key {
		t.Errorf("alone: %d would be released, by the word %q", d.count(), d.word)
	}
}

func TestAListThatWasStoppedGoesOnUnderItsGuard(t *testing.T) {
	two, now := tuitest.Several(2), time.Now()
	locks := []*inspect.Lock{&two[0], &two[1]}
	read := inspect.Snapshot{Locks: locks}
	d, e := newRelease("2 marked locks", locks, nil, now)
	d.seen = true
	d.onGuard(&inspect.Guard{})
	d.onRead(e.ID, read, nil, now)
	now = arm(d, now)
	for i, r := range d.press(now).Send {
		stopped := stoppedBy(r.Plan, []inspect.Change{inspect.ChangeInBatch, inspect.ChangeHeldBack}[i], now)
		more := d.onResult(r.ID, stopped, nil, now)
		if more.Send != nil {
			t.Fatal("a release was sent without another confirmation")
		}
	}
	d.onRead(d.read(now).ID, read, nil, now)
	sent := d.press(arm(d, now)).Send
	if len(sent) != 2 || sent[0].Plan.Guard != nil || sent[1].Plan.Guard == nil || !sent[0].Plan.ComparesHold() {
		t.Fatalf("the second confirmation sends %d plans, or compares too little", len(sent))
	}
	_, round := sent[1].Plan.Guard.Round()
	if round != 1 || !sent[1].Plan.Guard.IsList() {
		t.Errorf("the guard is in round %d", round)
	}
}

func TestAChangedLockOfAListHasItsOwnConfirmation(t *testing.T) {
	two, now := tuitest.Several(2), time.Now()
	locks := []*inspect.Lock{&two[0], &two[1]}
	read := inspect.Snapshot{Locks: locks}
	d, e := newRelease("2 marked locks", locks, nil, now)
	d.seen = true
	d.onGuard(&inspect.Guard{})
	d.onRead(e.ID, read, nil, now)
	now = arm(d, now)
	for i, r := range d.press(now).Send {
		stopped := stoppedBy(r.Plan, []inspect.Change{inspect.ChangeWritten, inspect.ChangeHeldBack}[i], now)
		d.onResult(r.ID, stopped, nil, now)
	}
	for _, want := range []*inspect.Lock{locks[1], locks[0]} {
		d.onRead(d.read(now).ID, read, nil, now)
		now = arm(d, now)
		sent := d.press(now).Send
		if len(sent) != 1 || sent[0].Plan.ID != want.ID {
			t.Fatalf("%d plans are sent, want one for %s", len(sent), want.ID.Key)
		}
		d.onResult(sent[0].ID, inspect.Result{Outcome: inspect.OutReleased}, nil, now)
	}
}

// renewedLater is a lock as a later read shows it after its holder has extended the TTL.
func renewedLater(l inspect.Lock, by time.Duration) inspect.Lock {
	l.Expiry.At, l.Owners, l.Copies = l.Expiry.At.Add(by), slices.Clone(l.Owners), slices.Clone(l.Copies)
	l.Owners[0].Expiry = l.Expiry
	for i := range l.Copies {
		l.Copies[i].Expiry, l.Copies[i].SampledAt = l.Expiry, tuitest.Now.Add(reread)
	}
	return l
}

// withOneRenewed is a guarded list of n locks, whose first was renewed while the user was reading it.
func withOneRenewed(t *testing.T, n int) (d *releaseDialog, locks []inspect.Lock, now time.Time) {
	t.Helper()
	locks, now = tuitest.Several(n), tuitest.Now
	guard := &inspect.Guard{States: make(map[judge.NodeKey]judge.WatchState)}
	for _, l := range locks {
		for _, c := range l.Copies {
			guard.States[judge.NodeKey{Node: c.Node, Key: l.ID.Key}] = judge.Watching
		}
	}
	d, e := newRelease("marked locks", tuitest.Refs(locks...), nil, now)
	d.seen = true
	d.onGuard(guard)
	d.onRead(e.ID, tuitest.Fresh(5, locks...), nil, now)
	now = arm(d, now)
	locks[0] = renewedLater(locks[0], time.Minute)
	d.onRead(d.read(now).ID, tuitest.Fresh(5, locks...), nil, now)
	if d.typed != "" {
		t.Fatal("the confirmation has outlasted the renewal")
	}
	return d, locks, now
}

func TestALockThatIsRenewedInTheDialogIsConfirmedAfterTheOthers(t *testing.T) {
	d, locks, now := withOneRenewed(t, 3)
	renewed := locks[0].ID.Key
	shows := func(phrases ...string) {
		t.Helper()
		shown := strings.Join(strings.Fields(strings.Join(d.lines(drawnOn(80, 24), 76, 40), " ")), " ")
		for _, phrase := range phrases {
			if !strings.Contains(shown, phrase) {
				t.Errorf("%q is missing in: %s", phrase, shown)
			}
		}
	}
	shows("HOLDER", "not in this release. The lock was renewed", "asked about 1 more lock afterwards", `"release 2"`)
	if strings.Contains(d.commands(), renewed) {
		t.Error("the copied commands release the renewed lock")
	}
	now = arm(d, now)
	sent := d.press(now).Send
	if len(sent) != 2 {
		t.Fatalf("%d plans are sent, want 2", len(sent))
	}
	for _, r := range sent {
		if r.Plan.ID.Key == renewed || !r.Plan.Watches(r.Plan.Steps[0]) {
			t.Errorf("%s is sent although it was renewed, or without its guard", r.Plan.ID.Key)
		}
		if r.Plan.Guard.States[judge.NodeKey{Node: "n1", Key: renewed}] == judge.Watching {
			t.Errorf("the renewal would stop the release of %s", r.Plan.ID.Key)
		}
		more := d.onResult(r.ID, inspect.Result{Outcome: inspect.OutReleased}, nil, now)
		if more.Send != nil {
			t.Fatal("the renewed lock is sent without its own confirmation")
		}
	}
	shows("1 lock that may be in use", `"release 1"`, "to release anyway")
	sent = d.press(arm(d, now)).Send
	if len(sent) != 1 || sent[0].Plan.ID.Key != renewed {
		t.Errorf("the second confirmation sends %d plans, want one for %s", len(sent), renewed)
	}
}

func TestAConfirmationDoesNotPassToARenewedLock(t *testing.T) {
	d, locks, now := withOneRenewed(t, 2)
	now = arm(d, now)
	d.onRead(d.read(now).ID, tuitest.Fresh(5, locks[0]), nil, now) // the other is free now, and the word is again "release 1"
	if d.count() != 1 || d.armed() {
		t.Errorf("%d locks are asked about, and enter releases: %v", d.count(), d.armed())
	}
}
