package metrics_test

import (
	"fmt"
	"testing"
	"time"

	"dlock/inspect"
	"dlock/inspect/dialect"
	"dlock/inspect/metrics"
)

var (
	orders    = inspect.Statement{Glob: "lock:order:*", MaxHold: time.Minute}
	scheduler = inspect.Statement{Glob: "lock:scheduler", Leaders: inspect.Known(1)}
)

// statedSnapshot applies statements to locks, as an inspection does.
func statedSnapshot(all inspect.Statements, locks ...inspect.Lock) inspect.Snapshot {
	s := snapshotOf(locks...)
	s.Statements = all
	for _, l := range s.Locks {
		l.Stated = all.Of(l.ID.Key)
	}
	return s
}

func heldFor(key string, age time.Duration) inspect.Lock {
	l := heldWith(key)
	l.HeldSince = now.Add(-age)
	return l
}

func TestEachStatementHasSeriesBeyondTheBoundOnGroups(t *testing.T) {
	all := inspect.Statements{{Glob: "lock:backfill", MaxHold: inspect.AnyLength}, {Glob: "lock:idle", MaxHold: time.Hour}}
	locks := []inspect.Lock{heldFor("lock:backfill", time.Hour)}
	want := []string{
		`dlock_stated_limit_seconds{glob="lock:backfill"} +Inf`, `dlock_stated_oldest_hold_seconds{glob="lock:backfill"} 3600`,
		`!dlock_stated_overdue{glob="lock:backfill"}`,
		`dlock_stated_locks{glob="lock:idle"} 0`, `dlock_stated_overdue{glob="lock:idle"} 0`,
		`dlock_locks_problem{group="other",status="overdue"} 2`, `dlock_locks_problem_stated{group="other",status="overdue"} 2`,
	}
	for _, key := range []string{"lock:north", "lock:south", "lock:west"} {
		all = append(all, inspect.Statement{Glob: key, MaxHold: time.Minute})
		locks = append(locks, overdue(key))
		want = append(want, fmt.Sprintf(`dlock_stated_overdue{glob=%q} 1`, key))
	}
	c := metrics.New(1)
	c.Observe(statedSnapshot(all, locks...))
	wantLines(t, c, want...)
}

func TestTheVerdictOnALimit(t *testing.T) {
	const none, clear, late = "!dlock_stated_overdue", `dlock_stated_overdue{glob="lock:order:*"} 0`, `dlock_stated_overdue{glob="lock:order:*"} 1`
	of := func(locks ...inspect.Lock) inspect.Snapshot {
		return statedSnapshot(inspect.Statements{orders}, locks...)
	}
	unscanned := of()
	unscanned.Scan.Passes = 0
	muted := overdue("lock:order:1")
	muted.Muted = true

	for name, c := range map[string]struct {
		snapshots []inspect.Snapshot
		want      string
	}{
		"a young hold":                  {[]inspect.Snapshot{of(heldFor("lock:order:1", time.Second))}, clear},
		"a late hold":                   {[]inspect.Snapshot{of(overdue("lock:order:1"), heldWith("lock:order:2"))}, late},
		"a muted one":                   {[]inspect.Snapshot{of(muted)}, clear},
		"before the first scan":         {[]inspect.Snapshot{unscanned}, none},
		"an unknown age at the start":   {[]inspect.Snapshot{of(heldWith("lock:order:1"))}, none},
		"an unknown age after the cure": {[]inspect.Snapshot{of(overdue("lock:order:1")), of(heldWith("lock:order:2"))}, clear},
		"an outage":                     {[]inspect.Snapshot{of(overdue("lock:order:1")), unscanned}, none},
		"the lock cannot be read":       {[]inspect.Snapshot{of(overdue("lock:order:1")), of(lock("lock:order:1", inspect.Unknown))}, none},
	} {
		t.Run(name, func(t *testing.T) {
			collector := metrics.New(0)
			for _, s := range c.snapshots {
				collector.Observe(s)
			}
			wantLines(t, collector, c.want, `dlock_stated_limit_seconds{glob="lock:order:*"} 60`)
		})
	}
}

