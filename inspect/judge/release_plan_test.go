package judge

import (
	"errors"
	"fmt"
	"strings"
	"testing"
	"time"

	"dlock/inspect/dialect"
	"dlock/inspect/evidence"
)

const (
	plannedKey  = "lock:a"
	randomToken = "5d02c1f0-8a55-4c8e-9f0e-0b7c6f1be8aa"
)

var (
	plannedAt = time.Date(2026, 3, 4, 5, 6, 7, 0, time.UTC)
	inAMinute = evidence.Expiry{At: plannedAt.Add(time.Minute)}
	noTTL     = evidence.Expiry{Never: true}
)

func readingOf(key, value string) *evidence.Reading {
	return evidence.Decode(dialect.Text(key, value), dialect.Libraries{})
}

func copyWith(token string, e evidence.Expiry) Copy {
	return Copy{Answer: AnswerHeld, Type: "string", Token: token, HasToken: true, Expiry: e, SampledAt: plannedAt, read: readingOf(plannedKey, token)}
}

func (c Copy) answering(a Answer) Copy {
	c.Answer = a
	return c
}

// heldBy is a lock with these copies, on the nodes n1, n2 and so on.
func heldBy(token string, copies ...Copy) Lock {
	for i := range copies {
		copies[i].Node = fmt.Sprint("n", i+1)
	}
	return Lock{ID: ID{Key: plannedKey}, State: Held, Owners: []Owner{{Token: token, Holds: true, Expiry: copies[0].Expiry}}, Copies: copies}
}

func mustPlan(t *testing.T, l Lock) Plan {
	t.Helper()
	p, err := PlanRelease(l, l.Owners[0].Token)
	if err != nil {
		t.Fatal(err)
	}
	return p
}

func comparesExpiry(s Step) bool { return strings.Contains(s.Command, "local most, life") }

func TestWhatAPlanSendsToEachNode(t *testing.T) {
	later := evidence.Expiry{At: plannedAt.Add(time.Hour)}
	for name, c := range map[string]struct {
		copy   Copy
		why    string // "" if the release is sent
		expiry evidence.Expiry
	}{
		"has the token":           {copyWith("1", later), "", later},
		"has it, but not first":   {copyWith("1", later).answering(AnswerOther), "", later},
		"was not read":            {Copy{Answer: AnswerDenied}, "", evidence.Expiry{}},
		"has another token":       {copyWith("2", later).answering(AnswerOther), whyOther, later},
		"has no token":            {Copy{Answer: AnswerOther, Expiry: later}, "stores a non-token value", later},
		"is free":                 {Copy{Answer: AnswerFree}, "key not found", evidence.Expiry{}},
		"is down, had the token":  {copyWith("1", later).answering(AnswerUnreachable), "no reply", later},
		"is down, had another":    {copyWith("2", later).answering(AnswerUnreachable), "no reply", inAMinute},
		"is down, had some value": {Copy{Answer: AnswerUnreachable, Expiry: later}, "no reply", later},
	} {
		p := mustPlan(t, heldBy("1", copyWith("1", inAMinute), c.copy))
		for _, s := range []Step{p.Steps[1], p.AsConfirmed().Steps[1], p.IfNoExpiry().Steps[1]} {
			sent := c.why == ""
			if s.Send != sent || s.Why != c.why || s.Expiry != c.expiry || comparesExpiry(s) != sent {
				t.Errorf("a node that %s: sent %v (%s), expiry %v, compared %v", name, s.Send, s.Why, s.Expiry, comparesExpiry(s))
			}
		}
	}
	s := mustPlan(t, heldBy(randomToken, copyWith(randomToken, inAMinute))).Steps[0]
	if comparesExpiry(s) {
		t.Errorf("a unique token is not enough: %s", s.Command)
	}
}

