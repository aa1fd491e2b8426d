package e2e

import (
	"strings"
	"testing"

	"dlock/demo/lab"
	"dlock/ui/cli/internal/clitest/harness"
	"dlock/ui/cli/internal/exit"
	"dlock/ui/internal/text"
)

func TestNameWithoutItsPrefix(t *testing.T) {
	t.Parallel()
	s := harness.NewSite(t, lab.Embedded, 1)
	for _, name := range []string{"stuck", "lock:repo:1", "what?", "a*b"} {
		key := "lock:" + name
		s.Do([]int{1}, "SET", key, harness.UniqueToken)
		for _, args := range [][]string{
			{"release", name, "--token", "another"}, {"release", name, "--if-no-expiry"},
			{"release", name, "--dry-run"}, {"release", name, "--owner", "w", "--yes"}, {"release", name, "other", "--if-held-for", "1s", "--yes"},
		} {
			e := s.Run(args...)
			harness.WantCode(t, e, exit.NotThere)
			harness.WantText(t, e, string(text.Argument(key))+" exists; use the full key")
			if strings.Contains(e.Out, name+": already gone") || s.Stored(1, key) == "" {
				t.Errorf("%q: %s", args, e.Out)
			}
		}
	}
	harness.WantCode(t, s.Run("get", "stuck", "-o", "json"), exit.OK)
	harness.WantText(t, s.Run("get", "lock:repo:1"), "lock:lock:repo:1 exists; use the full key")
	harness.WantText(t, s.Run("release", "lock:absent", "--token", harness.UniqueToken), "lock:absent: no such key: it is already gone")
	harness.WantText(t, s.Run("release", "lock:s*", "--token", harness.UniqueToken), "to release by pattern")
}

func TestDataUnderAPrefixWithoutALockWord(t *testing.T) {
	t.Parallel()
	s := harness.NewSite(t, lab.Embedded, 1)
	one := []int{1}
	s.Do(one, "SET", "orders:1001", `{"id":1001,"user":"jane"}`)
	s.Do(one, "SET", "orders:1003:assignee", "w1", "EX", 3600)
	s.Do(one, "SET", "orders:42", harness.UniqueToken, "EX", 3600)
	if e := s.Run("ls", "--prefix", "orders:"); strings.Count(e.Out, "PERHAPS") != 2 || strings.Count(e.Out, "HELD ") != 1 {
		t.Errorf("only orders:42 is a certain lock:\n%s", e.Out)
	}
	harness.WantCode(t, s.Run("ls", "--prefix", "orders:", "--fail-on", "no-expiry"), exit.OK)
	harness.WantCode(t, s.Run("ls", "--prefix", "orders:", "orders:10*", "--fail-on", "no-expiry"), exit.Trouble)
	for _, args := range []string{
		"orders:1001 --if-no-expiry", "orders:1001 --if-no-expiry --yes", "orders:1001 --if-no-expiry --dry-run",
		"--owner w1 --yes", "orders:1003:assignee --owner w1 --yes",
	} {
		e := s.Run(strings.Fields("release --prefix orders: " + args)...)
		harness.WantCode(t, e, exit.Refused)
		harness.WantText(t, e, "refused: it may be data", "with --token or at the prompt")
	}
	if s.Stored(1, "orders:1001") == "" || s.Stored(1, "orders:1003:assignee") == "" {
		t.Fatal("data was deleted")
	}
	harness.WantCode(t, s.Run("release", "--prefix", "orders:", "orders:1003:assignee", "--token", "w1", "--yes"), exit.OK)
}

