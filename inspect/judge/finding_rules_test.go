package judge

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/google/uuid"

	"dlock/inspect/dialect"
	"dlock/inspect/evidence"
)

func TestLockFindings(t *testing.T) {
	now := time.Now()
	ago := func(d time.Duration) time.Time { return now.Add(-d) }
	in := func(d time.Duration) evidence.Expiry { return evidence.Expiry{At: now.Add(d)} }
	base := func(change func(*Lock)) Lock {
		l := Lock{
			ID: ID{Key: "lock:x"}, State: Held, Library: "redisson", Confidence: dialect.Certain, FullTTL: 30 * time.Second, Expiry: in(25 * time.Second),
			Owners: []Owner{{Token: "t", Holds: true}}, Votes: Votes{Need: 1, Agree: 1, Of: 1},
			Copies: []Copy{{Node: "n1", Answer: AnswerHeld, Token: "t", HasToken: true, Expiry: in(25 * time.Second)}},
		}
		change(&l)
		return l
	}
	behaviour := dialect.Habits{Renews: 10 * time.Second}
	usual := &Stats{Holds: 5, Total: 10 * time.Second, Longest: 3 * time.Second}
	tests := []struct {
		name string
		lock Lock
		e    Track
		want string // "" for none; else id and severity
		part string
	}{
		{"nothing", base(func(*Lock) {}), Track{}, "", ""},
		{"longer than ever", base(func(l *Lock) { l.HeldSince, l.Stats = ago(7*time.Second), usual }),
			Track{}, "held-long low", "2s on average and 3s at most"},
		{"as long as before", base(func(l *Lock) { l.HeldSince, l.Stats = ago(6*time.Second), usual }), Track{}, "", ""},
		{"too little history", base(func(l *Lock) { l.HeldSince, l.Stats = ago(time.Hour), &Stats{Holds: 2, Total: 2, Longest: 1} }), Track{}, "", ""},
		{"longer, but it hardly matters", base(func(l *Lock) {
			l.HeldSince, l.Stats = ago(900*time.Millisecond), &Stats{Holds: 9, Total: 9e6, Longest: 2e6}
		}), Track{}, "", ""},
		{"renewed for ever", base(func(l *Lock) {
			l.HeldSince, l.HeldIsMinimum, l.Renewals, l.LastRenewal, l.RenewalPeriod = ago(10*time.Minute), true, 60, ago(time.Second), 10*time.Second
		}), Track{samples: 600}, "renewed-forever low", "60 times while dlock was watching, about every 10s, and held for at least 10m"},
		{"renewed for a while", base(func(l *Lock) {
			l.HeldSince, l.Renewals, l.LastRenewal, l.RenewalPeriod = ago(4*time.Minute), 24, ago(time.Second), 10*time.Second
		}), Track{samples: 240}, "", ""},
		{"renewals stopped", base(func(l *Lock) {
			l.Renewals, l.LastRenewal, l.RenewalPeriod, l.Expiry = 5, ago(22*time.Second), 10*time.Second, in(8*time.Second)
		}), Track{samples: 70}, "renewal-stopped medium", "Not renewed for 22s, though it used to be renewed every 10s:"},
		{"a renewal is not due yet", base(func(l *Lock) {
			l.Renewals, l.LastRenewal, l.RenewalPeriod, l.Expiry = 5, ago(14*time.Second), 10*time.Second, in(16*time.Second)
		}), Track{samples: 70}, "", ""},
		{"its library renews, and this one was not used",
			base(func(l *Lock) {
				l.Habits, l.Idle, l.Expiry = behaviour, evidence.Known(22*time.Second), in(8*time.Second)
			}),
			Track{samples: 1}, "renewal-stopped low", "redisson renews a lock every 10s"},
		{"a guessed library", base(func(l *Lock) { l.Confidence, l.Flags, l.Habits.Careless = dialect.Possible, []Flag{NoExpiry}, true }),
			Track{}, "careless low", "redisson (assumed) releases"},
		{"its library renews, and this one was used",
			base(func(l *Lock) {
				l.Habits, l.Idle, l.Expiry = behaviour, evidence.Known(8*time.Second), in(22*time.Second)
			}), Track{samples: 1}, "", ""},
		{"its library renews, and we watched it run down", base(func(l *Lock) { l.Habits, l.Expiry = behaviour, in(8*time.Second) }),
			Track{samples: 22, start: startBounds{firstPoll: evidence.MomentOf(ago(22 * time.Second))}}, "renewal-stopped low", "Not renewed for 22s"},
		{"ends far apart", base(func(l *Lock) {
			l.Copies = append(l.Copies, Copy{Node: "n2", Answer: AnswerHeld, Expiry: in(20 * time.Second)},
				Copy{Node: "n3", Answer: AnswerOther, Expiry: in(time.Hour)})
		}), Track{unusual: &details{ttlDifferSamples: 2}}, "ttl-apart low", "differ by up to 5s"},
		{"ends far apart in one sample", base(func(*Lock) {}), Track{unusual: &details{ttlDifferSamples: 1}}, "", ""},
		{"a wrong unit", base(func(l *Lock) { l.Expiry = in(30_000 * time.Second * 10) }), Track{}, "wrong-unit medium", "Its TTL is 83h20m"},
		{"a wrong unit where the TTL is optional", base(func(l *Lock) { l.Expiry, l.Habits.Endless = in(100*time.Hour), true }),
			Track{}, "wrong-unit medium", "Its TTL is 100h"},
		{"a TTL that means never", base(func(l *Lock) { l.Expiry, l.Habits.Endless = in(100*365*24*time.Hour), true }), Track{}, "", ""},
		{"a library that locks for long", base(func(l *Lock) { l.Expiry, l.Habits.Lingers, l.Habits.Enqueued = in(48*time.Hour), true, true }),
			Track{}, "lingers low", "keeps the key"},
		{"a crowd", base(func(l *Lock) { l.Waiters = evidence.Known(11) }), Track{}, "waiters medium", "11 clients are waiting"},
		{"some wait", base(func(l *Lock) { l.Waiters = evidence.Known(10) }), Track{}, "", ""},
		{"more and more", base(func(l *Lock) {
			l.Waiters, l.WaitersAreProcesses = evidence.Known(3), true
		}), Track{unusual: &details{contended: &contention{increases: 3}}}, "waiters medium", "3 processes are waiting for it, and their number keeps growing"},
		{"no names", base(func(l *Lock) { l.Anonymous, l.Owners = true, nil }), Track{}, "anonymous low", "does not record holders"},
		{"more than was read", base(func(l *Lock) {
			l.Copies[0].read = evidence.Listed(dialect.Entry{Cut: true}, dialect.Decoded{}, nil)
		}), Track{}, "cut low", "n1"},
		{"a stuck lock that comes back", base(func(l *Lock) { l.Flags, l.Habits.Recreates = []Flag{Stuck}, true }),
			Track{}, "recreates low", "recreates a deleted key on the next renewal"},
		{"a stuck lock of a queued job", base(func(l *Lock) { l.Flags, l.Habits.Enqueued = []Flag{Stuck}, true }),
			Track{}, "enqueued low", "may not be running"},
		{"a stuck lock that others delete", base(func(l *Lock) { l.Flags, l.Habits.Careless = []Flag{NoExpiry}, true }),
			Track{}, "careless low", "without checking the holder"},
		{"a healthy lock of such", base(func(l *Lock) { l.Habits = dialect.Habits{Recreates: true, Careless: true, Enqueued: true} }), Track{}, "", ""},
	}
	for _, tt := range tests {
		t.Run(tt.name, func(t *testing.T) {
			c := Case{History: &History{locks: newLockHistories(maxLockEvents), now: now}, track: new(tt.e.open()), lock: &tt.lock}
			c.classifyRunning()
			// Flags have findings of their own.
			got := slices.DeleteFunc(c.findings(), func(f Finding) bool { return tt.lock.Has(Flag(f.ID)) })
			if tt.want == "" {
				if len(got) != 0 {
					t.Fatalf("%+v", got)
				}
				return
			}
			if len(got) != 1 || fmt.Sprint(got[0].ID, " ", got[0].Severity) != tt.want || !strings.Contains(got[0].Text, tt.part) {
				t.Fatalf("%+v", got)
			}
			if !strings.HasSuffix(got[0].Text, ".") || !strings.HasSuffix(got[0].Advice, ".") {
				t.Errorf("%+v", got[0])
			}
		})
	}
}

