//go:build unix

package e2e

import (
	"context"
	"encoding/json"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"dlock/inspect"
	"dlock/ui/cli/internal/clitest"
	"dlock/ui/cli/internal/clitest/harness"
	"dlock/ui/cli/internal/exit"
	"dlock/ui/internal/holder"
	"dlock/ui/tui"
)

func twoHolders() *harness.FakeInspector {
	return &harness.FakeInspector{Snapshot: clitest.Snapshot(1,
		[]inspect.Lock{clitest.Lock("lock:orders:42", clitest.Never, clitest.TokenA), clitest.Lock("lock:b", clitest.Never, "mailer")})}
}

func TestReleaseAsksAboutTheHolder(t *testing.T) {
	t.Parallel()
	const one, gone = "lock:orders:42 ", "--if-holder-gone "
	for _, c := range []struct {
		command, args  string
		code, sent     int
		message, audit string
	}{
		{": %o", one + gone, exit.OK, 1, "the holder is GONE", `"state":"gone"`},
		{": %o", one + gone + "--if-held-for 100h", exit.NotThere, 0, "its age is not proven", ""},
		{"echo pod/%o", one + gone, exit.NotThere, 0, "ALIVE: pod/web-3", `"state":"alive"`},
		{"echo pod/%o", "lock:b " + gone, exit.NotThere, 0, "pod/mailer", "pod/(the token)"},
		{"echo %o $DLOCK_PASSWORD >&2; exit 3", one + gone, exit.NotThere, 0, "code 3", `"state":"unknown"`},
		{"echo %o", one + "--if-no-expiry", exit.OK, 1, "the holder is ALIVE", `"state":"alive"`},
		{"echo %o", one + "lock:b --if-no-expiry --yes", exit.OK, 2, "were not checked", ""},
		{"[ %o = mailer ] || echo runs", one + gone + "lock:b --yes", exit.NotThere, 1, "ALIVE: runs", `"holder"`},
		{"none", one + gone, exit.Usage, 0, "needs --holder-command", ""},
		{"true", one + gone, exit.Usage, 0, "the same result for every holder", ""},
		{"echo %x", one + gone, exit.Usage, 0, "other than %o, %h, %p", ""},
	} {
		t.Run(c.command+" "+c.args, func(t *testing.T) {
			fake, file := twoHolders(), filepath.Join(t.TempDir(), "audit")
			e := harness.Invocation{
				Args: strings.Fields("release -o json " + c.args), Fake: fake,
				Env: []string{"DLOCK_HOLDER_COMMAND=" + c.command, "DLOCK_AUDIT=" + file, "DLOCK_PASSWORD=hunter2hunter2"},
			}.Run(t)
			harness.WantCode(t, e, c.code)
			audit, _ := os.ReadFile(file)
			if all := e.Out + e.Err; len(fake.Executed) != c.sent || !strings.Contains(all, c.message) || strings.Contains(all+string(audit), "hunter2") {
				t.Errorf("%d sent:\n%s", len(fake.Executed), all)
			}
			if c.code == exit.Usage {
				return
			}
			fits := func(name, doc string) {
				var v any
				s, err := harness.NamedSchema(t, name), json.Unmarshal([]byte(doc), &v)
				if faults := s.Check(s, name, v); err != nil || len(faults) > 0 {
					t.Error(err, faults)
				}
			}
			fits("release", e.Out)
			for line := range strings.SplitSeq(strings.TrimSpace(string(audit)), "\n") {
				fits("audit", line)
				line = strings.Replace(line, `"owner":"mailer"`, "", 1)
				if !strings.Contains(line, c.audit) || c.audit == "" && strings.Contains(line, `"holder"`) || strings.Contains(line, "mailer") {
					t.Errorf("the audit line is %s", line)
				}
			}
		})
	}
}

func TestALivingHolderBringsTheQuestion(t *testing.T) {
	for answer, sent := range map[string]int{"": 0, "lock:orders": 0, "42": 1, "lock:orders:42": 1} {
		fake := twoHolders()
		e := harness.Invocation{
			Args:  []string{"release", "lock:orders:42", "--token", clitest.TokenA, "--audit", "none", "--holder-command", "echo %o"},
			Stdin: answer + "\n", Fake: fake, InTTY: true, ErrTTY: true, Width: 100,
		}.Run(t)
		if len(fake.Executed) != sent || !strings.Contains(e.Err, "the holder is ALIVE") {
			t.Errorf("%q: %d sent\n%s", answer, len(fake.Executed), e.Err)
		}
	}
}

func TestAHolderWhoIsBackAfterTheQuestionKeepsTheLock(t *testing.T) {
	fake := twoHolders()
	e := harness.Invocation{
		Args: []string{
			"release", "lock:orders:42", "lock:b", "--if-holder-gone", "--audit", "none", "--holder-command", `[ -e "$D/%o" ] && echo back; : >"$D/%o"`,
		},
		Env: []string{"D=" + t.TempDir()}, Stdin: "2\n", Fake: fake, InTTY: true, ErrTTY: true, Width: 100,
	}.Run(t)
	if len(fake.Executed) > 0 || !strings.Contains(e.Out, "ALIVE: back") {
		t.Errorf("%d sent\n%s%s", len(fake.Executed), e.Err, e.Out)
	}
}

func TestTheLiveViewAsksByTheProfile(t *testing.T) {
	config := harness.WriteConfig(t, "[profile.prod]\nholder_command = \"echo pod/%o\"\n")
	var message string
	e := harness.Invocation{
		Args: []string{"top", "--config", config, "--profile", "prod", "--read-only"}, InTTY: true, OutTTY: true,
		TUI: func(ctx context.Context, _ tui.Config, s tui.Source) error {
			message = s.(tui.HolderAsker).AskHolders(ctx, []holder.Hold{{Owner: inspect.Owner{Name: "web"}}})[0].Said
			return nil
		},
	}.Run(t)
	if message != "pod/web" {
		t.Errorf("%q\n%s", message, e.Err)
	}
}
