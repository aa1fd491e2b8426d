package judge

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/google/uuid"

	"dlock/inspect/dialect"
	"dlock/inspect/evidence"
	"dlock/lockcore"
)

// stage feeds a history with what nodes would say, one second per step.
type stage struct {
	t     *testing.T
	track *History
	lock  *Track
	now   time.Time
	nodes []NodeStatus
	last  []evidence.Maybe[evidence.Sample]
	// master names whose replicas some nodes are.
	master map[int]string
	ruling Ruling // of the last step

	interval time.Duration // a second if zero
	key      string        // lock:x if empty
}

// says is what one node says in one step; nil is a node that is silent.
type says func(now time.Time) evidence.Sample

func free(now time.Time) evidence.Sample { return evidence.Sample{Asked: when(now)} }

func has(value string, ttl time.Duration) says {
	return func(now time.Time) evidence.Sample {
		return evidence.Sample{Presence: evidence.Present, Reading: text(value), Life: ttl, Asked: when(now)}
	}
}

func hasForever(value string) says {
	return func(now time.Time) evidence.Sample {
		return evidence.Sample{Presence: evidence.Present, Reading: text(value), Never: true, Asked: when(now)}
	}
}

func newStage(t *testing.T, n int, c Rules) *stage {
	s := &stage{t: t, track: NewHistory(usual(c, n/2+1)), lock: &Track{}, now: time.Now(), last: make([]evidence.Maybe[evidence.Sample], n)}
	for i := range n {
		s.nodes = append(s.nodes, NodeStatus{Name: fmt.Sprintf("n%d", i+1), State: NodeUp})
	}
	return s
}

// step lets a second pass, has the nodes speak, and returns the lock and the
// kinds of events.
func (s *stage) step(answers ...says) (Lock, []EventKind) {
	return s.after(time.Second, answers...)
}

func (s *stage) after(d time.Duration, answers ...says) (Lock, []EventKind) {
	s.t.Helper()
	s.now = s.now.Add(d)
	ballots := make(Ballots, len(s.nodes))
	for n := range s.nodes {
		b := &Ballot{Node: &s.nodes[n], Sampled: s.last[n].Known, Sample: s.last[n].Value}
		s.nodes[n].State = NodeDown
		if answers[n] != nil {
			s.nodes[n].State = NodeUp
			one := answers[n](s.now)
			if b.Sampled {
				one = one.Succeeds(b.Sample)
			}
			b.Answers, b.Sampled, b.Sample = true, true, one
			s.last[n] = evidence.Known(one)
		}
		b.Master = s.master[n]
		if b.Master != "" {
			b.Answers = false
		}
		ballots[n] = b
	}
	before := s.track.eventLog.events
	s.track.Begin(s.now, cmp.Or(s.interval, time.Second))
	r := s.track.Step(s.lock, ID{Key: cmp.Or(s.key, "lock:x")}, ballots)
	s.ruling = r
	if r.Over {
		s.lock = &Track{}
	}
	s.track.End()
	events := s.track.eventLog.events
	var kinds []EventKind
	for _, e := range events[len(before):] {
		kinds = append(kinds, e.Kind)
	}
	return *r.Lock, kinds
}

func all(n int, a says) []says { return slices.Repeat([]says{a}, n) }

