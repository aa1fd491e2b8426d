package judge

import (
	"slices"
	"strings"
	"testing"
	"time"

	"dlock/inspect/evidence"
	"dlock/inspect/internal/holds"
	"dlock/inspect/trace"
)

// failOver replaces the server after an outage. The new primary gets a trace of its own.
func (s *server) failOver() {
	s.track.Add(Event{At: s.now.Add(tick), Kind: NodeFell, Node: "n1"})
	s.now = s.now.Add(3 * time.Second)
	s.replacePrimary()
}

func (s *server) replacePrimary() {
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

// takeOver has a second client acquire the lock as soon as it expires.
func (s *server) takeOver(ttl time.Duration) {
	for !s.attempt(2, secondToken, ttl) {
		s.wait(tick)
	}
	s.wait(time.Second)
}

func TestALeaderThatMayRenewOnTheOldPrimaryIsNotExcused(t *testing.T) {
	for name, c := range map[string]struct {
		failover func(*server)
		alarms   bool
	}{
		"a crash": {(*server).failOver, false},
		"planned": {(*server).replacePrimary, true},
		"planned, behind one address": {failover: func(s *server) {
			s.track.Add(NodeReplaced("n1", Failover{From: "a:1", To: "a:1"}, s.now))
		}},
	} {
		for _, traces := range []bool{false, true} {
			s := newServer(t, true, traces)
			s.attempt(1, firstToken, 10*time.Second)
			s.leads(firstToken, 9*time.Second)
			s.wait(tick)
			c.failover(s)
			s.takeOver(10 * time.Second)
			namesFailover := slices.ContainsFunc(s.last.Findings, func(f Finding) bool {
				return strings.Contains(f.Text, "old primary") && strings.Contains(f.Advice, "failover") && !f.RenewalsStopped
			})
			if (s.verdict() == "overrun") != c.alarms || namesFailover != c.alarms {
				t.Errorf("%s, traced %t: %q, %v", name, traces, s.verdict(), s.last.Findings)
			}
		}
	}
}

func TestASuccessorsRenewalShowsThatTheOldLeaderMayHaveRenewed(t *testing.T) {
	const ttl = 10 * time.Second
	for _, traces := range []bool{false, true} {
		s := newServer(t, true, traces)
		s.attempt(1, firstToken, ttl)
		s.wait(time.Second)
		s.replacePrimary()
		s.takeOver(ttl)
		if s.verdict() == "overrun" {
			t.Errorf("traced %t: an alarm before any renewal", traces)
		}
		s.leads(secondToken, 9*time.Second)
		if s.verdict() != "overrun" || s.last.Assess(nil, s.now).ExpiryFailover != holds.RenewedOnOldPrimary {
			t.Errorf("traced %t: %q, %v", traces, s.verdict(), s.last.Findings)
		}
	}
}

func TestAPromotionMayExplainAHoldThatIsFoundAfterTheFirstPoll(t *testing.T) {
	const ttlLeft = 4 * time.Second
	began := time.Unix(1_700_000_000, 0)
	log := new(HoldLog)
	log.RecordPromotion(began)
	for delay, want := range map[time.Duration]holds.FailoverEffect{3 * time.Second: holds.PossiblyCutOff, time.Hour: holds.NoFailover} {
		found := began.Add(delay)
		h := holds.Hold{Start: found, End: found.Add(ttlLeft), TTL: ttlLeft, Ending: holds.Expired}
		if log.FailoverOfExpiry("scheduler:leader", h) != want {
			t.Errorf("found after %v: want %v", delay, want)
		}
	}
}

func TestALeaderThatReachesTheNewPrimaryTooLateIsNotBlamed(t *testing.T) {
	const ttl = 10 * time.Second
	s := newServer(t, true, true)
	s.attempt(1, firstToken, ttl)
	s.leads(firstToken, 9*time.Second)
	s.wait(tick)
	s.replacePrimary()
	s.takeOver(ttl)
	s.leads(secondToken, 3*time.Second)
	s.renew(3, firstToken, ttl)
	s.wait(time.Second)
	found, _ := s.replay.Findings()
	if len(found) != 1 || !strings.Contains(found[0].Fix, "failover") || found[0].RenewalsStopped {
		t.Errorf("%+v", found)
	}
}

func TestOnlyTheWatchOfASinglePrimaryLogsItsFailover(t *testing.T) {
	for name, c := range map[string]struct {
		history *History
		want    bool
	}{
		"one primary":       {newStage(t, 1, Rules{}).track, true},
		"a node of Redlock": {newStage(t, 3, Rules{}).track, false},
		"an extract":        {newStage(t, 1, Rules{}).track.Extract(nil), false},
	} {
		now := time.Now()
		c.history.Add(NodeReplaced("n1", Failover{From: "a:1", To: "b:2"}, now))
		if c.history.Holds.FailedOver(now, now) != c.want {
			t.Errorf("%s: want %t", name, c.want)
		}
	}
}

func TestAPromotionMayExplainOnlyAHoldFromBeforeTheRun(t *testing.T) {
	const ttl = 12 * time.Second
	for name, c := range map[string]struct {
		promoted, isOlder, renews bool
		want                      holds.FailoverEffect
	}{
		"an older hold":  {promoted: true, isOlder: true, want: holds.PossiblyCutOff},
		"never promoted": {isOlder: true},
		"a new hold":     {promoted: true},
		"renewed since":  {promoted: true, isOlder: true, renews: true},
	} {
		s := &server{log: new(HoldLog), polls: true}
		s.stage = newStage(t, 1, Rules{Holds: s.log})
		if c.isOlder {
			s.attempt(1, firstToken, ttl)
			s.now = s.now.Add(3 * time.Second)
		}
		s.track.Counted("n1", &evidence.Facts{At: s.now, Promoted: c.promoted})
		s.wait(time.Second)
		s.attempt(1, firstToken, ttl)
		if c.renews {
			s.renew(1, firstToken, ttl)
		}
		s.wait(time.Second)
		whileHeld := s.last.Assess(nil, s.now).HoldFailover
		s.takeOver(ttl)
		s.release(2, secondToken)
		s.jobs(1, "", ttl)
		afterExpiry := s.last.Assess(nil, s.now).ExpiryFailover
		if whileHeld != c.want || afterExpiry != c.want || s.verdict() != "overrun" {
			t.Errorf("%s: %v, then %v; %v", name, whileHeld, afterExpiry, s.last.Findings)
		}
	}
}

func TestAFailoverStrandsOnlyAHoldThatWasDueToEndInIt(t *testing.T) {
	for age, want := range map[time.Duration]holds.FailoverEffect{time.Second: holds.CutOff, 2 * time.Minute: holds.NoFailover} {
		s := newServer(t, true, false)
		s.jobs(4, "", time.Hour)
		s.attempt(1, firstToken, time.Hour)
		s.wait(age)
		s.failOver()
		s.wait(time.Minute)
		if s.last.Assess(nil, s.now).HoldFailover != want {
			t.Errorf("held for %v before the failover: want %v", age, want)
		}
		s.del(1)
		s.attempt(2, secondToken, time.Hour)
		s.wait(time.Minute)
		if s.last.Assess(nil, s.now).HoldFailover != holds.NoFailover {
			t.Error("the failover explains a later hold")
		}
	}
}

func TestAHoldThatExpiresAfterAFailoverHasNotSurvivedIt(t *testing.T) {
	const ttl = 12 * time.Second
	for name, c := range map[string]struct {
		then func(*server)
		want string
	}{
		"its holder stays on the old primary": {func(*server) {}, "0 survived, 1 expired on the new primary without a renewal"},
		"it is released":                      {func(s *server) { s.release(1, firstToken) }, "1 survived, 0 vanished"},
		"it is renewed, and expires later":    {func(s *server) { s.renew(1, firstToken, ttl) }, "1 survived, 0 vanished"},
	} {
		s := newServer(t, true, false)
		s.attempt(1, firstToken, ttl)
		s.wait(time.Second)
		s.failOver()
		s.wait(3 * time.Second)
		c.then(s)
		s.wait(2 * ttl)
		got := s.track.WithFailovers(nil)[0].Text
		if !strings.Contains(got, c.want) {
			t.Errorf("%s: %s", name, got)
		}
	}
}
