package e2e

import (
	"bytes"
	"context"
	"errors"
	"os"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/jackc/pgx/v5"

	"dlock/demo/lab/labtest"
	"dlock/inspect"
	"dlock/inspect/access"
	"dlock/inspect/postgres"
	"dlock/inspect/release"
	"dlock/inspect/store"
	"dlock/ui/cli"
	"dlock/ui/cli/internal/clitest/harness"
	"dlock/ui/cli/internal/exit"
	"dlock/ui/internal/cmdline"
)

func TestAPostgresTokenBelongsToOneTransaction(t *testing.T) {
	url := os.Getenv("DLOCK_TEST_POSTGRES")
	if url == "" {
		t.Skip("needs a PostgreSQL server; set DLOCK_TEST_POSTGRES to its URL")
	}
	t.Parallel()
	dlock := func(code int, says string, args ...string) string {
		t.Helper()
		var out bytes.Buffer
		env := []string{"DLOCK_NODES=" + url, "DLOCK_TIMEOUT=1m", "DLOCK_AUDIT=none"}
		if got := cli.Main(t.Context(), args, env, strings.NewReader(""), &out, &out); got != code || !strings.Contains(out.String(), says) {
			t.Fatalf("%v: exit code %d\n%s", args, got, &out)
		}
		return out.String()
	}
	for _, confirmed := range []bool{false, true} {
		worker, err := pgx.Connect(t.Context(), url)
		if err != nil {
			t.Fatal(err)
		}
		defer func() { _ = worker.Close(t.Context()) }()
		key := worker.Config().Database + "/8811"
		nextJob := func() (token string) {
			if _, err := worker.Exec(t.Context(), "commit; begin; select pg_advisory_xact_lock(8811)"); err != nil {
				t.Fatal(err)
			}
			token = regexp.MustCompile(`\d+@[\d/]+`).FindString(dlock(exit.OK, "", "ls", key, "-o", "json"))
			dlock(exit.OK, "token     "+token+"\n", "get", key)
			return token
		}
		first, second := nextJob(), nextJob()
		session, _, _ := strings.Cut(second, "/")
		dlock(exit.NotThere, "the transaction in the token has ended", "release", key, "--token", first, "--yes")
		dlock(exit.Refused, "an open transaction that the token does not name", "release", key, "--token", session)
		if err := worker.Ping(t.Context()); err != nil {
			t.Fatal(err)
		}
		args := []string{"release", key, "--token", second}
		if confirmed {
			args = []string{"release", key, "--token", session, "--yes"}
		}
		out := dlock(exit.OK, "PgBouncer", args...)
		if strings.Index(out, "PgBouncer") > strings.Index(out, "released") || worker.Ping(t.Context()) == nil {
			t.Errorf("the warning came late, or the session is still there:\n%s", out)
		}
	}
}

func TestAStatementDuringThePromptIsAskedAbout(t *testing.T) {
	url := os.Getenv("DLOCK_TEST_POSTGRES")
	if url == "" {
		t.Skip("needs a PostgreSQL server; set DLOCK_TEST_POSTGRES to its URL")
	}
	t.Parallel()
	worker, err := pgx.Connect(t.Context(), url)
	if err != nil {
		t.Fatal(err)
	}
	defer func() { _ = worker.Close(t.Context()) }()
	nextJob := func() {
		if _, err := worker.Exec(t.Context(), "select pg_advisory_unlock_all(); select pg_advisory_lock(8812)"); err != nil {
			t.Fatal(err)
		}
	}
	nextJob()
	for _, agrees := range []bool{false, true} {
		questions := 0
		e := prompted(t, []string{"DLOCK_NODES=" + url, "DLOCK_AUDIT=none"}, []string{"release", worker.Config().Database + "/8812"}, func() bool {
			nextJob()
			questions++
			return questions == 1 || agrees
		})
		harness.WantText(t, e, "may have reacquired the lock")
		if ended := worker.Ping(t.Context()) != nil; questions != 2 || ended != agrees || (e.Code == exit.OK) != agrees {
			t.Errorf("%d questions, ended %v, exit code %d\n%s%s", questions, ended, e.Code, e.Out, e.Err)
		}
	}
}

