//go:build unix

package reach

import (
	"io"
	"testing"
	"time"

	"dlock/ui/internal/shell"
)

func TestAConnectionThatIsClosedWithoutAReplyStartsAPause(t *testing.T) {
	for line, wantPause := range map[string]bool{"exit 0": true, "echo +PONG": false} {
		tunnel, err := NewTunnel(line, shell.Runner{Limit: time.Minute})
		if err != nil {
			t.Fatal(err)
		}
		startsCommand := func(addr string) bool {
			conn, err := tunnel.DialRedis(t.Context(), "tcp", addr)
			if err != nil {
				t.Fatal(err)
			}
			defer func() { _ = conn.Close() }()
			if _, err := io.ReadAll(conn); err != nil {
				t.Fatal(err)
			}
			_, started := conn.(*hangUpConn)
			return started
		}
		startsCommand("one:1")
		if startsCommand("one:1") == wantPause {
			t.Errorf("%s: want pause %t", line, wantPause)
		}
		if !startsCommand("another:2") {
			t.Errorf("%s: the pause applies to another server", line)
		}
	}
}
