package cli

import (
	"encoding/json"
	"fmt"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/charmbracelet/x/exp/golden"

	"dlock/demo/lab"
	"dlock/demo/lab/labtest"
	"dlock/inspect"
	"dlock/ui/cli/internal/clitest/harness"
	"dlock/ui/cli/internal/exit"
)

// ailing is a picture with findings of every kind, some of them alike.
func ailing() inspect.Snapshot {
	s := harness.EveryKind()
	for i := range 7 { // two more than doctor shows of one finding
		l := lockOf(fmt.Sprintf("lock:forever:%d", i), never, "t", "t", "t", "t", "!")
		l.Findings = []inspect.Finding{{ID: "no-expiry", Severity: inspect.High, Text: "It has no TTL.", Advice: "Find its holder."}}
		s.Locks = append(s.Locks, &l)
	}
	return s
}

func TestDoctorScreens(t *testing.T) {
	healthy := picture(3, []inspect.Lock{lockOf("lock:a", in(time.Second), "t", "t", "t")})
	for _, c := range []struct {
		name  string
		width int
		args  []string
		snap  inspect.Snapshot
		code  int
	}{
		{"pipe", 0, nil, ailing(), exit.Trouble},
		{"80", 80, []string{"--color", "never"}, ailing(), exit.Trouble},
		{"colour", 0, []string{"--color", "always"}, ailing(), exit.Trouble},
		{"json", 0, []string{"-o", "json"}, ailing(), exit.Trouble},
		{"healthy", 0, nil, healthy, exit.OK},
		{"healthy-json", 0, []string{"-o", "json"}, healthy, exit.OK},
	} {
		t.Run(c.name, func(t *testing.T) {
			e := harness.Invocation{Args: append([]string{"doctor"}, c.args...), Fake: &harness.FakeInspector{Snapshot: c.snap}, OutTTY: c.width > 0, Width: c.width}.Run(t)
			harness.WantCode(t, e, c.code)
			golden.RequireEqual(t, []byte(e.Out))
			checkPrintable(t, e.Out)
			if len(e.ReadOnly) != 1 || !e.ReadOnly[0] {
				t.Error("doctor did not open its nodes read-only")
			}
			if strings.Contains(c.name, "json") {
				harness.WantJSON(t, "doctor", e.Out)
			}
		})
	}
}

func TestDoctorExitCodes(t *testing.T) {
	with := func(severity inspect.Severity, down ...int) inspect.Snapshot {
		s := picture(3, nil, down...)
		s.Findings = []inspect.NodeFinding{{Finding: inspect.Finding{ID: "x", Severity: severity, Text: "T", Advice: "A"}, Nodes: []string{"n1"}}}
		return s
	}
	of := func(severity inspect.Severity) inspect.Snapshot {
		l := lockOf("lock:a", in(1e9), "t", "t", "t")
		l.Findings = []inspect.Finding{{ID: "x", Severity: severity, Text: "T", Advice: "A"}}
		return picture(3, []inspect.Lock{l})
	}
	for _, c := range []struct {
		name string
		snap inspect.Snapshot
		err  error
		code int
		said string
	}{
		{"nothing", picture(3, nil), nil, exit.OK, ""},
		{"low", with(inspect.Low), nil, exit.OK, ""},
		{"medium", with(inspect.Medium), nil, exit.Trouble, ""},
		{"high", with(inspect.High), nil, exit.Trouble, ""},
		{"a lock, low", of(inspect.Low), nil, exit.OK, ""},
		{"a lock, medium", of(inspect.Medium), nil, exit.Trouble, ""},
		{"a node is silent", picture(3, nil, 1), nil, exit.Incomplete, "incomplete: n2"},
		{"trouble, and a node is silent", with(inspect.High, 1), nil, exit.Trouble, "incomplete: n2"},
		{"no node", picture(3, nil, 0, 1, 2), inspect.ErrNoNode, exit.NoNode, "no node reachable"},
	} {
		t.Run(c.name, func(t *testing.T) {
			e := harness.Invocation{Args: []string{"doctor"}, Fake: &harness.FakeInspector{Snapshot: c.snap, Err: c.err}}.Run(t)
			harness.WantCode(t, e, c.code)
			if c.said == "" {
				harness.WantSilentStderr(t, e)
			} else {
				harness.WantSentence(t, e, c.said)
			}
		})
	}
}

