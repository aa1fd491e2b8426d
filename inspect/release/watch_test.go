package release

import (
	"cmp"
	"slices"
	"testing"
	"time"

	"dlock/inspect"
	"dlock/inspect/dialect"
	"dlock/inspect/evidence"
	"dlock/inspect/judge"
)

var byAge = Conditions{HeldFor: time.Minute, List: true}

func reasonOf(w *Watch, key string) Reason {
	e, _ := w.Evidence(key)
	return e.LeftOut
}

func TestHowLongALockIsWatched(t *testing.T) {
	inAnHour := start.Add(time.Hour)
	timestamp := func(l *inspect.Lock) { l.Owners[0].Since = start.Add(-time.Hour) }
	lock := func(token string, expires time.Time, idle time.Duration) *inspect.Lock {
		return stored{"a", token, expires, idle}.read(start)
	}
	expiresInAMinute := func(l *inspect.Lock) {
		l.Expiry.At = start.Add(time.Minute)
		l.Owners[0].Expiry = l.Expiry
	}
	var noTTL time.Time
	noExpiry := Conditions{NoExpiry: true, List: true}
	alone := Conditions{HeldFor: time.Minute}
	watched := Conditions{HeldFor: time.Minute, List: true, Watches: true}
	byToken := Conditions{HeldFor: time.Minute, Insists: true}
	for name, c := range map[string]struct {
		conditions Conditions
		lock       *inspect.Lock
		guarded    bool
		want       Reason
		wait       time.Duration
		needsGuard bool
	}{
		"proven":                      {byAge, lock(unique, inAnHour, time.Hour), false, Selected, 0, false},
		"only idle":                   {byAge, idleForAnHour(replyWithTTL(unique)), false, AgeUnproven, time.Minute, false},
		"partly proven":               {byAge, lock(unique, noTTL, 20*time.Second), false, AgeUnproven, time.Minute, true},
		"old, and may be reused":      {byAge, with(lock(unique, noTTL, time.Second), seenForAnHour), false, AgeUnproven, time.Minute, true},
		"unproven, with a TTL":        {byAge, lock(unique, inAnHour, 45*time.Second), false, AgeUnproven, time.Minute, false},
		"too short a TTL":             {byAge, lock(unique, start.Add(time.Second), 0), false, Expiring, 0, false},
		"old, but expires soon":       {byAge, with(lock(unique, start.Add(time.Second), 0), seenForAnHour), false, Expiring, 0, false},
		"old, and may be renewed":     {byAge, with(grantedAnHourAgo(unique), expiresInAMinute), false, Selected, maxRenewalWait, false},
		"old, and named alone":        {alone, with(grantedAnHourAgo(unique), expiresInAMinute), false, Selected, maxRenewalWait, false},
		"old, and renewed rarely":     {byAge, grantedAnHourAgo(unique), false, AgeUnproven, time.Minute, false},
		"the same, and named alone":   {alone, grantedAnHourAgo(unique), false, AgeUnproven, time.Minute, false},
		"named, and long seen":        {alone, lock(unique, inAnHour, time.Minute), false, Selected, 0, false},
		"named with its token":        {byToken, grantedAnHourAgo(unique), false, Selected, 0, false},
		"constant with an expiry":     {byAge, lock(constant, inAnHour, time.Hour), false, AgeUnproven, time.Minute, true},
		"a library's hash":            {byAge, seenAgain(redissonReply(), 3600), false, Selected, 0, false},
		"constant, expiry unproven":   {byAge, lock(constant, inAnHour, 0), false, AgeUnproven, time.Minute, true},
		"constant, in a dry run":      {byAge, lock(constant, noTTL, time.Hour), true, AgeUnproven, time.Minute, false},
		"granted, with --watch":       {watched, grantedAnHourAgo(unique), false, AgeUnproven, time.Minute, false},
		"long seen, with --watch":     {watched, lock(unique, inAnHour, time.Hour), false, AgeUnproven, time.Minute, false},
		"constant, read unguarded":    {byAge, lock(constant, noTTL, time.Hour), false, AgeUnproven, time.Minute, true},
		"constant, dated":             {byAge, with(with(lock(constant, noTTL, time.Hour), timestamp), seenForAnHour), false, AgeUnproven, time.Minute, true},
		"constant, dated in vain":     {byAge, with(lock(constant, noTTL, 0), timestamp), false, AgeUnproven, time.Minute, true},
		"constant and shared":         {byAge, with(lock(constant, noTTL, time.Hour), func(l *inspect.Lock) { l.Shared = true }), false, Unprovable, 0, false},
		"unique and shared":           {byAge, with(lock(unique, noTTL, 0), func(l *inspect.Lock) { l.Shared = true }), false, AgeUnproven, time.Minute, false},
		"no condition on its age":     {Conditions{List: true}, lock(constant, noTTL, 0), false, Selected, 0, false},
		"no TTL, just accessed":       {noExpiry, lock(constant, noTTL, time.Second), false, Selected, handoverWait, false},
		"no TTL, left alone for long": {noExpiry, lock(constant, noTTL, time.Hour), false, Selected, handoverWait, false},
	} {
		w := Watch{Conditions: c.conditions}
		got := w.Add(c.lock, nil, start, c.guarded, true)
		wait := cmp.Or(w.End(), start).Sub(start)
		if got != c.want || wait != c.wait || w.Done() != (wait == 0) || (w.KeysToGuard() != nil) != c.needsGuard {
			t.Errorf("%s: reason %d, wait %v, to guard %q", name, got, wait, w.KeysToGuard())
		}
		unasked := Watch{Conditions: c.conditions}
		unasked.Add(c.lock, nil, start, c.guarded, false)
		if unasked.Done() != (c.want != Selected || c.wait == 0) {
			t.Errorf("%s: without a request to prove its age, done is %v", name, unasked.Done())
		}
	}
}

