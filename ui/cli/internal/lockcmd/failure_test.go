package lockcmd

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"syscall"
	"testing"
	"time"

	"dlock/lockcore"
	"dlock/lockcore/node"
	"dlock/lockcore/testdata/ostest"
	"dlock/ui/cli/internal/clitest"
	"dlock/ui/cli/internal/cmdutil"
	"dlock/ui/internal/settings"
)

type serverReply string

func (e serverReply) Error() string { return string(e) }
func (serverReply) RedisError()     {}

func TestWhyALockWasNotToBeHad(t *testing.T) {
	nodes, err := node.OpenAll([]string{"redis://h1:1", "redis://h2:2", "redis://h3:3"}, node.Options{})
	if err != nil {
		t.Fatal(err)
	}
	defer node.CloseAll(nodes)
	l := &Locker{nodes: nodes, prefix: "lock:", secrets: settings.Access{Password: "hunter22"}.Secrets()}
	at := func(errs ...error) []lockcore.NodeError {
		var list []lockcore.NodeError
		for i, err := range errs {
			if err != nil {
				list = append(list, lockcore.NodeError{Node: fmt.Sprint("n", i+1), Err: err})
			}
		}
		return list
	}
	few := func(errs ...error) error {
		return &lockcore.NoQuorumError{Need: 2, Reached: 3 - len(at(errs...)), Of: 3, Nodes: at(errs...)}
	}
	down, slow, noperm := ostest.ConnectionRefused, context.DeadlineExceeded, serverReply("NOPERM no hunter22\x1b[2J")
	shard := &node.ServerError{Addr: "h9:9\a", Err: noperm}
	resting := &lockcore.QuarantineError{Left: time.Second}
	const token = "6f1c1e1e-0d3c-4c1a-9a57-2f6a2f0c9b11/1796118050123456/web-3:4711"
	for name, c := range map[string]struct {
		err     error
		code    int
		outcome string
		words   string
	}{
		"held": {&lockcore.NotAcquiredError{Holder: token, Owner: "web-3:4711", Remaining: 8 * time.Second},
			3, "not-acquired", "held by web-3:4711, expiring within 8.0s unless renewed"},
		"held a little": {&lockcore.NotAcquiredError{Holder: token, Owner: "web-3:4711", Remaining: time.Millisecond},
			3, "not-acquired", "expiring within 0.1s"},
		"held for ever": {&lockcore.NotAcquiredError{Holder: "x", Remaining: -1}, 3, "not-acquired", "held by a client of another library, with no TTL"},
		"a list": {&lockcore.NotAcquiredError{Type: "list", Remaining: -1}, 3, "not-acquired",
			"lock:job is a list, which may be another library's lock or data, with no TTL; check with: dlock get lock:job"},
		"a sorted set":     {&lockcore.NotAcquiredError{Type: "zset", Remaining: time.Second}, 3, "not-acquired", "is a sorted set, which"},
		"a module's type":  {&lockcore.NotAcquiredError{Type: "x\x1b", Remaining: -1}, 3, "not-acquired", `is a value of type x\x1b, which`},
		"split votes":      {&lockcore.NotAcquiredError{Votes: 1}, 3, "not-acquired", "held by several clients at once"},
		"interrupted too":  {errors.Join(&lockcore.NotAcquiredError{Holder: token, Owner: "a:1"}, context.Canceled), 3, "not-acquired", "held by a:1"},
		"two down":         {few(down, slow), 5, "no-quorum", "need 2 of 3 nodes, 1 replied; n1 (h1:1) connection refused; n2 (h2:2) timed out"},
		"all slow":         {few(slow, slow, slow), 6, "no-node", "only slow, raise --timeout"},
		"slow release":     {&lockcore.NotReleasedError{Nodes: at(slow, slow)}, 5, "not-released", "raise --timeout"},
		"all down":         {few(down, down, slow), 6, "no-node", "no node reachable: n1 (h1:1)"},
		"all forbid":       {few(noperm, noperm, noperm), 7, "refused", `n1 (h1:1), n2 (h2:2), n3 (h3:3) NOPERM no [hidden]\x1b[2J`},
		"a shard forbids":  {few(shard, shard, shard), 7, "refused", `n3 (h9:9\x07) NOPERM no [hidden]`},
		"down or forbid":   {few(down, noperm, noperm), 7, "refused", "no node accepts the lock"},
		"quarantine":       {few(resting, resting, resting), 5, "no-quorum", "in quarantine for up to 1s"},
		"down and resting": {few(down, down, resting), 5, "no-quorum", "n3 (h3:3) in quarantine"},
		"two resting":      {few(resting, resting), 5, "no-quorum", "no quorum for job: n1 and n2 restarted"},
		"too late":         {lockcore.ErrExpiredDuringAcquire, 5, "no-quorum", "longer --ttl"},
		"alone and resting": {&lockcore.NoQuorumError{Need: 1, Of: 1, Nodes: at(resting)},
			5, "no-quorum", "cannot acquire job: n1 restarted or failed over, may have lost locks, and is in quarantine"},
		"taken":               {&lockcore.LostError{Reason: lockcore.LossTaken, Holder: token}, 4, "lost", "web-3:4711 holds it"},
		"taken by a stranger": {&lockcore.LostError{Reason: lockcore.LossTaken, Holder: "x\x1b"}, 4, "lost", "another client holds it"},
		"expired": {&lockcore.LostError{Reason: lockcore.LossExpired, Nodes: at(down)},
			4, "lost", "could be renewed: n1 (h1:1) connection refused"},
		"kept":            {&lockcore.NotReleasedError{Nodes: at(down, slow)}, 5, "not-released", "could not be released: n1"},
		"kept by all":     {&lockcore.NotReleasedError{Nodes: at(down, slow, down)}, 6, "no-node", "could not be released: n1"},
		"release forbid":  {&lockcore.NotReleasedError{Nodes: at(noperm, noperm)}, 5, "not-released", "prints the required permissions"},
		"wrong parameter": {errors.New("lockcore: the owner label is empty"), 2, "", "the owner label is empty"},
		"anything":        {errors.New("hunter22 is out"), 1, "failed", "[hidden] is out"},
	} {
		t.Run(name, func(t *testing.T) {
			f := l.why("job", c.err)
			if f.code != c.code || f.outcome != c.outcome || !strings.Contains(f.sentence, c.words) {
				t.Errorf("got %d %q: %s", f.code, f.outcome, f.sentence)
			}
			if got := FailedWith(c.err, node.Forbidden); got != strings.Contains(name, "forbid") {
				t.Errorf("Forbidden is %v", got)
			}
			clitest.CheckPrintable(t, f.sentence)
			if strings.Contains(f.sentence, "hunter22") || strings.HasPrefix(f.sentence, "lockcore") {
				t.Errorf("got %s", f.sentence)
			}
		})
	}
}

