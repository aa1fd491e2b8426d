package release

import (
	"errors"
	"slices"
	"testing"
	"time"

	"dlock/inspect"
	"dlock/inspect/dialect"
	"dlock/inspect/evidence"
	"dlock/inspect/judge"
)

func TestAListWithoutAGuardAsksSeparatelyAboutHoldsThatNothingIdentifies(t *testing.T) {
	guard, expires := guardOf(judge.WatchRejected, "a", "b", "c"), start.Add(time.Hour)
	for _, isList := range []bool{true, false} {
		var holds []*Hold
		for _, s := range []stored{{key: "a", token: constant}, {key: "b", token: unique}, {key: "c", token: constant, expires: expires}} {
			holds = append(holds, shownHold(t, Conditions{List: isList}, guard, s))
		}
		asked, postponed := Next(holds, func(h *Hold) *Hold { return h })
		if slices.Contains(postponed, holds[0]) != isList || len(asked)+len(postponed) != 3 || len(postponed) > 1 {
			t.Errorf("list %v: %d are asked about, and %d later", isList, len(asked), len(postponed))
		}
	}
}

func TestTheHoldersOfOneLockGetOneQuestion(t *testing.T) {
	s := stored{key: "a", token: constant}
	holds := []*Hold{shownHold(t, Conditions{}, nil, s), shownHold(t, Conditions{}, nil, s)}
	holds[0].Reopen(stoppedBy(holds[0].Plan, inspect.ChangeWritten), true)
	asked, _ := Next(holds, func(h *Hold) *Hold { return h })
	if len(asked) != 2 {
		t.Errorf("%d are asked about", len(asked))
	}
}

func TestWhichStoppedHoldsMayBeInUse(t *testing.T) {
	for _, c := range []struct {
		token  string
		change inspect.Change
		want   bool
	}{
		{unique, inspect.ChangeRenewed, true}, {unique, inspect.ChangeReacquired, false},
		{unique, inspect.ChangeInBatch, false}, {constant, inspect.ChangeInBatch, true}, {constant, inspect.ChangeHeldBack, false},
	} {
		h := shownHold(t, Conditions{}, nil, stored{key: "a", token: c.token})
		if StoppedInUse(stoppedBy(h.Plan, c.change)) != c.want {
			t.Errorf("%+v", c)
		}
	}
}

func TestARenewalIsNamedOnce(t *testing.T) {
	later := start.Add(time.Minute)
	for name, take := range map[string]func(*Hold, *inspect.Lock) error{
		"read": func(h *Hold, l *inspect.Lock) error { return h.Read(l, constant) },
		"poll": func(h *Hold, l *inspect.Lock) error { return h.Polled(l, true) },
	} {
		for before, want := range map[inspect.Change]inspect.Change{
			inspect.ChangeNone: inspect.ChangeRenewed, inspect.ChangeHeldBack: inspect.ChangeRenewed, inspect.ChangeWritten: inspect.ChangeWritten,
		} {
			s := stored{key: "a", token: constant, expires: start.Add(time.Hour)}
			h := shownHold(t, Conditions{}, guardOf(judge.Watching, "a"), s)
			if before != inspect.ChangeNone {
				h.Reopen(stoppedBy(h.Plan, before), true)
			}
			s.expires = later.Add(time.Hour)
			err := take(h, s.read(later))
			if err != nil || h.Change != want || !h.Plan.ValueOnly {
				t.Errorf("%s after change %d: change %d, %v", name, before, h.Change, err)
			}
		}
	}
}

func TestAPollLeavesTheRenewalOfAUniqueTokenToTheNextRead(t *testing.T) {
	s := stored{key: "a", token: unique, expires: start.Add(time.Hour)}
	h := shownHold(t, Conditions{}, nil, s)
	s.expires = s.expires.Add(time.Minute)
	err := h.Polled(s.read(start.Add(time.Minute)), true)
	if err != nil || h.Changed() {
		t.Errorf("change %d, %v", h.Change, err)
	}
}

func TestAHoldThatWasSeenToEndIsFinal(t *testing.T) {
	s, later := stored{key: "a", token: constant}, start.Add(time.Minute)
	l := with(s.read(later), func(l *inspect.Lock) {
		l.History = []inspect.Event{{At: later, Kind: inspect.Released, Token: constant}}
	})
	h := shownHold(t, Conditions{}, nil, s)
	for _, err := range []error{h.Polled(l, true), h.Read(l, constant)} {
		if !errors.Is(err, ErrReacquired) {
			t.Error(err)
		}
	}
}

const session = "session 7"