func TestAGlobCountsEvenIfItRepeatsThePrefix(t *testing.T) {
	t.Parallel()
	s := harness.NewSite(t, lab.Embedded, 1)
	s.Do([]int{1}, "SET", "job:1", "1")
	s.Do([]int{1}, "SET", "job:2", "1", "EX", 200_000)
	s.Do([]int{1}, "SET", "job:3", "w1", "EX", 600)
	saved := harness.WriteFile(t, s.Run("ls", "job:*", "--prefix", "job:", "-o", "json").Out)
	for _, args := range []string{"job:*", "job:* --prefix job:", "--match job:* --prefix job:", "job:* --from " + saved} {
		e := s.Run(strings.Fields("ls --fail-on held,no-expiry " + args)...)
		harness.WantCode(t, e, exit.Trouble)
		harness.WantSentence(t, e, "3 locks held", "1 lock no-expiry (job:1)")
	}
	harness.WantCode(t, s.Run("ls", "--prefix", "job:", "--fail-on", "held,no-expiry"), exit.OK)
	harness.WantCode(t, s.Run("release", "--match", "job:*", "--prefix", "job:", "--owner", "w1", "--yes"), exit.Refused)
	if s.Stored(1, "job:3") == "" {
		t.Error("a key that is a lock only by the glob was released in bulk")
	}
}

func TestPossibleLockIsReleasedAtThePrompt(t *testing.T) {
	t.Parallel()
	s := harness.NewSite(t, lab.Process, 1)
	for answer, isReleased := range map[string]bool{"7": false, "orders:7": true} {
		s.Send("SET orders:7 " + harness.UniqueToken)
		var said strings.Builder
		p := harness.NewProgram(s.Env(), strings.NewReader(answer+"\n"), &said, &said)
		p.Terminal = func(any) (int, bool) { return 80, true }
		p.Main(t.Context(), []string{"release", "orders:7", "--if-no-expiry"})
		if (s.Stored(1, "orders:7") == "") != isReleased {
			t.Errorf("%q:\n%s", answer, &said)
		}
	}
}

func TestReleaseOfAnOwnerListsWhatStillNamesIt(t *testing.T) {
	t.Parallel()
	const dead, alive = "1@worker-6d5f7b9c8-k4m2x", "1@worker-7f8c6d4b5-r9t1z"
	s := harness.NewSite(t, lab.Embedded, 1)
	one := []int{1}
	s.Do(one, "SET", "app:resource_lock:repo", dead)
	s.Do(one, "SET", "task:17", dead)
	s.Do(one, "SADD", "app:resource_lock:domain", dead, alive)
	s.Do(one, "SET", "task:18", alive)
	e := s.Run("release", "--owner", dead, "--all", "--yes")
	harness.WantCode(t, e, exit.Refused)
	harness.WantText(t, e, "app:resource_lock:repo: released", "task:17: refused: it may be data",
		"app:resource_lock:domain: refused", "total: 2 refused; 1 released")
	if strings.Contains(e.Out+e.Err, "task:18") || s.Stored(1, "task:17") != dead {
		t.Errorf("%s%s", e.Out, e.Err)
	}
}

func TestTokensOfOneSplitGetOneVerdict(t *testing.T) {
	t.Parallel()
	s := harness.NewSite(t, lab.Embedded, 3)
	s.Do([]int{1}, "SET", "lock:a", "web-3:"+harness.UniqueToken)
	s.Do([]int{2}, "SET", "lock:a", "web-3:6"+harness.UniqueToken[1:])
	e := s.Run("release", "--owner", "web-3", "--yes")
	harness.WantCode(t, e, exit.OK)
	if want := "lock:a: released. The lock is free.\ntotal: 2 released\non " +
		strings.ReplaceAll(strings.Join(s.URLs, ", "), "redis://", "") + ", db 0\n"; e.Out != want {
		t.Errorf("got:\n%s", e.Out)
	}
}

func TestAnExpiredLockWhoseKeyRemains(t *testing.T) {
	t.Parallel()
	s := harness.NewSite(t, lab.Embedded, 1)
	const key, deadline = "RedisMutex:orders", "1700000000.25"
	s.Do([]int{1}, "SET", key, deadline)
	for _, args := range [][]string{{"get", key}, {"release", key, "--token", deadline}, {"release", key, "--if-no-expiry"}} {
		e := s.Run(args...)
		harness.WantCode(t, e, exit.NotThere)
		harness.WantText(t, e, "the key exists, but its value shows that the lock has expired")
		if strings.Contains(e.Out, "no such key") || s.Stored(1, key) != deadline {
			t.Errorf("%q: %s", args, e.Out)
		}
	}
}