func TestEachKeyOfALockHasItsOwnStep(t *testing.T) {
	c := copyWith(randomToken, inAMinute)
	c.parts = &Parts{seen: []Part{
		{"k0", inAMinute, readingOf("k0", randomToken)},
		{"k1", noTTL, readingOf("k1", randomToken)},
		{"k2", evidence.Expiry{}, nil},
		{"k3", inAMinute, nil},
		{"k4", evidence.Expiry{}, readingOf("k4", "another")},
	}}
	p := mustPlan(t, heldBy(randomToken, c))
	for i, why := range []string{"", "", "key not found", "", whyOther} {
		s := p.Steps[i]
		if s.Why != why || !strings.Contains(s.Command, fmt.Sprint(" k", i, " ")) {
			t.Errorf("key %d: %q, %s", i, s.Why, s.Command[len(s.Command)-80:])
		}
	}
	if p.Guarded(&Guard{}).Guard != nil {
		t.Error("a lock with several keys is watched")
	}
}

func TestOnlyEqualStringsShareAnAction(t *testing.T) {
	hash := func() *evidence.Reading {
		return evidence.Decode(dialect.Entry{Key: plannedKey, Type: "hash", Items: []dialect.Item{{Name: randomToken + ":1", Value: "1"}}}, dialect.Libraries{})
	}
	one := readingOf(plannedKey, "1")
	if !sameEntry(one, readingOf(plannedKey, "1")) || sameEntry(one, readingOf(plannedKey, "2")) || sameEntry(hash(), hash()) {
		t.Error("readings are confused")
	}
	// The hash of a masked token can stand for the value on one node, and be the value on another.
	made := &actions{token: dialect.Mask(randomToken)}
	for _, value := range []string{randomToken, made.token} {
		a, err := made.of(plannedKey, readingOf(plannedKey, value))
		if err != nil || value == made.token && strings.Contains(a.Command, randomToken) {
			t.Errorf("%s: %v", value, err)
		}
	}
}

func TestWhyALockHasNoPlan(t *testing.T) {
	unknownHash := evidence.Decode(dialect.Entry{Key: "door:lock", Type: "hash", Items: []dialect.Item{{Name: "colour", Value: "red"}}}, dialect.Libraries{})
	described := func(d dialect.Decoded) Copy {
		release := func(dialect.Entry, dialect.Holder) (string, error) { return "", errors.New("it counts its holders") }
		return Copy{Answer: AnswerOther, read: evidence.Listed(dialect.Entry{Key: plannedKey}, d, release)}
	}
	separate, anonymous := described(dialect.Decoded{Library: "x", Separate: true}), described(dialect.Decoded{Library: "x", Anonymous: true})
	const noValue, denied = "no node reports its value", "could not be read on n1 (NOPERM)"
	for name, c := range map[string]struct {
		copies []Copy
		says   string
	}{
		"a token per node":       {[]Copy{separate, separate}, "a different token to each node"},
		"one such node":          {[]Copy{separate}, noValue},
		"ordinary values":        {[]Copy{described(dialect.Decoded{Library: "x"}), described(dialect.Decoded{Library: "x"})}, noValue},
		"no holders":             {[]Copy{anonymous}, "holders"},
		"nor a library":          {[]Copy{described(dialect.Decoded{Library: dialect.Unknown, Anonymous: true})}, noValue},
		"a denied hash":          {[]Copy{{Answer: AnswerDenied, Type: "hash", Error: "NOPERM"}}, denied},
		"an unread hash":         {[]Copy{{Answer: AnswerOther, Type: "hash"}}, "the key is a hash"},
		"an unknown hash":        {[]Copy{{Answer: AnswerOther, Type: "hash", Error: "odd", read: &evidence.Reading{}}}, "the key is a hash"},
		"a hash of no library":   {[]Copy{{Answer: AnswerOther, Type: "hash", read: unknownHash}}, "nothing to compare"},
		"an unread string":       {[]Copy{{Answer: AnswerOther, Type: "string"}}, noValue},
		"nothing":                {[]Copy{{Answer: AnswerFree}}, noValue},
		"too large":              {[]Copy{{Answer: AnswerOther, foreign: true, Error: "it is large"}}, "safely: it is large."},
		"too large, and is down": {[]Copy{{Answer: AnswerUnreachable, foreign: true, Error: "NOPERM"}}, denied},
	} {
		l := heldBy("", c.copies...)
		l.Owners = nil
		if _, err := PlanRelease(l, ""); err == nil || !strings.Contains(err.Error(), c.says) {
			t.Errorf("%s: %v", name, err)
		}
	}
	for role, says := range map[dialect.Role]string{dialect.RoleMarker: "the marker", dialect.RoleFence: "not a lock itself"} {
		if _, err := PlanRelease(Lock{Companion: &evidence.Companion{Role: role}}, ""); err == nil || !strings.Contains(err.Error(), says) {
			t.Errorf("%v: %v", role, err)
		}
	}
}