// sessionLock is a lock whose release is a command that also ends some other locks.
func sessionLock(command string, also ...string) *inspect.Lock {
	listing := evidence.Listing{
		Store:   dialect.Postgres,
		Session: true,
		Decoded: dialect.Decoded{Kind: dialect.Mutex, Holders: []dialect.Holder{{Token: session}}},
		Ending: func(dialect.Holder) (evidence.Ending, error) {
			return evidence.Ending{Command: command, Also: also}, nil
		},
	}
	return classified(judge.Rules{Store: dialect.Postgres}, "a", listing.Sample("a"))
}

func TestTheReleaseOfASessionEndsOnlyWhatWasShown(t *testing.T) {
	const command = "end transaction 1"
	for name, c := range map[string]struct {
		then *inspect.Lock
		want error
	}{
		"unchanged":           {sessionLock(command, "b"), nil},
		"one lock fewer":      {sessionLock(command), nil},
		"one lock more":       {sessionLock(command, "b", "c"), ErrOtherLocks},
		"another transaction": {sessionLock("end transaction 2", "b"), ErrOtherLocks},
	} {
		var h Hold
		if err := h.Read(sessionLock(command, "b"), session); err != nil {
			t.Fatal(err)
		}
		if err := h.Read(c.then, session); !errors.Is(err, c.want) {
			t.Errorf("%s: %v, want %v", name, err, c.want)
		}
		if h.Plan.Steps[0].Command != command || !slices.Equal(h.Plan.Also, []string{"b"}) {
			t.Errorf("%s: the plan is not the one that was shown: %+v", name, h.Plan)
		}
	}
}

func TestALaterReadReplacesOnlyThePlanOfAnUnchangedUniqueToken(t *testing.T) {
	for name, c := range map[string]struct {
		token      string
		change     inspect.Change
		isReplaced bool
	}{
		"a unique token":   {unique, inspect.ChangeNone, true},
		"a constant value": {constant, inspect.ChangeNone, false},
		"a stopped list":   {unique, inspect.ChangeHeldBack, false},
	} {
		s := stored{key: "a", token: c.token, expires: start.Add(time.Hour)}
		h := shownHold(t, Conditions{List: true}, guardOf(judge.Watching, "a"), s)
		if c.change != inspect.ChangeNone {
			h.Reopen(stoppedBy(h.Plan, c.change), true)
		}
		s.expires = s.expires.Add(time.Millisecond) // too little to count as a renewal
		err := h.Read(s.read(start.Add(time.Second)), c.token)
		isReplaced := h.Plan.Steps[0].Expiry.At.Equal(s.expires)
		if err != nil || isReplaced != c.isReplaced {
			t.Errorf("%s: replaced is %t, %v", name, isReplaced, err)
		}
	}
}

func TestTheLatestGuardOfAKeyCounts(t *testing.T) {
	first, second, third := guardOf(judge.Watching, "a", "b"), guardOf(judge.Watching, "b"), guardOf(judge.Watching, "c")
	guards := Guards{nil, first, second, third, nil}
	for key, want := range map[string]*inspect.Guard{"a": first, "b": second, "c": third, "other": third} {
		if guards.Of(key) != want || guards.Has(key) != (key != "other") {
			t.Errorf("the guard of %s is wrong", key)
		}
	}
}

func TestAConfirmationJoinsTheGuardsOfItsKeys(t *testing.T) {
	replaced, ofA, ofB := guardOf(judge.Watching, "a"), guardOf(judge.Watching, "a"), guardOf(judge.Watching, "b")
	guards := Guards{replaced, nil, ofA, ofB}.ForList(map[string]bool{"a": true, "b": true})
	joined := guards.Of("a").Joined()
	if len(joined) != 2 || !slices.Contains(joined, guards.Of("b")) {
		t.Errorf("the list has %d guards", len(joined))
	}

	plans := Confirm([]*Hold{{Plan: inspect.Plan{Guard: ofA}}, {Plan: inspect.Plan{Guard: ofB}}})
	if !slices.Contains(plans[0].Guard.Joined(), plans[1].Guard) {
		t.Error("a later confirmation does not join its guards")
	}
}

func TestASharedKeyIsGuardedOnlyAlone(t *testing.T) {
	shared := with(stored{key: "shared", token: unique}.read(start), func(l *inspect.Lock) { l.Shared = true })
	alone := KeysToGuard([]*inspect.Lock{shared}, start)
	inList := KeysToGuard([]*inspect.Lock{shared, stored{key: "a", token: unique}.read(start)}, start)
	if len(alone) != 1 || !slices.Equal(inList, []string{"a"}) {
		t.Errorf("%q alone, %q in a list", alone, inList)
	}
}
