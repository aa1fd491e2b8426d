package judge

import (
	"slices"
	"strings"
	"testing"
	"time"

	"dlock/inspect/evidence"
	"dlock/inspect/trace"
)

// failOver replaces the server after an outage. The new primary gets a trace of its own.
func (s *server) failOver() {
	s.track.Add(Event{At: s.now.Add(tick), Kind: NodeFell, Node: "n1"})
	s.now = s.now.Add(3 * time.Second)
	s.sampled = s.now
	s.track.Add(NodeReplaced("n1", Failover{From: "a:1", To: "b:2"}, s.now))
	if s.replay != nil {
		s.replay = trace.New(trace.Config{
			Holds:  s.log,
			Follow: func(int, string) bool { return true },
			IsLock: func(string) bool { return true },
		})
	}
}

func TestAFailoverExplainsOnlyTheExpiriesThatItCanCause(t *testing.T) {
	const ttl = 12 * time.Second
	for name, c := range map[string]struct {
		meanwhile    func(*server)
		releasesLate bool
		want         string
	}{
		"no failover":      {meanwhile: func(*server) {}, want: "overrun"},
		"a failed release": {meanwhile: (*server).failOver},
		"slow work":        {meanwhile: (*server).failOver, releasesLate: true, want: "overrun"},
		"a crash after a renewal on the new primary": {want: "overrun", meanwhile: func(s *server) {
			s.failOver()
			s.wait(3 * time.Second)
			s.renew(1, firstToken, ttl)
		}},
	} {
		for _, traces := range []bool{true, c.releasesLate} { // polling cannot see a late release
			s := newServer(t, true, traces)
			s.jobs(5, "", ttl)
			s.attempt(1, firstToken, ttl)
			s.wait(time.Second)
			c.meanwhile(s)
			for !s.attempt(2, secondToken, ttl) {
				s.wait(tick)
			}
			s.wait(time.Second)
			if c.releasesLate {
				s.release(1, firstToken)
			}
			s.release(2, secondToken)
			s.wait(time.Second)
			if s.verdict() != c.want {
				t.Errorf("%s, traced %t: %q, %v", name, traces, s.verdict(), s.last.Findings)
			}
		}
	}
}

func TestAFailedReleaseAfterAFailoverIsAPossibleLoss(t *testing.T) {
	s := newServer(t, true, true)
	s.failOver()
	s.jobs(1, "", time.Minute)
	s.now = s.now.Add(tick) // at the start of a sample, a release may be the repeat of an unseen one
	s.release(2, firstToken)
	s.wait(tick)
	found, _ := s.replay.Findings()
	if len(found) != 1 || found[0].ID != trace.IDLost || strings.Contains(found[0].Fix, "TTL") {
		t.Errorf("%+v", found)
	}
}

func TestAHoldThatWasReleasedOnTheNewPrimaryHasNotVanished(t *testing.T) {
	for _, next := range []string{"", secondToken} {
		s := newServer(t, true, false)
		s.attempt(1, firstToken, time.Minute)
		s.wait(time.Second)
		s.failOver()
		s.track.Kept("n1", s.now)
		s.value = next
		s.wait(tick)
		got := s.track.WithFailovers(nil)[0].Text
		if !strings.HasSuffix(got, "1 was probably released, 0 vanished and 0 changed token.") {
			t.Error(got)
		}
	}
}

func TestTheAlarmAboutALostLockEndsAfterItsHoldersRelease(t *testing.T) {
	const ttl = 30 * time.Minute
	for name, c := range map[string]struct {
		send func(*server)
		ends bool
	}{
		"its release":     {func(s *server) { s.release(1, firstToken) }, true},
		"its renewal":     {func(s *server) { s.renew(1, firstToken, ttl) }, false},
		"another release": {func(s *server) { s.release(1, secondToken) }, false},
	} {
		s := newServer(t, true, true)
		s.attempt(1, firstToken, ttl)
		s.wait(time.Second)
		s.failOver()
		s.value = ""
		s.wait(time.Second)
		s.jobs(2*trace.MaxHistory, "", ttl)
		c.send(s)
		s.wait(time.Second)
		s.attempt(3, secondToken, ttl)
		s.wait(time.Second)
		isPast := slices.ContainsFunc(s.last.Findings, func(f Finding) bool {
			return f.ID == evidence.FindingRetaken && strings.Contains(f.Text, holderSentRelease)
		})
		if !s.last.Retaken() || isPast != c.ends {
			t.Errorf("%s: %v", name, s.last.Findings)
		}
		s.wait(retakenFor)
		if s.last.Retaken() == c.ends {
			t.Errorf("%s, later: %v", name, s.last.Findings)
		}
	}
}
