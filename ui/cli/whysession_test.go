package cli

import (
	"bytes"
	"context"
	"regexp"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/jackc/pgx/v5"

	"dlock/demo/lab"
	"dlock/demo/lab/labtest"
	"dlock/ui/cli/internal/exit"
)

// The server is the test's own, since why reports the sessions of all databases.
func TestWhyAboutIdlePostgresSessions(t *testing.T) {
	t.Parallel()
	url := labtest.Start(t, lab.Config{Kind: lab.Postgres, Nodes: 1}).URL()
	session := func(sql string) *pgx.Conn {
		conn, err := pgx.Connect(t.Context(), url)
		if err != nil {
			t.Fatal(err)
		}
		t.Cleanup(func() { _ = conn.Close(context.Background()) })
		if _, err := conn.Exec(t.Context(), sql); err != nil {
			t.Fatal(err)
		}
		return conn
	}
	run := func(args ...string) (int, string) {
		var out bytes.Buffer
		code := Main(t.Context(), args, []string{"DLOCK_NODES=" + url, "DLOCK_TIMEOUT=1m", "DLOCK_AUDIT=none"}, strings.NewReader(""), &out, &out)
		return code, out.String()
	}
	awaitAnswer := func(pattern string, keys ...string) (match string) {
		t.Helper()
		labtest.Eventually(t, pattern, func() bool {
			_, out := run(append([]string{"why", "--for", "2s"}, keys...)...)
			t.Log(out)
			match = regexp.MustCompile(pattern).FindString(out)
			return match != ""
		})
		return match
	}
	migration := session("create table orders (id int); set lock_timeout = '2s'")
	session("select pg_advisory_lock(hashtext('nightly'))")
	session("select pg_advisory_lock(hashtext('billing'))")
	reader := session("begin; select from orders")
	awaitAnswer(`seen only while a client waits`, reader.Config().Database+"/table:orders")
	awaitAnswer(`One lock with that name was found:\s+\w+/2091003772`, "nightly")
	awaitAnswer(`(?s)(?:(?:\(nightly\)|\(billing\)|/transaction:).*){3}`)

	retrying, giveUp := context.WithCancel(t.Context())
	var retries sync.WaitGroup
	defer retries.Wait()
	defer giveUp()
	retries.Go(func() {
		for retrying.Err() == nil {
			_, _ = migration.Exec(context.Background(), "alter table orders add note int")
			time.Sleep(100 * time.Millisecond)
		}
	})
	awaitAnswer(`(?s)table:orders is stuck.*Less likely: [^:]+ and 1 more`)
	command := awaitAnswer(`release \S+ --token \S+ --hold \S+`, reader.Config().Database+"/table:orders")
	giveUp()
	retries.Wait()
	code, out := run(append(strings.Fields(command), "--yes")...)
	if code != exit.OK || reader.Ping(t.Context()) == nil {
		t.Errorf("%s does not end the transaction while no client waits: exit code %d\n%s", command, code, out)
	}
}
