package judge

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"dlock/inspect/dialect"
	"dlock/inspect/evidence"
)

const firstToken, secondToken = "7613aaaa-6d7e-4a07-9a5e-1f6b0c2d3c0d", "77bebbbb-93aa-4c1e-8e0b-55d1c02f0142"

func TestAHoldThatEndsAtItsExpiry(t *testing.T) {
	const ttl = 3 * time.Second
	// What a node's expired_keys shows when the hold is over.
	unknown := func(time.Time) evidence.Facts { return evidence.Facts{} }
	still := func(now time.Time) evidence.Facts {
		return evidence.Facts{Expired: evidence.Known[int64](7), ExpiredAt: now.Add(-time.Minute), At: now}
	}
	moved := func(now time.Time) evidence.Facts { f := still(now); f.ExpiredAt = now; return f }
	stale := func(now time.Time) evidence.Facts { return still(now.Add(-time.Second)) }
	replica := func(now time.Time) evidence.Facts { f := still(now); f.Role = "replica"; return f }
	for name, c := range map[string]struct {
		value   string
		left    time.Duration // at the last read before the change
		then    []says
		count   func(time.Time) evidence.Facts
		events  []EventKind
		finding string
	}{
		"expired and taken":          {firstToken, ttl / 10, []says{has(secondToken, ttl)}, moved, []EventKind{HandedOver}, "token " + firstToken},
		"released late and taken":    {firstToken, ttl / 10, []says{has(secondToken, ttl)}, still, []EventKind{HandedOver}, ""},
		"released late, taken later": {firstToken, ttl / 10, []says{free, has(secondToken, ttl)}, still, []EventKind{Released, Taken}, ""},
		"no count":                   {firstToken, ttl / 10, []says{has(secondToken, ttl)}, unknown, []EventKind{HandedOver}, "no release seen"},
		"a count from before":        {firstToken, ttl / 10, []says{has(secondToken, ttl)}, stale, []EventKind{HandedOver}, "no release seen"},
		"a replica's count":          {firstToken, ttl / 10, []says{has(secondToken, ttl)}, replica, []EventKind{HandedOver}, "no release seen"},
		"unique, renewed late":       {firstToken, ttl / 10, []says{has(firstToken, ttl)}, moved, []EventKind{Renewed}, ""},
		"constant, seen to expire":   {"1", ttl / 10, []says{free, has("1", ttl)}, moved, []EventKind{Ended, Taken}, "no release seen"},
		"constant, jumped back":      {"1", ttl / 10, []says{has("1", ttl)}, moved, []EventKind{Ended, Taken}, "or was renewed at the last moment"},
		"constant, renewed late":     {"1", ttl / 10, []says{has("1", ttl)}, still, []EventKind{Renewed}, ""},
		"constant, renewed in time":  {"1", ttl / 2, []says{has("1", ttl)}, moved, []EventKind{Renewed}, ""},
	} {
		for _, nodes := range []int{1, 5} {
			released := Groups{{Pattern: "lock:x", Endings: Endings{Released: 20}, Watched: time.Hour, Last: time.Now()}}
			s := newStage(t, nodes, Rules{Memory: &fakeMemory{groups: released}})
			s.step(all(nodes, has(c.value, ttl))...)
			l, _ := s.after(ttl-c.left, all(nodes, has(c.value, c.left))...)
			var events []EventKind
			for _, read := range c.then {
				for _, n := range s.nodes {
					s.track.Counted(n.Name, new(c.count(s.now.Add(time.Second))))
				}
				var more []EventKind
				l, more = s.step(all(nodes, read)...)
				events = append(events, more...)
			}
			last := s.track.eventLog.events[len(s.track.eventLog.events)-1]
			warned := slices.ContainsFunc(l.Findings, func(f Finding) bool { return f.ID == evidence.FindingRetaken && strings.Contains(f.Text, c.finding) })
			if want := c.finding != ""; !slices.Equal(events, c.events) || warned != want || last.Retaken() != want || want && l.Renewals > 0 {
				t.Errorf("%s, %d nodes: events %v, findings %v", name, nodes, events, l.Findings)
			}
		}
	}
}