func TestAWatchKeepsOnlyTheHoldsThatStayUnchanged(t *testing.T) {
	inAnHour := start.Add(time.Hour)
	cases := map[string]struct {
		first, then stored
		want        Reason
	}{
		"dead":              {stored{token: unique}, stored{token: unique}, Selected},
		"dead with a TTL":   {stored{token: constant, expires: inAnHour}, stored{token: constant, expires: inAnHour}, Selected},
		"released":          {stored{token: unique}, stored{}, Changed},
		"handed over":       {stored{token: unique}, stored{token: otherUnique}, Changed},
		"renewed":           {stored{token: unique, expires: inAnHour}, stored{token: unique, expires: inAnHour.Add(time.Second)}, Renewed},
		"the same constant": {stored{token: constant, expires: inAnHour}, stored{token: constant, expires: inAnHour.Add(time.Second)}, Changed},
	}
	w := Watch{Conditions: byAge}
	var changed, changedBack []*inspect.Lock
	for key, c := range cases {
		c.first.key, c.then.key = key, key
		w.Add(with(c.first.read(start), func(l *inspect.Lock) { l.EstimatedSince = start.Add(-time.Hour) }), nil, start, false, true)
		changed, changedBack = append(changed, c.then.read(start.Add(time.Second))), append(changedBack, c.first.read(start.Add(time.Minute)))
	}
	for w.KeysToGuard() != nil {
		w.GuardBegan(guardOf(judge.Watching, w.KeysToGuard()...), start)
	}
	w.Read(append(changed, stored{key: "another key"}.read(start)), start.Add(time.Minute-time.Millisecond))
	if w.Done() || reasonOf(&w, "dead") != Unread || len(w.Keys()) != 2 {
		t.Fatalf("before the time is up: %q", w.Keys())
	}
	w.Read(changedBack, start.Add(time.Minute))
	for key, c := range cases {
		e, _ := w.Evidence(key)
		isProven := e.Lock != nil && e.Lock.HeldSince.Equal(start) && e.Estimated.Equal(start.Add(-time.Hour))
		if e.LeftOut != c.want || isProven != (c.want == Selected) || !w.Done() {
			t.Errorf("%s: %+v", key, e)
		}
	}
}

func TestAWatchTellsAReacquisitionFromARenewal(t *testing.T) {
	w := Watch{Conditions: byAge}
	w.Add(stored{key: "a", token: unique, expires: start.Add(time.Hour)}.read(start), nil, start, false, true)
	end := w.End()
	reacquired := stored{key: "a", token: unique, expires: end.Add(time.Hour)}.read(end)
	reacquired.History = []inspect.Event{{At: end, Kind: inspect.Released, Token: unique}}
	w.Read([]*inspect.Lock{reacquired}, end)
	if reasonOf(&w, "a") != Changed {
		t.Errorf("reason %d, want %d", reasonOf(&w, "a"), Changed)
	}
}

// Without HeldFor, a watch would prove the age of any hold at once.
func TestAnOverdueConstantWithoutATTLIsNotProven(t *testing.T) {
	l := idleForAnHour(replyWithoutTTL(dialect.Text("a", constant)))
	l.Findings = []inspect.Finding{{ID: evidence.FindingOverdue}}
	for _, guarded := range []bool{true, false} {
		w := Watch{Conditions: Conditions{Overdue: true, List: true}}
		got := w.Add(l, nil, start, guarded, true)
		if got != Estimated {
			t.Errorf("guarded %t: reason %d", guarded, got)
		}
	}
}