func TestAPlanWaitsForAHolderThatMayRecreateTheLock(t *testing.T) {
	for _, c := range []struct {
		recreates bool
		renewals  int
		want      time.Duration
	}{{false, 0, 0}, {true, 0, time.Second}, {false, 2, time.Second}} {
		l := heldBy(randomToken, copyWith(randomToken, inAMinute))
		l.Habits.Recreates, l.Habits.Renews, l.Renewals = c.recreates, time.Second, c.renewals
		got := mustPlan(t, l).Recheck
		if got != c.want {
			t.Errorf("%+v: %v", c, got)
		}
	}
}

func TestWhatAGuardAddsToAPlan(t *testing.T) {
	guardOf := func(states ...WatchState) *Guard {
		g := &Guard{States: make(map[NodeKey]WatchState)}
		for i, state := range states {
			g.States[NodeKey{fmt.Sprint("n", i+1), plannedKey}] = state
		}
		return g
	}
	for _, c := range []struct {
		token string
		guard *Guard
		says  string // "" if no warning is about the guard
	}{
		{"1", guardOf(Watching, WatchRejected), "asks again"}, // n2 does not have the key
		{"1", guardOf(Watching, Watching), "asks again"},
		{"1", guardOf(WatchRejected), "WATCH or MULTI is not allowed on n1,"},
		{"1", guardOf(WatchFailed), "could not be watched on n1, so the release needs a second confirmation"},
		{"1", &Guard{Requested: map[string]bool{plannedKey: true}}, "needs a second confirmation"}, // n1 was found later
		{randomToken, guardOf(WatchFailed), "could not be watched on n1, so a new holder is detected only by its value"},
		{"1", guardOf(), "Not every key"},
		{randomToken, guardOf(), ""},
		{"1", nil, ""},
	} {
		p := mustPlan(t, heldBy(c.token, copyWith(c.token, noTTL), Copy{Answer: AnswerFree})).Guarded(c.guard)
		all := strings.Join(p.Warnings, " ")
		if !strings.Contains(all, c.says) || c.says == "" && strings.Contains(all, "watched") {
			t.Errorf("%s, %v: %s", c.token, c.guard, all)
		}
		if p.Watches(p.Steps[0]) != (c.says == "asks again") || p.Watches(p.Steps[1]) {
			t.Errorf("%s, %v: the wrong steps are watched", c.token, c.guard)
		}
	}
	down := copyWith("1", noTTL)
	down.Answer = AnswerUnreachable
	withNodeDown := mustPlan(t, heldBy("1", copyWith("1", noTTL), down)).Guarded(guardOf(Watching, WatchFailed))
	warnings := strings.Join(withNodeDown.Warnings, " ")
	if strings.Contains(warnings, "could not be watched") || !strings.Contains(warnings, "asks again") {
		t.Errorf("with a node down: %q", withNodeDown.Warnings)
	}
	shared, dated := heldBy("1", copyWith("1", noTTL)), heldBy("1", copyWith("1", noTTL))
	shared.Shared, dated.Owners[0].Since = true, plannedAt
	if mustPlan(t, shared).Guarded(guardOf(Watching)).Guard != nil || (Plan{}).Guarded(guardOf(Watching)).Guard != nil {
		t.Error("a shared lock, or one in another store, is watched")
	}
	for i, p := range []Plan{
		mustPlan(t, heldBy("1", copyWith("1", noTTL))), mustPlan(t, heldBy("1", copyWith("1", inAMinute))),
		mustPlan(t, heldBy(randomToken, copyWith(randomToken, noTTL))), mustPlan(t, shared), mustPlan(t, dated), {Weak: true},
	} {
		if p.NeedsGuard() != (i == 0) {
			t.Errorf("plan %d needs a guard: %v", i, p.NeedsGuard())
		}
	}
}

