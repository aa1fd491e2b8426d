package judge

import (
	"slices"
	"testing"
	"time"

	"dlock/inspect/dialect"
	"dlock/inspect/evidence"
	"dlock/inspect/internal/holds"
	"dlock/inspect/trace"
)

var assessedAt = time.Unix(1_800_000_000, 0)

// scene is a lock with its group. It begins as a plain token that dlock has just found, with 40 minutes of TTL left.
type scene struct {
	Lock
	group *Group
	added []Finding // as by a trace or a store
}

type change func(*scene)

func before(d time.Duration) time.Time { return assessedAt.Add(-d) }

func heldAtLeast(d time.Duration) change {
	return func(s *scene) { s.HeldSince, s.HeldIsMinimum = before(d), true }
}

func acquired(ago time.Duration) change {
	return func(s *scene) { s.HeldSince, s.HeldIsMinimum = before(ago), false }
}

func ttlOf(left, longest time.Duration) change {
	return func(s *scene) { s.Expiry, s.FullTTL = evidence.Expiry{At: assessedAt.Add(left)}, longest }
}

func withoutTTL(s *scene) { s.Expiry, s.FullTTL = evidence.Expiry{Never: true}, 0 }

func renewedAgo(ago, period time.Duration) change {
	return func(s *scene) { s.Renewals, s.LastRenewal, s.RenewalPeriod = 3, before(ago), period }
}

// refused adds attempts that lie apart from each other by a time, and ask for a TTL.
func refused(n int, apart, ttl time.Duration) change {
	return func(s *scene) {
		for i := range n {
			s.observed.traced.Refused.Add(before(time.Duration(n-i)*apart), ttl)
		}
		s.Refused, s.RefusedAtOnce = n, s.observed.traced.Refused.AtOnce()
	}
}

func queued(ago time.Duration) change {
	return func(s *scene) { s.Waiters, s.WaiterList = evidence.Known(1), []dialect.Waiter{{Since: before(ago)}} }
}

func longQueue(s *scene) { s.Waiters = evidence.Known(holds.MinConvoy) }

// usually gives the lock a group whose holds are released within a time, and have one TTL.
func usually(longest, ttl time.Duration) change {
	return func(s *scene) {
		s.group = &Group{Pattern: "lock:*", P50: longest, TTL: ttl, Endings: Endings{Released: 9}}
		s.group.Longest, s.group.LongestAt, s.group.TTLStreak, s.group.StreakTTL = longest, assessedAt, 9, ttl
	}
}

func library(name string, behaviour dialect.Habits) change {
	return func(s *scene) { s.Library, s.Habits = name, behaviour }
}

func withFinding(id string) change {
	return func(s *scene) { s.added = append(s.added, Finding{ID: id, Severity: Low}) }
}

func tracedHolder(closed bool) change {
	return func(s *scene) { s.TraceResult = &TraceResult{Holders: []TracedClient{{Token: "t", Closed: closed}}} }
}

func gone(s *scene) { s.State, s.Owners, s.Expiry = Expired, nil, evidence.Expiry{} }

// assessed gives the lock its flags and findings as a step does, and assesses it.
func assessed(changes ...change) (*Lock, Assessment) {
	s := &scene{Lock: Lock{
		ID: ID{Key: "lock:x"}, State: Held, Library: dialect.Unknown, Votes: Votes{Need: 1, Agree: 1, Of: 1},
		Owners: []Owner{{Token: "t", Holds: true}}, observed: new(observed),
	}}
	ttlOf(40*time.Minute, 40*time.Minute)(s)
	for _, apply := range changes {
		apply(s)
	}
	l, t := &s.Lock, NewHistory(Rules{StuckAfter: 10 * time.Minute})
	t.now = assessedAt
	c := Case{History: t, track: new(new(Track).open()), lock: l, grouped: evidence.Known(s.group), stuck: stuckCase{now: assessedAt}}
	l.Flags = append(l.Flags, c.flags()...)
	c.classifyRunning()
	l.Findings = append(c.findings(), s.added...)
	l.raiseBlocking()
	return l, l.Assess(s.group, assessedAt)
}