func TestAWatchProvesNoAgeOfAConstantWithoutAGuard(t *testing.T) {
	w := Watch{Conditions: byAge}
	w.Add(stored{key: "a", token: constant, expires: start.Add(time.Hour)}.read(start), nil, start, false, true)
	w.GuardBegan(guardOf(judge.WatchRejected, "a"), start)
	if reasonOf(&w, "a") != Unguarded {
		t.Errorf("reason %d", reasonOf(&w, "a"))
	}
}

func TestAWatchGivesUpALockThatCannotBeRead(t *testing.T) {
	w, end := Watch{Conditions: byAge}, start.Add(time.Minute)
	read, unread, released := stored{key: "read", token: unique}, stored{key: "unread", token: unique}, stored{key: "released", token: unique}
	for _, s := range []stored{read, unread, released} {
		w.Add(s.read(start), nil, start, false, true)
	}
	w.GuardBegan(nil, start)
	w.Read([]*inspect.Lock{stored{key: "released"}.read(start)}, start)
	w.Read([]*inspect.Lock{read.read(end), {ID: inspect.ID{Key: "unread"}, State: inspect.Unknown}}, end)
	if w.Done() || w.Pause(end) <= 0 {
		t.Error("one failed read ends the watch, or there is no pause before the next")
	}
	w.Read(nil, end.Add(readGrace+time.Second))
	if !w.Done() || reasonOf(&w, "read") != Selected || reasonOf(&w, "unread") != Unread || reasonOf(&w, "released") != Changed {
		t.Errorf("done %v, with %q", w.Done(), w.Keys())
	}
}

// constants is a watch of locks that only a guard can tell from their next holds.
func constants(keys ...string) (*Watch, *inspect.Guard) {
	w, g := &Watch{Conditions: byAge}, guardOf(judge.Watching, keys...)
	for _, key := range keys {
		w.Add(stored{key: key, token: constant}.read(start), nil, start, false, true)
	}
	w.GuardBegan(g, start)
	return w, g
}

func TestAWriteToABatchStartsItsKeysAgain(t *testing.T) {
	const inBatch = inspect.ChangeInBatch
	w, first := constants("dead", "live", "lost", "other")
	written, at := map[string]inspect.Change{"dead": inBatch, "live": inBatch, "lost": inspect.ChangeUnknown, "unknown key": inBatch}, start.Add(5*time.Second)
	w.Written(first, written, at)
	w.Read([]*inspect.Lock{stored{key: "dead", token: constant}.read(at)}, start.Add(time.Minute+5*time.Second))
	if !slices.Equal(w.KeysToGuard(), []string{"dead", "live", "lost"}) || reasonOf(w, "dead") == Selected {
		t.Fatalf("to guard: %q", w.KeysToGuard())
	}
	second := guardOf(judge.Watching, "dead", "live")
	at = at.Add(time.Second)
	w.GuardBegan(second, at)
	w.Written(first, written, at)
	w.Written(second, map[string]inspect.Change{"live": inspect.ChangeWritten}, at)
	w.Written(second, map[string]inspect.Change{"live": inspect.ChangeUnknown}, at)
	if !slices.Equal(w.Keys(), []string{"dead", "other"}) || w.KeysToGuard() != nil || reasonOf(w, "live") != Changed || !w.End().Equal(at.Add(time.Minute)) {
		t.Errorf("%q are watched until %v", w.Keys(), w.End())
	}
}

func TestKeysStartAgainOnlyWithinLimits(t *testing.T) {
	written := map[string]inspect.Change{"a": inspect.ChangeInBatch}
	late, g := constants("a")
	late.Written(g, written, start.Add(2*time.Minute))
	often, g := constants("a")
	for range maxRestarts + 1 {
		often.Written(g, written, start)
		often.GuardBegan(g, start)
	}
	if reasonOf(late, "a") != ChangedInBatch || reasonOf(often, "a") != ChangedInBatch {
		t.Errorf("reason %d after the end, and %d after many restarts", reasonOf(late, "a"), reasonOf(often, "a"))
	}
}

func TestAConstantValueNeedsAGuardOnEachNodeThatHasIt(t *testing.T) {
	for g, want := range map[*inspect.Guard]Reason{
		guardOf(judge.WatchNoConnection, "a"): NoConnection,
		nil:                                   Unguarded,
		guardOf(judge.WatchRejected, "a"):     Unguarded,
		guardOf(judge.WatchFailed, "a"):       GuardLost,
		guardOf(judge.Watching, "a"):          Selected,
	} {
		l := stored{key: "a", token: constant}.read(start)
		l.Copies = append(l.Copies, inspect.Copy{Node: "n2", Answer: inspect.AnswerUnreachable})
		w := Watch{Conditions: byAge}
		w.Add(l, nil, start, false, true)
		w.GuardBegan(g, start)
		w.Read([]*inspect.Lock{l}, start.Add(time.Minute))
		if reasonOf(&w, "a") != want {
			t.Errorf("%+v: %q", g, w.Keys())
		}
	}
}

