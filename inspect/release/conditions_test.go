package release

import (
	"testing"
	"time"

	"dlock/inspect"
	"dlock/inspect/dialect"
	"dlock/inspect/evidence"
	"dlock/inspect/judge"
)

func holdCondition(t *testing.T, s string) *HoldID {
	t.Helper()
	h, err := ParseHoldID(s)
	if err != nil {
		t.Fatal(err)
	}
	return &h
}

func TestCheck(t *testing.T) {
	lock := func(ttl, idle time.Duration) *inspect.Lock {
		s := stored{key: "a", token: unique, idle: idle}
		if ttl > 0 {
			s.expires = start.Add(ttl)
		}
		return s.read(start)
	}
	unknownTTL := func(l *inspect.Lock) { l.Expiry = inspect.Expiry{} }
	overdue := func(l *inspect.Lock) { l.Findings = []inspect.Finding{{ID: evidence.FindingOverdue}} }
	heldSince := func(d time.Duration, isMinimum bool) func(*inspect.Lock) {
		return func(l *inspect.Lock) {
			*l = l.SeenFrom(start.Add(-d))
			l.HeldIsMinimum = isMinimum
		}
	}
	noExpiry, old := Conditions{NoExpiry: true}, Conditions{HeldFor: 10 * time.Minute}
	watched := Conditions{HeldFor: 10 * time.Minute, Watches: true}
	for name, c := range map[string]struct {
		conditions Conditions
		lock       *inspect.Lock
		want       Reason
	}{
		"no condition":                {Conditions{}, with(with(lock(time.Hour, 0), unknownTTL), inPostgres), Selected},
		"the hold":                    {Conditions{Hold: holdCondition(t, "no-ttl")}, lock(0, 0), Selected},
		"another hold":                {Conditions{Hold: holdCondition(t, "no-ttl")}, lock(time.Hour, 0), OtherHold},
		"no TTL":                      {noExpiry, lock(0, 0), Selected},
		"a TTL":                       {noExpiry, lock(time.Hour, 0), HasTTL},
		"an unknown TTL":              {noExpiry, with(lock(0, 0), unknownTTL), TTLUnknown},
		"a session":                   {noExpiry, with(lock(0, 0), inPostgres), EndsWithSession},
		"overdue":                     {Conditions{Overdue: true}, with(lock(time.Hour, 0), overdue), Selected},
		"not overdue":                 {Conditions{Overdue: true}, lock(time.Hour, 0), NotOverdue},
		"idle for long enough":        {old, idleForAnHour(replyWithTTL(unique)), AgeUnproven},
		"granted long ago":            {old, grantedAnHourAgo(unique), AgeUnproven},
		"the same, with its token":    {Conditions{HeldFor: old.HeldFor, Insists: true}, grantedAnHourAgo(unique), Selected},
		"a constant, left alone":      {old, stored{"a", constant, start.Add(time.Hour), time.Hour}.read(start), AgeUnproven},
		"a constant, seen to begin":   {old, with(stored{"a", constant, start.Add(time.Hour), 0}.read(start), heldSince(time.Minute, false)), Young},
		"a constant that is accessed": {old, with(stored{"a", constant, start.Add(time.Hour), 0}.read(start), seenForAnHour), AgeUnproven},
		"seen for long enough":        {old, with(lock(time.Hour, 0), heldSince(time.Hour, true)), Selected},
		"the same without a TTL":      {old, with(lock(0, 0), heldSince(time.Hour, true)), AgeUnproven},
		"a watch ignores a sighting":  {watched, with(lock(time.Hour, 0), heldSince(time.Hour, true)), AgeUnproven},
		"a watch ignores a grant":     {watched, grantedAnHourAgo(unique), AgeUnproven},
		"too young for a watch":       {watched, with(lock(time.Hour, 0), heldSince(time.Minute, false)), Young},
		"a session needs no watch":    {watched, with(with(lock(0, 0), inPostgres), heldSince(time.Hour, true)), Selected},
		"seen to begin":               {old, with(lock(0, 0), heldSince(time.Minute, false)), Young},
		"just read":                   {old, lock(0, 0), AgeUnproven},
		"outlasts the watch":          {old, lock(11*time.Minute, 9*time.Minute), AgeUnproven},
		"expires during the watch":    {old, lock(2*time.Minute, 9*time.Minute), ExpiresFirst},
		"expires soon":                {old, lock(30*time.Second, 0), Expiring},
		"no expiry to compare":        {old, with(lock(0, 0), unknownTTL), Unprovable},
		"an old session lock":         {old, with(with(lock(0, 0), inPostgres), heldSince(time.Hour, true)), Selected},
		"a young session lock":        {old, with(with(lock(0, 0), inPostgres), heldSince(time.Minute, false)), Young},
		"a session lock of any age":   {old, with(lock(0, 0), inPostgres), Unprovable},
	} {
		got := c.conditions.Check(c.lock, c.lock.Owners[0], start)
		if got != c.want {
			t.Errorf("%s: reason %d, want %d", name, got, c.want)
		}
	}
	l, minority := with(lock(0, time.Hour), overdue), inspect.Owner{Token: otherUnique, Expiry: inspect.Expiry{At: start.Add(time.Hour)}}
	for c, want := range map[Conditions]Reason{noExpiry: HasTTL, old: OtherToken, {Overdue: true}: NotOverdue} {
		got := c.Check(l, minority, start)
		if got != want {
			t.Errorf("%+v of a second owner: reason %d, want %d", c, got, want)
		}
	}
}