func TestAssessment(t *testing.T) {
	const s, m, h = time.Second, time.Minute, time.Hour
	type all = []change
	short, wanted, watched := usually(2*s, h), refused(3, 5*s, h), heldAtLeast(14*s)
	own, redisson := library(dialect.Dlock, dialect.Habits{}), library("redisson", dialect.Habits{Renews: 10 * s})
	redbeat, shedLock := library("redbeat", dialect.Habits{Renews: 5 * m}), library("shedlock", dialect.Habits{Lingers: true})
	enqueued := library("celery-once", dialect.Habits{Enqueued: true})
	lease := func(sc *scene) { ttlOf(25*s, 30*s)(sc); renewedAgo(5*s, 10*s)(sc) }
	byWaiters := withFinding(evidence.FindingForeignRenewal)
	constant := func(sc *scene) { sc.Copies = []Copy{{Answer: AnswerHeld, Token: "1", read: text("1")}} }
	shared := func(sc *scene) { sc.Owners = append(sc.Owners, Owner{Token: "u", Holds: true}) }
	flag := func(f Flag) change { return func(sc *scene) { sc.Flags = append(sc.Flags, f) } }
	for name, c := range map[string]struct {
		changes    all
		status     string
		conclusion Conclusion
	}{
		"nothing is known":                  {nil, "held", SeemsUndecided},
		"young, in a group that releases":   {all{short, acquired(s), ttlOf(h, h)}, "held", SeemsHealthy},
		"young and wanted":                  {all{short, acquired(s), ttlOf(h, h), refused(2, s/4, h)}, "held", SeemsHealthy},
		"young, behind a long wait":         {all{short, acquired(s), ttlOf(h, h), queued(20 * s)}, "held", SeemsHealthy},
		"young, without history":            {all{acquired(s), ttlOf(h, h), refused(1, s, h)}, "held", SeemsUndecided},
		"of unknown age, with history":      {all{short, ttlOf(h, h)}, "held", SeemsUndecided},
		"free, in a group that releases":    {all{short, gone}, "expired", SeemsHealthy},
		"free, after refused attempts":      {all{gone, wanted}, "expired", SeemsUndecided},
		"one refusal":                       {all{watched, refused(1, s, 0)}, "held", SeemsSuspect},
		"one refusal of a possible lock":    {all{watched, refused(1, s, 0), flag(Perhaps)}, "perhaps", SeemsSuspect},
		"refusals of data":                  {all{watched, wanted, flag(Data)}, "data", SeemsUndecided},
		"muted":                             {all{watched, wanted, func(sc *scene) { sc.Muted = true }}, "held", SeemsUndecided},
		"meant to expire":                   {all{watched, refused(1, s, 0), withFinding(evidence.FindingUsuallyExpires)}, "held", SeemsMeantToExpire},
		"far older than its group's":        {all{short, acquired(20 * s), ttlOf(h-20*s, h)}, "held", SeemsSuspect},
		"a possible lock that is so old":    {all{short, acquired(20 * s), ttlOf(h-20*s, h), flag(Perhaps)}, "perhaps", SeemsUndecided},
		"a leader":                          {all{watched, lease}, "held", SeemsLeader},
		"a leader that has ended":           {all{gone, func(sc *scene) { sc.Kind = dialect.Election }}, "expired", SeemsUndecided},
		"an old leader with standbys":       {all{heldAtLeast(h), lease, wanted}, "long-held", SeemsLeader},
		"an old leader with a queue":        {all{heldAtLeast(h), lease, redisson, queued(m)}, "long-held", SeemsLeader},
		"an election":                       {all{watched, queued(m), func(sc *scene) { sc.Kind = dialect.Election }}, "held", SeemsLeader},
		"dlock's old lock alone":            {all{acquired(h), lease, own}, "long-held", SeemsLeader},
		"dlock's queue has no standbys":     {all{acquired(h), lease, own, queued(m)}, "blocking", SeemsHung},
		"that before a renewal is seen":     {all{acquired(h), ttlOf(25*s, 25*s), own, queued(m)}, "blocking", SeemsStuck},
		"renewed, where holds are short":    {all{usually(2*s, 30*s), acquired(20 * s), lease}, "held", SeemsSuspect},
		"hung":                              {all{usually(2*s, 30*s), acquired(m), lease}, "overdue", SeemsHung},
		"older than its TTL":                {all{usually(2*s, 30*s), acquired(m), ttlOf(25*s, 25*s), own, queued(m)}, "blocking", SeemsHung},
		"in the last seconds of a long TTL": {all{usually(2*s, 30*s), acquired(m), ttlOf(25*s, 85*s)}, "held", SeemsSuspect},
		"abandoned, by its TTL":             {all{short, watched, wanted}, "blocking", SeemsAbandoned},
		"abandoned while dlock watched":     {all{short, acquired(m), ttlOf(h-m, h)}, "overdue", SeemsAbandoned},
		"that, and still connected":         {all{short, acquired(m), ttlOf(h-m, h), tracedHolder(false)}, "overdue", SeemsHung},
		"that, and disconnected":            {all{short, acquired(m), ttlOf(h-m, h), tracedHolder(true)}, "overdue", SeemsAbandoned},
		"renewed by its waiters":            {all{short, acquired(m), lease, byWaiters}, "overdue", SeemsAbandoned},
		"that, with a connected holder":     {all{short, acquired(m), lease, byWaiters, tracedHolder(false)}, "overdue", SeemsHung},
		"waiters renew, so it is no leader": {all{watched, lease, byWaiters, refused(3, s, 0)}, "held", SeemsSuspect},
		"never seen to be released":         {all{watched, wanted}, "blocking?", SeemsStuck},
		"one cron job's hosts":              {all{watched, refused(3, s/10, h)}, "held", SeemsSuspect},
		"those, at a stuck lock":            {all{heldAtLeast(h), refused(3, s/10, 0)}, "long-held", SeemsSuspect},
		"retries at a stuck lock":           {all{heldAtLeast(h), refused(2, m, 0)}, "blocking?", SeemsStuck},
		"no TTL, and young":                 {all{withoutTTL, acquired(s)}, "held", SeemsUndecided},
		"no TTL, and a long first job":      {all{withoutTTL, acquired(5 * m)}, "held", SeemsUndecided},
		"no TTL, and as young as usual":     {all{withoutTTL, acquired(s), usually(2*s, 0)}, "held", SeemsHealthy},
		"no TTL, and of unknown age":        {all{withoutTTL, watched}, "no-expiry", SeemsStuck},
		"no TTL, and stuck":                 {all{withoutTTL, acquired(10 * m)}, "no-expiry", SeemsStuck},
		"no TTL, and overdue":               {all{withoutTTL, acquired(m), usually(2*s, 0)}, "no-expiry", SeemsAbandoned},
		"no TTL, and wanted":                {all{withoutTTL, acquired(m), refused(3, 5*s, 0)}, "blocking?", SeemsStuck},
		"that, and its holder has gone":     {all{withoutTTL, acquired(m), refused(3, 5*s, 0), tracedHolder(true)}, "blocking?", SeemsAbandoned},
		"no TTL, and a queued job":          {all{withoutTTL, acquired(5 * m), usually(2*s, 0), enqueued}, "held", SeemsSuspect},
		"a TTL that was removed":            {all{withoutTTL, acquired(s), func(sc *scene) { sc.FullTTL = m }}, "no-expiry", SeemsStuck},
		"dlock's lock without a TTL":        {all{withoutTTL, acquired(s), own}, "no-expiry", SeemsStuck},
		"a watchdog has stopped":            {all{watched, redisson, renewedAgo(m, 10*s)}, "overdue?", SeemsAbandoned},
		"that, with a waiter":               {all{watched, redisson, renewedAgo(m, 10*s), refused(1, s, 0)}, "blocking?", SeemsAbandoned},
		"that, shortly before the expiry":   {all{watched, redisson, renewedAgo(m, 10*s), ttlOf(30*s, 2*m)}, "held", SeemsUndecided},
		"the library's fixed TTL":           {all{heldAtLeast(5 * m), redisson, ttlOf(35*m, 40*m)}, "held", SeemsUndecided},
		"an application's renewals stop":    {all{watched, renewedAgo(m, 10*s)}, "held", SeemsSuspect},
		"a scheduler, by its default TTL":   {all{redbeat, ttlOf(12*m, 12*m)}, "held", SeemsSuspect},
		"a scheduler, by its waiters' TTL":  {all{redbeat, ttlOf(12*m, 12*m), refused(1, s, 25*m)}, "blocking?", SeemsAbandoned},
		"a scheduler, by its idle time": {
			all{redbeat, ttlOf(12*m, 12*m), func(sc *scene) { sc.Idle = evidence.Known(13 * m) }}, "overdue?", SeemsAbandoned,
		},
		"a scheduler that sleeps":           {all{redbeat, ttlOf(21*m, 25*m), renewedAgo(4*m, 5*s)}, "held", SeemsUndecided},
		"a scheduler with a short TTL":      {all{redbeat, ttlOf(4*m, 4*m)}, "held", SeemsUndecided},
		"ShedLock with its full TTL":        {all{shedLock, acquired(20 * m), wanted}, "blocking?", SeemsStuck},
		"that before it is stuck":           {all{shedLock, acquired(4 * m), ttlOf(56*m, 56*m), wanted}, "blocking?", SeemsStuck},
		"ShedLock after its work":           {all{shedLock, acquired(4 * m), ttlOf(6*m, 7*m), wanted}, "held", SeemsSuspect},
		"an old job lock drops new runs":    {all{enqueued, short, watched, wanted}, "held", SeemsSuspect},
		"on a minority":                     {all{func(sc *scene) { sc.State, sc.Votes = Partial, Votes{Need: 2, Agree: 1, Of: 3} }}, "partial", SeemsFaulty},
		"dlock's queue, before it is stuck": {all{acquired(m), lease, own, queued(30 * s)}, "held", SeemsSuspect},
		"no TTL, on a minority":             {all{withoutTTL, func(sc *scene) { sc.State = Partial }}, "no-expiry", SeemsFaulty},
		"a constant's new TTL, long ago":    {all{watched, renewedAgo(6*m, 0), ttlOf(2*m, 8*m), constant}, "held", SeemsUndecided},
		"overdue only on Redis":             {all{short, acquired(m), library("etcd", dialect.Habits{Store: dialect.Etcd})}, "held", SeemsSuspect},
		"one of several holders":            {all{short, acquired(m), shared}, "held", SeemsSuspect},
		"a convoy":                          {all{acquired(s), withFinding(evidence.FindingConvoy)}, "convoy", SeemsFaulty},
	} {
		l, a := assessed(c.changes...)
		if a.Status.String() != c.status || a.Conclusion != c.conclusion {
			t.Errorf("%s: %s and conclusion %d, want %s and %d: %+v", name, a.Status, a.Conclusion, c.status, c.conclusion, a)
		}
		if a.Status.Name == StatusBlocking && (l.Findings[0].Severity != High || l.Findings[0].ID == evidence.FindingNoExpiry) {
			t.Errorf("%s: the harm is not the first and a high finding: %+v", name, l.Findings)
		}
	}
}

