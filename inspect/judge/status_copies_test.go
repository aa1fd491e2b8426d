package judge

import (
	"fmt"
	"math/rand/v2"
	"testing"
	"time"

	"dlock/inspect/evidence"
)

// scriptedHold is one hold of a scene, in steps of a second.
type scriptedHold struct {
	token       string
	from, to    int // it is released at to, unless it has expired
	ttl         int // 0 for none
	renewsEvery int // 0 for never
	renewsUntil int
	isPolled    bool // clients try it once a second
}

func randomHolds(r *rand.Rand, steps int) (all []scriptedHold) {
	for from := -r.IntN(200); from < steps; {
		h := scriptedHold{
			token:    fmt.Sprintf("9e384e87-1245-4ec8-aab2-%012d", len(all)),
			from:     from,
			to:       from + 1 + r.IntN([]int{4, 40, 400}[r.IntN(3)]),
			ttl:      []int{0, 10, 30, 600}[r.IntN(4)],
			isPolled: r.IntN(2) == 0,
		}
		if r.IntN(2) == 0 {
			h.renewsEvery = h.ttl / 3
			h.renewsUntil = from + r.IntN(300)
		}
		all = append(all, h)
		from = h.to + r.IntN(4)
	}
	return all
}

// at is what a healthy node replies in a step.
func (h scriptedHold) at(step int) (reply says, isStored bool) {
	written := h.from
	if h.renewsEvery > 0 {
		written += (min(step, h.renewsUntil) - h.from) / h.renewsEvery * h.renewsEvery
	}
	hasExpired := h.ttl > 0 && step >= written+h.ttl
	if step < h.from || step >= h.to || hasExpired {
		return nil, false
	}
	return func(now time.Time) evidence.Sample {
		one := has(h.token, time.Duration(written+h.ttl-step)*time.Second)(now)
		if h.ttl == 0 {
			one = hasForever(h.token)(now)
		}
		one.IdleAsked = true
		one.Touched = when(now)
		if !h.isPolled {
			one.Idle = uint32(step - written)
		}
		return one
	}, true
}

// nodeFault is an outage. It may be over before the first step.
type nodeFault struct {
	from, to  int
	losesData bool
	// takesAttempts says that a waiter's token is then found in place of the one that was lost.
	takesAttempts bool
}

func (f nodeFault) reply(step int, h *scriptedHold, healthy says) says {
	switch {
	case step >= f.from && step < f.to:
		return nil
	case h == nil || step < f.from || h.from >= f.to:
		return healthy
	case h.from < f.from && !f.losesData && h.renewsEvery == 0:
		return healthy
	case f.takesAttempts && step%3 == 0:
		return has(fmt.Sprintf("5d02c1f0-8a55-4c8e-9f0e-%012d", step), time.Minute)
	}
	return free
}

// holdVerdict is what must not depend on a minority of the nodes.
type holdVerdict struct {
	status              Status
	conclusion          Conclusion
	suspect, wanted     bool
	heldSince, due      time.Time
	renews, freesItself bool
}

func holdVerdictOf(l *Lock, now time.Time) holdVerdict {
	a := l.Assess(nil, now)
	return holdVerdict{
		status:      a.Hold,
		conclusion:  a.Conclusion,
		suspect:     a.Suspect(),
		wanted:      a.Demand.Any(),
		heldSince:   l.HeldSince,
		due:         a.Due,
		renews:      a.Holder.Renews(),
		freesItself: a.FreesItself,
	}
}

func TestAFaultyMinorityDoesNotChangeTheVerdictOnAHold(t *testing.T) {
	const steps = 150
	seen := make(map[Conclusion]bool)
	for seed := range uint64(60) {
		r := rand.New(rand.NewPCG(seed, 0))
		script := randomHolds(r, steps)
		faults := make(map[int]nodeFault)
		for _, n := range r.Perm(5)[:1+r.IntN(2)] {
			from := r.IntN(steps) - 30
			faults[n] = nodeFault{from, from + 1 + r.IntN(40), r.IntN(3) > 0, r.IntN(2) == 0}
		}
		if seed%2 == 0 { // two nodes have lost a long hold before dlock starts
			faults = map[int]nodeFault{r.IntN(2): {-1, 0, true, false}, 2 + r.IntN(3): {-1, 0, true, true}}
			script = script[:1]
			script[0].from = -2 - r.IntN(8)
			script[0].to = steps
			script[0].renewsUntil = r.IntN(2 * steps)
		}
		rules := Rules{StuckAfter: time.Minute}
		one := newStage(t, 1, rules)
		five := newStage(t, 5, rules)
		five.now = one.now

		for step := range steps {
			var present *scriptedHold
			healthy := says(free)
			for i, h := range script {
				reply, isStored := h.at(step)
				if isStored {
					present = &script[i]
					healthy = reply
				}
			}
			replies := all(5, healthy)
			for n, f := range faults {
				replies[n] = f.reply(step, present, healthy)
				if step == f.to && step > 0 {
					five.track.Away(five.nodes[n].Name, five.now)
				}
			}

			alone, _ := one.step(healthy)
			voted, _ := five.step(replies...)
			if present == nil {
				continue
			}
			want := holdVerdictOf(&alone, one.now)
			got := holdVerdictOf(&voted, five.now)
			if got != want {
				t.Fatalf("seed %d, step %d, %+v, faults %+v:\n got %+v\nwant %+v", seed, step, *present, faults, got, want)
			}
			if voted.CopyVerdict() == CopiesDegraded {
				seen[got.conclusion] = true
			}
		}
	}
	for _, c := range []Conclusion{SeemsUndecided, SeemsLeader, SeemsSuspect, SeemsStuck} {
		if !seen[c] {
			t.Errorf("no degraded lock had the conclusion %d", c)
		}
	}
}

