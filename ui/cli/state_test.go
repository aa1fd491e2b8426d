package cli

import (
	"context"
	"io"
	"net"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"dlock/demo/lab"
	"dlock/demo/lab/labtest"
	"dlock/ui/cli/internal/agecache"
	"dlock/ui/cli/internal/exit"
)

// forwardedPort is a local address that leads to the server which to names at the time. drop closes the
// connections that it has passed on.
func forwardedPort(t *testing.T, to func() string) (addr string, drop func()) {
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	context.AfterFunc(t.Context(), func() { l.Close() })
	var open sync.Map
	pass := func(dst, src net.Conn) {
		defer dst.Close()
		_, _ = io.Copy(dst, src) // either side may close
	}
	go func() {
		for near, err := l.Accept(); err == nil; near, err = l.Accept() {
			if far, err := net.Dial("tcp", to()); err == nil {
				open.Store(near, nil)
				go pass(far, near)
				go pass(near, far)
			}
		}
	}()
	return l.Addr().String(), func() {
		for conn := range open.Range {
			conn.(net.Conn).Close()
		}
	}
}

func TestSavedStateDoesNotPassToAnotherServerBehindTheSamePort(t *testing.T) {
	t.Parallel()
	s := newSite(t, lab.Process, 2)
	servers := s.urls
	var current atomic.Int32
	addr, _ := forwardedPort(t, func() string { return strings.TrimPrefix(servers[current.Load()], "redis://") })
	s.do([]int{1, 2}, "SET", "lock:a", uniqueToken)
	s.urls = []string{"redis://" + addr}
	stuck := func() bool { return s.run("ls", "--fail-on", "stuck", "--stuck-after", "2s").code == exit.Trouble }
	labtest.Eventually(t, "the lock to be stuck", stuck)
	if err := agecache.Open(s.state, []string{addr}, time.Now).SaveMuted([]string{"lock:cron:*"}); err != nil {
		t.Fatal(err)
	}
	wantText(t, s.run("config"), "lock:cron:*")
	current.Store(1)
	s.do([]int{2}, "GET", "lock:a") // only the saved age could show that it is old
	if stuck() {
		t.Error("the other server's lock has the first one's age")
	}
	wantUnsaid(t, s.run("config"), "lock:cron:*")
	current.Store(0)
	if !stuck() {
		t.Error("the first server's lock has lost its age")
	}
	wantText(t, s.run("config", "-o", "json"), "lock:cron:*")
}

func TestACheckSaysThatAgesCannotBeSaved(t *testing.T) {
	t.Parallel()
	s := newSite(t, lab.Embedded, 1)
	s.do([]int{1}, "SET", "lock:a", uniqueToken)
	s.state = filepath.Join(t.TempDir(), "file")
	if err := os.WriteFile(s.state, nil, 0o600); err != nil {
		t.Fatal(err)
	}
	const warning = "ages cannot be saved"
	wantText(t, s.run("ls", "--fail-on", "stuck"), warning)
	wantText(t, s.run("release", "lock:a", "--if-held-for", "1h", "--audit", "none"), warning)
	wantUnsaid(t, s.run("ls", "--fail-on", "no-expiry"), warning)
}