func TestAHolderThatRenewedIsNotToldToRenew(t *testing.T) {
	const ttl = 3 * time.Second
	const unrenewed = "renew the lock. If the code skips the release, a longer TTL makes the waits worse."
	for renewals, want := range map[int]string{0: unrenewed, 3: "renewals stopped"} {
		released := Groups{{Pattern: "lock:x", Endings: Endings{Released: 20}, Watched: time.Hour, Last: time.Now()}}
		s := newStage(t, 1, Rules{Memory: &fakeMemory{groups: released}})
		for range 1 + renewals {
			s.step(has(firstToken, ttl))
		}
		s.after(ttl-ttl/10, has(firstToken, ttl/10))
		l, _ := s.step(has(secondToken, ttl))
		if !slices.ContainsFunc(l.Findings, func(f Finding) bool { return f.ID == evidence.FindingRetaken && strings.Contains(f.Advice, want) }) {
			t.Errorf("after %d renewals: %v", renewals, l.Findings)
		}
	}
}

func TestALossNamesItsFailover(t *testing.T) {
	s, failover := newStage(t, 1, Rules{}), Failover{From: "a:1", To: "b:2"}
	for _, c := range []struct {
		back func(at time.Time) Event
		want string
	}{
		{func(at time.Time) Event { return NodeReplaced("n1", failover, at) }, "possibly lost in a failover from a:1 to b:2"},
		{func(at time.Time) Event { return NodeBack("n1", "reachable again", true, at) }, "possibly lost in a node restart"},
	} {
		s.step(has(firstToken, time.Hour))
		s.track.Add(NodeLost(NodeStatus{Name: "n1", State: NodeDown}, s.now.Add(time.Second)))
		s.step(nil)
		s.track.Add(c.back(s.now))
		l, _ := s.step(has(secondToken, time.Hour))
		e := s.track.eventLog.events[len(s.track.eventLog.events)-1]
		if e.Why().Loss() != c.want || len(l.Findings) == 0 || !strings.Contains(l.Findings[0].Text, c.want) ||
			!strings.Contains(l.Findings[0].Text, firstToken) {
			t.Errorf("want %s: %+v, %v", c.want, e, l.Findings)
		}
		if bare := (Event{Kind: e.Kind, Text: e.Text}); !bare.Forgotten() {
			t.Errorf("%q is no loss for a reader of the text", e.Text)
		}
		s.step(free)
	}
}

func TestALostLockStaysListedUntilItsTTLWouldHaveEnded(t *testing.T) {
	for _, lost := range []bool{true, false} {
		s := newStage(t, 1, Rules{})
		s.step(has(firstToken, 15*time.Minute))
		if lost {
			s.track.Away("n1", s.now.Add(time.Second))
		}
		s.step(free)
		track := s.lock
		l, _ := s.after(14*time.Minute, free)
		if o, _ := l.Holder(); (s.lock == track) != lost || lost && (severityOf(l, evidence.FindingLost) != Medium || o.Token != firstToken) {
			t.Errorf("lost %v, within the TTL: %+v", lost, l)
		}
		s.after(2*time.Minute, free)
		if s.lock == track {
			t.Errorf("lost %v: listed after the TTL", lost)
		}
	}
}

func TestAShortHoldOnABareQuorumIsNotDegraded(t *testing.T) {
	a := has(firstToken, time.Minute)
	for name, c := range map[string]struct {
		before, then []says
		atOnce       bool
	}{
		"after a race":          {all(5, free), []says{a, a, a, free, has(secondToken, time.Minute)}, false},
		"with two nodes down":   {all(5, free), []says{a, a, a, nil, nil}, true},
		"held since any moment": {[]says{a, a, a, free, free}, []says{a, a, a, free, free}, true},
	} {
		s := newStage(t, 5, Rules{})
		s.step(c.before...)
		if l, _ := s.step(c.then...); l.Has(Degraded) != c.atOnce {
			t.Errorf("%s: flags %v", name, l.Flags)
		}
		if l, _ := s.after(shortHold, c.then...); !l.Has(Degraded) {
			t.Errorf("%s, after %s: flags %v", name, shortHold, l.Flags)
		}
	}
}

