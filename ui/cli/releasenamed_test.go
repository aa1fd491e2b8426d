package cli

import (
	"fmt"
	"strings"
	"testing"

	"dlock/demo/lab"
	"dlock/inspect/dialect"
	"dlock/ui/cli/internal/exit"
)

func wantUnsaid(t *testing.T, e ending, text string) {
	t.Helper()
	if strings.Contains(e.out+e.err, text) {
		t.Errorf("%q is in:\n%s%s", text, e.out, e.err)
	}
}

func TestReleaseOfAnOwnerInLargeCollections(t *testing.T) {
	t.Parallel()
	const dead = "1@worker-8a"
	s, one := newSite(t, lab.Process, 1), []int{1}
	members, pairs := []any{}, []any{}
	for n := range 3000 {
		members, pairs = append(members, fmt.Sprint("m", n)), append(pairs, n+1, fmt.Sprint("m", n))
	}
	s.do(one, append([]any{"SADD", "workers", dead}, members...)...)
	s.do(one, append([]any{"ZADD", "beats", 0, dead}, pairs...)...)
	s.do(one, append([]any{"HSET", "tasks", dead, "x"}, pairs...)...)
	s.do(one, append(append([]any{"RPUSH", "queue"}, members[:199]...), dead)...)
	s.do(one, append(append([]any{"RPUSH", "log"}, members[:199]...), "job of "+dead)...)
	s.do(one, append([]any{"SADD", "lock:others"}, members...)...)
	s.do(one, "SADD", "small", "m1")
	s.do(one, "SET", "import_lock", dead)
	for _, last := range []string{"--dry-run", "--yes"} {
		e := s.run("release", "--owner", dead, "--all", last)
		wantCode(t, e, exit.Refused)
		wantText(t, e, "workers: refused", "beats: refused", "tasks: refused", "queue: refused", "; 4 refused",
			"2 keys could only be partly read and may still list "+dead+": lock:others, log\n")
	}
}

func TestAnOwnerThatWasNotReadIsNotRuledOut(t *testing.T) {
	t.Parallel()
	const client = "0887328b-88e3-4a76-ae30-2d8fc1231da7"
	s := newSite(t, lab.Process, 1)
	s.do([]int{1}, "CONFIG", "SET", "hash-max-ziplist-entries", 512) // so that the hash keeps its order
	readers := []any{"HSET", "lock:rw", "mode", "read"}
	for n := range 300 {
		readers = append(readers, fmt.Sprint(client, ":", n), 1)
	}
	s.do([]int{1}, readers...)
	e := s.run("release", "lock:rw", "--owner", client+":299", "--yes")
	wantCode(t, e, exit.NotThere)
	wantText(t, e, "use --token instead of --owner")
	wantUnsaid(t, e, "different holder")
	wantCode(t, s.run("release", "lock:rw", "--token", client+":299", "--yes"), exit.OK)
}

func TestATokenThatIsNotUniqueGetsAWarning(t *testing.T) {
	t.Parallel()
	const warning = "--token is not unique"
	s := newSite(t, lab.Embedded, 1)
	s.do([]int{1}, "SET", "lock:job", "locked", "EX", 300)
	s.do([]int{1}, "SET", "lock:own", uniqueToken, "EX", 300)
	wantText(t, s.run("release", "lock:job", "--token", "locked"), warning, "lock:job: released")
	wantUnsaid(t, s.run("release", "lock:own", "--token", uniqueToken), warning)
}

func TestReleaseOfAKeyInAnotherDatabase(t *testing.T) {
	t.Parallel()
	s := newSite(t, lab.Process, 1)
	if err := s.database(2).Set(t.Context(), "lock:y", uniqueToken, 0).Err(); err != nil {
		t.Fatal(err)
	}
	e := s.run("release", "lock:y", "--token", uniqueToken)
	wantCode(t, e, exit.NotThere)
	wantText(t, e, "lock:y is in database 2, not in 0; use --db 2")
	wantUnsaid(t, e, "already gone")
	wantCode(t, s.run("release", "lock:y", "--token", uniqueToken, "--db", "2"), exit.OK)
}

func TestReleaseOfMaskedValues(t *testing.T) {
	t.Parallel()
	const secret = "hvs.SECRET3CAESIJ8f7a6sd5f7a6s5df"
	s := newSite(t, lab.Process, 1)
	for key, value := range map[string]string{"vault:lease:db": secret, "api_key:42": "SECRET8f04a5c97e61b20040ec5c19"} {
		s.do([]int{1}, "SET", key, value, "EX", 300)
		listed := s.run("ls", "--all", "-o", "json")
		wantText(t, listed, dialect.Mask(value))
		wantUnsaid(t, listed, "SECRET")
		for _, options := range []string{"--dry-run", "--dry-run -o json", "-o json"} {
			e := s.run(append([]string{"release", key, "--token", dialect.Mask(value)}, strings.Fields(options)...)...)
			wantCode(t, e, exit.OK)
			wantUnsaid(t, e, "SECRET")
		}
	}
	// The names in masked values still select their locks.
	s.do([]int{1}, "SET", "import_lock", "billing", "EX", 300)
	s.do([]int{1}, "SET", "export_lock", "billing:SECRET9Qm2Lp7Zt5Rw8", "EX", 300)
	e := s.run("release", "--owner", "billing", "--all", "--yes")
	wantText(t, e, "total: 2 released")
	wantUnsaid(t, e, "SECRET")
}

func TestAnAddressWithAPasswordIsNotEchoed(t *testing.T) {
	t.Parallel()
	s := newSite(t, lab.Embedded, 1)
	address := ":SECRET9@" + strings.TrimPrefix(s.urls[0], "redis://")
	for _, command := range []string{"ls", "get", "release"} {
		e := s.run(command, address)
		wantCode(t, e, exit.Usage)
		wantUnsaid(t, e, "SECRET9")
	}
	s.do([]int{1}, "SET", "lock:bob@example.com", uniqueToken)
	wantCode(t, s.run("get", "lock:bob@example.com"), exit.OK)
}
