package cli

import (
	"fmt"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"sync"
	"testing"
	"time"

	"dlock/demo/lab"
	"dlock/demo/lab/labtest"
	"dlock/ui/cli/internal/exit"
)

// backdate makes all remembered holds an hour older, and the last poll by the given time.
func (s *site) backdate(look time.Duration) {
	s.t.Helper()
	files, _ := filepath.Glob(filepath.Join(s.state, "dlock", "seen*"))
	for _, file := range files {
		lines, err := os.ReadFile(file)
		if err != nil {
			s.t.Fatal(err)
		}
		var out []byte
		for line := range strings.Lines(string(lines)) {
			columns := strings.Fields(line)
			for i, by := range []time.Duration{time.Hour, look, 0, time.Hour, time.Hour}[:min(5, len(columns)-1)] {
				if n, _ := strconv.ParseInt(columns[i+1], 10, 64); n != 0 {
					columns[i+1] = fmt.Sprint(n - by.Milliseconds())
				}
			}
			out = fmt.Appendln(out, strings.Join(columns, " "))
		}
		if err := os.WriteFile(file, out, 0o600); err != nil {
			s.t.Fatal(err)
		}
	}
}

// hideUptime keeps dlock from seeing that the server is younger than a backdated hold.
func (s *site) hideUptime() { s.do([]int{1}, "ACL", "SETUSER", "default", "-info") }

// leaveAlone makes a key one that no client has used for five minutes.
func (s *site) leaveAlone(key string) {
	dump := labtest.Client(s.t, s.lab.Nodes()[0]).Dump(s.t.Context(), key).Val()
	s.do([]int{1}, "RESTORE", key, 0, dump, "REPLACE", "IDLETIME", 302) // the server counts whole seconds, so 300 can read as 4m59s
}

func TestCronStaysRed(t *testing.T) {
	for _, value := range []string{"0f8fad5b-d9cb-469f-a165-70867728950e", "locked", "1"} {
		s := newSite(t, lab.Process, 1)
		check := func(when string) {
			if e := s.run("ls", "--fail-on", "stuck"); e.code != exit.Trouble {
				t.Errorf("%s, %s: %s", value, when, e.out)
			}
		}
		s.hideUptime()
		s.do([]int{1}, "SET", "lock:a", value)
		s.run("ls")
		s.backdate(5 * time.Minute)
		s.leaveAlone("lock:a")
		var jobs sync.WaitGroup
		for range 2 {
			jobs.Go(func() { check("two jobs at once") })
		}
		jobs.Wait()
		check("right after a look")
		s.run("release", "lock:a", "--token", value, "--if-held-for", "9h", "--yes")
		check("after a release that was declined")
	}
}

// Each try of a waiter resets the idle time, and so does a new hold with the same token.
func TestCronAndAKeyThatWasUsed(t *testing.T) {
	for value, code := range map[string]int{"0f8fad5b-d9cb-469f-a165-70867728950e": exit.Trouble, "1": exit.Trouble, "locked": exit.OK} {
		s := newSite(t, lab.Process, 1)
		s.hideUptime()
		s.do([]int{1}, "SET", "lock:a", value)
		s.run("ls")
		s.backdate(5 * time.Minute)
		s.do([]int{1}, "SETNX", "lock:a", "next")
		wantCode(t, s.run("ls", "--fail-on", "stuck"), code)
		s.leaveAlone("lock:a")
		wantCode(t, s.run("release", "lock:a", "--token", value, "--if-held-for", "30m", "--yes"), exit.NotThere)
	}
}

// The server has started after the backdated run, and the next holder writes the same value.
func TestCronAfterARestart(t *testing.T) {
	for value, code := range map[string]int{"0f8fad5b-d9cb-469f-a165-70867728950e": exit.Trouble, "1": exit.OK} {
		s := newSite(t, lab.Process, 1)
		s.do([]int{1}, "SET", "lock:a", value)
		s.run("ls")
		s.backdate(5 * time.Minute)
		wantCode(t, s.run("ls", "--fail-on", "stuck"), code)
	}
}

func TestCronWithManyLocksAndTwoDeployments(t *testing.T) {
	t.Parallel()
	many := labtest.Size(3000, 30_000)
	small, large := newSite(t, lab.Process, 1), newSite(t, lab.Process, 1)
	large.state = small.state
	small.do([]int{1}, "SET", "lock:a", "4a4e9cb1ffce11f181680242ac11000c", "EX", 7200) // its time is no age
	large.do([]int{1}, "EVAL", "for i = 1, ARGV[1] do redis.call('SET', 'lock:' .. i, redis.sha1hex(i)) end return 1", 0, many)
	small.run("ls")
	large.run("ls", "-o", "jsonl")
	small.backdate(0)
	if n := strings.Count(large.run("ls", "-o", "jsonl").out, `"id":"stuck"`); n != many {
		t.Errorf("%d of %d are stuck", n, many)
	}
	wantCode(t, small.run("ls", "--fail-on", "stuck"), exit.Trouble)
}

func TestOurOwnLookIsNoUseOfTheKey(t *testing.T) {
	s := newSite(t, lab.Process, 1)
	s.do([]int{1}, "SET", "lock:a", "worker-7")
	s.leaveAlone("lock:a")
	for look := range 3 {
		if e := s.run("get", "lock:a"); !strings.Contains(strings.Join(strings.Fields(e.out), " "), "accessed 5m") {
			t.Errorf("look %d: %s", look, e.out)
		}
	}
}
