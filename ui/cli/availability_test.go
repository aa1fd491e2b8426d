package cli

import (
	"context"
	"fmt"
	"path/filepath"
	"strings"
	"sync"
	"testing"

	"dlock/demo/lab"
	"dlock/demo/lab/labtest"
	"dlock/ui/cli/internal/exit"
)

// wantOnEitherStream checks both streams for phrases, whatever their line breaks. A phrase that
// begins with ! must not be there.
func wantOnEitherStream(t *testing.T, e ending, phrases ...string) {
	t.Helper()
	message := strings.Join(strings.Fields(e.out+" "+e.err), " ")
	for _, phrase := range phrases {
		if phrase, not := strings.CutPrefix(phrase, "!"); strings.Contains(message, phrase) == not {
			t.Errorf("%q is said: %v\n%s%s", phrase, not, e.out, e.err)
		}
	}
}

// transcript is output that a test reads while the program writes it.
type transcript struct {
	mu   sync.Mutex
	text strings.Builder
}

func (b *transcript) Write(p []byte) (int, error) {
	b.mu.Lock()
	defer b.mu.Unlock()
	return b.text.Write(p)
}

func (b *transcript) String() string {
	b.mu.Lock()
	defer b.mu.Unlock()
	return b.text.String()
}

// watchUntil records a watch until it has printed a phrase, and returns the report of
// the recording. started is called once the first snapshot has been recorded.
func (s *site) watchUntil(phrase string, started func()) (watch, report ending) {
	s.t.Helper()
	file := filepath.Join(s.t.TempDir(), "watch.rec")
	ctx, stop := context.WithCancel(s.t.Context())
	var out transcript
	done := make(chan struct{})
	defer func() { stop(); <-done }()
	go func() {
		defer close(done)
		env := []string{"DLOCK_NODES=" + strings.Join(s.urls, " "), "DLOCK_TIMEOUT=10s"}
		Main(ctx, []string{"watch", "--interval", "100ms", "--record", file}, env, strings.NewReader(""), &out, &out)
	}()
	labtest.Eventually(s.t, "the first snapshot", func() bool { return s.run("ls", "--from", file).code == exit.OK })
	started()
	labtest.Eventually(s.t, phrase, func() bool { return strings.Contains(out.String(), phrase) })
	stop()
	<-done
	return ending{out: out.String()}, s.run("replay", file, "--export", "-")
}

func TestLocksOnABareQuorum(t *testing.T) {
	t.Parallel()
	s := newSite(t, lab.Process, 5)
	s.do(all, "EVAL", "for i = 1, 26 do redis.call('SET', 'lock:job:'..i, string.format('7f9c24e5-1f1f-4c3a-9f0e-%012d', i), 'EX', 600) end return 1", 0)
	for _, n := range []*lab.Node{s.lab.Nodes()[1], s.lab.Nodes()[4]} {
		if err := n.Kill(); err != nil {
			t.Fatal(err)
		}
		if err := n.Restart(t.Context(), true); err != nil {
			t.Fatal(err)
		}
	}
	const margin = "26 locks lose quorum if n1, n3 or n4 fails"
	wantOnEitherStream(t, s.run("ls"), margin)
	wantOnEitherStream(t, s.run("doctor"), margin, "!next renewal")
	wantOnEitherStream(t, s.run("get", "lock:job:7"), "quorum is lost if n1, n3 or n4 fails", "might not recreate lost keys")
	_, report := s.watchUntil(margin, func() {})
	wantOnEitherStream(t, report, margin)
	exportNodes(t, s.urls...).await(`dlock_findings{about="node",id="bare-quorum",severity="medium"} 1`)
}