func TestEvents(t *testing.T) {
	const ten = 10 * time.Second
	a, b := has("aaaa", ten), has("bbbb", ten)
	old, eight, seven := has("aaaa", 9*time.Second), has("aaaa", 8*time.Second), has("aaaa", 7*time.Second)
	type step struct {
		after   time.Duration
		answers []says
		events  []EventKind
		state   State
	}
	sec := time.Second
	tests := []struct {
		name  string
		n     int
		steps []step
	}{
		{"what is there at first is no event", 3, []step{
			{sec, all(3, a), nil, Held},
			{sec, all(3, old), nil, Held},
		}},
		{"taken and released", 3, []step{
			{sec, all(3, free), nil, Expired},
			{sec, all(3, a), []EventKind{Taken}, Held},
			{sec, all(3, free), []EventKind{Released}, Expired},
		}},
		{"taken and expired", 3, []step{
			{sec, all(3, free), nil, Expired},
			{sec, all(3, a), []EventKind{Taken}, Held},
			{ten, all(3, free), []EventKind{Gap, Ended}, Expired},
		}},
		{"taken by another one while nobody looked", 3, []step{
			{sec, all(3, a), nil, Held},
			{12 * sec, all(3, b), []EventKind{Gap, Ended, Taken}, Held},
		}},
		{"taken by another one during silence", 3, []step{
			{sec, all(3, a), nil, Held},
			{3 * sec, all(3, nil), nil, Unknown},
			{3 * sec, all(3, nil), nil, Unknown},
			{3 * sec, all(3, b), []EventKind{Released, Taken}, Held},
		}},
		{"ended a moment before its time is expired", 1, []step{
			{sec, all(1, a), nil, Held},
			{sec, all(1, has("aaaa", 1030*time.Millisecond)), nil, Held},
			{sec, all(1, free), []EventKind{Ended}, Expired},
		}},
		{"without expiry it can only be released", 1, []step{
			{sec, all(1, hasForever("aaaa")), nil, Held},
			{sec, all(1, free), []EventKind{Released}, Expired},
		}},
		{"one event for a renewal on all nodes", 5, []step{
			{sec, all(5, a), nil, Held},
			{sec, all(5, a), []EventKind{Renewed}, Held},
			{sec, all(5, old), nil, Held},
		}},
		{"one event for a renewal that a sample falls into", 5, []step{
			{sec, all(5, a), nil, Held},
			{sec, []says{a, a, old, old, old}, nil, Held},
			{10 * time.Millisecond, all(5, a), []EventKind{Renewed}, Held},
		}},
		{"a node that comes back is no renewal", 5, []step{
			{sec, []says{has("aaaa", 5*time.Second), a, a, nil, nil}, nil, Held},
			{sec, []says{has("aaaa", 4*time.Second), old, old, old, old}, nil, Held},
		}},
		{"handed over between two samples", 3, []step{
			{sec, all(3, a), nil, Held},
			{sec, all(3, b), []EventKind{HandedOver}, Held},
		}},
		{"handed over node by node", 5, []step{
			{sec, all(5, a), nil, Held},
			{sec, []says{b, b, old, old, old}, nil, Held},
			{sec, all(5, has("bbbb", 9*time.Second)), []EventKind{HandedOver}, Held},
		}},
		{"lost and gained a node", 5, []step{
			{sec, all(5, a), nil, Held},
			{sec, []says{old, old, old, old, free}, nil, Held},
			{sec, []says{eight, eight, eight, eight, free}, []EventKind{LostNode}, Held},
			{sec, []says{seven, seven, seven, seven, free}, nil, Held},
			{sec, all(5, has("aaaa", 6*time.Second)), []EventKind{GainedNode}, Held},
		}},
		{"lost a node for a moment", 5, []step{
			{sec, all(5, a), nil, Held},
			{sec, []says{old, old, old, old, free}, nil, Held},
			{sec / 2, all(5, has("aaaa", 8500*time.Millisecond)), []EventKind{LostNode, GainedNode}, Held},
		}},
		{"lost two nodes is one event", 5, []step{
			{sec, all(5, a), nil, Held},
			{sec, []says{old, old, old, free, b}, nil, Held},
			{sec, []says{eight, eight, eight, free, b}, []EventKind{LostNode}, Held},
		}},
		{"a silent node has lost nothing", 5, []step{
			{sec, all(5, a), nil, Held},
			{sec, []says{old, old, old, old, nil}, nil, Held},
			{sec, all(5, has("aaaa", 8*time.Second)), nil, Held},
		}},
		{"a node that was silent and forgot", 5, []step{
			{sec, all(5, a), nil, Held},
			{sec, []says{old, old, old, old, nil}, nil, Held},
			{sec, []says{eight, eight, eight, eight, free}, nil, Held},
			{sec, []says{seven, seven, seven, seven, free}, []EventKind{LostNode}, Held},
		}},
		{"a vote goes while a node is silent, which then has it", 5, []step{
			{sec, []says{a, a, a, free, nil}, nil, Held},
			{sec, []says{old, old, free, free, nil}, nil, Unknown},
			{sec, []says{eight, eight, free, free, nil}, []EventKind{LostNode}, Unknown},
			{sec, []says{seven, seven, free, free, nil}, nil, Unknown},
			{sec, []says{has("aaaa", 6*time.Second), has("aaaa", 6*time.Second), free, free, has("aaaa", 6*time.Second)}, []EventKind{GainedNode}, Held},
		}},
		{"a vote goes while a node is silent, which then has nothing", 5, []step{
			{sec, []says{a, a, a, free, nil}, nil, Held},
			{sec, []says{old, old, free, free, nil}, nil, Unknown},
			{sec, []says{eight, eight, free, free, nil}, []EventKind{LostNode}, Unknown},
			{sec, []says{seven, seven, free, free, free}, []EventKind{Released}, Partial},
		}},
		{"a node that the quorum hangs on falls silent", 5, []step{
			{sec, []says{a, a, a, free, free}, nil, Held},
			{sec, []says{old, old, nil, free, free}, nil, Unknown},
			{sec, []says{eight, eight, nil, free, free}, []EventKind{LostNode}, Unknown},
			{sec, []says{seven, free, nil, free, free}, []EventKind{Released}, Partial},
		}},
		{"it does so for a moment", 5, []step{
			{sec, []says{a, a, a, free, free}, nil, Held},
			{sec, []says{old, old, nil, free, free}, nil, Unknown},
			{sec, []says{eight, eight, eight, free, free}, nil, Held},
		}},
		{"with too few nodes every lock is in doubt", 5, []step{
			{sec, all(5, a), nil, Held},
			{sec, []says{old, free, nil, nil, nil}, nil, Unknown},
			{sec, []says{eight, free, nil, nil, nil}, nil, Unknown},
			{sec, []says{seven, free, seven, seven, seven}, []EventKind{LostNode}, Held},
		}},
		{"held again after a split", 5, []step{
			{sec, all(5, a), nil, Held},
			{sec, []says{old, old, b, b, free}, []EventKind{WentSplit}, Split},
			{sec, all(5, eight), []EventKind{GainedNode}, Held},
		}},
		{"renewed where the quorum is not is no renewal", 5, []step{
			{sec, all(5, a), nil, Held},
			{sec, []says{a, a, old, old, old}, nil, Held},
			{sec, []says{a, a, eight, eight, eight}, nil, Held},
			{sec, []says{old, old, seven, seven, seven}, nil, Held},
			{sec, all(5, a), []EventKind{Renewed}, Held},
		}},
		{"below quorum it has ended", 5, []step{
			{sec, all(5, a), nil, Held},
			{sec, []says{old, old, free, free, free}, []EventKind{Released}, Partial},
			{sec, all(5, free), nil, Expired},
		}},
		{"split", 5, []step{
			{sec, all(5, free), nil, Expired},
			{sec, []says{a, a, b, b, free}, []EventKind{WentSplit}, Split},
			{sec, []says{a, a, b, b, free}, nil, Split},
			{sec, all(5, b), []EventKind{Taken}, Held},
		}},
		{"silence in between changes nothing", 3, []step{
			{sec, all(3, a), nil, Held},
			{sec, all(3, nil), nil, Unknown},
			{sec, all(3, has("aaaa", 8*time.Second)), nil, Held},
		}},
		{"released during silence", 3, []step{
			{sec, all(3, a), nil, Held},
			{sec, all(3, nil), nil, Unknown},
			{sec, all(3, free), []EventKind{Released}, Expired},
		}},
		{"held when the nodes speak for the first time is not taken", 3, []step{
			{sec, all(3, nil), nil, Unknown},
			{sec, all(3, a), nil, Held},
		}},
		{"a failed attempt is no event", 5, []step{
			{sec, all(5, free), nil, Expired},
			{sec, []says{a, a, free, free, free}, nil, Partial},
			{sec, all(5, free), nil, Expired},
		}},
		{"loses its expiry", 1, []step{
			{sec, all(1, a), nil, Held},
			{sec, all(1, hasForever("aaaa")), []EventKind{WentNoTTL}, Held},
			{sec, all(1, hasForever("aaaa")), nil, Held},
		}},
		{"taken without expiry", 1, []step{
			{sec, all(1, free), nil, Expired},
			{sec, all(1, hasForever("aaaa")), []EventKind{Taken}, Held},
		}},
		{"taken without expiry, a node at a time", 3, []step{
			{sec, all(3, free), nil, Expired},
			{sec, []says{hasForever("aaaa"), free, free}, nil, Partial},
			{sec, []says{hasForever("aaaa"), hasForever("aaaa"), free}, []EventKind{Taken, WentNoTTL}, Held},
			{sec, all(3, nil), nil, Unknown},
			{sec, all(3, hasForever("aaaa")), []EventKind{GainedNode}, Held},
		}},
		{"a gap", 1, []step{
			{sec, all(1, hasForever("aaaa")), nil, Held},
			{5 * time.Minute, all(1, hasForever("aaaa")), []EventKind{Gap}, Held},
		}},
		{"a tombstone stays one when the nodes fall silent", 1, []step{
			{sec, all(1, a), nil, Held},
			{sec, all(1, free), []EventKind{Released}, Expired},
			{sec, all(1, nil), nil, Expired},
			{sec, all(1, a), []EventKind{Taken}, Held},
		}},
		{"the same token again is taken again", 1, []step{
			{sec, all(1, a), nil, Held},
			{sec, all(1, free), []EventKind{Released}, Expired},
			{sec, all(1, a), []EventKind{Taken}, Held},
		}},
	}
	for _, tt := range tests {
		t.Run(tt.name, func(t *testing.T) {
			s := newStage(t, tt.n, Rules{})
			for i, st := range tt.steps {
				l, events := s.after(st.after, st.answers...)
				if !slices.Equal(events, st.events) {
					t.Errorf("step %d: events %v, want %v", i+1, events, st.events)
				}
				if l.State != st.state {
					t.Errorf("step %d: %s, want %s", i+1, l.State, st.state)
				}
			}
		})
	}
}