func TestARaisedFindingStaysUnconfirmedAndCanBeMuted(t *testing.T) {
	l, _ := assessed(heldAtLeast(time.Second), refused(3, 5*time.Second, time.Hour))
	if f := l.Findings[0]; f.ID != evidence.FindingUnrenewed || f.Severity != High || f.Confirmed() {
		t.Errorf("%+v", f)
	}
	if muted := l.Mute(); muted.Findings[0].Severity != Low || muted.Status().Problem() {
		t.Errorf("%s: %+v", muted.Status(), muted.Findings)
	}
}

func TestOnlyALeaderWithStandbysIsASuspect(t *testing.T) {
	for want, demand := range map[bool]change{true: refused(1, time.Second, 0), false: func(*scene) {}} {
		if _, a := assessed(renewedAgo(time.Second, time.Minute), demand); a.Conclusion != SeemsLeader || a.Suspect() != want {
			t.Errorf("%+v", a)
		}
	}
	if _, a := assessed(acquired(time.Second), refused(1, time.Second, 0)); a.Suspect() {
		t.Errorf("a hold that has just begun: %+v", a)
	}
}

func TestDueIsWhenTheRuleThatAppliesDecides(t *testing.T) {
	const s, h = time.Second, time.Hour
	young := func(sc *scene) { acquired(15 * s)(sc); ttlOf(h-15*s, h)(sc) }
	for name, c := range map[string]struct {
		changes []change
		want    time.Duration // 0 for never
	}{
		"no waiter and no history": {[]change{young}, 0},
		"a waiter":                 {[]change{young, refused(1, s, h)}, 30 * s},
		"history":                  {[]change{young, usually(40*s, h)}, 105 * s},
		"muted":                    {[]change{young, usually(40*s, h), func(sc *scene) { sc.Muted = true }}, 0},
		"a problem already":        {[]change{withoutTTL, heldAtLeast(15 * s), refused(1, s, 0)}, 0},
		"it frees itself by then":  {[]change{acquired(15 * s), ttlOf(80*s, 95*s), refused(3, s, 95*s)}, 0},
		"it expires first":         {[]change{acquired(15 * s), ttlOf(30*s, 45*s), refused(3, s, 45*s)}, 0},
	} {
		_, a := assessed(c.changes...)
		if a.Due.IsZero() != (c.want == 0) || c.want != 0 && a.Due.Sub(assessedAt) != c.want {
			t.Errorf("%s: due in %v, want %v", name, a.Due.Sub(assessedAt), c.want)
		}
	}
}

