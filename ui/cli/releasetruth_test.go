package cli

import (
	"strings"
	"testing"

	"dlock/demo/lab"
	"dlock/inspect"
	"dlock/ui/cli/internal/exit"
	"dlock/ui/text"
)

const uniqueToken = "5d02c1f0-8a55-4c8e-9f0e-0b7c6f1be8aa"

func wantText(t *testing.T, e ending, messages ...string) {
	t.Helper()
	for _, s := range messages {
		if !strings.Contains(e.out+e.err, s) {
			t.Errorf("%q is not in:\n%s%s", s, e.out, e.err)
		}
	}
}

func TestNameWithoutItsPrefix(t *testing.T) {
	t.Parallel()
	s := newSite(t, lab.Embedded, 1)
	for _, name := range []string{"stuck", "lock:repo:1", "what?", "a*b"} {
		key := "lock:" + name
		s.do([]int{1}, "SET", key, uniqueToken)
		for _, args := range [][]string{
			{"get", name}, {"release", name, "--token", "another"}, {"release", name, "--if-no-expiry"},
			{"release", name, "--dry-run"}, {"release", name, "--owner", "w", "--yes"}, {"release", name, "other", "--if-held-for", "1s", "--yes"},
		} {
			e := s.run(args...)
			wantCode(t, e, exit.NotThere)
			wantText(t, e, string(text.Argument(key))+" exists; use the full key")
			if strings.Contains(e.out, name+": already gone") || s.stored(1, key) == "" {
				t.Errorf("%q: %s", args, e.out)
			}
		}
	}
	wantText(t, s.run("release", "lock:absent", "--token", uniqueToken), "lock:absent: no such key: it is already gone")
	wantText(t, s.run("release", "lock:s*", "--token", uniqueToken), "to release by pattern")
}

func TestDataUnderAPrefixWithoutALockWord(t *testing.T) {
	t.Parallel()
	s := newSite(t, lab.Embedded, 1)
	one := []int{1}
	s.do(one, "SET", "orders:1001", `{"id":1001,"user":"jane"}`)
	s.do(one, "SET", "orders:1003:assignee", "w1", "EX", 3600)
	s.do(one, "SET", "orders:42", uniqueToken, "EX", 3600)
	if e := s.run("ls", "--prefix", "orders:"); strings.Count(e.out, "PERHAPS") != 2 || strings.Count(e.out, "HELD ") != 2 { // with the title HELD FOR
		t.Errorf("only orders:42 is a sure lock:\n%s", e.out)
	}
	wantCode(t, s.run("ls", "--prefix", "orders:", "--fail-on", "no-expiry"), exit.OK)
	wantCode(t, s.run("ls", "--prefix", "orders:", "orders:10*", "--fail-on", "no-expiry"), exit.Trouble)
	for _, args := range []string{
		"orders:1001 --if-no-expiry", "orders:1001 --if-no-expiry --yes", "orders:1001 --if-no-expiry --dry-run",
		"--owner w1 --yes", "orders:1003:assignee --owner w1 --yes",
	} {
		e := s.run(strings.Fields("release --prefix orders: " + args)...)
		wantCode(t, e, exit.Refused)
		wantText(t, e, "refused: it may be data", "with --token or at the prompt")
	}
	if s.stored(1, "orders:1001") == "" || s.stored(1, "orders:1003:assignee") == "" {
		t.Fatal("data was deleted")
	}
	wantCode(t, s.run("release", "--prefix", "orders:", "orders:1003:assignee", "--token", "w1"), exit.OK)
}

