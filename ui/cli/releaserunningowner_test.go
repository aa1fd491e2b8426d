package cli

import (
	"fmt"
	"strings"
	"sync/atomic"
	"testing"

	"dlock/demo/lab"
	"dlock/ui/cli/internal/exit"
)

func TestAListByOwnerSeesAcquisitions(t *testing.T) {
	t.Parallel()
	var jobs atomic.Int64
	for name, nextKey := range map[string]func() string{
		"of the same key": func() string { return "lock:job" },
		"of other keys":   func() string { return fmt.Sprint("lock:job:", jobs.Add(1)) },
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			s := newSite(t, lab.Process, 1)
			server := s.database(0)
			s.setIdle("lock:dead", "web-3", 0)
			s.send("SET lock:job web-3")
			url := beforeRequests(t, strings.TrimPrefix(s.urls[0], "redis://"), func([]byte) {
				server.Set(t.Context(), nextKey(), "web-3", 0)
			})
			e := s.run("release", "--owner", "web-3", "--yes", "--node", url)
			wantCode(t, e, exit.NotThere)
			wantText(t, e, "lock:dead: released", "lock:job: not released: its holder seems to be running")
		})
	}
}
