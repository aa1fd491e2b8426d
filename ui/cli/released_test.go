//go:build unix

package cli

import (
	"bytes"
	"encoding/json"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
	"sync"
	"testing"
	"time"

	"dlock/demo/lab"
	"dlock/demo/lab/labtest"
)

// Programs are upgraded one after the other, so that those of the release before and
// of today contend for the same locks. DLOCK_RELEASED names the binary of that release;
// the gate builds it.
func TestContendsWithTheReleasedBuild(t *testing.T) {
	released := os.Getenv("DLOCK_RELEASED")
	if released == "" {
		t.Skip("DLOCK_RELEASED does not name the binary of the release before")
	}
	for _, nodes := range []int{1, 5} {
		t.Run(fmt.Sprint(nodes, " nodes"), func(t *testing.T) {
			t.Parallel()
			c := newContest(t, nodes, map[string]string{"released": released, "today": "dlock"})
			var workers sync.WaitGroup
			for name := range c.builds {
				for worker := range 3 {
					workers.Go(func() {
						for n := range 24 {
							c.grant(name, (worker+n)%contested, n == 0)
						}
					})
				}
			}
			workers.Wait()
			for n := range contested {
				c.check(n, 2*24)
			}
		})
	}
}

// contested is how many locks the builds contend for.
const contested = 3

// contest is several builds of the program that take the same locks.
type contest struct {
	t      *testing.T
	builds map[string]string // binaries by name
	env    []string
	dir    string
}

func newContest(t *testing.T, nodes int, builds map[string]string) *contest {
	l := labtest.Start(t, lab.Config{Nodes: nodes, Kind: lab.Process})
	c := &contest{t: t, builds: builds, dir: t.TempDir()}
	c.env = append(os.Environ(), "DLOCK_NODES="+strings.Join(l.URLs(), " "), "DLOCK_TIMEOUT=10s",
		"HOME="+c.dir, "XDG_CONFIG_HOME="+c.dir, "XDG_STATE_HOME="+c.dir)
	return c
}

// journal is the file in which those who hold a lock note when they come and go.
func (c *contest) journal(lock int) string { return filepath.Join(c.dir, fmt.Sprint("journal-", lock)) }

// grant has a build wait for a lock, and hold it for longer than it lives without the
// watchdog if that is asked for.
func (c *contest) grant(build string, lock int, long bool) {
	ttl, hold := 30*time.Second, ""
	if long {
		ttl = 2 * time.Second
		hold = "sleep 2.5; "
	}
	script := `echo "in $DLOCK_FENCE $1" >>"$2"; ` + hold + `echo "out $DLOCK_FENCE $1" >>"$2"`
	cmd := exec.Command(c.builds[build], "run", fmt.Sprint("job-", lock), "--wait", labtest.Patience.String(), "--ttl", ttl.String(), "-o", "json",
		"--", "sh", "-c", script, "sh", build, c.journal(lock))
	cmd.Env = c.env
	var stderr bytes.Buffer
	cmd.Stderr = &stderr
	if err := cmd.Run(); err != nil {
		c.t.Errorf("%s: %v: %s", build, err, &stderr)
		return
	}
	var report struct{ Renewals int }
	if err := json.Unmarshal(stderr.Bytes(), &report); err != nil {
		c.t.Errorf("%s: %v: %s", build, err, &stderr)
	}
	if long && report.Renewals == 0 {
		c.t.Errorf("%s held a lock for longer than it lives and did not renew it: %s", build, &stderr)
	}
}

// check reads what those noted who held a lock: no two were there at a time, none had a
// smaller fencing token than one before, and each build got the lock from the other.
func (c *contest) check(lock, grants int) {
	text, err := os.ReadFile(c.journal(lock))
	if err != nil {
		c.t.Error(err)
		return
	}
	notes := strings.Split(strings.TrimSpace(string(text)), "\n")
	if len(notes) != 2*grants {
		c.t.Errorf("job-%d: %d notes of %d grants", lock, len(notes), grants)
	}
	last, holder := int64(0), ""
	after := make(map[string]int) // who came after whom
	for n := 0; n+1 < len(notes); n += 2 {
		in, ok := strings.CutPrefix(notes[n], "in ")
		if !ok || notes[n+1] != "out "+in {
			c.t.Errorf("job-%d: two at a time: %q, then %q", lock, notes[n], notes[n+1])
			return
		}
		number, build, _ := strings.Cut(in, " ")
		fence, err := strconv.ParseInt(number, 10, 64)
		if err != nil || fence <= last {
			c.t.Errorf("job-%d: %s has the fencing token %q after %d of %s", lock, build, number, last, holder)
		}
		after[holder+" "+build]++
		last, holder = fence, build
	}
	for a := range c.builds {
		for b := range c.builds {
			if a != b && after[a+" "+b] == 0 {
				c.t.Errorf("job-%d: %s never got the lock from %s: %v", lock, b, a, after)
			}
		}
	}
}