func TestAHolderIsNotToldToRenewIfAnEarlierOneDid(t *testing.T) {
	const ttl = 3 * time.Second
	s := newStage(t, 1, Rules{})
	for range 4 {
		s.step(has(secondToken, ttl))
	}
	s.step(has(firstToken, ttl))
	s.after(ttl-ttl/10, has(firstToken, ttl/10))
	l, _ := s.step(has(secondToken, ttl))
	if !slices.ContainsFunc(l.Findings, func(f Finding) bool { return f.ID == evidence.FindingRetaken && strings.Contains(f.Advice, "a pause") }) {
		t.Error(l.Findings)
	}
}

func TestFractionsAndBytesThatDifferAreTokens(t *testing.T) {
	const ttl = 3 * time.Second
	for _, form := range []string{"0.123456789012345", "\xff\x01\x9c\xe1\x07\x88\xfe\x10\x93"} {
		for expiring, isToken := range map[string]bool{"1": false, "2": true} {
			s := newStage(t, 1, Rules{})
			for _, read := range []says{free, has(form+"1", ttl), has(form+"1", ttl-time.Second), free, has(form+expiring, ttl)} {
				s.step(read)
			}
			s.after(ttl-ttl/10, has(form+expiring, ttl/10))
			l, _ := s.step(has(form+"3", ttl))
			if l.Retaken() != isToken {
				t.Errorf("%q after %q: %v", form+expiring, form+"1", l.Findings)
			}
		}
	}
}

func TestAShortIntervalDoesNotHideAnExpiryBetweenSlowPolls(t *testing.T) {
	const ttl = 5 * time.Second
	released := Groups{{Pattern: "lock:x", Endings: Endings{Released: 20}, Watched: time.Hour, Last: time.Now()}}
	for left, want := range map[time.Duration]bool{900 * time.Millisecond: true, 1900 * time.Millisecond: false} {
		s := newStage(t, 1, Rules{Memory: &fakeMemory{groups: released}})
		s.interval = 400 * time.Millisecond
		s.step(has(firstToken, ttl))
		s.after(2*time.Second, has(firstToken, 3*time.Second))
		s.after(3*time.Second-left, has(firstToken, left))
		l, _ := s.after(left+100*time.Millisecond, has(secondToken, ttl))
		if l.Retaken() != want {
			t.Errorf("last seen with %v left: findings %v", left, l.Findings)
		}
	}
}

func TestALossAfterAnExpiryIsNotBlamedOnRenewals(t *testing.T) {
	const ttl = 3 * time.Second
	const thirdToken = "5d02c1f0-8a55-4c8e-9f0e-0b7c6f1be8aa"
	blamesRenewals := func(f Finding) bool { return f.RenewalsStopped }
	s := newStage(t, 5, Rules{})
	for range 4 {
		s.step(all(5, has(firstToken, ttl))...)
	}
	s.after(ttl-ttl/10, all(5, has(firstToken, ttl/10))...)
	second := has(secondToken, time.Hour)
	l, _ := s.step(all(5, second)...)
	if !slices.ContainsFunc(l.Findings, blamesRenewals) {
		t.Fatalf("after the expiry: %v", l.Findings)
	}

	s.loseQuorum(second)
	third := has(thirdToken, time.Hour)
	l, _ = s.step(third, third, third, second, second)
	if severityOf(l, evidence.FindingRetaken) != High || slices.ContainsFunc(l.Findings, blamesRenewals) {
		t.Errorf("after the loss: %v", l.Findings)
	}
}

func TestAMaskedHolderThatOverranIsNamedByItsHash(t *testing.T) {
	const token = "7613aaaa-6d7e-4a07-9a5e-1f6b0c2d3c0d"
	released := Groups{{Pattern: "lock:x", Endings: Endings{Released: 9}}}
	s := newStage(t, 1, Rules{Mask: true, Memory: &fakeMemory{groups: released}})
	s.step(free)
	s.lock.valueForm = opaqueValue
	for left := 5 * time.Second; left > 0; left -= time.Second {
		s.step(has(token, left))
	}
	l, _ := s.after(2*time.Second, has("77bebbbb-93aa-4c1e-8e0b-55d1c02f0142", time.Minute))

	findings := fmt.Sprint(l.Findings)
	if !l.Retaken() || !strings.Contains(findings, dialect.Mask(token)) || strings.Contains(findings, token[:8]) {
		t.Error(findings)
	}
}