// A lock that its holder gave back is not said to be lost in the restart of a node
// whose vote it did not need.
func TestOnlyARestartThatCostTheQuorumIsToBlame(t *testing.T) {
	a := has("aaaa", time.Minute)
	for _, tt := range []struct {
		name        string
		then, after []says
		blamed      bool
	}{
		{"given back meanwhile", []says{a, a, nil}, []says{free, free, free}, false},
		{"given back and taken meanwhile", []says{a, a, nil}, all(3, has("bbbb", time.Minute)), false},
		{"lost with two nodes", []says{a, nil, nil}, []says{a, free, free}, true},
		{"lost with all", all(3, nil), all(3, free), true},
	} {
		s := newStage(t, 3, Rules{})
		s.step(all(3, a)...)
		s.step(tt.then...)
		for _, node := range []string{"n1", "n2", "n3"} {
			s.track.Away(node, s.now)
		}
		for n, says := range tt.then {
			if says != nil {
				s.track.RanOn(fmt.Sprint("n", n+1))
			}
		}
		s.step(tt.after...)
		events := s.track.eventLog.events
		if len(events) == 0 || events[len(events)-1].Forgotten() != tt.blamed {
			t.Errorf("%s: %+v", tt.name, events)
		}
	}
}

// How long a lock was held is known only if its end was seen, and not if it had ended at
// some time while nothing polled or the nodes were unreachable.
func TestAnEndThatNobodySawHasNoLength(t *testing.T) {
	short := has("aaaa", 4*time.Second)
	for _, tt := range []struct {
		name   string
		silent int // steps
		after  time.Duration
		late   bool
	}{
		{"seen", 0, 4 * time.Second, false},
		{"a pause", 0, 15 * time.Second, true},
		{"an outage", 5, 3 * time.Second, true},
		{"a short one", 1, time.Second, false},
	} {
		s := newStage(t, 3, Rules{})
		s.step(all(3, free)...)
		s.step(all(3, short)...)
		s.after(10*time.Millisecond, all(3, has("aaaa", 3990*time.Millisecond))...)
		for range tt.silent {
			s.after(tt.after, all(3, nil)...)
		}
		s.after(tt.after, all(3, free)...)
		events := s.track.eventLog.events
		last := events[len(events)-1]
		if last.Late() != tt.late || last.Held.Known == tt.late || (s.track.locks.of("lock:x").stats.Holds == 0) != tt.late {
			t.Errorf("%s: %+v", tt.name, last)
		}
	}
}

// Nodes that lose a lock come back one by one, and only then it is known that it is
// lost. What had run out before that is not lost.
func TestWhatNodesForgetOneByOneIsLost(t *testing.T) {
	long, short := has("aaaa", 10*time.Minute), has("aaaa", 4*time.Second)
	for _, tt := range []struct {
		name  string
		first []says
		left  says // what the node says that stays
		kind  EventKind
		lost  bool
		text  string
	}{
		{"it had time left", []says{long, long, free}, long, Released, true,
			"at some time in the last 8s; 1 of 3 nodes still stores a token, below quorum; n2 came back without it"},
		{"it was given back meanwhile", []says{long, long, free}, free, Released, false, "at some time in the last 7s"},
		{"it had run out", all(3, short), free, Ended, false, "at some time in the last 7s"},
	} {
		s := newStage(t, 3, Rules{})
		s.step(tt.first...)
		away := func(n int) { s.track.Away(s.nodes[n].Name, s.now) }
		s.step(tt.first[0], nil, nil)
		away(1)
		away(2)
		s.after(3*time.Second, tt.left, nil, nil)
		s.after(3*time.Second, tt.left, free, nil)
		s.step(tt.left, free, free)
		events := s.track.eventLog.events
		last := events[len(events)-1]
		if last.Kind != tt.kind || last.Forgotten() != tt.lost || last.Text != tt.text {
			t.Errorf("%s: %+v", tt.name, last)
		}
	}
	if old := (&Event{Kind: Ended, Text: "n2 came back without it"}); old.Forgotten() {
		t.Error("what has expired is taken for lost")
	}
}

