package postgres

import (
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/jackc/pgx/v5"

	"dlock/demo/lab/labtest"
	"dlock/inspect"
	"dlock/inspect/access"
	"dlock/inspect/judge"
)

func TestTransactionsThatPollEachOthersLocks(t *testing.T) {
	d := onServer(t)
	ann := d.client("ann", "begin; select pg_advisory_xact_lock(47001)")
	bob := d.client("bob", "begin; select pg_advisory_xact_lock(hashtext('polled'))")
	d.client("cy", "select pg_try_advisory_lock(47002)")
	in := d.inspector(access.Options{})

	d.exec(bob, "SELECT pg_try_advisory_xact_lock( '47001'::bigint )")
	if l := d.lock(in, "47001"); !l.LikelyAwaited() || l.Waiters.Known || finding(l, "possible-deadlock").ID != "" {
		t.Errorf("one client polls: %+v, %+v", l.Waiters, l.Findings)
	}
	d.exec(ann, "select pg_try_advisory_xact_lock(hashtext('polled'))")
	if l := d.lock(in, "47001"); !strings.Contains(finding(l, "possible-deadlock").Text, "waiting for it in turn") {
		t.Errorf("both poll: %+v", l.Findings)
	}
	lasting := d.lock(in, "47001")
	if !lasting.Assess(nil, time.Now()).Holder.Alive() {
		t.Error("a holder that has just run a statement is not alive")
	}
	lasting.Findings = slices.Clone(lasting.Findings)
	lasting.Findings[0].Severity = inspect.High
	if lasting.Status() != (inspect.Status{Name: inspect.StatusBlocking, Unconfirmed: true}) {
		t.Errorf("a lasting deadlock is %v", lasting.Status())
	}
	if l := d.lock(in, "47002"); len(l.Findings) > 0 || !l.Waiters.Known {
		t.Errorf("a successful attempt: %+v", l.Findings)
	}
	d.client("dan", "select pg_try_advisory_lock(47002)")
	if l := d.lock(in, "47002"); !strings.Contains(finding(l, "likely-waiters").Text, "dan") {
		t.Errorf("a client without any lock: %+v", l.Findings)
	}
}

func TestPollingFindingsDependOnTheAge(t *testing.T) {
	now := time.Now()
	old := now.Add(-time.Minute)
	for name, c := range map[string]struct {
		arguments    [2]string
		began, tried time.Time
		want         string
	}{
		"a collision":             {[2]string{"2", "1"}, now, now, "possible-deadlock medium likely-waiters low"},
		"a lasting cycle":         {[2]string{"2", "1"}, old, now, "possible-deadlock high likely-waiters low"},
		"both gave up":            {[2]string{"2", "1"}, old, old, ""},
		"their own locks":         {[2]string{"1", "2"}, old, now, ""},
		"parameters":              {[2]string{"$1", "$1"}, old, now, "possible-deadlock medium"},
		"parameters, short holds": {[2]string{"$1", "$1"}, now, now, ""},
	} {
		cat := &catalog{sessions: make(map[int32]*session)}
		cat.clock.Server = now
		for i, argument := range c.arguments {
			pid := int32(i + 1)
			cat.sessions[pid] = &session{
				sessionID: sessionID{pid, 1}, state: "idle in transaction", began: c.began,
				changed: c.tried, query: "select pg_try_advisory_xact_lock(" + argument + ")",
			}
			cat.claims = append(cat.claims, claim{kind: onAdvisory, advisory: single(int64(pid)), mode: "ExclusiveLock", held: true, pid: pid, virtual: "3/7"})
		}
		var got []string
		for _, r := range cat.listing(cat.locks()[0]).Remarks {
			got = append(got, r.ID, r.Severity)
		}
		if strings.Join(got, " ") != c.want {
			t.Errorf("%s: %q", name, got)
		}
	}
}

func TestClientsThatPollRaiseNoAlarm(t *testing.T) {
	now := time.Now()
	for name, c := range map[string]struct {
		state, argument, database string
		quiet, tried              time.Duration
		want                      string
	}{
		"idle for a minute":             {"idle", "1", "", time.Minute, time.Second, "idle-holder low likely-waiters low"},
		"idle for seconds":              {"idle", "1", "", 5 * time.Second, time.Second, "likely-waiters low"},
		"in a long query":               {"active", "1", "", time.Minute, time.Second, "likely-waiters low"},
		"the poller gave up":            {"idle", "1", "", time.Minute, time.Minute, ""},
		"another lock":                  {"idle", "2", "", time.Minute, time.Second, ""},
		"a parameter":                   {"idle", "$1", "", time.Minute, time.Second, "idle-holder low likely-waiters low"},
		"the hash of a parameter":       {"idle", "hashtext($1)", "", 20 * time.Second, time.Second, "idle-holder low likely-waiters low"},
		"a parameter, and a young hold": {"idle", "$1", "", time.Second, time.Second, ""},
		"a parameter, elsewhere":        {"idle", "$1", "other", time.Minute, time.Second, ""},
	} {
		cat := &catalog{sessions: map[int32]*session{
			1: {sessionID: sessionID{1, 1}, state: c.state, changed: now.Add(-c.quiet), query: "select pg_advisory_lock(1)"},
			2: {sessionID: sessionID{2, 1}, state: "idle", database: c.database, changed: now.Add(-c.tried),
				query: "select pg_try_advisory_lock(" + c.argument + ")"},
		}}
		cat.clock.Server = now
		cat.claims = []claim{{kind: onAdvisory, advisory: single(1), mode: "ExclusiveLock", held: true, pid: 1, virtual: "3/7"}}
		var got []string
		listing := cat.listing(cat.locks()[0])
		for _, r := range listing.Remarks {
			got = append(got, r.ID, r.Severity)
		}
		if strings.Join(got, " ") != c.want || listing.Extra.WaitingKnown != (c.want == "") {
			t.Errorf("%s: %q, and that the waiters are known is %v", name, got, listing.Extra.WaitingKnown)
		}
	}
}

