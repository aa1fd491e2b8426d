package postgres

import (
	"fmt"
	"net/url"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/jackc/pgx/v5"

	"dlock/demo/lab"
	"dlock/demo/lab/labtest"
	"dlock/inspect"
	"dlock/inspect/access"
)

func (d *database) refused(in *inspect.Inspector, p inspect.Plan, says string) {
	d.Helper()
	if r := in.Execute(d.Context(), p, false); r.Outcome != inspect.OutRefused || !strings.Contains(r.Nodes[0].Detail, says) {
		d.Fatalf("%s, want a refusal that says %q: %+v", r.Outcome, says, r.Nodes)
	}
}

func (d *database) await(condition string) {
	d.Helper()
	labtest.Eventually(d.T, condition, func() (ok bool) {
		return d.admin.QueryRow(d.Context(), "select "+condition).Scan(&ok) == nil && ok
	})
}

func finding(l inspect.Lock, id string) (f inspect.Finding) {
	if at := slices.IndexFunc(l.Findings, func(f inspect.Finding) bool { return f.ID == id }); at >= 0 {
		f = l.Findings[at]
	}
	return f
}

func TestReleaseSparesASessionThatHasChanged(t *testing.T) {
	for i, c := range []struct{ name, before, after string }{
		{"next job", "begin; select pg_advisory_xact_lock(N)", "commit; begin; select pg_advisory_xact_lock(N)"},
		{"a transaction", "select pg_advisory_lock(N)", "begin"},
		{"a commit", "begin; select pg_advisory_lock(N)", "commit"},
		{"one more lock", "select pg_advisory_lock(N)", "select pg_advisory_lock_shared(N, -1)"},
		{"one more in the transaction", "begin; select pg_advisory_xact_lock(N)", "select pg_advisory_xact_lock(-N)"},
		{"a write", "create temp table t (n int); commit; begin; select pg_advisory_xact_lock(N)", "insert into t values (1)"},
		{"a stronger table lock", "create temp table t (n int); commit; begin; select pg_advisory_lock(N); insert into t values (1)", "lock table t"},
		{"another lock instead", "select pg_advisory_lock(N), pg_advisory_lock(N, 1)", "select pg_advisory_unlock(N, 1), pg_advisory_lock(N, 2)"},
	} {
		t.Run(c.name, func(t *testing.T) {
			d, n := onServer(t), fmt.Sprint(9700+i)
			holder, in := d.client("ann", strings.ReplaceAll(c.before, "N", n)), d.inspector(access.Options{})
			l := d.lock(in, n)
			p := d.plan(l)
			if !slices.Contains(p.Warnings, poolerWarning) {
				t.Errorf("no warning about poolers: %q", p.Warnings)
			}
			d.exec(holder, strings.ReplaceAll(c.after, "N", n))
			d.refused(in, p, "have changed")
			d.refused(in, p.EvenIfActive(), "have changed")
			again := d.lock(in, n)
			if again.Owners[0].Token != l.Owners[0].Token {
				t.Error("a new transaction looks like a hand-over")
			}
			p = d.plan(again)
			d.release(in, p, inspect.OutReleased)
		})
	}
}

func TestReleaseSparesALockThatMayHaveBeenReacquired(t *testing.T) {
	d := onServer(t)
	holder, in := d.client("ann", "select pg_advisory_lock(9790)"), d.inspector(access.Options{})
	p := d.plan(d.lock(in, "9790"))
	if p.HolderActive(new(d.lock(in, "9790"))) {
		t.Error("an idle session is taken for active")
	}
	d.exec(holder, "select pg_advisory_unlock(9790); select pg_advisory_lock(9790)")
	if r := in.Execute(d.Context(), p, false); !r.Superseded() || !p.HolderActive(new(d.lock(in, "9790"))) {
		t.Fatalf("%s: %+v", r.Outcome, r.Nodes)
	}
	d.exec(holder, "select 1")
	d.release(in, p.EvenIfActive(), inspect.OutReleased)
}

func TestReleaseTokenNamesTheTransaction(t *testing.T) {
	d := onServer(t)
	holder, in := d.client("ann", "select pg_advisory_lock(9801)"), d.inspector(access.Options{})
	var seen []string
	for _, sql := range []string{"select 1", "begin", "commit; begin"} {
		d.exec(holder, sql)
		l := d.lock(in, "9801")
		session := l.Owners[0].Token
		token := l.ReleaseToken(session)
		if slices.Contains(seen, token) || l.ResolveToken(token) != session || (token == session) != (seen == nil) {
			t.Errorf("%s: %s after %q", sql, token, seen)
		}
		if len(seen) == 2 && l.ResolveToken(seen[1]) == session {
			t.Error("the token of the last transaction still names the holder")
		}
		seen = append(seen, token)
	}
}

