package cli

import (
	"os"
	"path/filepath"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"dlock/demo/lab"
	"dlock/demo/lab/labtest"
	"dlock/inspect/agecache"
	"dlock/ui/cli/internal/clitest/harness"
	"dlock/ui/cli/internal/exit"
)

func TestSavedStateDoesNotPassToAnotherServerBehindTheSamePort(t *testing.T) {
	t.Parallel()
	s := harness.NewSite(t, lab.Process, 2)
	servers := s.URLs
	var current atomic.Int32
	addr, _ := harness.ForwardedPort(t, func() string { return strings.TrimPrefix(servers[current.Load()], "redis://") })
	s.Do([]int{1, 2}, "SET", "lock:a", harness.UniqueToken)
	s.URLs = []string{"redis://" + addr}
	stuck := func() bool { return s.Run("ls", "--fail-on", "stuck", "--stuck-after", "2s").Code == exit.Trouble }
	labtest.Eventually(t, "the lock to be stuck", stuck)
	if err := agecache.Open(s.State, []string{addr}, time.Now).SaveMuted([]string{"lock:cron:*"}); err != nil {
		t.Fatal(err)
	}
	harness.WantText(t, s.Run("config"), "lock:cron:*")
	current.Store(1)
	s.Do([]int{2}, "GET", "lock:a") // only the saved age could show that it is old
	if stuck() {
		t.Error("the other server's lock has the first one's age")
	}
	harness.WantUnsaid(t, s.Run("config"), "lock:cron:*")
	current.Store(0)
	if !stuck() {
		t.Error("the first server's lock has lost its age")
	}
	harness.WantText(t, s.Run("config", "-o", "json"), "lock:cron:*")
}

func TestACheckSaysThatAgesCannotBeSaved(t *testing.T) {
	t.Parallel()
	s := harness.NewSite(t, lab.Embedded, 1)
	s.Do([]int{1}, "SET", "lock:a", harness.UniqueToken)
	s.State = filepath.Join(t.TempDir(), "file")
	if err := os.WriteFile(s.State, nil, 0o600); err != nil {
		t.Fatal(err)
	}
	const warning = "ages cannot be saved"
	harness.WantText(t, s.Run("ls", "--fail-on", "stuck"), warning)
	harness.WantText(t, s.Run("release", "lock:a", "--if-held-for", "1h", "--audit", "none"), warning)
	harness.WantUnsaid(t, s.Run("ls", "--fail-on", "no-expiry"), warning)
}