func TestWhatCouldNotBeSeen(t *testing.T) {
	const s = time.Second
	const blind = UnseenWaiters | UnseenStart | UnseenHistory
	for name, c := range map[string]struct {
		change change
		want   Unseen
	}{
		"one read":            {heldAtLeast(5 * s), blind},
		"an idle time":        {func(sc *scene) { sc.Idle = evidence.Known(s) }, blind &^ UnseenWaiters},
		"an empty queue":      {func(sc *scene) { sc.Waiters = evidence.Known(0) }, blind &^ UnseenWaiters},
		"a trace":             {tracedHolder(false), blind &^ UnseenWaiters},
		"the acquisition":     {acquired(s), blind &^ UnseenStart},
		"the waiters' TTL":    {refused(1, s, time.Hour), UnseenHistory},
		"history":             {usually(s, 0), blind &^ UnseenHistory},
		"an unreadable value": {func(sc *scene) { sc.Owners = nil }, blind | UnseenHolder},
		"a node is down":      {func(sc *scene) { sc.Votes.Unreachable = 1 }, blind | UnseenNodes},
		"no hold":             {gone, blind &^ UnseenStart},
	} {
		if _, a := assessed(c.change); a.Unseen != c.want {
			t.Errorf("%s: %05b, want %05b", name, a.Unseen, c.want)
		}
	}
}

