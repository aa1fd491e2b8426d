package holds

import (
	"testing"
	"time"
)

func TestWhatItsClientShowsOfAHolder(t *testing.T) {
	stopped := Liveness{Renewal: RenewalStopped, Due: second(20)}
	neverRenewed := Liveness{Renewal: RenewalAbsent, Due: second(20)}
	for name, c := range map[string]struct {
		holder              Liveness
		client              Client
		alive, disconnected bool
	}{
		"it was killed after the trace had ended":    {stopped, Client{Connected: true, At: second(10)}, false, false},
		"its watchdog hangs, but it is connected":    {stopped, Client{Connected: true, At: second(30)}, true, false},
		"its store reports the session in each poll": {stopped, Client{Connected: true}, true, false},
		"a connected job has no watchdog":            {neverRenewed, Client{Connected: true, At: second(10)}, true, false},
		"its only connection has closed":             {stopped, Client{Disconnected: true, At: second(30)}, false, true},
		"its pool has closed one of its connections": {neverRenewed, Client{Connected: true, Disconnected: true}, true, false},
		"its database session runs a statement":      {Liveness{Active: true}, Client{}, true, false},
	} {
		h := c.holder.With(c.client)
		if h.Alive() != c.alive || h.Disconnected != c.disconnected {
			t.Errorf("%s: %+v", name, h)
		}
	}
}

func TestWhichHoldersHaveMissedARenewal(t *testing.T) {
	const ttl = 30 * time.Second
	for name, c := range map[string]struct {
		Renewals
		want bool
	}{
		"a watchdog is on time":                     {Renewals{Last: second(-5), TTL: ttl}, false},
		"a watchdog has stopped":                    {Renewals{Last: second(-25), TTL: ttl}, true},
		"a plain lock is about to expire":           {Renewals{Quiet: 25 * time.Second, TTL: ttl}, true},
		"a library that always renews has acquired": {Renewals{Quiet: time.Second, TTL: ttl, DefaultTTL: ttl}, false},
	} {
		if c.Liveness(start).Missed() != c.want {
			t.Errorf("%s: want %t", name, c.want)
		}
	}
}

func TestWhatTheRemainingTTLShowsOfRenewals(t *testing.T) {
	const s = time.Second
	// In each case 25 s remain, and the waiters ask for 30 s.
	for name, c := range map[string]struct {
		hold             string
		lastRenewal      time.Time
		renews, inferred bool
	}{
		"an earlier run saw the leader a minute ago":  {hold: "A ~-60.. ttl=25", renews: true, inferred: true},
		"a batch job's TTL of an hour is running out": {hold: "A ~-3575.. ttl=3600", inferred: true},
		"a single read has found the lock":            {hold: "A ~.. ttl=25", inferred: true},
		"the time of the last renewal is known":       {hold: "A ~-60.. ttl=25", lastRenewal: second(-5), renews: true},
	} {
		r := Running{Hold: parseHold(t, c.hold)}
		r.Expiry = second(25)
		r.Refused.TTL = 30 * s
		r.Renewals = Renewals{Last: c.lastRenewal, TTL: r.TTL}
		h := Judge(nil, r, start).Holder
		if h.Renews() != c.renews || h.Inferred != c.inferred {
			t.Errorf("%s: %+v", name, h)
		}
	}
}

func TestWhenALibrarysDefaultTTLIsAssumed(t *testing.T) {
	const m = time.Minute
	for name, c := range map[string]struct {
		Renewals
		want bool
	}{
		"a third of the default TTL remains":  {Renewals{TTL: 8 * m, LibraryPeriod: 5 * m, DefaultTTL: 25 * m}, true},
		"the application has set a short TTL": {Renewals{TTL: m, LibraryPeriod: 5 * m, DefaultTTL: 25 * m}, false},
		"a plain SET NX has no default":       {Renewals{TTL: 8 * m}, false},
	} {
		r := Running{Hold: Hold{Expiry: start.Add(c.TTL)}, Renewals: c.Renewals}
		h := Judge(nil, r, start).Holder
		if h.Assumed != c.want || h.Missed() != c.want {
			t.Errorf("%s: %+v", name, h)
		}
	}
}

func TestOnlyAWatchdogCanStall(t *testing.T) {
	const m, ttl = time.Minute, 25 * time.Minute
	last := start.Add(-20 * m)
	for name, c := range map[string]struct {
		Renewals
		want bool
	}{
		"dlock run was killed":                  {Renewals{Own: true, Last: last, TTL: ttl}, true},
		"dlock acquire never renews":            {Renewals{Own: true, Quiet: 20 * m, TTL: ttl}, false},
		"a library that always renews does not": {Renewals{LibraryPeriod: 5 * m, DefaultTTL: ttl, Quiet: 20 * m, TTL: ttl}, true},
		"Redisson was given a fixed TTL":        {Renewals{LibraryPeriod: 10 * time.Second, Quiet: 20 * m, TTL: ttl}, false},
		"a job extended its plain lock once":    {Renewals{Last: last, TTL: ttl}, false},
	} {
		r := Running{Hold: Hold{Expiry: last.Add(ttl)}, Renewals: c.Renewals}
		v := Judge(nil, r, start)
		if v.Stalled != c.want {
			t.Errorf("%s: %+v", name, v)
		}
	}
}
