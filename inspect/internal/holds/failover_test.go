package holds

import (
	"testing"
	"time"
)

func primaryCrashesAt100(l *testLog) { l.AddFailover(second(100), second(105), false) }
func switchoverAt100(l *testLog)     { l.AddFailover(second(100), second(105), true) }
func promotedBeforeRun(l *testLog)   { l.RecordPromotion(second(0)) }

func TestWhichExpiriesAFailoverExplains(t *testing.T) {
	for name, c := range map[string]struct {
		servers func(*testLog)
		hold    string
		want    FailoverEffect
	}{
		"a job ran while the primary was down":       {primaryCrashesAt100, "A 90..120 expired ttl=30", CutOff},
		"a job released on the new primary":          {primaryCrashesAt100, "A 90..110 released ttl=30", NoFailover},
		"a job overran before the crash":             {primaryCrashesAt100, "A 60..90 expired ttl=30", NoFailover},
		"a job overran on the new primary":           {primaryCrashesAt100, "A 110..140 expired ttl=30", NoFailover},
		"a leader could not renew after the crash":   {primaryCrashesAt100, "A 0..125 expired ttl=30 renewed", CutOff},
		"a leader renewed on the new primary first":  {primaryCrashesAt100, "A 0..150 expired ttl=30 renewed", NoFailover},
		"a leader stayed on the old primary":         {switchoverAt100, "A 0..125 expired ttl=30 renewed", RenewedOnOldPrimary},
		"a leader died long after a switchover":      {switchoverAt100, "A 0..900 expired ttl=30 renewed", NoFailover},
		"a job may have released on the old primary": {switchoverAt100, "A 90..120 expired ttl=30", CutOff},

		"a lock was there when dlock started":       {promotedBeforeRun, "A ~1..21 expired ttl=20", PossiblyCutOff},
		"a trace saw it acquired on this primary":   {promotedBeforeRun, "A 1..21 expired ttl=20", NoFailover},
		"an earlier poll had found the key free":    {promotedBeforeRun, "A ~5..25 expired ttl=20 new", NoFailover},
		"its holder renewed it on this primary":     {promotedBeforeRun, "A ~1..30 expired ttl=20 renewed", NoFailover},
		"its holder released it here, but too late": {promotedBeforeRun, "A ~1..21 expired ttl=20 late=25", NoFailover},
		"a lock was found ten minutes into the run": {promotedBeforeRun, "A ~600..620 expired ttl=20", NoFailover},
	} {
		l := newTestLog(t)
		c.servers(l)
		h := parseHold(t, c.hold)
		unlogged := l.FailoverOfExpiry(loggedKey, h)
		logged := l.Polled(loggedKey, h, h.End, time.Second)
		if unlogged != c.want || logged.Failover != c.want {
			t.Errorf("%s: %v, and %v once it is logged; want %v", name, unlogged, logged.Failover, c.want)
		}
	}
}

func TestWhatTheLogAddsToAnExpiryAroundASwitchover(t *testing.T) {
	const job = "B 0..5 released ttl=60"
	for name, c := range map[string]struct {
		logged, hold    string
		successorRenews bool
		want            FailoverEffect
	}{
		"a hold with the usual TTL was found only on the new primary": {
			logged: job, hold: "A ~110..150 expired ttl=40", want: CutOff,
		},
		"a job with a shorter TTL began on the new primary": {
			logged: job, hold: "A 110..150 expired ttl=40", want: NoFailover,
		},
		"the leader before it used to renew": {
			logged: "B 0..90 released ttl=30 renewed", hold: "A 95..125 expired ttl=30", want: RenewedOnOldPrimary,
		},
		"the leader after it renews": {
			logged: "A 95..125 expired ttl=30", hold: "A 95..125 expired ttl=30", successorRenews: true,
			want: RenewedOnOldPrimary,
		},
		"only the trace saw it renewed on the new primary": {
			logged: "A 95..140 expired ttl=30 renewed", hold: "A 95..140 expired ttl=30", want: NoFailover,
		},
		"the trace broke off before the expiry": {
			logged: "A 95..100 unknown ttl=30", hold: "A 95..125 expired ttl=30", want: CutOff,
		},
	} {
		l := newTestLog(t)
		switchoverAt100(l)
		l.traced(c.logged)
		if c.successorRenews {
			l.MarkRenewed(loggedKey)
		}
		got := l.FailoverOfExpiry(loggedKey, parseHold(t, c.hold))
		if got != c.want {
			t.Errorf("%s: %v, want %v", name, got, c.want)
		}
	}
}

func TestWhichRunningHoldsAFailoverMayHaveStranded(t *testing.T) {
	shortJobs := released(time.Second, time.Second, time.Second).group()
	for name, c := range map[string]struct {
		servers func(*testLog)
		hold    string
		renewal Renewal
		want    FailoverEffect
	}{
		"a job was due to end during the outage":     {primaryCrashesAt100, "A 99..", RenewalAbsent, CutOff},
		"a job was overdue before the crash":         {primaryCrashesAt100, "A 10..", RenewalAbsent, NoFailover},
		"a job began on the new primary":             {primaryCrashesAt100, "A 110..", RenewalAbsent, NoFailover},
		"a watchdog has followed the switchover":     {switchoverAt100, "A 90.. renewed", RenewalOnTime, NoFailover},
		"a watchdog has not reached the new primary": {switchoverAt100, "A 90.. renewed", RenewalStopped, RenewedOnOldPrimary},
		"a lock was there when dlock started":        {promotedBeforeRun, "A ~1..", RenewalAbsent, PossiblyCutOff},
	} {
		l := newTestLog(t)
		c.servers(l)
		r := Running{Hold: parseHold(t, c.hold)}
		v := Verdict{Holder: Liveness{Renewal: c.renewal}}
		got := l.FailoverOfRunning(shortJobs, &r, &v, second(200))
		if got != c.want {
			t.Errorf("%s: %v, want %v", name, got, c.want)
		}
	}
}

func TestAFailoverExcusesOnlyAHolderThatWasCutOff(t *testing.T) {
	for name, c := range map[string]struct {
		hold   string
		effect FailoverEffect
		alarm  bool
	}{
		"the release failed in the outage":         {"A 0..30 expired", CutOff, false},
		"the holder worked on after the expiry":    {"A 0..30 expired late=40", CutOff, true},
		"the holder may renew on the old primary":  {"A 0..30 expired renewed", RenewedOnOldPrimary, true},
		"the promotion may have been a month back": {"A ~0..30 expired", PossiblyCutOff, true},
	} {
		h := parseHold(t, c.hold)
		h.Failover = c.effect
		if counted(9, 1, Evidence{}).ExpiryIsAlarm(h) != c.alarm {
			t.Errorf("%s: want alarm %t", name, c.alarm)
		}
	}
}
