package judge

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"dlock/inspect/evidence"
	"dlock/inspect/internal/holds"
)

func TestMayBeAttempt(t *testing.T) {
	for _, tt := range []struct {
		name   string
		copies string // h has the token, f is free, x denies access; U is unreachable and had the token, u did not
		state  State
		held   bool // it was seen with a quorum
		want   bool
	}{
		{"on the remaining nodes only", "hhuuu", Unknown, false, true},
		{"withdrawn from the remaining nodes", "ffuuu", Unknown, false, true},
		{"held before the outage", "hhUuu", Unknown, false, false},
		{"held before the outage, and since lost on a node", "hfUuu", Unknown, true, false},
		{"a quorum is reachable", "hhfuu", Unknown, false, false},
		{"the other nodes only reject dlock", "hhxxx", Unknown, false, false},
		{"a single server", "u", Unknown, false, false},
		{"a minority for certain", "hhfff", Partial, false, false},
	} {
		l := Lock{State: tt.state, Owners: []Owner{{Token: "a"}}, Votes: Votes{Need: Majority(len(tt.copies)), Of: len(tt.copies)}}
		for _, c := range tt.copies {
			answer := map[rune]Answer{'h': AnswerHeld, 'f': AnswerFree, 'x': AnswerDenied, 'u': AnswerUnreachable, 'U': AnswerUnreachable}[c]
			l.Copies = append(l.Copies, Copy{Answer: answer, Token: "a", HasToken: c == 'h' || c == 'U'})
		}
		if tt.held {
			l.HeldSince = time.Unix(1, 0)
		}
		if got := l.MayBeAttempt(&l.Owners[0]); got != tt.want {
			t.Errorf("%s: got %v", tt.name, got)
		}
	}
}

func TestAFormerHolderIsNoAttempt(t *testing.T) {
	a, b := has("aaaa", time.Hour), has("bbbb", time.Hour)
	for _, tt := range []struct {
		name   string
		steps  [][]says
		former bool
	}{
		{"another client has taken its quorum", [][]says{all(3, a), {a, b, b}, {a, nil, nil}}, true},
		{"its quorum was deleted", [][]says{all(3, a), {a, free, free}, {a, nil, nil}}, true},
		{"it tries again with the same value", [][]says{all(3, a), all(3, free), {a, nil, nil}}, false},
		{"another client tries", [][]says{all(3, a), all(3, free), {b, nil, nil}}, false},
		{"it never had a quorum", [][]says{{a, b, b}, {a, b, b}, {a, nil, nil}}, false},
	} {
		s := newStage(t, 3, Rules{})
		var l Lock
		for _, answers := range tt.steps {
			l, _ = s.step(answers...)
		}
		o := &l.Owners[0]
		if l.IsFormerHolder(o) != tt.former || l.MayBeAttempt(o) == tt.former {
			t.Errorf("%s: former %v, attempt %v", tt.name, l.IsFormerHolder(o), l.MayBeAttempt(o))
		}
	}
}

func TestAHolderThatReleasesDuringAnOutageIsNoAttempt(t *testing.T) {
	a := has("aaaa", time.Hour)
	outage := [][]says{{nil, a, a, a, a}, {nil, nil, nil, a, a}, {nil, nil, nil, free, free}, {nil, nil, nil, free, free}}
	for name, before := range map[string][][]says{
		"its acquisition was seen": {all(5, free), {nil, free, free, free, free}},
		"it was found held":        nil,
	} {
		s := newStage(t, 5, Rules{})
		for i, answers := range slices.Concat(before, outage) {
			l, _ := s.step(answers...)
			if len(l.Owners) > 0 && l.MayBeAttempt(&l.Owners[0]) {
				t.Errorf("%s: an attempt in step %d", name, i)
			}
		}
	}
}

func TestWithoutAQuorumAKeyIsListedWhileItIsStoredOrWanted(t *testing.T) {
	a, outage := has("aaaa", time.Hour), []says{free, nil, nil}
	for _, tt := range []struct {
		name          string
		before        [][]says
		waiters       int
		state         State
		onlyAttempted bool
	}{
		{"an attempt that was cleaned up", [][]says{{a, nil, nil}}, 0, Unknown, true},
		{"a client keeps trying", [][]says{{a, nil, nil}}, 1, Unknown, false},
		{"held before the outage", [][]says{all(3, a)}, 0, Unknown, false},
		{"last seen on an unreachable node", [][]says{{free, a, nil}}, 0, Unknown, false},
		{"free before the outage", [][]says{all(3, a), all(3, free)}, 0, Expired, false},
		{"free before the outage, and wanted", [][]says{all(3, a), all(3, free)}, 1, Unknown, false},
	} {
		s := newStage(t, 3, Rules{})
		for _, answers := range tt.before {
			s.step(answers...)
		}
		s.track.Holds.NewTrace().Contended("lock:x", holds.Contention{At: s.now, Waiters: tt.waiters})
		l, _ := s.step(outage...)
		if l.State != tt.state || s.ruling.OnlyAttempted != tt.onlyAttempted {
			t.Errorf("%s: %s, only attempted %v", tt.name, l.State, s.ruling.OnlyAttempted)
		}
		l, _ = s.after(holds.ContentionLasts, outage...)
		if tt.waiters > 0 && l.State == Unknown && !s.ruling.OnlyAttempted {
			t.Errorf("%s: it is still listed after the last attempt", tt.name)
		}
	}
}