// One server of its own serves both cases, since it is slow to start.
func TestStandbys(t *testing.T) {
	t.Parallel()
	l := labtest.Start(t, lab.Config{Kind: lab.Postgres, Nodes: 1, Args: []string{"--synchronous_standby_names=gone", "--synchronous_commit=local"}})
	u, err := url.Parse(l.URL())
	if err != nil {
		t.Fatal(err)
	}
	d := &database{T: t, url: u}
	d.admin = d.client("admin", "create table done (job int)")
	in := d.inspector(access.Options{})

	holder := d.client("ann", "begin; set synchronous_commit = on; select pg_advisory_xact_lock(42); insert into done values (1)")
	open, committed := d.plan(d.lock(in, "42")), make(chan error, 1)
	go func() { _, err := holder.Exec(t.Context(), "commit"); committed <- err }()
	d.await("exists (select from pg_stat_activity where wait_event = 'SyncRep')")
	d.refused(in, open, "have changed") // that plan promised a rollback
	lock := d.lock(in, "42")
	p := d.plan(lock)
	if f := finding(lock, "sync-standby"); !strings.Contains(f.Text, "gone") || !strings.Contains(f.Text, "No such standby is connected") {
		t.Errorf("%+v", lock.Findings)
	}
	if all := strings.Join(p.Warnings, " "); !strings.Contains(all, "commit is not rolled back") ||
		strings.Contains(all, "is rolled back") || p.Note != commitStands || open.Note != "" {
		t.Error(all)
	}
	d.release(in, p, inspect.OutReleased)
	<-committed
	d.await("count(*) = 1 from done")

	d.client("bob", "select pg_advisory_lock(43)")
	onPrimary := d.plan(d.lock(in, "43"))
	d.exec(d.admin, "do $$ begin execute format('copy (select) to %L', current_setting('data_directory') || '/standby.signal'); end $$; checkpoint")
	if err := l.Nodes()[0].Restart(t.Context(), false); err != nil {
		t.Fatal(err)
	}
	labtest.Eventually(t, "the standby answers", func() bool { _, err := in.Look(t.Context()); return err == nil })
	s, err := in.Get(t.Context(), d.key("43"))
	if err != nil || s.Locks[0].State != inspect.Unknown || !strings.Contains(finding(*s.Locks[0], "unknown").Text, "standby") {
		t.Fatalf("%+v, %v", s.Locks[0], err)
	}
	d.refused(in, onPrimary, "standby")
	d.client("cy", "select pg_advisory_lock(44)")
	if s, err = in.Get(t.Context(), d.key("44")); err != nil {
		t.Fatal(err)
	}
	if r := in.Execute(t.Context(), d.plan(*s.Locks[0]), false); r.Outcome != inspect.OutReleased || !r.Freed {
		t.Errorf("a lock of the standby itself: %+v", r)
	}
}

// pooled is the same server behind a PgBouncer that has one session in transaction mode.
func (d *database) pooled() *database {
	program, err := exec.LookPath("pgbouncer")
	if err != nil {
		d.Skip("needs pgbouncer")
	}
	dir, err := os.MkdirTemp("", "pool") // short enough for a socket, and open to the pooler's user
	if err != nil {
		d.Fatal(err)
	}
	d.Cleanup(func() { _ = os.RemoveAll(dir) })
	login := "user=" + d.url.User.Username()
	if password, ok := d.url.User.Password(); ok {
		login += " password=" + password
	}
	config := fmt.Sprintf("[databases]\n%s = host=%s port=%s %s\n[pgbouncer]\nunix_socket_dir = %s\n"+
		"listen_port = 6432\nauth_type = any\npool_mode = transaction\ndefault_pool_size = 1\n",
		d.url.Path[1:], d.url.Hostname(), d.url.Port(), login, dir)
	if os.Geteuid() == 0 {
		config += "user = nobody\n"
	}
	if os.Chmod(dir, 0o777) != nil || os.WriteFile(filepath.Join(dir, "ini"), []byte(config), 0o600) != nil {
		d.Fatal("the pooler's config cannot be written")
	}
	pooler := exec.CommandContext(d.Context(), program, filepath.Join(dir, "ini"))
	if err := pooler.Start(); err != nil {
		d.Fatal(err)
	}
	d.Cleanup(func() { _ = pooler.Wait() })
	other := *d
	other.url = &url.URL{Scheme: "postgres", User: d.url.User, Path: d.url.Path, RawQuery: "port=6432&host=" + dir}
	labtest.Eventually(d.T, "the pooler listens", func() bool {
		c, err := pgx.Connect(d.Context(), other.url.String())
		return err == nil && c.Close(d.Context()) == nil
	})
	return &other
}

func TestALockLeakedThroughAPooler(t *testing.T) {
	d := onServer(t)
	pool := d.pooled()
	if err := pool.client("ann", "select pg_advisory_lock(9901)").Close(t.Context()); err != nil {
		t.Fatal(err)
	}
	direct := d.inspector(access.Options{})
	named := *pool
	named.url = new(*pool.url)
	named.url.RawQuery += "&application_name=oncall"
	// The direct inspector sees the session as dlock has left it.
	for _, in := range []*inspect.Inspector{pool.inspector(access.Options{}), direct, named.inspector(access.Options{}), direct} {
		l := d.lock(in, "9901")
		if !strings.HasPrefix(l.Owners[0].Name, "unknown pooler client") || finding(l, "pooler-leak").ID == "" ||
			strings.Contains(fmt.Sprint(l.Told.Details), "select") {
			t.Errorf("%+v %+v %+v", l.Owners, l.Findings, l.Told)
		}
		if _, err := inspect.PlanRelease(l, l.Owners[0].Token); (err == nil) != (in == direct) {
			t.Errorf("plan: %v", err)
		}
	}
	idle := d.plan(d.lock(direct, "9901"))
	bob := pool.client("bob", "begin")
	d.refused(direct, idle, "have changed")
	if l := d.lock(direct, "9901"); !strings.Contains(fmt.Sprint(l.Told.Details), "leaked") || !slices.Contains(d.plan(l).Warnings, poolerWarning) {
		t.Errorf("%+v", l.Told)
	}
	d.exec(bob, "commit")
	d.release(direct, idle, inspect.OutChanged) // the session has run statements since that plan
	d.release(direct, d.plan(d.lock(direct, "9901")), inspect.OutReleased)
}