func TestWhichHoldsAreLeftOutSinceTheyMayBeRunning(t *testing.T) {
	recent := with(stored{key: "a", token: unique}.read(start), func(l *inspect.Lock) { l.HeldSince = start.Add(-2 * time.Second) })
	expiring := func() *inspect.Lock {
		return stored{key: "a", token: unique, expires: start.Add(20 * time.Second)}.read(start)
	}
	renewed := with(expiring(), func(l *inspect.Lock) { l.Renewals, l.LastRenewal, l.RenewalPeriod = 2, start, 10*time.Second })
	for name, c := range map[string]struct {
		conditions Conditions
		lock       *inspect.Lock
		inList     Reason
	}{
		"recent":             {Conditions{NoExpiry: true}, recent, Recent},
		"of unknown age":     {Conditions{NoExpiry: true}, stored{key: "a", token: unique}.read(start), Selected},
		"of a named holder":  {Conditions{NoExpiry: true, Named: true}, recent, Selected},
		"old enough":         {Conditions{NoExpiry: true, HeldFor: time.Second}, recent, Selected},
		"without conditions": {Conditions{}, recent, Selected},
		"renewed":            {Conditions{HeldFor: time.Second}, renewed, Renewed},
		"expiring":           {Conditions{HeldFor: time.Second}, expiring(), Expiring},
		"an expiring lease":  {Conditions{HeldFor: time.Second}, with(expiring(), func(l *inspect.Lock) { l.Habits.Store = dialect.Etcd }), Selected},
	} {
		alone := c.conditions.Exclusion(c.lock, nil, start)
		insisted := Conditions{HeldFor: c.conditions.HeldFor, Insists: true}.Exclusion(c.lock, nil, start)
		c.conditions.List = true
		inList := c.conditions.Exclusion(c.lock, nil, start)
		wantAlone := Selected
		if c.inList == Renewed {
			wantAlone = Renewed
		}
		if alone != wantAlone || inList != c.inList || insisted != Selected {
			t.Errorf("%s: reason %d alone and %d in a list, want %d", name, alone, inList, c.inList)
		}
	}
}

type youngMemory struct {
	judge.NoMemory
	since time.Time
}

func (m youngMemory) YoungSince(inspect.ID, string) time.Time { return m.since }

func TestAListLeavesOutAHoldThatAnEarlierRunKnewToBeYoung(t *testing.T) {
	for wasFree, want := range map[time.Duration]Reason{90 * time.Second: Recent, time.Hour: Selected} {
		rules := judge.Rules{Memory: youngMemory{since: start.Add(-wasFree)}}
		l := classified(rules, "lock:a", replyWithoutTTL(dialect.Text("lock:a", unique)))
		got := Conditions{NoExpiry: true, List: true}.Exclusion(l, nil, start)
		if got != want {
			t.Errorf("free %v ago: reason %d, want %d", wasFree, got, want)
		}
	}
}

