package cli

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"dlock/inspect"
	"dlock/inspect/dialect"
	"dlock/ui/cli/internal/clitest/harness"
	"dlock/ui/cli/internal/exit"
)

// worker has locks of its own, without names in them, beside those of others.
func workerPicture(down ...int) inspect.Snapshot {
	const dead = "1@worker-8a"
	shared := lockOf("pulp:shared", never, dead, dead, dead)
	shared.Shared = true
	shared.Owners[0].Holds = true
	shared.Owners = append(shared.Owners, inspect.Owner{Token: "2@worker-9", Holds: true, Votes: []string{"n1", "n2", "n3"}})
	s := picture(3, []inspect.Lock{
		lockOf("task:1", never, dead, dead, dead),
		lockOf("task:2", in(5e9), dead, dead, dead),
		lockOf("task:3", never, "2@worker-9", "2@worker-9", "2@worker-9"),
		lockOf("task:4", in(5e9), tokenA, tokenA, tokenA),
		lockOf("task:5", inspect.Expiry{}, "#", "#", "#"),
		shared,
	}, down...)
	for _, l := range s.Locks {
		l.Confidence = dialect.Certain // a lock by a guess would need a saved copy
	}
	return s
}

func TestReleaseOfAnOwner(t *testing.T) {
	for _, c := range []struct {
		name  string
		args  []string
		snap  inspect.Snapshot
		stdin string
		tty   bool
		sent  []string // key and token
		code  int
		out   string
		said  string
	}{
		{"all it has", []string{"--owner", "1@worker-8a", "--yes"}, workerPicture(), "", false,
			[]string{"pulp:shared 1@worker-8a", "task:1 1@worker-8a", "task:2 1@worker-8a"}, exit.OK, "total: 3 released", ""},
		{"by name", []string{"--owner", "web-3:4711", "--yes"}, workerPicture(), "", false, []string{"task:4 " + tokenA}, exit.OK, "task:4: released", "task:4"},
		{"and a condition", []string{"--owner", "1@worker-8a", "--if-no-expiry", "--yes"}, workerPicture(), "", false,
			[]string{"pulp:shared 1@worker-8a", "task:1 1@worker-8a"}, exit.NotThere, "total: 2 released; 1 not released", "it has a TTL"},
		{"of given keys", []string{"task:1", "task:3", "task:9", "--owner", "1@worker-8a", "--yes"}, workerPicture(), "", false,
			[]string{"task:1 1@worker-8a"}, exit.NotThere, "it has a different holder: another token", "already gone"},
		{"a condition picks none of several holders", []string{"pulp:shared", "--if-no-expiry", "--yes"}, workerPicture(), "", false,
			nil, exit.NotThere, "it has 2 holders; select one with --token", ""},
		{"with a token", []string{"--owner", "1@worker-8a", "--token", "2@worker-9", "--yes"}, workerPicture(), "", false, nil, exit.NotThere, "", "no lock held by 1@worker-8a was found"},
		{"nobody's", []string{"--owner", "3@x", "--yes"}, workerPicture(), "", false, nil, exit.NotThere, "", "no lock held by 3@x was found"},
		{"nobody's, as far as is seen", []string{"--owner", "3@x", "--yes"}, workerPicture(2), "", false, nil, exit.Incomplete, "", "incomplete: n3"},
		{"a node is silent", []string{"--owner", "2@worker-9", "--yes"}, workerPicture(2), "", false,
			[]string{"pulp:shared 2@worker-9", "task:3 2@worker-9"}, exit.Incomplete, "total: 2 released", "incomplete: n3"},
		{"asked", []string{"--owner", "1@worker-8a"}, workerPicture(), "3\n", true,
			[]string{"pulp:shared 1@worker-8a", "task:1 1@worker-8a", "task:2 1@worker-8a"}, exit.OK, "released", "to release these 3 locks"},
		{"declined", []string{"--owner", "1@worker-8a"}, workerPicture(), "y\n", true, nil, exit.NotThere, "", "nothing was released"},
	} {
		t.Run(c.name, func(t *testing.T) {
			fake := &harness.FakeInspector{Snapshot: c.snap}
			e := harness.Invocation{Args: append([]string{"release", "--audit", "none", "--color", "never"}, c.args...), Fake: fake, Stdin: c.stdin, InTTY: c.tty, ErrTTY: c.tty}.Run(t)
			harness.WantCode(t, e, c.code)
			var sent []string
			for _, p := range fake.Executed {
				sent = append(sent, p.ID.Key+" "+p.Token)
			}
			slices.Sort(sent)
			if !slices.Equal(sent, c.sent) {
				t.Errorf("sent %q, want %q", sent, c.sent)
			}
			if !strings.Contains(e.Out, c.out) || !strings.Contains(e.Err, c.said) {
				t.Errorf("stdout: %s\nstderr: %s", e.Out, e.Err)
			}
			for _, one := range c.sent {
				key, _, _ := strings.Cut(one, " ")
				if !strings.Contains(e.Err, key) {
					t.Errorf("%s was not listed first: %s", key, e.Err)
				}
			}
		})
	}
}

// With --dry-run everything is listed and nothing is sent, recorded or asked.
func TestDryRunOfAnOwner(t *testing.T) {
	fake := &harness.FakeInspector{Snapshot: workerPicture()}
	state := t.TempDir()
	e := harness.Invocation{Args: []string{"release", "--owner", "1@worker-8a", "--dry-run"}, Env: []string{"XDG_STATE_HOME=" + state}, Fake: fake}.Run(t)
	harness.WantCode(t, e, exit.OK)
	if !slices.Equal(fake.Dry, []bool{true, true, true}) || !strings.Contains(e.Out, "total: 3 would be released") {
		t.Errorf("%v %s", fake.Dry, e.Out)
	}
}