// What is no token may take the place of one, and the other way round.
func TestAStrangerTakesThePlaceOfAToken(t *testing.T) {
	stranger := func(now time.Time) evidence.Sample {
		return evidence.Sample{Presence: evidence.Present, Reading: odd("set", evidence.WhyNoString), Never: true, Asked: when(now)}
	}
	unread := func(now time.Time) evidence.Sample {
		return evidence.Sample{Presence: evidence.Present, Reading: hidden("GETRANGE: refused"), Never: true, Asked: when(now)}
	}
	a := has("aaaa", time.Minute)
	for _, nodes := range []int{1, 3} {
		s := newStage(t, nodes, Rules{})
		s.step(all(nodes, free)...)
		s.step(all(nodes, a)...)
		if _, events := s.step(all(nodes, stranger)...); !slices.Contains(events, Released) {
			t.Errorf("a set is there instead: %v", events)
		}
		if _, events := s.step(all(nodes, a)...); !slices.Contains(events, Taken) {
			t.Errorf("a token is there instead: %v", events)
		}
		if _, events := s.step(all(nodes, unread)...); slices.Contains(events, Released) {
			t.Errorf("it may not be read: %v", events)
		}
	}
}

func TestEventWords(t *testing.T) {
	owner := func(name string) string {
		return lockcore.Token{UUID: uuid.New(), Ticket: 1, Owner: name}.String()
	}
	first, second := owner("web-1:10"), owner("web-2:20")
	s := newStage(t, 5, Rules{})
	s.step(all(5, free)...)
	s.step(all(5, has(first, 10*time.Second))...)
	s.step(has(first, 9*time.Second), has(first, 9*time.Second), has(first, 9*time.Second), has(first, 9*time.Second), free)
	l, _ := s.step(has(first, 8*time.Second), has(first, 8*time.Second), has(first, 8*time.Second), has(first, 8*time.Second), free)
	s.step(all(5, has(second, 10*time.Second))...)
	events := s.track.eventLog.events
	want := []Event{
		{Kind: Taken, Token: first, Owner: "web-1:10"},
		{Kind: LostNode, Token: first, Owner: "web-1:10", Node: "n5"},
		{Kind: HandedOver, Token: second, Owner: "web-2:20"},
	}
	if len(events) != len(want) {
		t.Fatalf("%+v", events)
	}
	for i, w := range want {
		e := events[i]
		if e.Kind != w.Kind || e.Key != "lock:x" || e.Token != w.Token || e.Owner != w.Owner || e.Node != w.Node || e.At.IsZero() || e.Text == "" {
			t.Errorf("%+v, want %+v", e, w)
		}
	}
	if !strings.Contains(events[2].Text, "web-1:10") {
		t.Errorf("the hand-over does not say from whom: %q", events[2].Text)
	}
	if c := l.Copies[4]; c.Change != Released || c.ChangedAt.IsZero() || c.Answer != AnswerFree {
		t.Errorf("%+v", c)
	}
	if c := l.Copies[0]; c.Change != Taken {
		t.Errorf("%+v", c)
	}
}