func TestLacksWitnesses(t *testing.T) {
	down, timed, unmarked := ostest.ConnectionRefused, &lockcore.QuarantineError{Left: time.Second}, &lockcore.QuarantineError{}
	for name, c := range map[string]struct {
		of   int
		errs []error
		want bool
	}{
		"one down, one restarted":   {3, []error{down, timed}, true},
		"two down, one restarted":   {5, []error{down, down, timed}, true},
		"all reply":                 {3, []error{timed, timed}, false},
		"a full node is a witness":  {3, []error{serverReply("OOM"), timed}, false},
		"no quarantine":             {3, []error{down, down}, false},
		"the first new node":        {3, []error{down, down, unmarked}, false},
		"two of four are witnesses": {4, []error{down, timed}, false},
	} {
		few := &lockcore.NoQuorumError{Need: lockcore.Quorum(c.of), Reached: c.of - len(c.errs), Of: c.of}
		for _, err := range c.errs {
			few.Nodes = append(few.Nodes, lockcore.NodeError{Err: err})
		}
		if got := strings.Contains(new(Locker).why("job", few).sentence, "no quarantine ends"); got != c.want {
			t.Errorf("%s: got %v, want %v", name, got, c.want)
		}
	}
}

func TestAWaitForAQuarantineIsReportedOnce(t *testing.T) {
	var out strings.Builder
	f, now := cmdutil.NewFactory(nil, nil, nil, &out), clitest.Now
	f.Now = func() time.Time { return now }
	refused := new(Locker).quarantineNotice(f).Refused
	few := func(err error) error {
		return &lockcore.NoQuorumError{Need: 2, Reached: 1, Of: 3, Nodes: []lockcore.NodeError{{Err: err}, {Err: err}}}
	}
	quarantine := few(&lockcore.QuarantineError{Left: time.Second})
	for i, step := range []struct {
		reason error
		lines  int
	}{{quarantine, 0}, {&lockcore.NotAcquiredError{}, 0}, {few(syscall.ECONNREFUSED), 0}, {quarantine, 1}, {quarantine, 1}} {
		refused("job", step.reason)
		if got := strings.Count(out.String(), "waiting for a quorum"); got != step.lines {
			t.Errorf("step %d: %q", i, out.String())
		}
		now = now.Add(quietWait)
	}
}
