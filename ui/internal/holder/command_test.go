//go:build unix

package holder

import (
	"context"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"dlock/inspect"
	"dlock/ui/internal/shell"
)

var web = inspect.Owner{Name: "web-3:4711", Host: "web-3", PID: 4711}

func command(t *testing.T, line string) *Command {
	t.Helper()
	c, err := NewCommand(line, shell.Runner{Limit: time.Minute})
	if err != nil {
		t.Fatal(err)
	}
	return c
}

func TestAnswers(t *testing.T) {
	pod := inspect.Owner{Name: "web-24567", Host: "web", PID: 24567}
	for _, c := range []struct {
		line    string
		owner   inspect.Owner
		state   State
		message string
	}{
		{"echo; echo %o %h %p; echo more", web, Alive, "web-3 web-3 4711"},
		{": %o", web, Gone, ""},
		{"echo ' '; echo %o >&2", web, Gone, ""},
		{"false %o", web, Unknown, "the command exited with code 1"},
		{"echo %o; echo denied >&2; exit 255", web, Unknown, "denied (the command exited with code 255)"},
		{"echo %o", inspect.Owner{Token: "alice"}, Alive, "alice"},
		{"echo %o", inspect.Owner{Name: "7@web", Host: "web", PID: 7}, Alive, "web"},
		{"echo %h", inspect.Owner{Name: "cron/batch-2:7", Host: "cron/batch-2", PID: 7}, Alive, "batch-2"},
		{"echo %h", inspect.Owner{Name: "celery@web:7", Host: "celery@web", PID: 7}, Alive, "web"},
		{"echo %o", pod, Alive, "web-24567"},
		{": %h", pod, Unknown, "the command was not run, since the value for %h is unknown"},
		{": %p", inspect.Owner{Name: "web", Host: "web"}, Unknown, "the command was not run, since the value for %p is unknown"},
		{": %o", inspect.Owner{Token: "5d02c1f0-8a55-4c8e-9f0e-0b7c6f1be8aa"}, Unknown, "the command was not run, since the value for %o is unknown"},
		{": %o", inspect.Owner{Name: "unknown-host:7", Host: "unknown-host", PID: 7}, Unknown, "the command was not run, since the value for %o is unknown"},
	} {
		if a := command(t, c.line).Ask(t.Context(), []Hold{{Owner: c.owner}}, time.Now)[0]; a.State != c.state || a.Said != c.message {
			t.Errorf("%s about %q: %+v", c.line, c.owner.Called(), a)
		}
	}
}

func TestOddNamesReachNoShell(t *testing.T) {
	twoShells := command(t, `sh -c 'echo %o'`)
	for _, name := range []string{"-n", "a b", "a;echo", "$(echo a)", "`echo a`", "a'b", `a"b`, "a\n", "*", "../a", "~", "a=b", "%h"} {
		if a := twoShells.Ask(t.Context(), []Hold{{Owner: inspect.Owner{Name: name}}}, time.Now)[0]; a.State != Unknown ||
			!strings.Contains(a.Said, "was not run") {
			t.Errorf("%q: %+v", name, a)
		}
	}
}

func TestACommandThatIsCutShortSaysNothing(t *testing.T) {
	c := command(t, "sleep 600; : %o")
	c.runner.Limit = time.Millisecond
	ended, cancel := context.WithCancel(t.Context())
	cancel()
	for _, ctx := range []context.Context{t.Context(), ended} {
		if a := c.Ask(ctx, []Hold{{Owner: web}}, time.Now)[0]; a.State != Unknown {
			t.Errorf("%+v", a)
		}
	}
}

func TestAHolderIsAskedAboutOnce(t *testing.T) {
	log := filepath.Join(t.TempDir(), "log")
	var holds []Hold
	for name := range strings.FieldsSeq("a b a c d e f a") {
		holds = append(holds, Hold{Owner: inspect.Owner{Name: name}})
	}
	for i, a := range command(t, "echo %o | tee -a '"+log+"'").Ask(t.Context(), holds, time.Now) {
		if a.Said != holds[i].Owner.Name {
			t.Errorf("%d: %+v", i, a)
		}
	}
	ran, err := os.ReadFile(log)
	if got := strings.Join(slices.Sorted(strings.FieldsSeq(string(ran))), ""); err != nil || got != "abcdef" {
		t.Errorf("ran for %q, %v", got, err)
	}
}

func TestAHolderWithTwoPossibleNamesIsGoneOnlyIfBothAre(t *testing.T) {
	const id = "5d02c1f0-8a55-4c8e-9f0e-0b7c6f1be8aa"
	for _, c := range []struct {
		token, name, running string
		state                State
		asked                string
	}{
		{"worker-" + id, "worker", "worker-" + id, Alive, "worker worker-" + id},
		{id + "_worker:7", "worker", id + "_worker", Alive, "worker " + id + "_worker"},
		{"backup-1767225600-x2k4p", "backup", "backup-1767225600-x2k4p", Alive, "backup backup-1767225600-x2k4p"},
		{"web-3-" + id, "web-3", "web-3", Alive, "web-3"},
		{"web-3-" + id, "web-3", "web-4", Gone, "web-3 web-3-" + id},
		{"web-3:" + id, "web-3", "web-4", Gone, "web-3"},
		{"a:" + id, "a", "web-4", Unknown, "a"},
	} {
		log := filepath.Join(t.TempDir(), "log")
		hold := Hold{Owner: inspect.Owner{Token: c.token, Name: c.name}}
		a := command(t, "echo %o | tee -a '"+log+"' | grep -x "+c.running+"; true").Ask(t.Context(), []Hold{hold}, time.Now)[0]
		asked, err := os.ReadFile(log)
		if err != nil || a.State != c.state || !slices.Equal(strings.Fields(string(asked)), strings.Fields(c.asked)) {
			t.Errorf("%s: %+v after asking about %q, %v", c.token, a, asked, err)
		}
	}
	hold := Hold{Owner: inspect.Owner{Token: "worker-" + id, Name: "worker"}}
	if a := command(t, "test %o = worker").Ask(t.Context(), []Hold{hold}, time.Now)[0]; a.State != Unknown {
		t.Errorf("with a failure for the whole name: %+v", a)
	}
}

func TestManyPossibleNamesAreNotFew(t *testing.T) {
	var holds []Hold
	for n := range fewNames + 1 {
		id := strconv.Itoa(n)
		holds = append(holds, Hold{ID: inspect.ID{Key: id}, Owner: inspect.Owner{Token: "web-" + id, Name: "web"}})
	}
	if !Few(holds[:fewNames]) || Few(holds) {
		t.Errorf("few: %v of %d, %v of one more", Few(holds[:fewNames]), fewNames, Few(holds))
	}
}

func TestARandomTokenIsNeverGone(t *testing.T) {
	for _, value := range []string{"xkqjzhwpvbnmtrsd", "kdjeuwqp", "web-3:xkqjzhwpvbnmtrsd", "web-xkqjzhwpvb", "1798139662123-kqjdhwqpzm"} {
		holds := []Hold{{Owner: ownerOf(value), Addr: "10.0.3.7"}}
		for line, want := range map[string]State{": %o": Unknown, "echo %o": Alive, ": %a": Gone} {
			if a := command(t, line).Ask(t.Context(), holds, time.Now)[0]; a.State != want {
				t.Errorf("%s about %q: %+v", line, value, a)
			}
		}
	}
}