func TestHistory(t *testing.T) {
	const ten = 10 * time.Second
	t.Run("there before us", func(t *testing.T) {
		const unique = "0f8fad5b-d9cb-469f-a165-70867728950e"
		s := newStage(t, 3, Rules{StuckAfter: 3 * time.Second})
		l, _ := s.step(all(3, has(unique, ten))...)
		if !l.HeldSince.IsZero() || l.FullTTL != ten {
			t.Errorf("at first sight: %v %v", l.HeldSince, l.FullTTL)
		}
		seen := s.now
		l, _ = s.step(all(3, has(unique, 9*time.Second))...)
		if !l.HeldSince.Equal(seen) || !l.HeldIsMinimum || l.FullTTL != ten {
			t.Errorf("%v %v %v", l.HeldSince, l.HeldIsMinimum, l.FullTTL)
		}
		s.step(all(3, has(unique, 15*time.Second))...)
		l, _ = s.step(all(3, has(unique, 15*time.Second))...)
		if l.Renewals != 2 || !l.LastRenewal.Equal(s.now) || l.FullTTL != 15*time.Second {
			t.Errorf("%d renewals, last %v, full %v", l.Renewals, l.LastRenewal, l.FullTTL)
		}
		if !slices.Equal(l.Flags, []Flag{Stuck}) || !slices.Equal(findingIDs(l), []string{evidence.FindingRenewing, "stuck"}) {
			t.Errorf("%v %v", l.Flags, findingIDs(l))
		}
	})
	// Where everybody writes the same word, a new time to live may be a new hold.
	t.Run("a word", func(t *testing.T) {
		s := newStage(t, 3, Rules{StuckAfter: 3 * time.Second})
		l, _ := s.step(all(3, has("locked", ten))...)
		for range 9 {
			l, _ = s.step(all(3, has("locked", ten))...)
		}
		if !l.HeldSince.IsZero() || l.Renewals != 9 || len(l.Flags) > 0 {
			t.Errorf("renewed %d times, and held since %v, %v", l.Renewals, l.HeldSince, l.Flags)
		}
		since := s.now
		for left := ten; left > 5*time.Second; left -= time.Second {
			l, _ = s.step(all(3, has("locked", left-time.Second))...)
		}
		if !l.HeldSince.Equal(since) || !l.HeldIsMinimum || !slices.Equal(l.Flags, []Flag{Stuck}) {
			t.Errorf("held since %v, %v, %v", l.HeldSince, l.HeldIsMinimum, l.Flags)
		}
	})
	t.Run("seen being taken", func(t *testing.T) {
		s := newStage(t, 3, Rules{})
		s.step(all(3, free)...)
		l, _ := s.step(all(3, has("aaaa", ten))...)
		if !l.HeldSince.Equal(s.now) || l.HeldIsMinimum {
			t.Errorf("%v %v", l.HeldSince, l.HeldIsMinimum)
		}
		s.step(all(3, has("aaaa", 9*time.Second))...)
		l, _ = s.step(all(3, has("bbbb", ten))...)
		if !l.HeldSince.Equal(s.now) || l.HeldIsMinimum || l.Renewals != 0 {
			t.Errorf("the next owner: %v %v %d", l.HeldSince, l.HeldIsMinimum, l.Renewals)
		}
	})
	t.Run("no longer than it could live", func(t *testing.T) {
		s := newStage(t, 3, Rules{})
		s.step(all(3, free)...)
		s.step(all(3, has("aaaa", 800*time.Millisecond))...)
		s.after(100*time.Millisecond, all(3, has("aaaa", 700*time.Millisecond))...)
		s.after(3*time.Second, all(3, free)...)
		events := s.track.eventLog.events
		if last := events[len(events)-1]; last.Kind != Ended || last.Held != evidence.Known(800*time.Millisecond) {
			t.Errorf("%+v", last)
		}
	})
	t.Run("one node's word is no evidence of a quorum", func(t *testing.T) {
		s := newStage(t, 3, Rules{})
		s.step(free, nil, nil)
		l, _ := s.step(all(3, has("aaaa", ten))...)
		if !l.HeldSince.IsZero() {
			t.Errorf("%v", l.HeldSince)
		}
	})
	t.Run("idle time", func(t *testing.T) {
		idle := func(d time.Duration) says {
			return func(now time.Time) evidence.Sample {
				x := has("aaaa", ten)(now)
				x.Never, x.IdleAsked, x.Touched = true, true, when(now.Add(-d))
				return x
			}
		}
		s := newStage(t, 3, Rules{})
		l, _ := s.step(idle(time.Hour), idle(2*time.Hour), idle(time.Minute))
		if want := s.now.Add(-time.Hour + time.Second); !l.HeldSince.Equal(want) || !l.HeldIsMinimum {
			t.Errorf("held since %v, want %v: two nodes had it then", l.HeldSince, want)
		}
		if l.Idle != evidence.Known(time.Minute) {
			t.Errorf("idle %v, want that of the node used last", l.Idle)
		}
	})
	t.Run("a companion from the future", func(t *testing.T) {
		s := newStage(t, 1, Rules{})
		s.nodes[0].ClockOffset = evidence.Known(time.Duration(0))
		l, _ := s.step(func(now time.Time) evidence.Sample {
			x := has("aaaa", ten)(now)
			x.Beside = evidence.BesideOf(dialect.Extra{Granted: now.Add(time.Hour)})
			return x
		})
		if !l.HeldSince.IsZero() {
			t.Errorf("%v", l.HeldSince)
		}
	})
	t.Run("a node's clock is taken into account", func(t *testing.T) {
		s := newStage(t, 1, Rules{})
		s.nodes[0].ClockOffset = evidence.Known(time.Hour)
		l, _ := s.step(func(now time.Time) evidence.Sample {
			x := has("aaaa", ten)(now)
			x.Beside = evidence.BesideOf(dialect.Extra{Granted: now.Add(time.Hour - 5*time.Second)})
			return x
		})
		if d := s.now.Sub(l.HeldSince) - 5*time.Second; l.HeldIsMinimum || d.Abs() > time.Millisecond {
			t.Errorf("off by %v", d)
		}
	})
	t.Run("silence", func(t *testing.T) {
		s := newStage(t, 3, Rules{})
		s.step(all(3, has("aaaa", ten))...)
		s.step(all(3, has("aaaa", 9*time.Second))...)
		l, _ := s.step(nil, nil, nil)
		o, ok := l.Holder()
		if l.State != Unknown || !ok || o.Token != "aaaa" || len(o.Votes) != 0 || l.Votes.Agree != 0 || l.Votes.Unreachable != 3 {
			t.Errorf("%s %+v %+v", l.State, l.Owners, l.Votes)
		}
		if left, ok := l.Expiry.Remaining(s.now); !ok || left != 8*time.Second || !l.HeldSince.IsZero() {
			t.Errorf("left %v, held since %v", left, l.HeldSince)
		}
		if c := l.Copies[0]; c.Answer != AnswerUnreachable || c.Token != "aaaa" || !c.SampledAt.Equal(s.now.Add(-time.Second)) {
			t.Errorf("%+v", c)
		}
	})
	t.Run("tombstone", func(t *testing.T) {
		s := newStage(t, 1, Rules{Tombstone: 3 * time.Second})
		s.step(has("aaaa", ten))
		l, _ := s.step(free)
		if o, ok := l.Holder(); l.State != Expired || !l.GoneAt.Equal(s.now) || !ok ||
			o.Token != "aaaa" || len(l.Flags)+len(l.Findings) != 0 || l.Expiry.IsKnown() {
			t.Errorf("%+v", l)
		}
		for range 3 {
			s.step(free)
		}
		if s.lock.everPresent {
			t.Error("the tombstone is kept for ever")
		}
	})
}

func TestExpiring(t *testing.T) {
	tests := []struct {
		name    string
		full    time.Duration
		left    time.Duration
		samples int
		want    bool
	}{
		{"one look, seconds left", 0, 1500 * time.Millisecond, 1, false},
		{"one look, nearly over", 0, 800 * time.Millisecond, 1, true},
		{"a tenth of a short lock", 5 * time.Second, 700 * time.Millisecond, 2, false},
		{"less than that", 5 * time.Second, 500 * time.Millisecond, 2, true},
		{"a long lock", time.Hour, 45 * time.Second, 2, false},
		{"seconds of it", time.Hour, 37 * time.Second, 2, true}, // the drift allowance is 36 s
	}
	for _, tt := range tests {
		t.Run(tt.name, func(t *testing.T) {
			s := newStage(t, 1, Rules{})
			var l Lock
			if tt.samples > 1 {
				s.step(has("aaaa", tt.full))
				l, _ = s.after(tt.full-tt.left, has("aaaa", tt.left))
			} else {
				l, _ = s.step(has("aaaa", tt.left))
			}
			if l.Has(Expiring) != tt.want {
				t.Errorf("%v, want %v", l.Flags, tt.want)
			}
		})
	}
}