func TestTheAgeOfAHoldLeavesOutItsFailedAttempts(t *testing.T) {
	s, a := newStage(t, 3, Rules{}), has("aaaa", time.Hour)
	s.step(all(3, free)...)
	s.step(a, nil, nil)
	s.step(free, nil, nil)
	cleanedUp := s.now
	s.step(all(3, a)...)
	l, _ := s.step(all(3, a)...)
	if l.HeldSince.Before(cleanedUp) {
		t.Errorf("held for %v", s.now.Sub(l.HeldSince))
	}
}

func TestAnAttemptDoesNotHideTheLastHolder(t *testing.T) {
	s, a, b := newStage(t, 5, Rules{}), has("aaaa", time.Hour), has("bbbb", time.Hour)
	s.step(nil, a, a, a, a)
	for i, remaining := range [][]says{{free, free}, {free, b}, {free, free}, {b, b}} {
		l, _ := s.step(append(all(3, nil), remaining...)...)
		if l.MayBeAttempt(&Owner{Token: "aaaa"}) || !l.MayBeAttempt(&Owner{Token: "bbbb"}) {
			t.Errorf("step %d confuses the holder and the attempt", i)
		}
	}
}

func TestATokenWrittenInAQuarantineIsAnAttempt(t *testing.T) {
	own, plain := has("5d02c1f0-8a55-4c8e-9f0e-0b7c6f1be8aa/1772600767000000/web-3:4711", time.Hour), has("aaaa", time.Hour)
	for name, tt := range map[string]struct {
		before      [][]says
		quarantined []string
		token       says
		want        bool
	}{
		"a new token":              {[][]says{{plain, free, free}}, []string{"n2", "n3"}, own, true},
		"a quorum can vote":        {[][]says{{plain, free, free}}, []string{"n3"}, own, false},
		"another library":          {[][]says{{own, free, free}}, []string{"n2", "n3"}, plain, false},
		"a token from before":      {[][]says{{own, free, free}}, []string{"n2", "n3"}, own, false},
		"a holder writes it again": {[][]says{all(3, own), {plain, free, free}}, []string{"n2", "n3"}, own, false},
	} {
		s := newStage(t, 3, Rules{})
		for _, answers := range tt.before {
			s.step(answers...)
		}
		s.step(tt.before[len(tt.before)-1][0], nil, nil)
		s.track.FollowQuorum(&Snapshot{At: s.now.Add(-time.Second / 2), Target: Target{Topology: evidence.Redlock, Quorum: 2, Nodes: s.nodes}})
		s.step(tt.token, nil, nil)
		s.step(tt.token, free, free)
		s.track.FollowQuorum(&Snapshot{
			At: s.now, Target: Target{Topology: evidence.Redlock, Quorum: 2, Nodes: s.nodes},
			Findings: []NodeFinding{{Finding{ID: evidence.FindingQuarantine}, tt.quarantined}},
		})
		l, _ := s.step(tt.token, free, free)
		if l.MayBeAttempt(&l.Owners[0]) != tt.want || strings.Contains(fmt.Sprint(l.Findings), "Wait for the quarantine") != tt.want {
			t.Errorf("%s: attempt %v, findings %v", name, l.MayBeAttempt(&l.Owners[0]), l.Findings)
		}
	}
}

func TestARecoveredCopyIsNoVoteForAWaiter(t *testing.T) {
	own := has("5d02c1f0-8a55-4c8e-9f0e-0b7c6f1be8aa/1772600767000000/web-3:4711", time.Hour)
	other := has("aaaa", time.Hour)
	for name, tt := range map[string]struct {
		before []says
		want   State
		votes  int
	}{
		"a waiter":                   {[]says{other, free, free}, Partial, 1},
		"a holder":                   {all(3, own), Held, 3},
		"a token that may have held": {[]says{own, free, free}, Held, 3},
	} {
		s := newStage(t, 3, Rules{})
		target := Target{Topology: evidence.Redlock, Quorum: 2, Nodes: s.nodes}
		s.step(tt.before...)
		s.step(tt.before[0], nil, nil)
		s.track.FollowQuorum(&Snapshot{At: s.now.Add(-time.Second / 2), Target: target})
		s.step(own, free, free)

		s.nodes[1].QuarantineEnds = s.now.Add(2 * time.Second)
		s.nodes[2].QuarantineEnds = s.now.Add(time.Minute)
		l, _ := s.step(all(3, own)...)
		isWaiter := tt.want == Partial
		if l.State != tt.want || l.Votes.Agree != tt.votes || l.MayBeAttempt(&l.Owners[0]) != isWaiter {
			t.Errorf("%s: %s with %d votes", name, l.State, l.Votes.Agree)
		}

		l, events := s.step(all(3, own)...)
		if l.State != Held || slices.Contains(events, Taken) != isWaiter {
			t.Errorf("%s, once a quorum can vote: %s, events %v", name, l.State, events)
		}
	}
}
