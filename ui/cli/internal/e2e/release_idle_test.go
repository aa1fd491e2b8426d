package e2e

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"dlock/demo/lab"
	"dlock/demo/lab/labtest"
	"dlock/ui/cli/internal/clitest/harness"
	"dlock/ui/cli/internal/exit"
)

// siteThatKeepsIdleTimes hides the server's uptime, which would refute the saved age of a lock without a TTL.
func siteThatKeepsIdleTimes(t *testing.T, nodes int) *harness.Site {
	t.Helper()
	s := harness.NewSite(t, lab.Process, nodes)
	if !labtest.KeepsIdleTimes(t, s.Database(0)) {
		t.Skip("reads reset idle times on this server")
	}
	for n := range nodes {
		s.Do([]int{n + 1}, "ACL", "SETUSER", "default", "-info")
	}
	return s
}

func releaseByAge(s *harness.Site, key, option string) harness.Result {
	return s.Run("release", key, "--if-held-for", "1h", option)
}

func TestAnotherMachineStillSeesTheAgeAfterAList(t *testing.T) {
	t.Parallel()
	s := siteThatKeepsIdleTimes(t, 1)
	s.SetIdle("lock:a", harness.UniqueToken, time.Hour)
	s.SetIdle("lock:b", "locked", 0)
	s.Do([]int{1}, "HSET", "lock:c", harness.UniqueToken+":1", 1)
	s.LeaveAlone("lock:c")
	for _, command := range []string{"ls", "ls --all -o jsonl", "get lock:a lock:b lock:c", "doctor --watch 0"} {
		s.Run(strings.Fields(command)...)
		s.State = t.TempDir()
	}
	harness.WantCode(t, s.Run("ls", "lock:a", "--fail-on", "stuck"), exit.Trouble)
	s.State = t.TempDir()
	e := s.Run("release", "--match", "lock:*", "--if-held-for", "4m", "--yes")
	harness.WantPrinted(t, e, exit.Incomplete, "kept 3 locks that look old enough")
}

func TestAHolderRightAfterAReadDoesNotInheritTheAge(t *testing.T) {
	t.Parallel()
	s := siteThatKeepsIdleTimes(t, 1)
	s.SetIdle("lock:released", "locked", 0)
	harness.WantCode(t, releaseByAge(s, "lock:released", "--dry-run"), exit.Incomplete)
	s.Do([]int{1}, "SET", "lock:released", "locked")
	harness.WantCode(t, releaseByAge(s, "lock:released", "--yes"), exit.NotThere)

	s.SetIdle("lock:listed", "locked", 0)
	check := []string{"ls", "lock:listed", "--stuck-after", "1h", "--fail-on", "stuck"}
	harness.WantCode(t, s.Run(check...), exit.Trouble)
	s.Do([]int{1}, "SET", "lock:listed", "locked")
	harness.WantCode(t, s.Run(check...), exit.OK)
}

// The reads of a user without the permission reset the idle time.
func TestASavedAgeOutlastsReadsOfBothKinds(t *testing.T) {
	t.Parallel()
	for command, want := range map[string]int{
		"ls --fail-on stuck":                        exit.Trouble,
		"release lock:a --if-held-for 1h --dry-run": exit.Incomplete,
	} {
		s := siteThatKeepsIdleTimes(t, 1)
		s.SetIdle("lock:a", "locked", 0)
		for run, sign := range "+-++-+" {
			s.Do([]int{1}, "ACL", "SETUSER", "default", string(sign)+"client|no-touch")
			var e harness.Result
			stall := harness.LongestStall(t.Context(), s.Database(0), func() { e = s.Run(strings.Fields(command)...) })
			if stall > 100*time.Millisecond {
				break // dlock cannot tell a stalled read from a client's access
			}
			if e.Code != want || strings.Contains(strings.ToLower(e.Err), "touch") {
				t.Fatalf("%s, run %d: %+v", command, run, e)
			}
		}
	}
}

func TestADryRunSavesTheAgeIfOneNodeResetsIt(t *testing.T) {
	t.Parallel()
	s := siteThatKeepsIdleTimes(t, 3)
	s.SetIdle("lock:a", "locked", 0)
	dump := s.Database(0).Dump(t.Context(), "lock:a").Val()
	s.Do([]int{1, 2, 3}, "RESTORE", "lock:a", 0, dump, "REPLACE", "IDLETIME", 7200)
	s.Do([]int{2}, "ACL", "SETUSER", "default", "-client|no-touch")
	harness.WantCode(t, releaseByAge(s, "lock:a", "--dry-run"), exit.Incomplete)
	harness.WantCode(t, releaseByAge(s, "lock:a", "--yes"), exit.Incomplete)
}

func TestAReleaseByAgeSparesARueidisHolderThatRenews(t *testing.T) {
	t.Parallel()
	s := siteThatKeepsIdleTimes(t, 1)
	server := s.Database(0)
	expiry := time.Now().Add(time.Hour).UnixMilli() // the library gives all keys of a lock the same
	keys := make(map[string][]string)
	for _, name := range []string{"dead", "live"} {
		for part := range 3 {
			key := fmt.Sprint("rueidislock:", part, ":", name)
			keys[name] = append(keys[name], key)
			server.Set(t.Context(), key, strings.Repeat("\xff", 20)+name, 0)
			s.Do([]int{1}, "RESTORE", key, expiry, server.Dump(t.Context(), key).Val(), "REPLACE", "ABSTTL", "IDLETIME", 7200)
		}
	}
	s.SaveSightings(s.URLs[0], 2*time.Hour, keys["dead"][0], keys["live"][0])
	args := []string{"release", "--match", "rueidislock:*", "--if-held-for", "1h"}
	harness.WantText(t, s.Run(append(args, "--dry-run")...), "total: 2 would be released")

	for _, key := range keys["live"] {
		s.Do([]int{1}, "PEXPIREAT", key, expiry+2500)
	}
	e := s.Run(append(args, "--yes")...)
	if server.Exists(t.Context(), keys["live"]...).Val() != 3 || server.Exists(t.Context(), keys["dead"]...).Val() != 0 {
		t.Errorf("%q are left:\n%s%s", server.Keys(t.Context(), "*").Val(), e.Err, e.Out)
	}
}
