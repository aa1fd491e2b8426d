package judge

import (
	"slices"
	"testing"
	"time"

	"pgregory.net/rapid"

	"dlock/inspect/evidence"
)

// written is what was written to a key on a node, in the order of time: from when on it
// has it, and until when. What is deleted ends when it begins.
type written []struct{ at, end time.Time }

// says is what the node tells that is asked about it in a round trip.
func (w written) says(sent, reached, received time.Time) evidence.Sample {
	s := evidence.Sample{Asked: &evidence.Trip{Sent: sent, Received: received}}
	for _, one := range w {
		if !one.at.After(reached) {
			s.Presence, s.Life = evidence.Absent, one.end.Sub(reached).Truncate(time.Millisecond)
			if reached.Before(one.end) {
				s.Presence = evidence.Present
			}
		}
	}
	if s.Presence == evidence.Present {
		s.Reading = text("aaaa")
	} else {
		s.Life = 0
	}
	return s
}

// What a client does on one node after the other is one event, however the polls
// fall in between and however late single answers come.
func TestNodeByNodeIsOneEvent(t *testing.T) {
	rapid.Check(t, func(rt *rapid.T) {
		ms := func(most int, name string) time.Duration {
			return time.Duration(rapid.IntRange(0, most).Draw(rt, name)) * time.Millisecond
		}
		n := rapid.SampledFrom([]int{1, 3, 5}).Draw(rt, "nodes")
		s := newStage(t, n, Rules{})
		const ttl = 8 * time.Second
		nodes := make([]written, n)
		at := s.now.Add(3 * time.Second)
		everywhere := func(ttl time.Duration) {
			one := at
			for i := range nodes {
				nodes[i] = append(nodes[i], struct{ at, end time.Time }{one, one.Add(ttl)})
				one = one.Add(ms(120, "until the next node"))
			}
		}
		everywhere(ttl)
		want := []EventKind{Taken}
		for range rapid.IntRange(0, 3).Draw(rt, "renewals") {
			at = at.Add(3*time.Second + ms(1000, "period"))
			everywhere(ttl)
			want = append(want, Renewed)
		}
		if rapid.Bool().Draw(rt, "released") {
			at = at.Add(3 * time.Second)
			everywhere(0)
			want = append(want, Released)
		} else {
			at = at.Add(ttl)
			want = append(want, Ended)
		}
		interval := 100*time.Millisecond + ms(900, "interval")
		var got []EventKind
		for s.now.Before(at.Add(3 * time.Second)) {
			poll := interval + ms(50, "late")
			answers := make([]says, n)
			for i := range answers {
				late := ms(80, "answer")
				answers[i] = func(now time.Time) evidence.Sample { return nodes[i].says(now.Add(-late), now.Add(-late/2), now) }
			}
			_, events := s.after(poll, answers...)
			got = append(got, events...)
		}
		if !slices.Equal(got, want) {
			rt.Fatalf("%v, want %v", got, want)
		}
	})
}

// Where the clocks of nodes tremble, single copies seem to end later for a moment.
// That is no renewal, however often and on however many nodes.
func TestTremblingEndIsNoRenewal(t *testing.T) {
	s := newStage(t, 5, Rules{})
	for i := range 20 {
		ttl := time.Minute - time.Duration(i)*time.Second
		answers := all(5, has("aaaa", ttl))
		answers[i%5] = has("aaaa", ttl+100*time.Millisecond)
		if l, events := s.step(answers...); len(events) != 0 || l.Renewals != 0 {
			t.Fatalf("look %d: %v, %d renewals", i+1, events, l.Renewals)
		}
	}
}

// What is reported while the holder of a lock is unknown claims neither that it is held
// nor that it is free, and says on whose word it hangs.
func TestDoubtIsTold(t *testing.T) {
	withTTL := func(d time.Duration) says { return has("aaaa", d*time.Second) }
	s := newStage(t, 5, Rules{})
	s.step(withTTL(10), withTTL(10), withTTL(10), free, nil)
	s.step(withTTL(9), withTTL(9), free, free, nil)
	s.step(withTTL(8), withTTL(8), free, free, nil)
	s.step(withTTL(7), withTTL(7), free, free, withTTL(7))
	s.step(withTTL(6), withTTL(6), nil, free, nil)
	s.step(withTTL(5), withTTL(5), nil, free, nil)
	events := s.track.eventLog.events
	want := []Event{
		{Kind: LostNode, Node: "n3", Text: "now on 2 of 5 nodes; missing on n3; n5 cannot be read, so the state is unknown"},
		{Kind: GainedNode, Text: "now on 3 of 5 nodes"},
		{Kind: LostNode, Node: "n5", Text: "now on 2 of 5 nodes; n3 and n5 cannot be read, so the state is unknown"},
	}
	for i, e := range events {
		if i >= len(want) || e.Kind != want[i].Kind || e.Node != want[i].Node || e.Text != want[i].Text || e.Token != "aaaa" {
			t.Errorf("%+v", e)
		}
	}
	if len(events) != len(want) {
		t.Errorf("%d events", len(events))
	}
}

// A node that becomes a replica takes no vote back: what was taken before is held still.
func TestVotersThatBecomeReplicas(t *testing.T) {
	a := has("aaaa", time.Minute)
	s := newStage(t, 3, Rules{})
	s.step(all(3, free)...)
	s.step(all(3, a)...)
	s.master = map[int]string{1: "n1", 2: "n1"}
	for range 3 {
		if l, events := s.step(all(3, a)...); l.State != Unknown || slices.Contains(events, Released) {
			t.Errorf("%s %v", l.State, events)
		}
	}
	if l, events := s.step(all(3, free)...); l.State != Expired || !slices.Equal(events, []EventKind{Released}) {
		t.Errorf("%s %v", l.State, events)
	}
}

// A replica among the voters neither lacks a lock nor lifts the number of those that
// tell: what it would take to hold one is up to the others.
func TestReplicaIsNoVoteThatIsMissing(t *testing.T) {
	a := has("aaaa", time.Minute)
	s := newStage(t, 5, Rules{})
	s.master = map[int]string{4: "n1"}
	s.step(all(5, free)...)
	s.step(all(5, a)...)
	if e := s.track.eventLog.events; len(e) != 1 || e[0].Text != "4 of 5 nodes" {
		t.Errorf("%+v", e)
	}
	for range 3 {
		if l, events := s.step(a, a, nil, nil, a); l.State != Unknown || len(events) != 0 {
			t.Errorf("%s %v", l.State, events)
		}
	}
}