// node-redlock renews in the last half second of the TTL.
func TestALockThatIsRenewedLateIsNotExpiring(t *testing.T) {
	const token = "5f5c96285beb81502ee5d86f28b2feff"
	const ms = time.Millisecond
	for name, c := range map[string]struct {
		period, renewals int
		want             bool
	}{
		"never renewed":          {9, 0, true},
		"renewed late once":      {9, 1, false},
		"always renewed late":    {9, 3, false},
		"earlier renewals cease": {3, 3, true},
	} {
		s := newStage(t, 1, Rules{})
		for range c.renewals {
			for n := range c.period {
				s.step(has(token, time.Duration(9900-1000*n)*ms))
			}
		}
		var l Lock
		for left := 9900 * ms; left > 0; left -= time.Second {
			l, _ = s.step(has(token, left))
		}
		if l.Has(Expiring) != c.want {
			t.Errorf("%s: flags %v after %d renewals, every %s", name, l.Flags, l.Renewals, l.RenewalPeriod)
		}
	}
}

// Whatever the nodes say, a lock that is shown keeps its promises.
func TestLockInvariants(t *testing.T) {
	second := time.Second
	choices := []says{nil, free, has("aaaa", second), has("bbbb", 2*second), hasForever("aaaa"),
		func(now time.Time) evidence.Sample {
			return evidence.Sample{Presence: evidence.Present, Reading: odd("hash", ""), Life: second, Asked: when(now)}
		},
		func(now time.Time) evidence.Sample {
			return evidence.Sample{Presence: evidence.Present, Reading: hidden("NOPERM"), Life: second, Asked: when(now)}
		},
		func(now time.Time) evidence.Sample {
			return evidence.Sample{Presence: evidence.Forbidden, Reading: hidden("NOPERM"), Asked: when(now)}
		},
	}
	for _, n := range []int{1, 2, 3} {
		answers := make([]says, n)
		var fill func(int)
		check := func() {
			s := newStage(t, n, Rules{})
			s.step(all(n, has("aaaa", 2*second))...)
			l, _ := s.step(answers...)
			if l.Votes.Need != n/2+1 || l.Votes.Of != n || l.Votes.Agree+l.Votes.Unreachable > n {
				t.Fatalf("%+v", l.Votes)
			}
			held, silent := 0, 0
			for _, c := range l.Copies {
				switch c.Answer {
				case AnswerHeld:
					held++
				case AnswerUnreachable, AnswerDenied:
					silent++
				case "":
					t.Fatalf("no answer in %+v", c)
				}
			}
			if held != l.Votes.Agree || silent != l.Votes.Unreachable {
				t.Fatalf("copies %+v, votes %+v", l.Copies, l.Votes)
			}
			if (l.State == Held) != (held >= l.Votes.Need) {
				t.Fatalf("%s with %+v", l.State, l.Votes)
			}
			if l.State != Held && l.State != Expired && len(l.Findings) == 0 {
				t.Fatalf("%s is not explained", l.State)
			}
			for _, f := range l.Findings {
				if f.ID == "" || !strings.HasSuffix(f.Text, ".") || !strings.HasSuffix(f.Advice, ".") || f.Severity == "" {
					t.Fatalf("%+v", f)
				}
			}
			if _, err := PlanRelease(l, "cccc"); err == nil {
				t.Fatal("a plan for a token nobody has")
			}
			for _, o := range l.Owners {
				p, err := PlanRelease(l, o.Token)
				if l.State == Expired {
					continue
				}
				if err != nil || len(p.Steps) != n {
					t.Fatalf("%+v %v", p, err)
				}
				for i, step := range p.Steps {
					if a := l.Copies[i].Answer; step.Send && (a == AnswerFree || a == AnswerUnreachable) || !step.Send && step.Why == "" {
						t.Fatalf("%+v for %+v", step, l.Copies[i])
					}
				}
			}
		}
		fill = func(at int) {
			if at == n {
				check()
				return
			}
			for _, c := range choices {
				answers[at] = c
				fill(at + 1)
			}
		}
		fill(0)
	}
}