// A library that locks without expiry by design makes that a lesser
// finding, with its name.
func TestNoExpiryOfAnEndlessLibrary(t *testing.T) {
	const madeIn2020 = "4a7b8c002c2911ea8000020000000001"
	justMade := strings.ReplaceAll(uuid.Must(uuid.NewUUID()).String(), "-", "")
	for value, want := range map[string]Severity{"token": High, madeIn2020: Medium, justMade: Low} {
		l, _ := newStage(t, 1, Rules{}).step(hasForever(value))
		at := slices.IndexFunc(l.Findings, func(f Finding) bool { return f.ID == "no-expiry" })
		if at < 0 || l.Findings[at].Severity != want || want == Medium && !strings.Contains(l.Findings[at].Advice, l.Library) {
			t.Errorf("%s: %+v", l.Library, l.Findings)
		}
	}
}

func TestAQueueStopsGrowingWhenItsBlockingHoldEnds(t *testing.T) {
	s := newStage(t, 1, Rules{StuckAfter: 2 * time.Second})
	step := func(token string, waiters int) Lock {
		l, _ := s.step(func(now time.Time) evidence.Sample {
			x := hasForever(token)(now)
			x.Beside = evidence.BesideOf(dialect.Extra{Waiting: waiters, WaitingKnown: true})
			return x
		})
		return l
	}
	isGrowing := func(f Finding) bool { return f.Growing }
	var l Lock
	for n := range 20 {
		l = step("aaaa", n)
	}
	if l.Status().Name != StatusBlocking || !slices.ContainsFunc(l.Findings, isGrowing) {
		t.Fatalf("%s, %v", l.Status(), l.Findings)
	}
	l = step("bbbb", 19)
	if slices.ContainsFunc(l.Findings, isGrowing) {
		t.Errorf("with the next holder: %v", l.Findings)
	}
}