// One key that fails does not keep the others, and what a node has said that is
// not the sum is shown.
func TestBulkGoesOnAfterAFailure(t *testing.T) {
	var locks []inspect.Lock
	args := []string{"release", "--token", "t", "--yes", "--audit", "none"}
	for i := range 40 {
		locks = append(locks, lockOf(fmt.Sprintf("lock:%02d", i), never, "t", "t", "t"))
		args = append(args, locks[i].ID.Key)
	}
	fake := &harness.FakeInspector{Snapshot: picture(3, locks)}
	fake.OnExecute = func(p inspect.Plan) inspect.Result {
		do := harness.Outcomes(inspect.OutReleased, true, inspect.OutReleased, inspect.OutReleased, inspect.OutReleased)
		switch p.ID.Key {
		case "lock:07":
			do = harness.Outcomes(inspect.OutRefused, false, inspect.OutRefused, inspect.OutRefused, inspect.OutRefused)
		case "lock:08":
			do = harness.Outcomes(inspect.OutReleased, true, inspect.OutReleased, inspect.OutReleased, inspect.OutNotReached)
		}
		return do(p)
	}
	e := harness.Invocation{Args: args, Fake: fake}.Run(t)
	harness.WantCode(t, e, exit.Refused)
	if len(fake.Executed) != 40 || !strings.Contains(e.Out, "total: 39 released; 1 refused\n") {
		t.Errorf("executed %d: %s", len(fake.Executed), e.Out)
	}
	lines := strings.Split(e.Out, "\n")
	at := slices.IndexFunc(lines, func(l string) bool { return strings.HasPrefix(l, "lock:08") })
	if at < 0 || !strings.HasPrefix(lines[at+1], "  n3  not reached") || !strings.HasPrefix(lines[at+2], "lock:09: released") {
		t.Errorf("not in order, or with too much: %s", e.Out)
	}
}

// Who has the lock after a release is said by name.
func TestReleaseNamesWhoHasItNow(t *testing.T) {
	seen := lockOf("lock:a", in(8e9), tokenA, tokenA, tokenA)
	taken := lockOf("lock:a", in(8e9), tokenB, tokenB, tokenB)
	taken.Owners[0].Holds = true
	half := lockOf("lock:a", in(8e9), "", "", tokenB)
	raw := lockOf("lock:a", in(8e9), "\xff\\x", "\xff\\x", "\xff\\x")
	raw.Owners[0].Holds = true
	for _, c := range []struct {
		name string
		do   func(inspect.Plan) inspect.Result
		now  inspect.Lock
		out  string
	}{
		{"taken since", harness.Outcomes(inspect.OutReleased, false, inspect.OutReleased, inspect.OutReleased, inspect.OutReleased), taken, "lock:a: released. api-2:9 is the new holder; do not release it.\n"},
		{"taken by bytes", harness.Outcomes(inspect.OutReleased, false, inspect.OutReleased, inspect.OutReleased, inspect.OutReleased), raw, `lock:a: released. "\xff\\x" is the new holder; do not release it.` + "\n"},
		{"blocked", harness.Outcomes(inspect.OutReleased, false, inspect.OutReleased, inspect.OutReleased, inspect.OutChanged), half, "lock:a: released. It is not free yet: keys from api-2:9 still block it.\n"},
		{"changed meanwhile", harness.Outcomes(inspect.OutChanged, false, inspect.OutChanged, inspect.OutChanged, inspect.OutChanged), taken, "lock:a: different holder, not released. api-2:9 is the new holder; do not release it.\n"},
		{"gone where nodes answer", harness.Outcomes(inspect.OutAlreadyGone, true, inspect.OutAlreadyGone, inspect.OutAlreadyGone, inspect.OutNotReached), half, "lock:a: already gone from the reachable nodes. The lock is free.\n"},
	} {
		t.Run(c.name, func(t *testing.T) {
			later := picture(3, []inspect.Lock{c.now})
			fake := &harness.FakeInspector{Snapshot: picture(3, []inspect.Lock{seen}), Later: &later, OnExecute: c.do}
			e := harness.Invocation{Args: []string{"release", "lock:a", "--token", tokenA, "--audit", "none"}, Fake: fake}.Run(t)
			if !strings.HasPrefix(e.Out, c.out) {
				t.Errorf("%s", e.Out)
			}
			if c.name == "gone where nodes answer" {
				harness.WantCode(t, e, exit.Incomplete)
			}
		})
	}
}

// A lock that is gone where nodes answer may be there on one that does not.
func TestGoneIsNotGoneWhereANodeIsSilent(t *testing.T) {
	gone := lockOf("lock:a", inspect.Expiry{}, "", "", "!")
	fake := &harness.FakeInspector{Snapshot: picture(3, []inspect.Lock{gone}, 2)}
	e := harness.Invocation{Args: []string{"release", "lock:a", "--token", "t", "--audit", "none"}, Fake: fake}.Run(t)
	harness.WantCode(t, e, exit.Incomplete)
	if e.Out != "lock:a: already gone from the readable nodes; the key may remain on n3\non 127.0.0.1:7001, 127.0.0.1:7002, 127.0.0.1:7003, db 0\n" {
		t.Errorf("%q", e.Out)
	}
}