func TestWhatAnotherConfirmationCanOverrule(t *testing.T) {
	const written, renewed, unknown = inspect.ChangeWritten, inspect.ChangeRenewed, inspect.ChangeUnknown
	const inBatch, heldBack = inspect.ChangeInBatch, inspect.ChangeHeldBack
	noTTL, expires := holdCondition(t, "no-ttl"), holdCondition(t, "expires:2026-03-04T06:06:07Z")
	for _, c := range []struct {
		conditions Conditions
		token      string
		change     inspect.Change
		want       bool
	}{
		{Conditions{}, constant, written, true},
		{Conditions{List: true}, constant, inBatch, true},
		{Conditions{}, unique, inspect.ChangeReacquired, false},
		{Conditions{HeldFor: 1}, unique, renewed, true},
		{Conditions{HeldFor: 1}, constant, written, false},
		{Conditions{Overdue: true, List: true}, unique, renewed, false},
		{Conditions{HeldFor: 1, List: true}, unique, inBatch, true},
		{Conditions{HeldFor: 1, List: true}, constant, inBatch, false},
		{Conditions{HolderGone: true, List: true}, constant, inBatch, false},
		{Conditions{Hold: expires}, constant, inBatch, false},
		{Conditions{Hold: holdCondition(t, "unknown")}, constant, inBatch, true},
		{Conditions{HolderGone: true, List: true}, constant, heldBack, true},
		{Conditions{HolderGone: true}, unique, renewed, false},
		{Conditions{Hold: expires}, constant, renewed, false},
		{Conditions{Hold: noTTL}, constant, written, true},
		{Conditions{NoExpiry: true}, constant, written, true},
		{Conditions{NoExpiry: true, List: true}, constant, written, false},
		{Conditions{NoExpiry: true, List: true}, constant, unknown, true},
		{Conditions{NoExpiry: true, List: true, Named: true}, constant, written, true},
	} {
		h := shownHold(t, c.conditions, guardOf(judge.Watching, "a"), stored{key: "a", token: c.token})
		r := stoppedBy(h.Plan, c.change)
		unasked, asked := c.conditions.MayResend(r, false), h.Reopen(r, true)
		if asked != c.want || unasked != (c.change == heldBack) {
			t.Errorf("%+v: %v after a question, %v without", c, asked, unasked)
		}
	}
}

func TestWhatAPlanComparesWithoutAPrompt(t *testing.T) {
	l := stored{key: "a", token: constant}.read(start)
	for _, c := range []struct {
		conditions                              Conditions
		byValue, confirmed, valueOnly, noExpiry bool
	}{
		{Conditions{}, false, false, false, false},
		{Conditions{}, true, false, true, false},
		{Conditions{NoExpiry: true}, true, false, true, true},
		{Conditions{HeldFor: 1}, true, true, false, false},
		{Conditions{HolderGone: true}, true, true, false, false},
		{Conditions{Hold: holdCondition(t, "no-ttl")}, true, true, false, true},
		{Conditions{Hold: holdCondition(t, "unknown")}, true, false, true, false},
	} {
		p, err := c.conditions.Plan(*l, constant)
		p = c.conditions.Unprompted(p, c.byValue, false)
		command := p.Steps[0].Command
		p.Steps = nil
		p = WithSteps(p, *l, constant)
		if err != nil || p.Confirmed != c.confirmed || p.ValueOnly != c.valueOnly || p.NoExpiry != c.noExpiry || p.Steps[0].Command != command {
			t.Errorf("%+v: %+v, %v", c, p, err)
		}
	}
}

func TestOwnedBy(t *testing.T) {
	for _, c := range []struct {
		token, owner, name string
		want               bool
	}{
		{"web-3", "", "web-3", true},
		{"web-3:" + unique, "web-3", "web-3", true},
		{unique, "", unique, true},
		{"web-30", "", "web-3", false},
		{"web-3:" + unique, "web-4", "web-3", false},
		{unique, "", "", false},
		{"1", "", "1", false},
	} {
		l := stored{key: "a", token: c.token}.read(start)
		l.Owners[0].Name = c.owner
		if OwnedBy(l, l.Owners[0], c.name) != c.want {
			t.Errorf("%+v", c)
		}
		l.State = inspect.Expired
		if OwnedBy(l, l.Owners[0], c.name) {
			t.Errorf("%+v: a lock that has ended has an owner", c)
		}
	}
}