// A server that is there and does not serve is refusing, not out of reach.
func TestServersThatRefuseAreNotUnreachable(t *testing.T) {
	s := picture(2, nil, 0, 1)
	s.Target.Nodes[0].Error = "LOADING Redis is loading the dataset in memory"
	s.Findings = []inspect.NodeFinding{{Finding: inspect.Finding{ID: "not-serving", Severity: inspect.High, Text: "n1 is there"}, Nodes: []string{"n1"}}}
	for _, args := range [][]string{{"ls"}, {"get", "k"}, {"doctor"}, {"release", "k", "--token", "t", "--audit", "none"}} {
		e := harness.Invocation{Args: args, Fake: &harness.FakeInspector{Snapshot: s, Err: inspect.ErrNoNode}}.Run(t)
		harness.WantCode(t, e, exit.Refused)
		harness.WantSentence(t, e, "LOADING")
	}
}

func TestProbeWritesNothingWhenReadOnly(t *testing.T) {
	e := harness.Invocation{Args: []string{"doctor", "--probe", "--read-only"}, Fake: &harness.FakeInspector{}}.Run(t)
	harness.WantCode(t, e, exit.Refused)
	harness.WantSentence(t, e, "--probe acquires a lock", "rejected by --read-only")
	if len(e.ReadOnly) != 0 {
		t.Error("it went to the nodes")
	}
}

func TestProbeOnNodes(t *testing.T) {
	t.Parallel()
	labtest.EachKind(t, testProbeOnNodes)
}

func testProbeOnNodes(t *testing.T, kind lab.Kind) {
	s := harness.NewSite(t, kind, 3)
	var d struct {
		Probe struct {
			OK    bool
			Steps []struct {
				Step  string
				OK    bool
				Error *string
			}
		}
		Findings []struct{ ID, Text, Advice string }
	}
	probe := func() harness.Result {
		t.Helper()
		e := s.Run("doctor", "--probe", "-o", "json")
		harness.WantJSON(t, "doctor", e.Out)
		if err := json.Unmarshal([]byte(e.Out), &d); err != nil {
			t.Fatal(err)
		}
		return e
	}
	probe()
	if !d.Probe.OK || len(d.Probe.Steps) != 3 {
		t.Errorf("%+v", d.Probe)
	}
	if v := s.Stored(1, "lock:dlock-doctor"); v != "" {
		t.Errorf("the probe's lock is still there: %q", v)
	}
	text := s.Run("doctor", "--probe")
	for _, words := range []string{"probe  acquire  done", "probe  renew    done", "probe  release  done"} {
		if !strings.Contains(text.Out, words) {
			t.Errorf("not %q:\n%s", words, text.Out)
		}
	}

	if v := s.Stored(1, "lock:node"); v != "" {
		t.Errorf("the probe has left the marker %q on a node that no client uses", v)
	}
	// The TTL is that of the probe's lock. A shorter one would also shorten the time that the nodes have to reply.
	harness.WantCode(t, s.Run("acquire", "first-use", "--ttl", "10s", "--wait", labtest.Patience.String()), exit.OK)

	// The findings are from after the probe, which ends a quarantine whose time is over.
	s.Do([]int{1}, "SET", "lock:node", "1"+strings.TrimPrefix(s.Stored(1, "lock:node"), "0"))
	harness.WantOnEitherStream(t, s.Run("doctor"), "n1 is quarantined")
	harness.WantOnEitherStream(t, s.Run("doctor", "--probe"), "!is quarantined")

	// Somebody has it: that is said, and is trouble.
	s.Do([]int{1, 2, 3}, "SET", "lock:dlock-doctor", "foreign", "PX", 3_600_000)
	e := probe()
	harness.WantCode(t, e, exit.Trouble)
	if d.Probe.OK || len(d.Probe.Steps) != 1 || d.Probe.Steps[0].Error == nil || d.Findings[0].ID != "probe" || !strings.Contains(d.Findings[0].Text, "is held by") {
		t.Fatalf("%+v", d)
	}
	if advice := d.Findings[0].Advice; advice == "" || strings.Contains(advice, "--acl") {
		t.Errorf("no permission is missing, but the advice is %q", advice)
	}
}

func TestServersThatAreReplicasOfferNoSamples(t *testing.T) {
	t.Parallel()
	s := harness.NewSite(t, lab.Process, 1)
	for _, want := range []string{"available on n1: .*%s", "%s: off on n1"} {
		out := s.Run("doctor").Out
		for _, feature := range []string{"MONITOR", "WAIT", "CLIENT TRACKING"} {
			if line := fmt.Sprintf(want, feature); !regexp.MustCompile(line).MatchString(out) {
				t.Errorf("%q is missing in:\n%s", line, out)
			}
		}
		host, port, _ := strings.Cut(labtest.FreeAddr(t), ":")
		s.Do([]int{1}, "replicaof", host, port)
	}
}