func TestATraceShowsThatAHoldIsYoungUnlessPollingRefutesIt(t *testing.T) {
	const token, other = "0b7e5f0c-6f0e-4c57-9d0a-3f1c2b4a5d6e", "5d6e0b7e-3f1c-4c57-9d0a-6f0e2b4a5f0c"
	running := func(seen bool) func(*holds.Trace, time.Time) {
		return func(tr *holds.Trace, at time.Time) {
			tr.Observe("lock:x", nil, holds.Hold{TokenHash: trace.TokenHash(token), Start: at, StartSeen: seen}, at)
		}
	}
	ended := func(how holds.Ending) func(*holds.Trace, time.Time) {
		return func(tr *holds.Trace, at time.Time) {
			tr.Observe("lock:x", nil, holds.Hold{TokenHash: trace.TokenHash(other), Start: at, End: at, Ending: how}, at)
		}
	}
	offered := func(value string) func(*holds.Trace, time.Time) {
		return func(tr *holds.Trace, at time.Time) { tr.Offered("lock:x", trace.TokenHash(value), at) }
	}
	for name, c := range map[string]struct {
		traced func(*holds.Trace, time.Time)
		polls  int // before the trace
		young  bool
	}{
		"its acquisition":            {running(true), 0, true},
		"that, after the first read": {running(true), 5, false},
		"a hold without its start":   {running(false), 0, false},
		"its attempt":                {offered(token), 0, true},
		"another client's attempt":   {offered(other), 0, false},
		"the release before it":      {ended(holds.Released), 0, true},
		"a gap before it":            {ended(holds.Unknown), 0, false},
	} {
		log := new(HoldLog)
		s := newStage(t, 1, Rules{Holds: log})
		for range c.polls {
			s.step(hasForever(token))
		}
		c.traced(log.NewTrace(), s.now)
		l, _ := s.step(hasForever(token))
		if a := l.Assess(nil, s.now); a.Age.Under(LongWait, s.now) != c.young || a.Status.Problem() == c.young {
			t.Errorf("%s: %+v", name, a)
		}
	}
}

