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
		if g := groupAfter(t, c.key, c.series); g.MayBeElection() != c.want {
			t.Errorf("%s: %+v", name, g.Election)
		}
	}
}

func TestALongHoldIsNoTermIfItsLockWasMostlyFree(t *testing.T) {
	const (
		job          = "A 0..9 released, B 60..69 released, C 120..129 released, "
		foundRunning = "A ~0..9 released, B 240..249 released, C 480..489 released, D 720..729 released, "
		queue        = "A 0..59 released, B 60..119 released, C 120..179 released, "
		night        = "N 180..30000 released renewed"
		// The lock is free for two thirds of this deploy.
		slowDeploy = ", O 30020..30030 released renewed, P 30050..30060 released renewed"
	)
	for name, c := range map[string]struct {
		series       string
		wantElection bool
	}{
		"a hung job":                       {job + night, false},
		"one that was killed":              {job + "N 180..30000 expired renewed", false},
		"one that was found running":       {foundRunning + "N 960..30000 released renewed", false},
		"a leader found in a slow deploy":  {"Z ~-60..-51 released, " + job + night, true},
		"a job without history":            {"A 0..9 released, B 60..69 released, " + night, true},
		"a queue that is never free":       {queue + night, true},
		"a lock that is mostly held again": {job + "D 130..179 released, E 179..400 released, N 400..30000 released renewed", true},
		"a second long hold":               {job + night + ", Q 30001..60000 released renewed", true},
		"one after a slow deploy":          {job + night + slowDeploy + ", Q 30080..60000 released renewed", true},
	} {
		if g := groupAfter(t, leaderKey, c.series); g.MayBeElection() != c.wantElection {
			t.Errorf("%s: %+v", name, g.Election)
		}
	}
}

// Version 0.19.0 reads the same fields, and takes a group for an election if it has handovers left and no deficit.
func TestAJobIsSavedWithoutHandovers(t *testing.T) {
	const job = "A 0..9 released, B 60..69 released, C 120..129 released"
	for series, wantDeficit := range map[string]bool{job: true, job + ", N 180..30000 released renewed": false} {
		if e := groupAfter(t, leaderKey, series).Election; e.HandoversLeft != 0 || e.wasMostlyFree() != wantDeficit {
			t.Errorf("%s: %+v", series, e)
		}
	}
}

func TestAJobThatWasSavedWithoutItsDeficitRegainsItInOneRun(t *testing.T) {
	saved := *groupAfter(t, leaderKey, "A 0..9 released, B 60..69 released, C 120..129 released")
	saved.Election.Surplus = 0 // as version 0.19.0 saves it
	log := new(Log)
	log.Seed(Groups{&saved})
	log.Groups(second(130))
	for _, s := range parseSeries(t, "D 180..189 released, N 240..30000 released renewed") {
		log.Polled(leaderKey, s.Hold, s.End, time.Second)
	}
	if g := log.Group(leaderKey); g.MayBeElection() {
		t.Errorf("%+v", g.Election)
	}
}

func TestALockThatKeepsChangingHandsIsNoElection(t *testing.T) {
	h := &history{now: start}
	h.ended(0, minTerm, Released, func(h *Hold) {
		unseenStart(h)
		renewed(h)
	})
	for n := range maxHandovers {
		if !h.group().MayBeElection() {
			t.Fatalf("no election after %d handovers", n)
		}
		h.end(10*time.Second, Released)
	}
	if h.group().MayBeElection() {
		t.Errorf("%+v", h.group().Election)
	}
}

func TestAHangThatAnOperatorEndedIsNoTerm(t *testing.T) {
	const key = "lock:shard:7"
	log := new(Log)
	hung := parseHold(t, "A ~0..21600 released renewed")
	log.Force(key, hung.TokenHash, hung.End.Add(-time.Second))
	log.Polled(key, hung, hung.End, time.Second)
	if g := log.Group(key); g.MayBeElection() {
		t.Errorf("%+v", g.Election)
	}
}

func TestASavedHistoryIsNotTakenForADeploy(t *testing.T) {
	saved := *groupAfter(t, leaderKey, "A 0..9 released, B 10..19 released, C 20..29 released")
	saved.Election = election{} // as an earlier version saves it
	log := new(Log)
	log.Seed(Groups{&saved})
	log.Polled(leaderKey, parseHold(t, "D ~100..105 released"), second(105), time.Second)
	if g := log.Group(leaderKey); g.MayBeElection() {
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