// The evidence from several samples: waiters that gather, ends that stay apart.
func TestGather(t *testing.T) {
	waiting := func(n int) says {
		return func(now time.Time) evidence.Sample {
			x := has("aaaa", time.Minute)(now)
			x.Beside = evidence.BesideOf(dialect.Extra{Waiting: n, WaitingKnown: true})
			return x
		}
	}
	s := newStage(t, 1, Rules{})
	var l Lock
	for n := range 5 {
		l, _ = s.step(waiting(n))
	}
	if !slices.Contains(findingIDs(l), "waiters") || l.Waiters != evidence.Known(4) {
		t.Errorf("%v %v", l.Waiters, findingIDs(l))
	}
	for quiet := time.Second; quiet < 2*growingFor; quiet += time.Second {
		l, _ = s.step(waiting(4))
		grows := slices.ContainsFunc(l.Findings, func(f Finding) bool { return strings.Contains(f.Text, "keeps growing") })
		if grows != (quiet <= growingFor) {
			t.Errorf("%s after the last new waiter: %v", quiet, l.Findings)
		}
	}
	l, _ = s.step(waiting(3))
	if slices.Contains(findingIDs(l), "waiters") {
		t.Error("they are becoming fewer")
	}

	s = newStage(t, 3, Rules{})
	long, short := has("aaaa", time.Minute), has("aaaa", 50*time.Second)
	l, _ = s.step(long, short, long)
	if slices.Contains(findingIDs(l), "ttl-apart") {
		t.Error("one sample may fall into a renewal")
	}
	l, _ = s.step(long, short, long)
	if !slices.Contains(findingIDs(l), "ttl-apart") {
		t.Errorf("%v", findingIDs(l))
	}
	l, _ = s.step(long, long, long)
	if slices.Contains(findingIDs(l), "ttl-apart") {
		t.Error("they are together again")
	}
}