func TestALockWithoutATTLHasItsEventWhenItIsNoLongerYoung(t *testing.T) {
	s := newStage(t, 1, Rules{})
	s.step(free)
	s.step(hasForever("aaaa"))
	for _, value := range []string{"aaaa", "bbbb"} {
		l, events := s.step(hasForever(value))
		if l.Status().Problem() || !l.Is(string(NoExpiry), s.now) || slices.Contains(events, WentNoTTL) {
			t.Fatalf("%s, %v", l.Status(), events)
		}
	}
	l, events := s.after(s.track.StuckAfter, hasForever("bbbb"))
	if l.Status().Name != StatusNoExpiry || !slices.Contains(events, WentNoTTL) {
		t.Errorf("%s, %v", l.Status(), events)
	}
	if _, events := s.step(hasForever("bbbb")); len(events) > 0 {
		t.Errorf("again: %v", events)
	}
}

func TestTheViewAwaitsTheAgeOfALockWithoutATTL(t *testing.T) {
	s := newStage(t, 1, Rules{AwaitAge: true})
	for _, pause := range []time.Duration{0, time.Second, LongWait / 2} {
		l, events := s.after(pause, hasForever("aaaa"))
		if l.Status().Problem() || !l.YoungSince().IsZero() || slices.Contains(events, WentNoTTL) {
			t.Fatalf("%s, %v", l.Status(), events)
		}
	}
	l, _ := s.after(LongWait/2, hasForever("aaaa"))
	if l.Status().Name != StatusNoExpiry {
		t.Errorf("after its first seconds: %s", l.Status())
	}

	longAgo := s.now.Add(-time.Hour)
	for name, rules := range map[string]Rules{
		"outside the view": {},
		"known to be old":  {AwaitAge: true, Memory: &fakeMemory{own: longAgo, word: longAgo}},
	} {
		l, _ := newStage(t, 1, rules).step(hasForever("aaaa"))
		if l.Status().Name != StatusNoExpiry {
			t.Errorf("%s: %s", name, l.Status())
		}
	}
}

func TestALaterRunKnowsThatALockWithoutATTLIsYoung(t *testing.T) {
	first := newStage(t, 1, Rules{})
	first.step(free)
	seen, _ := first.step(hasForever("aaaa"))
	since := seen.YoungSince()
	if since.IsZero() || !since.Before(seen.HeldSince) {
		t.Fatalf("young since %v, held since %v", since, seen.HeldSince)
	}
	for name, c := range map[string]struct {
		saved, heldAt time.Time
		later         time.Duration
		young         bool
	}{
		"a minute later":    {since, seen.HeldSince, time.Minute, true},
		"nothing saved":     {time.Time{}, seen.HeldSince, time.Minute, false},
		"no longer young":   {since, time.Time{}, time.Hour, false},
		"proven to be old":  {since, since.Add(-time.Minute), time.Minute, false},
		"a clock went back": {since.Add(time.Hour), time.Time{}, time.Minute, false},
	} {
		s := newStage(t, 1, Rules{Memory: &fakeMemory{own: c.heldAt, word: c.heldAt, young: c.saved}})
		s.now = first.now.Add(c.later)
		l, _ := s.step(hasForever("aaaa"))
		if l.Status().Problem() == c.young || l.YoungSince().Equal(since) != c.young || l.ProvenAge(s.now).AtMost.Known {
			t.Errorf("%s: %s, young since %v", name, l.Status(), l.YoungSince())
		}
		l, _ = s.step(hasForever("bbbb"))
		if l.YoungSince().Equal(since) {
			t.Errorf("%s: the next holder has the time too", name)
		}
	}
}

