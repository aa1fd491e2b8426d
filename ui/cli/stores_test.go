package cli

import (
	"bytes"
	"context"
	"encoding/json"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/jackc/pgx/v5"

	"dlock/inspect"
	"dlock/ui/cli/internal/clitest/harness"
	"dlock/ui/cli/internal/exit"
	"dlock/ui/tui"
)

func TestLocksAreHeldInRedisOnly(t *testing.T) {
	for scheme, tool := range map[string]string{"postgres": "pg_advisory_lock", "mysql": "GET_LOCK", "etcd": "etcdctl lock", "zk": "Curator"} {
		for _, command := range []string{"run a -- dlock", "acquire a", "extend a --token t", "unlock a --token t"} {
			end := harness.Invocation{Args: strings.Fields("--node " + scheme + "://db.invalid " + command)}.Run(t)
			if end.Code != exit.Usage || !strings.Contains(end.Err, tool) {
				t.Errorf("%s, %s: %d %s", scheme, command, end.Code, end.Err)
			}
		}
	}
}

func TestPasswordsOfStoresAreNotShown(t *testing.T) {
	for _, url := range []string{
		"postgres://ann:hunter2@db.invalid/shop", "postgresql+psycopg2://ann:hunter2@db.invalid", "postgres://ann@db.invalid?password=hunter2",
		"mariadb://ann:hunter2@db.invalid", "jdbc:mysql://ann:hunter2@db.invalid", "mysql2://ann:hunter2@db.invalid", "mysql://ann@db.invalid?pwd=hunter2",
	} {
		end := harness.Invocation{Args: []string{"config", "--node", url}}.Run(t)
		if strings.Contains(end.Out+end.Err, "hunter2") || !strings.Contains(end.Out, "://ann") || strings.Contains(end.Out, "lock:*") {
			t.Error(end.Out, end.Err)
		}
	}
}

func TestAnInvalidSQLURLIsNotRepeated(t *testing.T) {
	for _, url := range []string{
		"postgres://ann@corp:hunter2@127.0.0.1:1", "jdbc:mysql://ann@127.0.0.1:1?trustStorePassword=hunter2",
		"jdbc:mysql://127.0.0.1:1/shop;user=ann;password=hunter2", "jdbc:mysql://127.0.0.1:1;Password=p@hunter2",
		"mysql://127.0.0.1:1/shop&key=hunter2", "mysql://127.0.0.1:1/shop?user=ann?password=hunter2", "mysql://127.0.0.1:1?user=ann;pw=hunter2",
		"postgres://127.0.0.1:1/shop;password=hunter2", "postgres://127.0.0.1:1/shop?user=ann,pwd=hunter2",
	} {
		for command, want := range map[string]int{"config": exit.OK, "ls": exit.Usage} {
			var out bytes.Buffer
			code := Main(t.Context(), []string{command, "--node", url}, nil, strings.NewReader(""), &out, &out)
			if code != want || strings.Contains(out.String(), "hunter2") {
				t.Errorf("%s %s: exit code %d\n%s", command, url, code, &out)
			}
		}
	}
}

func TestPostgresFromListToRelease(t *testing.T) {
	url := os.Getenv("DLOCK_TEST_POSTGRES")
	if url == "" {
		t.Skip("needs a PostgreSQL server; set DLOCK_TEST_POSTGRES to its URL")
	}
	holder, err := pgx.Connect(t.Context(), url)
	if err != nil {
		t.Fatal(err)
	}
	defer func() { _ = holder.Close(t.Context()) }()
	if _, err := holder.Exec(t.Context(), "select pg_advisory_lock(8801), pg_advisory_lock(8802) /* \x1b[2J */"); err != nil {
		t.Fatal(err)
	}
	dir, key := t.TempDir(), holder.Config().Database+"/8801"
	audit, saved, recording := filepath.Join(dir, "audit"), filepath.Join(dir, "saved"), filepath.Join(dir, "rec")
	env := []string{"DLOCK_NODES=" + url, "DLOCK_TIMEOUT=1m", "DLOCK_AUDIT=" + audit}
	foreign := regexp.MustCompile(`(?i)vote|quorum|redis|delete|copy|lock:\*|no-expiry|\x1b`)
	dlock := func(code int, says string, args ...string) string {
		t.Helper()
		var out bytes.Buffer
		got := Main(t.Context(), args, env, strings.NewReader(""), &out, &out)
		if got != code || !strings.Contains(out.String(), says) || !json.Valid(out.Bytes()) && foreign.Match(out.Bytes()) {
			t.Fatalf("%v: exit code %d\n%s", args, got, &out)
		}
		return out.String()
	}
	dlock(exit.OK, key, "ls", "-o", "keys")
	doc := dlock(exit.OK, "while_connected", "get", key, "-o", "json")
	harness.WantJSON(t, "ls", doc)
	if err := os.WriteFile(saved, []byte(doc), 0o600); err != nil {
		t.Fatal(err)
	}
	live := newProgram(append(env, "TERM=xterm"), strings.NewReader(""), t.Output(), t.Output())
	live.Terminal = func(any) (int, bool) { return 80, true }
	live.runTUI = func(ctx context.Context, _ tui.Config, source tui.Source) error {
		ctx, stop := context.WithCancel(ctx)
		defer stop()
		_ = source.Watch(ctx, func(s inspect.Snapshot) {
			if s.Complete {
				stop()
			}
		})
		return nil
	}
	live.main(t.Context(), []string{"--record", recording})
	for _, from := range [][]string{nil, {"--from", saved}, {"--from", recording}} {
		dlock(exit.OK, " session ", append([]string{"ls", key}, from...)...)
		dlock(exit.OK, "2 locks in this session", append([]string{"get", key}, from...)...)
	}

	token := regexp.MustCompile(`\d+@\d+`).FindString(doc)
	dlock(exit.OK, "pg_terminate_backend", "release", key, "--dry-run")
	dlock(exit.Refused, "--read-only", "release", key, "--token", token, "--yes", "--read-only")
	dlock(exit.NotThere, "when its holder's session ends", "release", key, "--if-no-expiry", "--yes")
	dlock(exit.NotThere, "less than 1h", "release", key, "--if-held-for", "1h", "--yes")
	dlock(exit.Refused, "/8802", "release", key, "--token", token)
	if err := holder.Ping(t.Context()); err != nil {
		t.Fatal(err)
	}
	dlock(exit.OK, "its next query on this connection fails", "release", key, "--token", token, "--yes")
	if lines, _ := os.ReadFile(audit); holder.Ping(t.Context()) == nil || !regexp.MustCompile(`"also":\["[^"]+/8802"\]`).Match(lines) {
		t.Errorf("the holder is still connected, or the audit file lacks the other lock:\n%s", lines)
	}
}