func TestASecondConfirmationOverrulesOnlyItsChange(t *testing.T) {
	guard := &Guard{}
	p := mustPlan(t, heldBy("1", copyWith("1", inAMinute))).AsConfirmed().Guarded(guard)
	first, round := p.Overruling(ChangeHeldBack).Overruling(ChangeHeldBack).Guard.Round()
	if first != guard || round != 2 {
		t.Errorf("a plan that was held back twice is in round %d", round)
	}
	for change := ChangeUnknown; change <= ChangeHeldBack; change++ {
		next, ofList := p.Overruling(change), change == ChangeInBatch || change == ChangeHeldBack
		if change.OfList() != ofList || comparesExpiry(next.Steps[0]) != ofList || (next.Guard != nil) != (change == ChangeHeldBack) {
			t.Errorf("change %d: guard %v, %s", change, next.Guard, next.Steps[0].Command)
		}
	}
	p.Guard = nil
	if p.Overruling(ChangeHeldBack).Guard != nil {
		t.Error("a guard has appeared")
	}
}

func TestWhichExpiryAStepCompares(t *testing.T) {
	clock, absolute := clockOf(&NodeStatus{ClockOffset: evidence.Known(time.Duration(0))}), fmt.Sprint(inAMinute.At.UnixMilli())
	fieldsEnd := *readingOf(plannedKey, "1")
	fieldsEnd.FieldsEnd = true
	for name, c := range map[string]struct {
		change func(*Copy)
		ends   string
	}{
		"its own":             {func(*Copy) {}, " 0 1 60000"},
		"none":                {func(c *Copy) { c.Expiry, c.clock = noTTL, clock }, " 0 1 -1"},
		"that of a field":     {func(c *Copy) { c.read = &fieldsEnd }, " 0 1 60000"},
		"by the node's clock": {func(c *Copy) { c.clock = clock }, " " + absolute + " 1 60000"},
		"after a slow reply":  {func(c *Copy) { c.clock, c.RTT = clock, 2*time.Second }, " 0 1 60000"},
		"unknown":             {func(c *Copy) { c.Expiry = evidence.Expiry{} }, " 0 1 3600000"},
		"read at no time":     {func(c *Copy) { c.SampledAt = time.Time{} }, " 0 1 3600000"},
		"without a value":     {func(c *Copy) { c.read = nil }, " 0 1 60000"},
	} {
		second := copyWith("1", inAMinute)
		c.change(&second)
		p := mustPlan(t, heldBy("1", copyWith("1", evidence.Expiry{At: plannedAt.Add(time.Hour)}), second))
		command := p.Steps[1].Command
		if !strings.HasSuffix(command, c.ends) {
			t.Errorf("%s: %s", name, command[len(command)-40:])
		}
	}
	undated := copyWith("1", inAMinute)
	undated.SampledAt = time.Time{}
	for _, c := range []Copy{undated, copyWith("1", evidence.Expiry{})} {
		if comparesExpiry(mustPlan(t, heldBy("1", c)).Steps[0]) {
			t.Errorf("an expiry is compared that was not read: %+v", c)
		}
	}
	if clockOf(&NodeStatus{}) != 0 || clockOf(&NodeStatus{ClockOffset: evidence.Known(400 * time.Hour)}) != 0 {
		t.Error("an unknown offset, or one that does not fit, is used")
	}
	withTTL := mustPlan(t, heldBy(randomToken, copyWith(randomToken, inAMinute)))
	command := withTTL.IfNoExpiry().AsConfirmed().ByValue().Steps[0].Command
	if !strings.HasSuffix(command, " -1") {
		t.Errorf("the condition is lost: %s", command[len(command)-40:])
	}
	if withTTL.ByValue().Steps[0].Command != withTTL.Steps[0].Command {
		t.Error("a plan that compares only the value has changed")
	}
}