// holding is a lock that may have several holders at once and is not renewed.
func holding(tokens ...string) says {
	end := time.Now().Add(time.Hour)
	return func(now time.Time) evidence.Sample {
		d := dialect.Decoded{Library: "some", Kind: dialect.Semaphore}
		for _, token := range tokens {
			d.Holders = append(d.Holders, dialect.Holder{Token: token, Owner: "of " + token, Count: 1})
		}
		return evidence.Sample{
			Presence: evidence.Present, Reading: evidence.Listed(dialect.Entry{Key: "lock:x", Type: "zset"}, d, nil), Life: end.Sub(now), Asked: when(now),
		}
	}
}

// Holders of a shared lock come and go one by one, and the one that was shown
// first stays first as long as it holds.
func TestSharedEvents(t *testing.T) {
	s := newStage(t, 3, Rules{})
	s.step(all(3, free)...)
	for _, tt := range []struct {
		says   []says
		events []EventKind
		owners string
		state  State
	}{
		{all(3, holding("b")), []EventKind{Taken}, "b", Held},
		{all(3, holding("a", "b")), []EventKind{Taken}, "b a", Held},
		{all(3, holding("a", "b", "c")), []EventKind{Taken}, "b a c", Held},
		{all(3, holding("a", "c")), []EventKind{Released}, "a c", Held},
		{[]says{holding("a", "c"), holding("a"), holding("a", "x")}, []EventKind{Released}, "a", Held},
		{[]says{holding("c"), holding("a"), free}, []EventKind{Released}, "", Partial},
		{all(3, holding()), nil, "", Expired},
	} {
		l, events := s.step(tt.says...)
		var owners []string
		for _, o := range l.Holders() {
			owners = append(owners, o.Token)
		}
		if got := strings.Join(owners, " "); got != tt.owners || l.State != tt.state || !slices.Equal(events, tt.events) {
			t.Errorf("want %q %s %v: %q %s %v", tt.owners, tt.state, tt.events, got, l.State, events)
		}
		if l.State == Partial && slices.Contains(findingIDs(l), "split") {
			t.Errorf("%v", findingIDs(l))
		}
	}
}

func TestTheAgeOfALaterHolderOfASharedLockIsALowerBound(t *testing.T) {
	s := newStage(t, 1, Rules{})
	var l Lock
	for _, answer := range []says{free, holding("a"), holding("a", "b"), holding("a", "b"), holding("b"), holding("b")} {
		l, _ = s.step(answer)
	}
	if !l.HeldIsMinimum {
		t.Errorf("held for exactly %v", s.now.Sub(l.HeldSince))
	}
}