func TestTheVerdictOnLeaders(t *testing.T) {
	const none = "!dlock_stated_leaders_missing"
	const clear, missing = `dlock_stated_leaders_missing{glob="lock:scheduler"} 0`, `dlock_stated_leaders_missing{glob="lock:scheduler"} 1`
	of := func(leaders inspect.Leadership, locks ...inspect.Lock) inspect.Snapshot {
		s := statedSnapshot(inspect.Statements{scheduler}, locks...)
		leaders.Glob = scheduler.Glob
		leaders.Stated = 1
		s.Leaders = []inspect.Leadership{leaders}
		return s
	}
	renewedAt := func(at time.Time) inspect.Snapshot {
		l := heldWith("lock:scheduler")
		l.Renewals = 1
		l.LastRenewal = at
		l.Expiry.At = now.Add(time.Hour)
		return of(inspect.Leadership{Leading: 1}, l)
	}
	goneFor := func(d time.Duration) inspect.Snapshot { return of(inspect.Leadership{MissingSince: now.Add(-d)}) }
	renewed := renewedAt(now.Add(time.Second))
	held := renewedAt(now.Add(-time.Second)) // before the exporter started
	unread := of(inspect.Leadership{MissingSince: now.Add(-time.Hour), Unread: true})

	for name, c := range map[string]struct {
		snapshots []inspect.Snapshot
		want      string
	}{
		"a leader renews":              {[]inspect.Snapshot{renewed}, clear},
		"a deploy":                     {[]inspect.Snapshot{renewed, goneFor(time.Minute)}, clear},
		"five minutes":                 {[]inspect.Snapshot{renewed, goneFor(inspect.LeaderGrace)}, missing},
		"a successor":                  {[]inspect.Snapshot{goneFor(time.Hour), held}, clear},
		"a restart without a leader":   {[]inspect.Snapshot{goneFor(time.Minute)}, none},
		"a restart with a frozen one":  {[]inspect.Snapshot{held, goneFor(time.Minute)}, none},
		"five minutes after a restart": {[]inspect.Snapshot{held, goneFor(inspect.LeaderGrace)}, missing},
		"an outage":                    {[]inspect.Snapshot{goneFor(time.Hour), unread}, none},
	} {
		t.Run(name, func(t *testing.T) {
			collector := metrics.New(0)
			for _, s := range c.snapshots {
				collector.Observe(s)
			}
			wantLines(t, collector, c.want, `dlock_stated_leaders{glob="lock:scheduler"} 1`)
		})
	}
}

// Otherwise DlockBlocking would page during the stall.
func TestAStallKeepsWhichProblemsAreStated(t *testing.T) {
	c := metrics.New(0)
	c.Observe(statedSnapshot(inspect.Statements{orders}, overdue("lock:order:1"), overdue("lock:late")))
	stalled := statedSnapshot(inspect.Statements{orders})
	stalled.Scan.Passes = 0
	c.Observe(stalled)
	wantLines(t, c, `dlock_locks_problem_stated{group="order:*",status="overdue"} 1`, `!problem_stated{group="late"`)
}

func TestSimilarGlobsKeepTheirOwnSeries(t *testing.T) {
	long := fmt.Sprintf("lock:%0100d", 0)
	var all inspect.Statements
	for _, glob := range []string{long + "a", long + "b", "lock:\xfe", "lock:\xff"} {
		all = append(all, inspect.Statement{Glob: glob, MaxHold: time.Minute})
	}
	c := metrics.New(0)
	c.Observe(statedSnapshot(all))
	wantLines(t, c, long+`a"} 60`, long+`b"} 60`, dialect.Mask("\xfe"), dialect.Mask("\xff"))
}

func TestTheLabelOfAGlobHasNoSecret(t *testing.T) {
	all := inspect.Statements{
		{Glob: "lock:sync:postgres://etl:Plum@db/*", MaxHold: time.Minute}, {Glob: "lock:?", MaxHold: time.Minute},
	}
	c := metrics.New(0)
	c.Observe(statedSnapshot(all))
	wantLines(t, c, `{glob="lock:sync:postgres:`+dialect.Mask("//etl:Plum@db/*")+`"} 60`, `{glob="lock:?"} 60`, "!Plum")
}

func TestAStatementRemembersAHoldBetweenTwoScrapes(t *testing.T) {
	all := inspect.Statements{orders, {Glob: "lock:ordr:*", MaxHold: time.Minute}}
	c := metrics.New(0)
	c.Observe(statedSnapshot(all, heldFor("lock:order:1", time.Second)))
	later := statedSnapshot(all)
	later.At = later.At.Add(time.Minute)
	c.Observe(later)
	wantLines(t, c, `dlock_stated_locks{glob="lock:order:*"} 0`, `dlock_stated_last_seen_timestamp_seconds{glob="lock:ordr:*"} 0`,
		fmt.Sprintf(`dlock_stated_last_seen_timestamp_seconds{glob="lock:order:*"} %g`, float64(now.Unix())))
}

func TestALeaderWithItsOwnLimitCountsForBothStatements(t *testing.T) {
	all := inspect.Statements{{Glob: "lock:shard:*", Leaders: inspect.Known(2)}, {Glob: "lock:shard:1", MaxHold: time.Hour}}
	c := metrics.New(0)
	c.Observe(statedSnapshot(all, heldFor("lock:shard:1", time.Second), heldFor("lock:shard:2", time.Second)))
	wantLines(t, c, `dlock_stated_locks{glob="lock:shard:*"} 2`, `dlock_stated_locks{glob="lock:shard:1"} 1`)
}
