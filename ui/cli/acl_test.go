package cli

import (
	"context"
	"errors"
	"net"
	"os"
	"os/exec"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/redis/go-redis/v9"

	"dlock/demo/lab"
	"dlock/demo/lab/labtest"
	"dlock/inspect"
	"dlock/lockcore/node"
	"dlock/ui/cli/internal/clitest/harness"
	"dlock/ui/cli/internal/exit"
)

// --acl prints the lines that package inspect tests on servers: a role's first line, and then only its optional ones.
func TestACLPrintsTheTestedLines(t *testing.T) {
	roles := complete(t, harness.Invocation{Args: []string{"doctor", "--acl", ""}})
	tested, err := os.ReadFile("../../inspect/testdata/acl.txt")
	if err != nil {
		t.Fatal(err)
	}
	written := make(map[string][]string) // by user
	for line := range strings.Lines(string(tested)) {
		line = strings.TrimSpace(line)
		if words := strings.Fields(line); len(words) > 3 && words[0] == "ACL" && words[1] == "SETUSER" {
			written[words[2]] = append(written[words[2]], line)
		}
	}
	if len(written) != len(roles) {
		t.Errorf("acl.txt has %d users, --acl %d", len(written), len(roles))
	}
	for _, role := range roles {
		for _, url := range []string{"redis://127.0.0.1:1", "redis+cluster://127.0.0.1:1"} {
			e := harness.Invocation{Args: []string{"doctor", "--acl", role, "--node", url}}.Run(t)
			harness.WantCode(t, e, exit.OK)
			harness.WantSilentStderr(t, e)
			lines := strings.Split(strings.TrimSuffix(e.Out, "\n"), "\n")
			known := written["dlock-"+role]
			if len(known) == 0 || lines[0] != known[0] {
				t.Errorf("%s: %q is not in acl.txt", role, lines[0])
				continue
			}
			for _, line := range lines[1:] {
				if !slices.Contains(known[1:], line) {
					t.Errorf("%s: %q is not in acl.txt", role, line)
				}
			}
			for _, line := range known {
				optional := strings.Contains(line, "+cluster|") || strings.HasSuffix(line, "+asking") || strings.HasSuffix(line, "+config|get")
				if !optional && !slices.Contains(lines, line) {
					t.Errorf("%s: %q is not printed", role, line)
				}
			}
			if slots := strings.Contains(e.Out, "+cluster|slots"); slots != (strings.Contains(url, "cluster") && role != "sentinel") {
				t.Errorf("%s, %s: cluster|slots is %v", role, url, slots)
			}
			if len(e.ReadOnly) != 0 {
				t.Errorf("%s: it connected", role)
			}
		}
	}
}

func TestLeastUsersThatArePrintedReadIdleTimesAndNotifications(t *testing.T) {
	t.Parallel()
	redisCLI := labtest.Program(t, labtest.RequireRedis, "redis-cli")
	const key = "jobs[1]:lock:a"
	n := labtest.Start(t, lab.Config{Nodes: 1, Kind: lab.Process, Args: []string{"--notify-keyspace-events", "Kgxe"}}).Nodes()[0]
	url, admin := "redis://"+n.Addr()+"/2", redis.NewClient(&redis.Options{Addr: n.Addr(), DB: 2})
	defer admin.Close()
	for _, role := range []string{"look", "who"} {
		host, port, _ := net.SplitHostPort(n.Addr())
		create := exec.CommandContext(t.Context(), redisCLI, "-h", host, "-p", port)
		create.Stdin = strings.NewReader(harness.Invocation{Args: []string{"doctor", "--acl", role, "--node", url, "--prefix", "jobs[1]:lock:"}}.Run(t).Out)
		if out, err := create.CombinedOutput(); err != nil || strings.Trim(string(out), "OK\n") != "" {
			t.Fatalf("%s: %s, %v", role, out, err)
		}
		user, err := node.Open(url, node.Options{
			Username: "dlock-" + role, Password: "PASSWORD",
			Timeout: labtest.Patience, DialTimeout: labtest.Patience,
		})
		if err != nil {
			t.Fatal(err)
		}
		defer user.Close()
		in := inspect.New([]*node.Node{user}, inspect.Config{Match: []string{`jobs\[1\]:lock:*`}, Interval: inspect.MinInterval})
		admin.Set(t.Context(), key, tokenA, time.Hour)
		if s, err := in.Get(t.Context(), key); err != nil || !s.Locks[0].Idle.Known {
			t.Errorf("%s reads no idle time: %v", role, err)
		}
		ctx, cancel := context.WithTimeout(t.Context(), labtest.Patience)
		err = in.Watch(ctx, func(s inspect.Snapshot) {
			admin.Expire(ctx, key, time.Hour)
			if s.Target.Nodes[0].Notices.Value > 0 {
				cancel()
			}
		})
		cancel()
		if !errors.Is(err, context.Canceled) {
			t.Errorf("%s gets no notification: %v", role, err)
		}
	}
}