// A part that lapses before its key does no longer counts, by the node's clock.
func TestLapsedParts(t *testing.T) {
	now := time.Now()
	d := dialect.Decoded{Kind: dialect.Semaphore, Holders: []dialect.Holder{
		{Token: "a", Until: now.Add(-time.Second)}, {Token: "b", Until: now.Add(10 * time.Second)}, {Token: "c"},
	}}
	observe := func(offset evidence.Maybe[time.Duration]) Observation {
		s := evidence.Sample{Presence: evidence.Present, Reading: evidence.Listed(dialect.Entry{Type: "zset"}, d, nil), Life: time.Minute, Asked: when(now)}
		r := Ballot{Node: &NodeStatus{ClockOffset: offset}, Answers: true, Sampled: true, Sample: s}
		return r.observe()
	}
	if o := observe(evidence.Known(time.Duration(0))); o.Token != "b" || !o.Expiry.At.Equal(now.Add(10*time.Second)) ||
		len(o.Others) != 1 || !o.Others[0].Expiry.At.Equal(now.Add(time.Minute)) {
		t.Errorf("%+v", o)
	}
	if o := observe(evidence.Known(11 * time.Second)); o.Token != "c" || len(o.Others) != 0 {
		t.Errorf("%+v by a clock that is ahead", o)
	}
	if o := observe(evidence.Maybe[time.Duration]{}); o.Token != "a" || len(o.Others) != 2 {
		t.Errorf("%+v by a clock that is not known", o)
	}
	d.Holders = d.Holders[:1]
	if o := observe(evidence.Known(time.Duration(0))); o.Reply != Free {
		t.Errorf("%+v", o)
	}
}

// One poll reports a queue without its lock only if its idle time shows that it
// has been so for a while.
func TestOrphanInOneLook(t *testing.T) {
	now := time.Now()
	for _, tt := range []struct {
		idle uint32
		want bool
	}{{1, false}, {60, true}} {
		s := evidence.Sample{Presence: evidence.Present, Reading: odd("zset", ""), Asked: when(now), IdleAsked: true, Idle: tt.idle, Touched: when(now)}
		s.Never = true
		h := &History{Rules: Rules{Quorum: 1}, now: now}
		o := &Orphan{
			Sighting: evidence.Sighting{
				Companion: evidence.Companion{Key: "q", Of: "l", Role: dialect.RoleQueue}, Place: dialect.Place{Type: "zset"},
			}, Since: now,
		}
		row, isLock, gone := h.Orphaned(ID{Key: "q"}, o,
			Ballots{{Node: &NodeStatus{Name: "n1", State: NodeUp}, Answers: true, Sampled: true, Sample: s}}, false)
		if (row != nil) != tt.want || isLock || gone {
			t.Errorf("idle %d: %v %v %v", tt.idle, row, isLock, gone)
		}
		if row != nil && (row.Findings[0].ID != "orphan" || row.Idle != evidence.Known(time.Minute)) {
			t.Errorf("%+v", row)
		}
	}
}

func TestTimesInFindings(t *testing.T) {
	now := time.Date(2026, 1, 2, 12, 0, 0, 0, time.UTC)
	partial := Case{History: &History{now: now, locks: newLockHistories(maxLockEvents)}, lock: &Lock{Expiry: evidence.Expiry{At: now.Add(13 * time.Minute)}}}
	for got, want := range map[string]string{
		humanAgo(102 * time.Millisecond): "<1s ago", humanAgo(4 * time.Second): "4s ago",
		partial.partialAdvice(): "The key expires at 12:13:00 unless it is renewed.", partial.expiresAtAdvice(): "it expires at 12:13:00.",
	} {
		if !strings.HasSuffix(got, want) {
			t.Errorf("%q, want %q", got, want)
		}
	}
}

func TestEmptyQueuesProveNothingWithoutQuorum(t *testing.T) {
	for _, c := range []struct {
		up, queued int
		want       evidence.Maybe[int]
	}{
		{up: 3, want: evidence.Known(0)},
		{up: 2},
		{up: 2, queued: 1, want: evidence.Known(1)},
	} {
		answers := make([]says, 5)
		for n := range c.up {
			answers[n] = func(now time.Time) evidence.Sample {
				x := has("aaaa", time.Minute)(now)
				x.Beside = evidence.BesideOf(dialect.Extra{Waiting: c.queued, WaitingKnown: true})
				return x
			}
		}
		if l, _ := newStage(t, 5, Rules{}).step(answers...); l.Waiters != c.want {
			t.Errorf("%d of 5 nodes up, %d queued: waiters %v, want %v", c.up, c.queued, l.Waiters, c.want)
		}
	}
}
