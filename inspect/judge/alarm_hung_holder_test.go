package judge

import (
	"testing"
	"time"

	"dlock/inspect/trace"
)

func TestStoppingAHungHolderRaisesNoNewAlarm(t *testing.T) {
	const ttl = 10 * time.Second
	const untilOverdue = 51 * time.Second
	connection := func(isOpen bool) func(*server) {
		return func(s *server) { s.log.RecordHolderConnection("lock:x", trace.TokenHash(firstToken), isOpen, s.now) }
	}
	for name, c := range map[string]struct {
		renewsFor time.Duration
		// stop follows the last renewal, and then the next holder's acquisition.
		stop, then func(*server)
		needsTrace bool
		want       string
	}{
		"stopped":                    {renewsFor: untilOverdue},
		"stopped, and seen to go":    {renewsFor: untilOverdue, stop: func(s *server) { connection(true)(s); connection(false)(s) }},
		"paused before it was stuck": {renewsFor: 6 * time.Second, want: "overrun"},
		"still connected":            {renewsFor: untilOverdue, stop: connection(true), want: "overrun"},
		"during an outage": {renewsFor: untilOverdue, want: "overrun", stop: func(s *server) {
			s.track.Add(Event{At: s.now.Add(tick), Kind: NodeFell, Node: "n1"})
			s.track.Add(Event{At: s.now.Add(2 * tick), Kind: NodeWentUp, Node: "n1"})
		}},
		"during a planned failover": {renewsFor: untilOverdue, stop: (*server).replacePrimary, want: "overrun"},
		"it renews again": {renewsFor: untilOverdue, needsTrace: true, want: "overrun", then: func(s *server) {
			s.renew(1, firstToken, ttl)
		}},
		"it releases late": {renewsFor: untilOverdue, needsTrace: true, want: "overrun", then: func(s *server) {
			s.release(1, firstToken)
		}},
		"the next holder crashes": {renewsFor: untilOverdue, want: "overrun", then: func(s *server) {
			s.wait(ttl)
			s.jobs(1, "", ttl)
		}},
	} {
		for _, traces := range []bool{false, true} {
			if c.needsTrace && !traces {
				continue
			}
			s := newServer(t, true, traces)
			s.jobs(3, "", ttl)
			s.attempt(1, firstToken, ttl)
			s.leads(firstToken, c.renewsFor)
			s.wait(time.Second)
			if isStuck := s.verdict() == "stuck"; isStuck != (c.renewsFor == untilOverdue) {
				t.Fatalf("%s: %v before the expiry", name, s.last.Status())
			}

			if c.stop != nil {
				c.stop(s)
			}
			s.takeOver(ttl)
			if c.then != nil {
				c.then(s)
			}
			s.wait(time.Second)
			if got := s.verdict(); got != c.want {
				t.Errorf("%s, traced %v: %q, want %q; %v", name, traces, got, c.want, s.last.Findings)
			}
		}
	}
}

func TestAHangExcusesNoLaterHoldWithTheSameToken(t *testing.T) {
	const ttl = 10 * time.Second
	for _, traces := range []bool{false, true} {
		s := newServer(t, true, traces)
		s.jobs(3, "", ttl)
		s.attempt(1, firstToken, ttl)
		s.leads(firstToken, 51*time.Second)
		s.wait(time.Second)
		if s.verdict() != "stuck" {
			t.Fatalf("%v before the release", s.last.Status())
		}
		s.release(1, firstToken)
		s.wait(5 * time.Second)

		s.attempt(1, firstToken, ttl)
		s.leads(firstToken, 6*time.Second)
		s.takeOver(ttl)
		if got := s.verdict(); got != "overrun" {
			t.Errorf("traced %v: %q; %v", traces, got, s.last.Findings)
		}
	}
}

func TestStoppingAHolderThatAnEarlierRunFoundHungRaisesNoAlarm(t *testing.T) {
	const ttl = 10 * time.Second
	for name, c := range map[string]struct {
		token         string
		wasHung       bool
		isLimitRaised bool
		want          string
	}{
		"a random token":              {token: firstToken, wasHung: true},
		"a process":                   {token: "run-2:16403", wasHung: true},
		"it was no problem":           {token: "run-2:16403", want: "overrun"},
		"this run finds it in bounds": {token: firstToken, wasHung: true, isLimitRaised: true, want: "overrun"},
	} {
		s := newServer(t, true, false)
		if c.wasHung {
			s.track.Statements = limited(20 * time.Second).Statements
		}
		s.keepsRenewing(c.token, 30*time.Second)
		if s.last.HungAt().IsZero() == c.wasHung {
			t.Fatalf("%s: hung at %v", name, s.last.HungAt())
		}

		saved := &fakeMemory{own: s.last.HeldSince, hung: s.last.HungAt()}
		if c.isLimitRaised {
			s.track.Statements = limited(time.Hour).Statements
		}
		s.restart(saved)
		s.leads(c.token, 12*time.Second)
		s.takeOver(ttl)
		got := s.verdict()
		if got != c.want {
			t.Errorf("%s: %q, want %q; %v", name, got, c.want, s.last.Findings)
		}
	}
}