func TestALockThatIsAProblemIsNotPassedOnAsYoung(t *testing.T) {
	seenFree := func(s *scene) { s.observed.notBefore = before(51 * time.Second) }
	quiet, _ := assessed(withoutTTL, acquired(50*time.Second), seenFree)
	wanted, _ := assessed(withoutTTL, acquired(50*time.Second), seenFree, refused(3, 5*time.Second, 0))
	if quiet.YoungSince().IsZero() || !wanted.YoungSince().IsZero() {
		t.Errorf("%s since %v, %s since %v", quiet.Status(), quiet.YoungSince(), wanted.Status(), wanted.YoungSince())
	}
}

func TestHealthyWorkIsNoSuspect(t *testing.T) {
	const s, h = time.Second, time.Hour
	type all = []change
	running := func(age time.Duration) change { return func(sc *scene) { acquired(age)(sc); ttlOf(h-age, h)(sc) } }
	job, wanted, shedLock := usually(14*s, h), refused(3, s, h), library("shedlock", dialect.Habits{Lingers: true})
	for name, c := range map[string]struct {
		changes all
		suspect bool
	}{
		"as long as usual":          {all{job, running(13 * s), wanted}, false},
		"that, with a queue":        {all{job, running(13 * s), queued(12 * s)}, false},
		"a little longer":           {all{job, running(20 * s), wanted}, false},
		"half as long again":        {all{job, running(21 * s), wanted}, true},
		"a wait for several holds":  {all{job, running(s), queued(30 * s)}, false},
		"that, in a long queue":     {all{job, running(s), queued(30 * s), longQueue}, true},
		"without history":           {all{running(13 * s), wanted}, true},
		"a lost race":               {all{running(30 * s), refused(1, 29*s, h)}, false},
		"that, with a watchdog":     {all{running(30 * s), refused(1, 29*s, h), renewedAgo(s, 10*s)}, false},
		"that, and a client waits":  {all{running(30 * s), refused(1, 29*s, h), queued(5 * s)}, true},
		"an attempt after the race": {all{running(30 * s), refused(1, 28*s, h)}, true},
		"a hold of unknown start":   {all{heldAtLeast(30 * s), refused(1, 29*s, 0)}, true},
		"kept after the work":       {all{shedLock, acquired(15 * s), ttlOf(5*s, 20*s), wanted}, false},
		"that, in another library":  {all{acquired(15 * s), ttlOf(5*s, 20*s), wanted}, true},
		"kept for long":             {all{shedLock, running(15 * s), wanted}, true},
	} {
		_, a := assessed(c.changes...)
		if a.Suspect() != c.suspect || a.Status.Problem() {
			t.Errorf("%s: %+v", name, a)
		}
	}
}

func TestOneShortHoldTellsAHungHolderFromALeader(t *testing.T) {
	const s = time.Second
	type all = []change
	ended := func(held time.Duration, endings Endings) change {
		return func(sc *scene) { usually(held, 30*s)(sc); sc.group.Endings = endings }
	}
	sibling := func(sc *scene) { sc.hasBriefSiblings = true }
	once, wanted, watched := ended(2*s, Endings{Released: 1}), refused(3, 4*s, 30*s), heldAtLeast(14*s)
	for name, c := range map[string]struct {
		changes all
		want    Conclusion
	}{
		"one short hold":      {all{once, wanted, watched}, SeemsSuspect},
		"a named sibling":     {all{sibling, wanted, watched}, SeemsSuspect},
		"that, but no waiter": {all{sibling, watched}, SeemsLeader},
		"no release":          {all{ended(0, Endings{}), wanted, watched}, SeemsLeader},
		"no waiter":           {all{once, watched}, SeemsLeader},
		"just found":          {all{once, wanted, heldAtLeast(5 * s)}, SeemsLeader},
		"known to be young":   {all{once, wanted, acquired(30 * s)}, SeemsLeader},
		"an earlier leader":   {all{ended(time.Minute, Endings{Released: 1}), wanted, heldAtLeast(5 * time.Minute)}, SeemsLeader},
		"another one expired": {all{ended(2*s, Endings{Released: 1, Expired: 1}), wanted, watched}, SeemsLeader},
	} {
		_, a := assessed(append(c.changes, ttlOf(25*s, 30*s), renewedAgo(5*s, 10*s))...)
		if a.Conclusion != c.want || a.OutlastsSimilar != (c.want == SeemsSuspect) || a.Status.Problem() {
			t.Errorf("%s: %+v", name, a)
		}
	}
}
