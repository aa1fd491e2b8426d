package listcmd_test

import (
	"strings"
	"testing"

	"dlock/demo/lab"
	"dlock/ui/cli/internal/clitest/harness"
)

func TestAnEmptyListNamesLocksUnderOtherNames(t *testing.T) {
	t.Parallel()
	s := harness.NewSite(t, lab.Process, 1)
	s.Database(0).Set(t.Context(), "myapp:lock:import", "zfaY5ErJ/3P7VIvRRK2S5Q==", 0)
	for _, args := range [][]string{{"ls"}, {"who", "--for", "500ms", "--prefix", "lock:"}} {
		if message := s.Run(args...).Err; !strings.Contains(message, "about 1 more lock with other key names: --all shows it") {
			t.Errorf("%s: %q", args[0], message)
		}
	}
}

func TestOnlyATableOnATerminalListsLocksUnderOtherNames(t *testing.T) {
	t.Parallel()
	s := harness.NewSite(t, lab.Process, 1)
	s.Database(0).MSet(t.Context(), "myapp:lock:import", "zfaY5ErJ/3P7VIvRRK2S5Q==", "UserCache~lock", "", "login:lockout:7", "5")
	for command, discovers := range map[string]bool{
		"ls": true, "ls -o wide": true, "ls -o json": false, "ls -o jsonl": false, "ls -o keys": false,
		"ls --fail-on no-expiry": false, "ls --only held": false, "ls lock:*": false,
	} {
		for _, onTerminal := range []bool{false, true} {
			var out, errs strings.Builder
			p := harness.NewProgram(append(s.Env(), "TERM=xterm"), strings.NewReader(""), &out, &errs)
			p.Terminal = func(stream any) (int, bool) { return 300, onTerminal && stream == any(&out) }
			r := harness.Result{Code: p.Main(t.Context(), strings.Fields(command)), Out: out.String()}
			want := discovers && onTerminal
			isRight := strings.Contains(r.Out, "myapp:lock") == want && strings.Contains(r.Out, "UserCache") == want
			if !isRight || r.Code != 0 || strings.Contains(r.Out, "lockout") {
				t.Errorf("%s, on a terminal %v: exit code %d\n%s%s", command, onTerminal, r.Code, r.Out, &errs)
			}
		}
	}
}
