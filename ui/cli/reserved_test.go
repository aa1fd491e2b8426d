package cli

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"dlock/demo/lab"
	"dlock/demo/lab/labtest"
	"dlock/ui/cli/internal/exit"
)

const waitingClient = "7c9e6679-7425-40de-944b-e07fc1f90ae7:"

func TestGetSaysWhoseTurnItIs(t *testing.T) {
	t.Parallel()
	labtest.EachKind(t, func(t *testing.T, kind lab.Kind) {
		s, most := newSite(t, kind, 3), []int{1, 2}
		past, soon := time.Now().Add(-time.Hour), time.Now().Add(time.Hour)
		wait := func(nodes []int, tag string, thread int, until time.Time) {
			s.do(nodes, "rpush", "redisson_lock_queue:"+tag, fmt.Sprint(waitingClient, thread))
			s.do(nodes, "zadd", "redisson_lock_timeout:"+tag, until.UnixMilli(), fmt.Sprint(waitingClient, thread))
		}
		for thread := range 20 {
			wait(most, "{pay}", thread, past)
		}
		wait(most, "{pay}", 77, soon)
		wait(most, "{pay}", 78, soon.Add(time.Hour))
		wait(most, "a{tag}", 5, soon)
		wait(most, "{over}", 1, past)
		wait([]int{1}, "{minority}", 1, soon)
		s.do(most, "rpush", "redisson_lock_queue:{odd}", "\x1b[2J\n"+strings.Repeat("x", 9000))
		s.do(most, "set", "redisson_lock_queue:{string}", "1")
		for key, says := range map[string][]string{
			"pay": {"free, but reserved: pay", "Only " + waitingClient + "77,",
				soon.UTC().Format(time.DateTime), "1 more is queued", "new client must wait"},
			"a{tag}":   {"Only " + waitingClient + "5,"},
			"odd":      {"an unknown time"},
			"over":     {"no such lock"},
			"minority": {"no such lock"},
			"string":   {"no such lock"},
		} {
			e := s.run("get", "--read-only", key)
			wantCode(t, e, exit.NotThere)
			wantSentence(t, e, says...)
			if e.out != "" || strings.Contains(e.err, "\x1b") {
				t.Errorf("%s: %q, %q", key, e.out, e.err)
			}
		}
		if e := s.run("get", "redisson_lock_queue:{pay}"); !strings.Contains(e.out, "dlock why on") {
			t.Errorf("the queue does not lead to its lock: %s", e.out)
		}
		if kind != lab.Embedded {
			s.do(most, "acl", "setuser", "default", "resetkeys", "~pay")
			e := s.run("get", "pay")
			wantCode(t, e, exit.NotThere)
			wantSentence(t, e, "no such lock")
		}
	})
}
