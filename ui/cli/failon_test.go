package cli

import (
	"strings"
	"testing"

	"dlock/inspect"
	"dlock/ui/cli/internal/clitest/harness"
	"dlock/ui/cli/internal/exit"
)

func TestFailOn(t *testing.T) {
	flagged := func(key string, flags ...inspect.Flag) inspect.Lock {
		l := lockOf(key, never, "t", "t", "t")
		l.Flags = flags
		return l
	}
	locks := []inspect.Lock{
		lockOf("lock:split\n", in(1e9), tokenA, tokenB, ""),
		flagged("lock:a", inspect.NoExpiry, inspect.Stuck), flagged("lock:b", inspect.NoExpiry), flagged("lock:c", inspect.NoExpiry), flagged("lock:d", inspect.NoExpiry),
		lockOf("lock:well", in(1e9), "t", "t", "t"),
	}
	whole, gapped := picture(3, locks), picture(3, locks, 2)
	for _, c := range []struct {
		name  string
		words []string
		snap  inspect.Snapshot
		code  int
		said  []string
	}{
		{"nothing asked", nil, whole, exit.OK, nil},
		{"none of these", []string{"--fail-on", "expiring,partial,unknown,leftover,degraded,expired"}, whole, exit.OK, nil},
		{"a flag", []string{"--fail-on", "stuck"}, whole, exit.Trouble, []string{"found 1 lock stuck (lock:a)"}},
		{"stuck, and nobody waits", []string{"--fail-on", "blocking"}, whole, exit.OK, nil},
		{"a state", []string{"--fail-on", "split"}, whole, exit.Trouble, []string{`1 lock split ("lock:split\n")`}},
		{"several", []string{"--fail-on", "split, stuck", "--fail-on=no-expiry"}, whole, exit.Trouble, []string{"1 lock split", "1 lock stuck", "4 locks no-expiry (lock:a, lock:b, lock:c, and 1 more)"}},
		{"incomplete", []string{"--fail-on", "leftover"}, gapped, exit.Incomplete, []string{"incomplete: n3"}},
		{"incomplete and found", []string{"--fail-on", "stuck"}, gapped, exit.Trouble, []string{"incomplete: n3", "1 lock stuck"}},
	} {
		t.Run(c.name, func(t *testing.T) {
			for _, format := range []string{"table", "wide", "json", "jsonl", "keys"} {
				env := []string{"XDG_STATE_HOME=" + t.TempDir()}
				e := harness.Invocation{Args: append([]string{"ls", "-o", format}, c.words...), Env: env, Fake: &harness.FakeInspector{Snapshot: c.snap}}.Run(t)
				harness.WantCode(t, e, c.code)
				if c.code == exit.OK {
					harness.WantSilentStderr(t, e)
				}
				for _, words := range c.said {
					if !strings.Contains(e.Err, words) {
						t.Errorf("stderr lacks %q: %q", words, e.Err)
					}
				}
				if !strings.Contains(e.Out, "lock:well") {
					t.Errorf("-o %s does not list all locks: %s", format, e.Out)
				}
			}
		})
	}
}

func TestWordsAreCompleted(t *testing.T) {
	for _, c := range []struct {
		args []string
		want string
	}{
		{[]string{"__complete", "ls", "--fail-on", "no"}, "no-expiry"},
		{[]string{"__complete", "ls", "--fail-on", "stuck,sp"}, "stuck,split"},
		{[]string{"__complete", "watch", "--event", "node"}, "node-down"},
		{[]string{"__complete", "doctor", "--acl", ""}, "release"},
	} {
		e := harness.Invocation{Args: c.args}.Run(t)
		if e.Code != exit.OK || !strings.Contains(e.Out, c.want+"\n") {
			t.Errorf("%q: code %d, %q", c.args, e.Code, e.Out)
		}
	}
}