func TestANodeThatCannotBeReadIsNotDown(t *testing.T) {
	t.Parallel()
	for cause, spoil := range map[string]func(*site){
		"NOPERM": func(s *site) { s.do([]int{1}, "ACL", "SETUSER", "viewer", "-scan") },
		"WRONGPASS": func(s *site) {
			s.do([]int{1}, "ACL", "SETUSER", "viewer", "resetpass", ">changed")
			s.do([]int{1}, "CLIENT", "KILL", "USER", "viewer")
		},
		"BUSY": func(s *site) {
			s.do([]int{1}, "CONFIG", "SET", "lua-time-limit", 1)
			go labtest.Client(s.t, s.lab.Nodes()[0]).Eval(s.t.Context(), "while true do end", nil)
		},
	} {
		t.Run(cause, func(t *testing.T) {
			t.Parallel()
			s := newSite(t, lab.Process, 1)
			s.do([]int{1}, "ACL", "SETUSER", "viewer", "on", ">look-only", "~*", "+@all")
			s.do([]int{1}, "SET", "lock:a", "token-a", "EX", 600)
			s.urls = []string{strings.Replace(s.urls[0], "redis://", "redis://viewer:look-only@", 1)}
			watch, report := s.watchUntil("dlock cannot read this node", func() { spoil(s) })
			wantOnEitherStream(t, watch, cause)
			wantOnEitherStream(t, report, "dlock could not read n1", cause, "!was unreachable", "!could be acquired")
			for _, command := range []string{"ls", "doctor"} {
				e := s.run(command)
				wantCode(t, e, exit.Refused)
				wantOnEitherStream(t, e, "cannot read this node", cause, "!no node reachable", "!no lock can", "!unable to acquire")
			}
			x := exportNodes(t, s.urls...)
			x.await("dlock_nodes_unreadable 1")
			x.await("dlock_no_quorum_seconds_total 0")
		})
	}
}

func TestAFullServerGrantsNoLock(t *testing.T) {
	t.Parallel()
	s := newSite(t, lab.Process, 1)
	for _, key := range []string{"lock:a", "lock:b"} {
		s.do([]int{1}, "SET", key, "token-a", "EX", 600)
	}
	s.do([]int{1}, "CONFIG", "SET", "maxmemory-policy", "noeviction")
	s.do([]int{1}, "CONFIG", "SET", "maxmemory", 1<<30)
	wantOnEitherStream(t, s.run("ls"), "!no new lock")
	s.do([]int{1}, "CONFIG", "SET", "maxmemory", 1)
	const banner = "no new lock can be acquired: maxmemory reached on n1"
	wantOnEitherStream(t, s.run("ls"), banner)
	wantOnEitherStream(t, s.run("get", "lock:a"), banner)
	_, report := s.watchUntil(banner, func() {})
	wantOnEitherStream(t, report, "no lock can be acquired there")
	e := s.run("release", "lock:a", "--token", "token-a")
	wantCode(t, e, exit.OK)
	wantOnEitherStream(t, e, "The lock is free, but "+banner, "!The lock is free.")
}

func TestDoctorPromisesAQuarantineOnlyAmongSeveralNodes(t *testing.T) {
	t.Parallel()
	s := newSite(t, lab.Process, 3, "--save", "", "--appendonly", "no")
	wantOnEitherStream(t, s.run("doctor"), "If all clients use dlock")
	s.urls = s.urls[:1]
	wantOnEitherStream(t, s.run("doctor"), "no-persistence", "grants locks again immediately", "!If all clients use dlock")
}

func TestSuggestedCommandsGoToTheSameNodes(t *testing.T) {
	t.Parallel()
	addr := labtest.FreeAddr(t)
	url := "redis://" + addr
	ls := func(args ...string) ending { // only a terminal gets a suggestion
		fake := &fakeInspector{snapshot: picture(1, nil)}
		return invocation{args: append([]string{"ls"}, args...), env: []string{"DLOCK_NODES=" + url}, outTTY: true, fake: fake}.run(t)
	}
	wantOnEitherStream(t, ls("--node", url), "dlock ls --node "+url)
	wantOnEitherStream(t, ls("--node", "redis://oncall:s3cr3t-word@"+addr), "--node 'redis://oncall:[hidden]@"+addr+"'", "!s3cr3t")
	wantOnEitherStream(t, ls(), "dlock ls --all", "!--node") // the environment still names them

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
