package cli

import (
	"context"
	"fmt"
	"path/filepath"
	"strings"
	"testing"

	"dlock/demo/lab"
	"dlock/demo/lab/labtest"
	"dlock/ui/cli/internal/clitest/harness"
	"dlock/ui/cli/internal/exit"
)

// watchUntil records a watch until it has printed a phrase, and returns the report of
// the recording. started is called once the first snapshot has been recorded.
func watchUntil(s *harness.Site, phrase string, started func()) (watch, report harness.Result) {
	s.T.Helper()
	file := filepath.Join(s.T.TempDir(), "watch.rec")
	ctx, stop := context.WithCancel(s.T.Context())
	var out harness.Transcript
	done := make(chan struct{})
	defer func() { stop(); <-done }()
	go func() {
		defer close(done)
		env := []string{"DLOCK_NODES=" + strings.Join(s.URLs, " "), "DLOCK_TIMEOUT=10s"}
		Main(ctx, []string{"watch", "--interval", "100ms", "--record", file}, env, strings.NewReader(""), &out, &out)
	}()
	labtest.Eventually(s.T, "the first snapshot", func() bool { return s.Run("ls", "--from", file).Code == exit.OK })
	started()
	labtest.Eventually(s.T, phrase, func() bool { return strings.Contains(out.String(), phrase) })
	stop()
	<-done
	return harness.Result{Out: out.String()}, s.Run("replay", file, "--export", "-")
}

func TestLocksOnABareQuorum(t *testing.T) {
	t.Parallel()
	s := harness.NewSite(t, lab.Process, 5)
	s.Do(harness.AllFive, "EVAL",
		"for i = 1, 26 do redis.call('SET', 'lock:job:'..i, string.format('7f9c24e5-1f1f-4c3a-9f0e-%012d', i), 'EX', 600) end return 1", 0)
	for _, n := range []*lab.Node{s.Lab.Nodes()[1], s.Lab.Nodes()[4]} {
		if err := n.Kill(); err != nil {
			t.Fatal(err)
		}
		if err := n.Restart(t.Context(), true); err != nil {
			t.Fatal(err)
		}
	}
	const margin = "26 locks lose quorum if n1, n3 or n4 fails"
	harness.WantOnEitherStream(t, s.Run("ls"), margin)
	harness.WantOnEitherStream(t, s.Run("doctor"), margin, "!next renewal")
	harness.WantOnEitherStream(t, s.Run("get", "lock:job:7"), "quorum is lost if n1, n3 or n4 fails", "Do not restart", "!a leader")
	_, report := watchUntil(s, margin, func() {})
	harness.WantOnEitherStream(t, report, margin)
	exportNodes(t, s.URLs...).await(`dlock_findings{about="node",id="bare-quorum",severity="medium"} 1`)
}

func TestANodeThatCannotBeReadIsNotDown(t *testing.T) {
	t.Parallel()
	for cause, spoil := range map[string]func(*harness.Site){
		"NOPERM": func(s *harness.Site) { s.Do([]int{1}, "ACL", "SETUSER", "viewer", "-scan") },
		"WRONGPASS": func(s *harness.Site) {
			s.Do([]int{1}, "ACL", "SETUSER", "viewer", "resetpass", ">changed")
			s.Do([]int{1}, "CLIENT", "KILL", "USER", "viewer")
		},
		"BUSY": func(s *harness.Site) {
			s.Do([]int{1}, "CONFIG", "SET", "lua-time-limit", 1)
			go labtest.Client(s.T, s.Lab.Nodes()[0]).Eval(s.T.Context(), "while true do end", nil)
		},
	} {
		t.Run(cause, func(t *testing.T) {
			t.Parallel()
			s := harness.NewSite(t, lab.Process, 1)
			s.Do([]int{1}, "ACL", "SETUSER", "viewer", "on", ">look-only", "~*", "+@all")
			s.Do([]int{1}, "SET", "lock:a", "token-a", "EX", 600)
			s.URLs = []string{strings.Replace(s.URLs[0], "redis://", "redis://viewer:look-only@", 1)}
			watch, report := watchUntil(s, "dlock cannot read this node", func() { spoil(s) })
			harness.WantOnEitherStream(t, watch, cause)
			harness.WantOnEitherStream(t, report, "dlock could not read n1", cause, "!was unreachable", "!could be acquired")
			for _, command := range []string{"ls", "doctor"} {
				e := s.Run(command)
				harness.WantCode(t, e, exit.Refused)
				harness.WantOnEitherStream(t, e, "cannot read this node", cause, "!no node reachable", "!no lock can", "!unable to acquire")
			}
			x := exportNodes(t, s.URLs...)
			x.await("dlock_nodes_unreadable 1")
			x.await("dlock_no_quorum_seconds_total 0")
		})
	}
}

