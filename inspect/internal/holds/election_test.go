package holds

import (
	"testing"
	"time"
)

const leaderKey = "lock:leader"

// rollingDeploy has a leader that was found running, and four short terms.
const rollingDeploy = "A ~0..9 released renewed, B 10..19 released renewed, C 20..29 released renewed, " +
	"D 30..39 released renewed, E 40..49 released renewed"

func groupAfter(t *testing.T, key, series string) *Group {
	t.Helper()
	log := new(Log)
	log.Groups(start)
	for _, s := range parseSeries(t, series) {
		log.Polled(key, s.Hold, s.End, time.Second)
	}
	return log.Group(key)
}

func TestWhichGroupsMayBeElections(t *testing.T) {
	const (
		withID = "lock:shard:7"
		term   = "A ~0..21600 released renewed"
	)
	for name, c := range map[string]struct {
		key, series string
		want        bool
	}{
		"a lock that was found held":        {leaderKey, rollingDeploy, true},
		"one with an ID":                    {withID, rollingDeploy, false},
		"one that was found free":           {leaderKey, "A 0..9 released renewed", false},
		"a term of six hours":               {withID, term, true},
		"a shorter one":                     {withID, "A ~0..21599 released renewed", false},
		"six hours without a renewal":       {withID, "A ~0..21600 released", false},
		"a job of six hours":                {withID, "A 0..9 released, B 309..21909 released renewed", false},
		"a vacancy of five minutes":         {withID, term + ", B 21900..21910 released renewed", false},
		"a shorter vacancy":                 {withID, term + ", B 21899..21910 released renewed", true},
		"a pause in which it was not read":  {withID, term + ", B ~30000..30010 released renewed", true},
		"a job whose lock is mostly free":   {leaderKey, "A ~0..9 released renewed, B 30..40 released renewed", false},
		"a lock that is mostly held":        {leaderKey, "A ~0..9 released renewed, B 20..40 released renewed", true},
		"a queue of brief holds":            {leaderKey, "A ~0..2 released, B 2..4 released, C 4..6 released", false},
		"one brief term in a deploy":        {leaderKey, "A ~0..9 released, B 9..10 released, C 10..20 released", true},
		"one that is free half of the time": {leaderKey, "A ~0..9 released, B 20..31 released", false},
		"a long term after a slow election": {leaderKey, "A ~0..1 released, B 30..40 released, C 41..99 released", true},
	} {
		if g := groupAfter(t, c.key, c.series); MayBeElection(g) != c.want {
			t.Errorf("%s: %+v", name, g.Election)
		}
	}
}

func TestALockThatKeepsChangingHandsIsNoElection(t *testing.T) {
	h := &history{now: start}
	h.ended(0, minTerm, Released, func(h *Hold) {
		unseenStart(h)
		renewed(h)
	})
	for n := range maxHandovers {
		if !MayBeElection(h.group()) {
			t.Fatalf("no election after %d handovers", n)
		}
		h.end(10*time.Second, Released)
	}
	if MayBeElection(h.group()) {
		t.Errorf("%+v", h.group().Election)
	}
}

func TestAHangThatAnOperatorEndedIsNoTerm(t *testing.T) {
	const key = "lock:shard:7"
	log := new(Log)
	hung := parseHold(t, "A ~0..21600 released renewed")
	log.Force(key, hung.TokenHash, hung.End.Add(-time.Second))
	log.Polled(key, hung, hung.End, time.Second)
	if g := log.Group(key); MayBeElection(g) {
		t.Errorf("%+v", g.Election)
	}
}

func TestASavedHistoryIsNotTakenForADeploy(t *testing.T) {
	saved := *groupAfter(t, leaderKey, "A 0..9 released, B 10..19 released, C 20..29 released")
	saved.Election = election{} // as an earlier version saves it
	log := new(Log)
	log.Seed(Groups{&saved})
	log.Polled(leaderKey, parseHold(t, "D ~100..105 released"), second(105), time.Second)
	if g := log.Group(leaderKey); MayBeElection(g) {
		t.Errorf("%+v", g.Election)
	}
}

func TestOnlyAHoldThatIsRenewedOnTimeMayBeATerm(t *testing.T) {
	const ttl = 10 * time.Minute
	now := second(3600)
	g := groupAfter(t, leaderKey, rollingDeploy)
	onTime := Renewals{Last: now, TTL: ttl}
	for name, c := range map[string]struct {
		renewals           Renewals
		queuesJobs, isTerm bool
	}{
		"a leader":                        {renewals: onTime, isTerm: true},
		"a queue of jobs":                 {renewals: onTime, queuesJobs: true},
		"a holder that never renewed":     {renewals: Renewals{Quiet: time.Minute, TTL: ttl}},
		"a leader whose renewals stopped": {renewals: Renewals{Last: now.Add(-time.Minute), Period: time.Second, TTL: ttl}},
	} {
		hold := Hold{Start: second(50), StartSeen: true, TTL: ttl, Expiry: now.Add(ttl - time.Minute)}
		v := Judge(g, Running{Hold: hold, Renewals: c.renewals, QueuesJobs: c.queuesJobs}, now)
		if v.MayBeTerm != c.isTerm || v.Overdue == c.isTerm {
			t.Errorf("%s: %+v", name, v)
		}
	}
}

func TestTheEndOfAnElectionChangesTheVerdictsOfItsGroup(t *testing.T) {
	leaders := groupAfter(t, leaderKey, rollingDeploy)
	jobs := *leaders
	jobs.Election.HandoversLeft = 0
	if verdictInputsOf(leaders, start) == verdictInputsOf(&jobs, start) {
		t.Error("a hung holder would keep its verdict")
	}
}