func TestAGlobCountsEvenIfItRepeatsThePrefix(t *testing.T) {
	t.Parallel()
	s := newSite(t, lab.Embedded, 1)
	s.do([]int{1}, "SET", "job:1", "1")
	s.do([]int{1}, "SET", "job:2", "1", "EX", 200_000)
	s.do([]int{1}, "SET", "job:3", "w1", "EX", 600)
	saved := writeFile(t, s.run("ls", "job:*", "--prefix", "job:", "-o", "json").out)
	for _, args := range []string{"job:*", "job:* --prefix job:", "--match job:* --prefix job:", "job:* --from " + saved} {
		e := s.run(strings.Fields("ls --fail-on held,no-expiry " + args)...)
		wantCode(t, e, exit.Trouble)
		wantSentence(t, e, "3 locks held", "1 lock no-expiry (job:1)")
	}
	wantCode(t, s.run("ls", "--prefix", "job:", "--fail-on", "held,no-expiry"), exit.OK)
	wantCode(t, s.run("release", "--match", "job:*", "--prefix", "job:", "--owner", "w1", "--yes"), exit.Refused)
	if s.stored(1, "job:3") == "" {
		t.Error("a key that is a lock only by the glob was released in bulk")
	}
}

func TestPossibleLockIsReleasedAtThePrompt(t *testing.T) {
	l := lockOf("orders:7", never, uniqueToken)
	l.Flags = []inspect.Flag{inspect.Perhaps}
	for answer, sent := range map[string]int{"7": 0, "orders:7": 1} {
		fake := &fakeInspector{snapshot: picture(1, []inspect.Lock{l})}
		e := invocation{
			args: []string{"release", "orders:7", "--if-no-expiry", "--audit", "none"}, stdin: answer + "\n", inTTY: true, errTTY: true, fake: fake,
		}.run(t)
		if len(fake.executed) != sent {
			t.Errorf("%q: %d sent\n%s", answer, len(fake.executed), e.err)
		}
	}
}

func TestReleaseOfAnOwnerListsWhatStillNamesIt(t *testing.T) {
	t.Parallel()
	const dead, alive = "1@worker-6d5f7b9c8-k4m2x", "1@worker-7f8c6d4b5-r9t1z"
	s := newSite(t, lab.Embedded, 1)
	one := []int{1}
	s.do(one, "SET", "app:resource_lock:repo", dead)
	s.do(one, "SET", "task:17", dead)
	s.do(one, "SADD", "app:resource_lock:domain", dead, alive)
	s.do(one, "SET", "task:18", alive)
	e := s.run("release", "--owner", dead, "--all", "--yes")
	wantCode(t, e, exit.Refused)
	wantText(t, e, "app:resource_lock:repo: released", "task:17: refused: it may be data", "app:resource_lock:domain: refused", "total: 2 refused; 1 released")
	if strings.Contains(e.out+e.err, "task:18") || s.stored(1, "task:17") != dead {
		t.Errorf("%s%s", e.out, e.err)
	}
}

func TestTokensOfOneSplitGetOneVerdict(t *testing.T) {
	t.Parallel()
	s := newSite(t, lab.Embedded, 3)
	s.do([]int{1}, "SET", "lock:a", "web-3:"+uniqueToken)
	s.do([]int{2}, "SET", "lock:a", "web-3:6"+uniqueToken[1:])
	e := s.run("release", "--owner", "web-3", "--yes")
	wantCode(t, e, exit.OK)
	if want := "lock:a: released. The lock is free.\ntotal: 2 released\non " +
		strings.ReplaceAll(strings.Join(s.urls, ", "), "redis://", "") + ", db 0\n"; e.out != want {
		t.Errorf("got:\n%s", e.out)
	}
}

func TestAnExpiredLockWhoseKeyRemains(t *testing.T) {
	t.Parallel()
	s := newSite(t, lab.Embedded, 1)
	const key, deadline = "RedisMutex:orders", "1700000000.25"
	s.do([]int{1}, "SET", key, deadline)
	for _, args := range [][]string{{"get", key}, {"release", key, "--token", deadline}, {"release", key, "--if-no-expiry"}} {
		e := s.run(args...)
		wantCode(t, e, exit.NotThere)
		wantText(t, e, "the key exists, but its value shows that the lock has expired")
		if strings.Contains(e.out, "no such key") || s.stored(1, key) != deadline {
			t.Errorf("%q: %s", args, e.out)
		}
	}
}