func TestAFullServerGrantsNoLock(t *testing.T) {
	t.Parallel()
	s := harness.NewSite(t, lab.Process, 1)
	for _, key := range []string{"lock:a", "lock:b"} {
		s.Do([]int{1}, "SET", key, "token-a", "EX", 600)
	}
	s.Do([]int{1}, "CONFIG", "SET", "maxmemory-policy", "noeviction")
	s.Do([]int{1}, "CONFIG", "SET", "maxmemory", 1<<30)
	harness.WantOnEitherStream(t, s.Run("ls"), "!no new lock")
	s.Do([]int{1}, "CONFIG", "SET", "maxmemory", 1)
	const banner = "no new lock can be acquired: maxmemory reached on n1"
	harness.WantOnEitherStream(t, s.Run("ls"), banner)
	harness.WantOnEitherStream(t, s.Run("get", "lock:a"), banner)
	_, report := watchUntil(s, banner, func() {})
	harness.WantOnEitherStream(t, report, "no lock can be acquired there")
	e := s.Run("release", "lock:a", "--token", "token-a", "--yes")
	harness.WantCode(t, e, exit.OK)
	harness.WantOnEitherStream(t, e, "The lock is free, but "+banner, "!The lock is free.")
}

func TestDoctorPromisesAQuarantineOnlyAmongSeveralNodes(t *testing.T) {
	t.Parallel()
	s := harness.NewSite(t, lab.Process, 3, "--save", "", "--appendonly", "no")
	harness.WantOnEitherStream(t, s.Run("doctor"), "If all clients use dlock")
	s.URLs = s.URLs[:1]
	harness.WantOnEitherStream(t, s.Run("doctor"), "no-persistence", "grants locks again immediately", "!If all clients use dlock")
}

func TestSuggestedCommandsGoToTheSameNodes(t *testing.T) {
	t.Parallel()
	addr := labtest.FreeAddr(t)
	url := "redis://" + addr
	ls := func(args ...string) harness.Result { // only a terminal gets a suggestion
		fake := &harness.FakeInspector{Snapshot: picture(1, nil)}
		return harness.Invocation{Args: append([]string{"ls"}, args...), Env: []string{"DLOCK_NODES=" + url}, OutTTY: true, Fake: fake}.Run(t)
	}
	harness.WantOnEitherStream(t, ls("--node", url), "dlock ls --node "+url)
	harness.WantOnEitherStream(t, ls("--node", "redis://oncall:s3cr3t-word@"+addr), "--node 'redis://oncall:[hidden]@"+addr+"'", "!s3cr3t")
	harness.WantOnEitherStream(t, ls(), "dlock ls --all", "!--node") // the environment still names them

	for message, reminds := range map[string]bool{
		"n1 is full (see dlock doctor)":         true,
		"try: dlock ls --all --node " + url:     false,
		"dlock doctor --acl lock prints those":  false,
		"no such lock: lock:a, says dlock here": false,
	} {
		var out strings.Builder
		p := newProgram(nil, strings.NewReader(""), &strings.Builder{}, &out)
		if err := p.run(t.Context(), []string{"config", "--node", url}); err != nil {
			t.Fatal(err)
		}
		p.Warnf("%s", message)
		if got := out.String(); strings.HasSuffix(got, fmt.Sprintln("the same --node options)")) != reminds {
			t.Errorf("%q", got)
		}
	}
}