func TestABareQuorumIsDegradedOnceTheOtherNodeVotes(t *testing.T) {
	marked := evidence.Marker{There: true, Run: "old"}
	own := "f5e34356-bc3e-8003-a4b3-690ec9b384dc/1700000000000000/web-1"
	for name, c := range map[string]struct {
		token      string
		marker     evidence.Marker
		quarantine time.Duration
		want       StatusName
	}{
		"it has returned empty":            {token: strayValue, want: StatusDegraded},
		"it is in quarantine":              {token: strayValue, quarantine: time.Minute, want: StatusHeld},
		"its quarantine has ended":         {token: own, quarantine: time.Second, want: StatusDegraded},
		"no dlock client has found it":     {token: own, marker: evidence.Marker{Missing: true}, want: StatusHeld},
		"it has the marker of another run": {token: own, marker: marked, want: StatusHeld},
		"other libraries ignore a marker":  {token: strayValue, marker: evidence.Marker{Missing: true}, want: StatusDegraded},
	} {
		s := newStage(t, 3, Rules{})
		s.track.Counted("n1", &evidence.Facts{RunID: "old", Marker: marked})
		stored := storedUntil(c.token, s.now.Add(time.Hour))
		s.step(free, free, free)
		s.step(stored, stored, stored)
		l, _ := s.step(stored, stored, nil)
		if l.Status().Name != StatusHeld {
			t.Errorf("%s, while it is down: %s", name, l.Status())
		}

		s.track.Away("n3", s.now)
		s.track.Counted("n3", &evidence.Facts{RunID: "new", Marker: c.marker})
		s.nodes[2].QuarantineEnds = s.now.Add(c.quarantine)
		s.step(stored, stored, free)
		l, _ = s.step(stored, stored, free)
		if l.Status().Name != c.want || s.ruling.Due.After(s.now.Add(time.Second)) {
			t.Errorf("%s: %s, due in %s", name, l.Status(), s.ruling.Due.Sub(s.now))
		}
	}
}

func TestADegradedLockStillMatchesTheWordsOfItsHold(t *testing.T) {
	for word, change := range map[string]func(*Lock){
		"long-held": func(l *Lock) { l.Flags = append(l.Flags, Stuck) },
		"leaked":    func(l *Lock) { l.Findings = []Finding{{ID: evidence.FindingLeaked}} },
	} {
		l := storedOn("hhh..")
		change(l)
		if l.Status().Name != StatusDegraded || !l.Is(word, time.Now()) {
			t.Errorf("%s does not match %s", l.Status(), word)
		}
	}
}

func TestTheStatusIsTheWorseOfTwoVerdicts(t *testing.T) {
	a := has("aaaa", time.Minute)
	b := has("bbbb", time.Minute)
	forever := hasForever("aaaa")
	for _, c := range []struct {
		replies      []says
		copies       CopyVerdict
		hold, status StatusName
	}{
		{[]says{a, a, a, a, free}, CopiesSufficient, StatusHeld, StatusHeld},
		{[]says{a, a, a, nil, nil}, CopiesSufficient, StatusHeld, StatusHeld},
		{[]says{a, a, a, nil, free}, CopiesDegraded, StatusHeld, StatusDegraded},
		{[]says{forever, forever, forever, free, free}, CopiesDegraded, StatusNoExpiry, StatusNoExpiry},
		{[]says{a, a, nil, free, free}, CopiesUnknown, StatusUnknown, StatusUnknown},
		{[]says{a, a, free, free, free}, CopiesPartial, StatusPartial, StatusPartial},
		{[]says{a, a, b, b, free}, CopiesSplit, StatusSplit, StatusSplit},
	} {
		s := newStage(t, 5, Rules{})
		l, _ := s.step(c.replies...)
		got := l.Assess(nil, s.now)
		if got.Copies != c.copies || got.Hold.Name != c.hold || got.Status.Name != c.status {
			t.Errorf("copies %d, hold %s, status %s; want %d, %s, %s", got.Copies, got.Hold, got.Status, c.copies, c.hold, c.status)
		}
	}
}