func TestFindingTexts(t *testing.T) {
	minute := time.Minute
	hash := func(now time.Time) evidence.Sample {
		return evidence.Sample{Presence: evidence.Present, Reading: odd("hash", ""), Life: minute, Asked: when(now)}
	}
	set := func(now time.Time) evidence.Sample {
		return evidence.Sample{Presence: evidence.Present, Reading: odd("set", ""), Life: minute, Asked: when(now)}
	}
	a, b := has("aaaa", minute), has("bbbb", minute)
	for _, tt := range []struct {
		name    string
		answers []says
		id      string
		parts   []string
	}{
		{"split", []says{a, a, b, b, free}, "split", []string{"n1 and n2", "n3 and n4", "none has a quorum (3 of 5 nodes)."}},
		{"split that may be held", []says{a, a, b, b, nil}, "unknown",
			[]string{"one token on n1 and n2, another on n3 and n4", "n5 is unreachable", "so any of these tokens might have quorum (3 of 5)"}},
		{"split of which one may be held", []says{a, a, b, free, nil}, "unknown", []string{"another on n3", "so the one on n1 and n2 might have quorum"}},
		{"split of three, two silent", []says{a, b, has("cccc", minute), nil, nil}, "unknown",
			[]string{"n4 and n5 are unreachable", "are unreachable, so any of these"}},
		{"unknown and one copy", []says{a, free, free, nil, nil}, "unknown", []string{"found on 1 of 5 nodes", "n4 and n5 are unreachable"}},
		{"partial", []says{a, a, free, free, free}, "partial", []string{"The key exists on 2 of 5 nodes (n1, n2); quorum is 3.", "did not finish"}},
		{"partial of one", []says{a, free, free, free, free}, "partial", []string{"The key exists on 1 of 5 nodes (n1)"}},
		{"unknown", []says{a, a, free, nil, nil}, "unknown", []string{"n4 and n5 are unreachable", "found on 2 of 5 nodes"}},
		{"unknown without a word", []says{nil, nil, nil, free, free}, "unknown", []string{"n1, n2 and n3 are unreachable", "3 of 5"}},
		{"leftover", []says{a, a, a, a, b}, "leftover", []string{"n5", "at most another 1m"}},
		{"degraded", []says{a, a, a, free, free}, "degraded", []string{"Only 3 of 5"}},
		{"hash", []says{hash, free, free, free, free}, "wrong-type", []string{"n1", "a hash"}},
		{"of several types", []says{hash, set, hash, free, free}, "wrong-type", []string{"n1, n2 and n3", "a hash or a set"}},
		{"no expiry", all(5, hasForever("aaaa")), "no-expiry", []string{"no TTL"}},
		{"one copy with no TTL", []says{a, a, a, a, hasForever("aaaa")}, "no-expiry-copy", []string{"n5"}},
	} {
		t.Run(tt.name, func(t *testing.T) {
			l, _ := newStage(t, 5, Rules{}).step(tt.answers...)
			at := slices.IndexFunc(l.Findings, func(f Finding) bool { return f.ID == tt.id })
			if at < 0 {
				t.Fatalf("%v", findingIDs(l))
			}
			for _, part := range tt.parts {
				if !strings.Contains(l.Findings[at].Text, part) {
					t.Errorf("%q is not in %q", part, l.Findings[at].Text)
				}
			}
		})
	}
}

// Only nodes that are away can be brought back.
func TestDegradedAdvice(t *testing.T) {
	a := has("aaaa", time.Minute)
	for _, tt := range []struct {
		third says
		back  bool
	}{{free, false}, {nil, true}} {
		l, _ := newStage(t, 3, Rules{}).step(a, a, tt.third)
		at := slices.IndexFunc(l.Findings, func(f Finding) bool { return f.ID == "degraded" })
		if at < 0 || strings.Contains(l.Findings[at].Advice, "Restore the") != tt.back {
			t.Errorf("%+v", l.Findings)
		}
	}
}

// A key that is no token is reported as what it is: no finding speaks of nodes that
// do not tell, and none advises a release that dlock does not do.
func TestFindingsOfWrongTypes(t *testing.T) {
	never := func(kind, err string) says {
		return func(now time.Time) evidence.Sample {
			return evidence.Sample{Presence: evidence.Present, Reading: odd(kind, err), Never: true, Asked: when(now)}
		}
	}
	hash, long := never("hash", ""), never("string", evidence.WhyLongValue)
	a := has("aaaa", time.Minute)
	for _, answers := range [][]says{
		all(5, hash), all(5, long), all(3, hash), all(1, hash), all(1, long),
		{hash, free, free, free, free}, {hash, hash, hash, free, free}, {a, hash, hash, hash, free}, {a, a, hash, free, free}, {a, a, a, hash, free},
	} {
		l, _ := newStage(t, len(answers), Rules{}).step(answers...)
		if !slices.Contains(findingIDs(l), "wrong-type") {
			t.Errorf("%v", findingIDs(l))
		}
		for _, f := range l.Findings {
			words := f.Text + " " + f.Advice
			for _, wrong := range []string{
				"unreadable", "cannot be read", "unreachable", "release the lock manually", "state unknown",
				"release it if the holder", "release it once", "until you release it",
			} {
				if strings.Contains(words, wrong) {
					t.Errorf("%d answers, %s: %q in %q", len(answers), l.State, wrong, words)
				}
			}
		}
	}
}

func TestContestedRanksAfterSplit(t *testing.T) {
	a, b := has("aaaa", time.Minute), has("bbbb", time.Minute)
	rank := func(answers ...says) int {
		l, _ := newStage(t, 5, Rules{}).step(answers...)
		if l.Contested() != (l.State == Unknown && len(l.Owners) > 1) {
			t.Errorf("%s contested: %v", l.State, l.Contested())
		}
		return l.Trouble()
	}
	ranks := []int{
		rank(a, a, b, b, free), rank(a, a, b, b, nil), rank(all(5, hasForever("aaaa"))...),
		rank(a, a, free, free, free), rank(a, a, free, free, nil), rank(all(5, a)...),
	}
	if !slices.IsSorted(ranks) || len(slices.Compact(ranks)) != len(ranks) {
		t.Errorf("%v", ranks)
	}
}

// While all nodes that have it are silent, nothing is known of how long it is
// held, and when its time is over that is said.
func TestOnlySilentNodesHaveIt(t *testing.T) {
	a := has("aaaa", 5*time.Second)
	s := newStage(t, 3, Rules{})
	s.step(a, a, free)
	l, _ := s.step(nil, nil, free)
	if text := l.Findings[0].Text; l.State != Unknown || !l.HeldSince.IsZero() || len(l.Owners) != 1 || strings.Contains(text, "should have expired") {
		t.Errorf("%s, held since %v, %q", l.State, l.HeldSince, text)
	}
	l, _ = s.after(10*time.Second, nil, nil, free)
	if f := l.Findings[0]; l.State != Unknown || !l.HeldSince.IsZero() ||
		!strings.Contains(f.Text, "It should have expired") || strings.Contains(f.Advice, "expired") {
		t.Errorf("%s, %+v", l.State, l.Findings)
	}
}