func TestAPlanThatWasNotMadeFromALockSendsNothing(t *testing.T) {
	edited := mustPlan(t, heldBy(randomToken, copyWith(randomToken, inAMinute)))
	edited.Steps = append(edited.Steps, Step{Node: "n1", Send: true})
	e, send := NewExecution(edited.AsConfirmed().IfNoExpiry(), 1, false, false, plannedAt)
	if send || e.Outcome != OutRefused {
		t.Errorf("sent %v, %s", send, e.Outcome)
	}
	inStore := Plan{Steps: []Step{{Send: true, action: &evidence.Action{}}, {Why: "a replica"}}}.AsConfirmed()
	for _, c := range []struct{ dryRun, stopped bool }{{}, {dryRun: true}, {stopped: true}} {
		_, send := NewExecution(inStore, 1, c.dryRun, c.stopped, plannedAt)
		if send == (c.dryRun || c.stopped) {
			t.Errorf("%+v: sent %v", c, send)
		}
	}
}

func TestChangeIn(t *testing.T) {
	readAgain := func(token string, expiries ...evidence.Expiry) *Lock {
		var copies []Copy
		for _, e := range expiries {
			c := copyWith(token, e)
			c.SampledAt = plannedAt.Add(time.Second)
			copies = append(copies, c)
		}
		return new(heldBy(token, copies...))
	}
	after := func(kind EventKind, at time.Duration) *Lock {
		l := readAgain("1", inAMinute)
		l.History = []Event{{Kind: kind, Token: "1", At: plannedAt.Add(at)}}
		return l
	}
	later := evidence.Expiry{At: plannedAt.Add(time.Hour)}
	weak, unique := mustPlan(t, heldBy("1", copyWith("1", inAMinute))), mustPlan(t, heldBy(randomToken, copyWith(randomToken, inAMinute)))
	lasting := mustPlan(t, heldBy("1", copyWith("1", noTTL), Copy{Answer: AnswerFree, SampledAt: plannedAt})).IfNoExpiry()
	beside := readAgain("1", noTTL, noTTL, inAMinute)
	beside.Copies[2].Token = "2"
	for name, c := range map[string]struct {
		plan Plan
		lock *Lock
		want Change
	}{
		"untouched":               {weak, readAgain("1", inAMinute), ChangeNone},
		"renewed":                 {weak, readAgain("1", later), ChangeRenewed},
		"another token":           {weak, readAgain("2", later), ChangeNone},
		"by value":                {weak.ByValue(), new(heldBy("1", readAgain("1", later).Copies...)), ChangeNone},
		"unique":                  {unique, readAgain(randomToken, later), ChangeNone},
		"unique and confirmed":    {unique.AsConfirmed(), readAgain(randomToken, later), ChangeRenewed},
		"released since":          {weak, after(Released, time.Second), ChangeReacquired},
		"released before":         {weak, after(Released, -time.Second), ChangeNone},
		"another event":           {weak, after(Operator, time.Second), ChangeNone},
		"gained a TTL":            {lasting, readAgain("1", later), ChangeGainedTTL},
		"on another node":         {lasting, readAgain("1", noTTL, noTTL), ChangeRenewed},
		"with an unknown TTL":     {lasting, readAgain("1", noTTL, evidence.Expiry{}), ChangeRenewed},
		"beside another's TTL":    {lasting, beside, ChangeRenewed},
		"on another node, by key": {lasting.ByValue(), readAgain("1", noTTL, noTTL), ChangeNone},
	} {
		got := c.plan.ChangeIn(c.lock)
		if got != c.want {
			t.Errorf("%s: change %d, want %d", name, got, c.want)
		}
	}
}