func TestAMaskedValueNamesOnlyTheOwnerOfAConfirmedLock(t *testing.T) {
	l := classified(judge.Rules{}, "a", replyWithoutTTL(dialect.Text("a", unique)))
	masked := inspect.Owner{Token: dialect.Mask(unique)}
	if !OwnedBy(l, masked, unique) {
		t.Error("a confirmed lock is not selected by its stored value")
	}
	if !OwnedBy(l, masked, masked.Token) {
		t.Error("a confirmed lock is not selected by the mask that is shown")
	}
	if OwnedBy(with(l, onlyPossible), masked, unique) {
		t.Error("a possible lock is selected by its stored value")
	}
}

func TestAWatchCanProveALockOverdue(t *testing.T) {
	g := &inspect.Group{Endings: inspect.Endings{Released: 50}, Last: start}
	l := stored{key: "a", token: unique, expires: start.Add(time.Hour)}.read(start)
	l.EstimatedSince = start.Add(-time.Hour)
	for _, c := range []struct {
		heldFor   time.Duration
		isOverdue bool
		want      Reason
	}{{time.Minute, true, AgeUnproven}, {10 * time.Second, true, Estimated}, {0, true, Estimated}, {time.Minute, false, NotOverdue}} {
		l.Findings = nil
		if c.isOverdue {
			l.Findings = []inspect.Finding{{ID: evidence.FindingOverdue}}
		}
		w := Watch{Conditions: Conditions{HeldFor: c.heldFor, Overdue: true, List: true}}
		got := w.Add(l, g, start, false, true)
		if got != c.want || (len(w.Keys()) == 1) != (c.want == AgeUnproven) {
			t.Errorf("%+v: reason %d, watching %q", c, got, w.Keys())
		}
	}
}

func TestAConstantValueIsNoOlderThanItsLastRenewal(t *testing.T) {
	for _, c := range []struct {
		reply   evidence.Sample
		renewed time.Duration
		want    Reason
	}{{redissonReply(), 40 * time.Second, AgeUnproven}, {redissonReply(), 2 * time.Minute, Selected}, {replyWithTTL(unique), 40 * time.Second, Selected}} {
		l := seenAgain(c.reply, 3600)
		l.Renewals = 9
		l.LastRenewal = start.Add(-c.renewed)
		got := Conditions{HeldFor: time.Minute}.Check(l, l.Owners[0], start)
		if got != c.want {
			t.Errorf("%+v: reason %d", c, got)
		}
	}
}

func TestATimestampProvesNoAge(t *testing.T) {
	l := stored{key: "a", token: constant, expires: start.Add(9 * time.Hour)}.read(start)
	*l = l.SeenFrom(start.Add(-time.Second))
	l.HeldIsMinimum = false
	if byAge.Check(l, l.Owners[0], start) != Young {
		t.Error("the age of a hold that was never renewed is in doubt")
	}
	l = stored{key: "a", token: unique, expires: start.Add(9 * time.Hour)}.read(start)
	l.Owners[0].Since, l.HeldSince, l.LastRenewal = start.Add(-time.Hour), start.Add(-time.Hour), start
	if byAge.Check(l, l.Owners[0], start) != AgeUnproven {
		t.Error("the timestamp has proven an age")
	}
}

func TestOverdueNeedsAUsualHoldTimeOrAProvenAge(t *testing.T) {
	l := stored{key: "a", token: unique, expires: start.Add(time.Hour), idle: time.Minute}.read(start)
	l.Findings = []inspect.Finding{{ID: evidence.FindingOverdue}}
	c := Conditions{Overdue: true, HeldFor: time.Hour}
	proven := c.Exclusion(l, nil, start)
	l.EstimatedSince = start.Add(-time.Hour)
	estimated := c.Exclusion(l, nil, start)
	if proven != Selected || estimated != Estimated {
		t.Errorf("reason %d without an estimate, and %d with one", proven, estimated)
	}
}