func TestIsSameHold(t *testing.T) {
	s, later := stored{key: "a", token: constant, expires: start.Add(time.Hour)}, start.Add(time.Second)
	next := stored{key: "a", token: constant, expires: later.Add(time.Hour)}
	if !IsSameHold(s.read(start), s.read(later), constant) || IsSameHold(s.read(start), next.read(later), constant) {
		t.Error("the expiry does not tell the holds apart")
	}
}

func TestAWatchReadsALockWhoseOtherNodesAreDown(t *testing.T) {
	minority := func(l *inspect.Lock) { l.State = inspect.Unknown }
	w, s := Watch{Conditions: Conditions{NoExpiry: true, List: true}}, stored{key: "a", token: unique}
	w.Add(with(s.read(start), minority), nil, start, false, false)
	end := w.End()
	w.Read([]*inspect.Lock{with(stored{key: "a"}.read(end), minority)}, end)
	if w.Done() {
		t.Fatal("a read without the token has ended the watch")
	}
	w.Read([]*inspect.Lock{with(s.read(end), minority)}, end)
	e, _ := w.Evidence("a")
	if e.LeftOut != Selected {
		t.Errorf("reason %d", e.LeftOut)
	}
}

func TestAGuardFindsAUniqueTokenThatIsReused(t *testing.T) {
	const inBatch = inspect.ChangeInBatch
	w := Watch{Conditions: byAge}
	for _, key := range []string{"dead", "handed over", "reused"} {
		w.Add(stored{key: key, token: unique}.read(start), nil, start, false, true)
	}
	guard := func(at time.Time) *inspect.Guard {
		g := guardOf(judge.Watching, w.KeysToGuard()...)
		w.GuardBegan(g, at)
		return g
	}
	first, at := guard(start), start.Add(time.Second)
	w.Read([]*inspect.Lock{stored{key: "handed over", token: otherUnique}.read(at)}, at)
	w.Written(first, map[string]inspect.Change{"dead": inBatch, "handed over": inBatch, "reused": inBatch}, at)
	second := guard(at)
	if !w.End().Equal(at.Add(time.Minute)) || len(second.Requested) != 2 {
		t.Fatalf("after a write that a read explains, %v are watched until %v", second.Requested, w.End())
	}
	w.Written(second, map[string]inspect.Change{"dead": inBatch, "reused": inBatch}, at)
	w.Written(guard(at), map[string]inspect.Change{"reused": inspect.ChangeWritten}, at)
	if !w.End().Equal(at.Add(time.Minute)) || !slices.Equal(w.Keys(), []string{"dead"}) {
		t.Errorf("%q are watched until %v", w.Keys(), w.End())
	}
}

func TestNoHoldStartsAgainOnceTheReleaseHasUsedItsTime(t *testing.T) {
	for earlier, want := range map[time.Duration]Reason{4 * time.Minute: Unread, 4*time.Minute + 30*time.Second: ChangedInBatch} {
		w := Watch{Conditions: byAge, Earlier: earlier}
		w.Add(stored{key: "a", token: constant}.read(start), nil, start, false, true)
		g := guardOf(judge.Watching, "a")
		w.GuardBegan(g, start)
		w.Written(g, map[string]inspect.Change{"a": inspect.ChangeInBatch}, start.Add(45*time.Second))
		if reasonOf(&w, "a") != want {
			t.Errorf("after %v: reason %d", earlier, reasonOf(&w, "a"))
		}
	}
}

func TestAWatchMakesNoEstimateOfAnIdleTime(t *testing.T) {
	byTTL := func(l *inspect.Lock) { l.EstimatedSince = start.Add(-2 * time.Hour) }
	for isMinimum, l := range map[bool]*inspect.Lock{
		true:  idleForAnHour(replyWithTTL(unique)),
		false: with(idleForAnHour(replyWithTTL(unique)), byTTL),
	} {
		w := Watch{Conditions: byAge}
		w.Add(l, nil, start, false, true)
		w.Read([]*inspect.Lock{l}, start.Add(time.Minute))
		e, _ := w.Evidence("a")
		if e.Estimated.IsZero() || e.IsMinimum != isMinimum {
			t.Errorf("want a minimum: %t, got %+v", isMinimum, e)
		}
	}
}