// An attempt that the nodes left over saw last was never the holder: that is whom the
// silent nodes had.
func TestWhoHeldItBeforeTheNodesFellSilent(t *testing.T) {
	s := newStage(t, 5, Rules{})
	holder, attempt := has("holder", time.Minute), has("attempt", 2*time.Second)
	s.step(holder, holder, holder, free, free)
	s.step(holder, holder, holder, attempt, attempt)
	if l, _ := s.step(nil, nil, nil, has("attempt", time.Second), has("attempt", time.Second)); l.State != Unknown ||
		len(l.Owners) != 1 || l.Owners[0].Token != "attempt" {
		t.Fatalf("%s %+v", l.State, l.Owners)
	}
	l, _ := s.step(nil, nil, nil, free, free)
	if o, ok := l.Holder(); !ok || l.State != Unknown || o.Token != "holder" || len(o.Votes) != 0 || !l.Expiry.IsKnown() {
		t.Errorf("%s %+v, ends %v", l.State, l.Owners, l.Expiry)
	}
	if l.Renewals != 0 || l.FullTTL != 0 {
		t.Errorf("what is told of it is the attempt's: %+v", l)
	}
}

// A split is reported once, also when a node becomes unreachable meanwhile.
func TestSplitIsToldOnce(t *testing.T) {
	a, b := has("aaaa", time.Minute), has("bbbb", time.Minute)
	s := newStage(t, 5, Rules{})
	s.step(all(5, free)...)
	s.step(a, a, b, b, free)
	if l, events := s.step(a, a, b, b, nil); l.State != Unknown || len(events) != 0 {
		t.Errorf("%s %v", l.State, events)
	}
	if l, events := s.step(a, a, b, b, free); l.State != Split || len(events) != 0 {
		t.Errorf("%s %v", l.State, events)
	}
}

func BenchmarkStep(b *testing.B) {
	const locks, n = 10_000, 5
	tr := NewHistory(usual(Rules{}, n/2+1))
	now := time.Now()
	nodes := make([]NodeStatus, n)
	ballots := make(Ballots, n)
	value := lockcore.Token{UUID: uuid.New(), Ticket: 1, Owner: "web-1:10"}.String()
	for i := range ballots {
		nodes[i] = NodeStatus{Name: fmt.Sprintf("n%d", i+1), State: NodeUp}
		ballots[i] = &Ballot{Node: &nodes[i], Answers: true, Sampled: true, Sample: has(value, time.Hour)(now)}
	}
	keys, tracks := make([]string, locks), make([]Track, locks)
	for i := range keys {
		keys[i] = fmt.Sprintf("lock:%d", i)
	}
	b.ReportAllocs()
	for b.Loop() {
		now = now.Add(time.Second)
		tr.Begin(now, time.Second)
		for n, key := range keys {
			tr.Step(&tracks[n], ID{Key: key}, ballots)
		}
		tr.End()
	}
}

// usual fills in the rules that a test leaves open.
func usual(r Rules, quorum int) Rules {
	r.Quorum, r.Prefix, r.EventRing = quorum, "lock:", 5000
	r.StuckAfter, r.Tombstone = cmp.Or(r.StuckAfter, 10*time.Minute), cmp.Or(r.Tombstone, 10*time.Second)
	return r
}

func TestPendingIsNotSilent(t *testing.T) {
	up := []NodeStatus{{Name: "n1", State: NodeUp}, {Name: "n2", State: NodeUp}, {Name: "n3", State: NodeUp}}
	now := time.Now()
	a := has("aaaa", time.Minute)(now)
	ballots := Ballots{
		{Node: &up[0], Answers: true, Sampled: true, Sample: a},
		{Node: &up[1], Answers: true, Sampled: true, Sample: a},
		{Node: &up[2], Answers: true},
	}
	h := NewHistory(usual(Rules{}, 2))
	h.Begin(now, time.Second)
	l := h.Step(&Track{}, ID{Key: "lock:x"}, ballots).Lock
	if l.State != Held || l.Copies[2].Answer != AnswerPending || l.Votes.Unreachable != 0 {
		t.Errorf("%s %+v %+v", l.State, l.Votes, l.Copies[2])
	}
}

// A holder whose end stands in the entry, by the node's clock, is followed like any other.
func TestEventsOfAHoldWithADeadline(t *testing.T) {
	s := newStage(t, 3, Rules{})
	end := s.now.Add(time.Hour)
	held := func(now time.Time) evidence.Sample {
		d := dialect.Decoded{Kind: dialect.Mutex, Holders: []dialect.Holder{{Token: "a", Until: end}}}
		return evidence.Sample{Presence: evidence.Present, Never: true, Asked: when(now), Reading: evidence.Listed(dialect.Entry{Type: "zset"}, d, nil)}
	}
	var got []EventKind
	for _, answer := range []says{free, held, held, nil, held, free} {
		_, events := s.step(all(3, answer)...)
		got = append(got, events...)
	}
	if !slices.Equal(got, []EventKind{Taken, Released}) {
		t.Errorf("%v", got)
	}
}

func TestEndOfASplitIsToldOnce(t *testing.T) {
	for ttl, want := range map[time.Duration]EventKind{time.Minute: Released, time.Second: Ended} {
		a, b := has("aaaa", ttl), has("bbbb", ttl)
		for _, rest := range []says{free, a} {
			s := newStage(t, 3, Rules{})
			s.step(a, b, free)
			if l, events := s.step(rest, free, free); !slices.Equal(events, []EventKind{want}) || !s.track.eventLog.events[0].EndsSplit() {
				t.Errorf("%s: %v, want %s", l.State, events, want)
			}
			if _, events := s.step(all(3, free)...); len(events) > 0 {
				t.Errorf("told again: %v", events)
			}
		}
	}
}

func TestMinorityDoesNotProlongTheLease(t *testing.T) {
	a, s := has("aaaa", 10*time.Second), newStage(t, 3, Rules{})
	held, _ := s.step(a, a, a)
	for range 12 {
		l, _ := s.step(a, nil, nil)
		if end, atMost := l.LeaseEnd(); !end.At.Equal(held.Expiry.At) || atMost {
			t.Fatalf("ends %v (at most: %v), want %v", end, atMost, held.Expiry)
		}
	}
	l, _ := newStage(t, 3, Rules{}).step(a, nil, nil)
	if _, atMost := l.LeaseEnd(); !atMost {
		t.Error("certain of a lease whose quorum was never seen")
	}
}