func TestAListByAgeTakesAnExpiringLockWhoseRenewalsHaveStopped(t *testing.T) {
	l := stored{key: "a", token: unique, expires: start.Add(20 * time.Second)}.read(start)
	l.Renewals, l.LastRenewal, l.RenewalPeriod = 9, start.Add(-10*time.Second), time.Second
	got := byAge.Exclusion(l, nil, start)
	if got != Selected {
		t.Errorf("reason %d", got)
	}
}

func TestAHoldWithATTLIsNotRequiredToHaveNone(t *testing.T) {
	l := stored{key: "a", token: constant, expires: start.Add(time.Hour)}.read(start)
	p, err := Conditions{Hold: new(HoldIDOf(l, constant))}.Plan(*l, constant)
	if err != nil || p.NoExpiry {
		t.Errorf("%+v, %v", p, err)
	}
}

func TestAWriteToABatchForbidsOnlyAHoldWhoseExpiryMayRepeat(t *testing.T) {
	for l, want := range map[*inspect.Lock]bool{seenAgain(replyWithTTL(constant), 0): true, seenAgain(redissonReply(), 0): false} {
		plan, err := inspect.PlanRelease(*l, l.Owners[0].Token)
		if err != nil || !plan.Weak || byAge.Forbids(&plan, inspect.ChangeInBatch) != want {
			t.Errorf("a %s is forbidden: %t", l.Type, !want)
		}
	}
}

func TestWhatASecondSightingProves(t *testing.T) {
	g := &inspect.Group{Endings: inspect.Endings{Released: 50}, Last: start}
	for name, c := range map[string]struct {
		lock     *inspect.Lock
		isProven bool
	}{
		"a unique string":            {seenAgain(replyWithTTL(unique), 0), true},
		"a constant string":          {seenAgain(replyWithTTL(constant), 3600), false},
		"a library's hash":           {seenAgain(redissonReply(), 3600), true},
		"a library's hash, accessed": {seenAgain(redissonReply(), 0), false},
	} {
		why := byAge.Check(c.lock, c.lock.Owners[0], start)
		c.lock.Findings = []inspect.Finding{{ID: evidence.FindingOverdue}}
		isOverdue := c.lock.ProvenOverdue(g, start)
		if (why == Selected) != c.isProven || isOverdue != c.isProven {
			t.Errorf("%s: reason %d, overdue %t", name, why, isOverdue)
		}
	}
}

func TestAnOverdueLockIsSentToAWatchOnlyIfThatWouldHelp(t *testing.T) {
	g := &inspect.Group{Endings: inspect.Endings{Released: 50}, Last: start}
	for name, c := range map[string]struct {
		lock *inspect.Lock
		want Reason
	}{
		"seen for long, without a TTL": {stored{key: "a", token: unique, idle: time.Hour}.read(start), Estimated},
		"it expires soon":              {stored{key: "a", token: unique, expires: start.Add(time.Second)}.read(start), Expiring},
		"shared, without a TTL":        {with(stored{key: "a", token: constant}.read(start), sharedWithWeb4), Unprovable},
	} {
		c.lock.Findings = []inspect.Finding{{ID: evidence.FindingOverdue}}
		got := Conditions{Overdue: true}.Exclusion(c.lock, g, start)
		if got != c.want {
			t.Errorf("%s: reason %d, want %d", name, got, c.want)
		}
	}
}

func TestOnlyAReleaseThatFollowsStatementsSparesALockThatAMaskedOneMayCover(t *testing.T) {
	l := stored{key: "a", token: unique, expires: start.Add(time.Hour)}.read(start)
	*l = l.SeenFrom(start.Add(-time.Hour))
	l.Findings = []inspect.Finding{{ID: evidence.FindingOverdue}}
	l.MayBeStated = true
	for c, want := range map[Conditions]Reason{
		{Overdue: true}:                            MayBeStated,
		{Overdue: true, HeldFor: time.Minute}:      MayBeStated,
		{Overdue: true, Insists: true}:             MayBeStated,
		{HeldFor: time.Minute, SparesStated: true}: MayBeStated,
		{HeldFor: time.Minute}:                     Selected,
		{Named: true}:                              Selected,
	} {
		checked, excluded := c.Check(l, l.Owners[0], start), c.Exclusion(l, nil, start)
		if checked != want || excluded != want {
			t.Errorf("%+v: reasons %d and %d, want %d", c, checked, excluded, want)
		}
	}
}