func TestALeaderWithStandbysIsOnlyASuspect(t *testing.T) {
	d := onServer(t)
	d.client("leader", "select pg_advisory_lock(47011)")
	d.client("standby", "select pg_try_advisory_lock(47011)")
	l := d.lock(d.inspector(access.Options{}), "47011")
	l.HeldSince, l.HeldIsMinimum, l.Flags = time.Now().Add(-24*time.Hour), true, []inspect.Flag{inspect.Stuck}
	a := l.Assess(nil, time.Now())
	if a.Status.Problem() || !a.Suspect() {
		t.Errorf("after a day: %+v", a)
	}
	for id, want := range map[string]judge.Conclusion{
		"idle-holder": inspect.SeemsStuck, "idle-in-transaction": inspect.SeemsStuck, "pooler-leak": inspect.SeemsAbandoned,
	} {
		l.Waiters, l.Findings = inspect.Known(1), []inspect.Finding{{ID: id, Severity: inspect.High}}
		a = l.Assess(nil, time.Now())
		if !a.Status.Problem() || a.Conclusion != want {
			t.Errorf("%s with a blocked client: %+v", id, a)
		}
	}
}

func TestRootBlockersAreThoseOfTheServer(t *testing.T) {
	d := onServer(t)
	// root checks the root blocker of an advisory lock's holder, and that the server names only that one.
	root := func(d *database, number string, waiter, blocker *pgx.Conn) {
		d.Helper()
		var pids []uint32
		labtest.Eventually(d.T, "the server reports the wait", func() bool {
			return d.admin.QueryRow(d.Context(), "select pg_blocking_pids($1)", waiter.PgConn().PID()).Scan(&pids) == nil && len(pids) > 0
		})
		if !slices.Equal(slices.Compact(pids), []uint32{blocker.PgConn().PID()}) {
			d.Fatalf("pg_blocking_pids: %v", pids)
		}
		l := d.lock(d.inspector(access.Options{}), number)
		if !slices.ContainsFunc(l.Told.Details, func(x inspect.Detail) bool {
			return x.Label == "root" && strings.HasPrefix(x.Text, "blocker") && !strings.Contains(x.Text, "more")
		}) {
			d.Errorf("%+v", l.Told.Details)
		}
	}
	d.exec(d.admin, "create table "+d.name+" as select 1 id; create table "+d.name+"b (id int)")
	d.Cleanup(func() { d.exec(d.admin, "drop table "+d.name+", "+d.name+"b cascade; drop function if exists "+d.name) })

	t.Run("a holder goes to the front of the queue", func(t *testing.T) {
		d := d.sub(t)
		d.client("reader", "begin; select from "+d.name)
		blocker := d.client("blocker", "begin; lock "+d.name+" in row exclusive mode")
		jumper := d.client("jumper", "begin; select pg_advisory_xact_lock(47011) from "+d.name)
		d.wait(d.client("migrate", "begin"), "lock "+d.name)
		d.wait(jumper, "lock "+d.name+" in share mode")
		root(d, "47011", jumper, blocker)
		if l := d.lock(d.inspector(access.Options{}), "table:"+d.name); !strings.HasSuffix(line(l), "< jumper migrate") {
			t.Error(line(l))
		}
	})

	t.Run("a parallel worker waits", func(t *testing.T) {
		d := d.sub(t)
		d.exec(d.admin, "create function "+d.name+"() returns bigint parallel safe language plpgsql as 'begin return (select count(*) from "+d.name+"b); end'")
		blocker := d.client("blocker", "begin; lock "+d.name+"b")
		leader := d.client("leader",
			"select pg_advisory_lock(47012), set_config(name, 'on', false) from pg_settings where name in ('force_parallel_mode', 'debug_parallel_query')")
		done := make(chan struct{})
		go func() {
			defer close(done)
			_, _ = leader.Exec(t.Context(), "select "+d.name+"() from "+d.name)
		}()
		t.Cleanup(func() { <-done })
		root(d, "47012", leader, blocker)
	})
}

func TestAHolderThatRunsStatementsIsActive(t *testing.T) {
	now := time.Now()
	for name, c := range map[string]struct {
		holder session
		want   bool
	}{
		"in a long query":    {session{state: "active", changed: now.Add(-time.Hour)}, true},
		"between statements": {session{state: "idle", changed: now.Add(-time.Second)}, true},
		"in a transaction":   {session{state: "idle in transaction", changed: now.Add(-time.Second)}, true},
		"idle":               {session{state: "idle", changed: now.Add(-longWait)}, false},
		"lent by a pooler":   {session{state: "idle", changed: now, pooled: true}, false},
		"not tracked":        {session{state: "disabled"}, false},
	} {
		c.holder.sessionID = sessionID{1, 1}
		cat := &catalog{sessions: map[int32]*session{1: &c.holder, 2: {sessionID: sessionID{2, 1}, state: "active"}}}
		cat.clock.Server = now
		cat.claims = []claim{
			{kind: onAdvisory, advisory: single(1), mode: "ExclusiveLock", held: true, pid: 1},
			{kind: onAdvisory, advisory: single(1), mode: "ExclusiveLock", pid: 2, since: now.Add(-time.Minute)},
		}
		listing := cat.listing(cat.locks()[0])
		advice := listing.Remarks[0].Advice
		if listing.Active != c.want || strings.Contains(strings.ToLower(advice), "release") == c.want {
			t.Errorf("%s: active is %v, with the advice %q", name, listing.Active, advice)
		}
	}
}