func TestAPrintedCommandSparesASessionThatHasLockedAgain(t *testing.T) {
	url := os.Getenv("DLOCK_TEST_POSTGRES")
	if url == "" {
		t.Skip("needs a PostgreSQL server; set DLOCK_TEST_POSTGRES to its URL")
	}
	t.Parallel()
	worker, err := pgx.Connect(t.Context(), url)
	if err != nil {
		t.Fatal(err)
	}
	defer func() { _ = worker.Close(t.Context()) }()
	server, err := postgres.Open(url, access.Options{Timeout: time.Minute})
	if err != nil {
		t.Fatal(err)
	}
	defer server.Close()
	lockAgain := func() (command []string) {
		if _, err := worker.Exec(t.Context(), "select pg_advisory_unlock_all(); select pg_advisory_lock(8833)"); err != nil {
			t.Fatal(err)
		}
		s, err := inspect.Open([]store.Server{server}, inspect.Config{}).Get(t.Context(), worker.Config().Database+"/8833")
		if err != nil {
			t.Fatal(err)
		}
		return strings.Fields(string(cmdline.Release(s.Locks[0], s.Target, cmdline.Access{}).Commands[0]))[1:]
	}
	earlier, present := lockAgain(), lockAgain()
	env := []string{"DLOCK_NODES=" + url, "DLOCK_AUDIT=none"}
	e := prompted(t, env, append(earlier, "--yes"), func() bool { return true })
	harness.WantCode(t, e, exit.NotThere)
	harness.WantText(t, e, "has run another statement")
	harness.WantCode(t, prompted(t, env, present, func() bool { return false }), exit.OK)
}

// blockedTable has a session lock a new table while another waits. It returns the lock's key and the holder.
func blockedTable(t *testing.T, table string) (env []string, key string, holder *pgx.Conn) {
	url := os.Getenv("DLOCK_TEST_POSTGRES")
	if url == "" {
		t.Skip("needs a PostgreSQL server; set DLOCK_TEST_POSTGRES to its URL")
	}
	t.Parallel()
	var sessions [2]*pgx.Conn
	for i := range sessions {
		c, err := pgx.Connect(t.Context(), url)
		if err != nil {
			t.Fatal(err)
		}
		sessions[i] = c
	}
	holder, waiter, dropped := sessions[0], sessions[1], make(chan error, 1)
	if _, err := holder.Exec(t.Context(), "create table if not exists "+table+" (); commit; begin; lock table "+table); err != nil {
		t.Fatal(err)
	}
	go func() { _, err := waiter.Exec(context.Background(), "drop table "+table); dropped <- err }()
	t.Cleanup(func() {
		_ = holder.Close(context.Background())
		if err := errors.Join(<-dropped, waiter.Close(context.Background())); err != nil {
			t.Error(err)
		}
	})
	labtest.Eventually(t, "the other session waits", func() (waits bool) {
		query := "select exists (select from pg_locks where not granted and relation = '" + table + "'::regclass)"
		return holder.QueryRow(t.Context(), query).Scan(&waits) == nil && waits
	})
	return []string{"DLOCK_NODES=" + url, "DLOCK_AUDIT=none"}, holder.Config().Database + "/table:" + table, holder
}

func TestHoldSparesATableLockAfterAStatementDuringThePrompt(t *testing.T) {
	env, key, holder := blockedTable(t, "hold_statement")
	server, err := postgres.Open(os.Getenv("DLOCK_TEST_POSTGRES"), access.Options{Timeout: time.Minute})
	if err != nil {
		t.Fatal(err)
	}
	defer server.Close()
	for _, works := range []bool{true, false} {
		s, err := inspect.Open([]store.Server{server}, inspect.Config{}).Get(t.Context(), key)
		if err != nil {
			t.Fatal(err)
		}
		l, token := s.Locks[0], s.Locks[0].Owners[0].Token
		session, _, _ := strings.Cut(token, "/") // needs a confirmation
		questions := 0
		e := prompted(t, env, []string{"release", key, "--token", session, "--hold", release.HoldIDOf(l, token).String()}, func() bool {
			questions++
			return !works || holder.Ping(t.Context()) == nil
		})
		harness.WantCode(t, e, map[bool]int{true: exit.NotThere, false: exit.OK}[works])
		if alive := holder.Ping(t.Context()) == nil; questions != 1 || alive != works {
			t.Errorf("%d questions, alive %v\n%s%s", questions, alive, e.Out, e.Err)
		}
	}
}

func TestTheSessionAloneNamesTheHolderOfATableLock(t *testing.T) {
	env, key, holder := blockedTable(t, "bare_token")
	dlock := func(code int, args ...string) string {
		var out bytes.Buffer
		if got := cli.Main(t.Context(), args, append(env, "DLOCK_TIMEOUT=1m"), strings.NewReader(""), &out, &out); got != code {
			t.Fatalf("%v: exit code %d\n%s", args, got, &out)
		}
		return out.String()
	}
	session := regexp.MustCompile(`token +(\d+@\d+)/`).FindStringSubmatch(dlock(exit.OK, "get", key))[1]
	dlock(exit.NotThere, "release", key, "--token", session+"1", "--yes")
	dlock(exit.Refused, "release", key, "--token", session)
	dlock(exit.OK, "release", key, "--token", session, "--yes")
	if holder.Ping(t.Context()) == nil {
		t.Error("the session is still there")
	}
}
