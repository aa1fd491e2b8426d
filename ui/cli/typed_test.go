package cli

import (
	"slices"
	"strings"
	"testing"

	"dlock/demo/lab"
	"dlock/lockcore/testdata/ostest"
	"dlock/ui/cli/internal/clitest/harness"
	"dlock/ui/cli/internal/exit"
)

func TestWordsAsPeopleTypeThem(t *testing.T) {
	const token = "0f8fad5b-d9cb-469f-a165-70867728950e"
	s := harness.NewSite(t, lab.Embedded, 1)
	for _, key := range []string{"lock:a", "job:1", "lock:x,y"} {
		s.Do([]int{1}, "SET", key, token)
	}
	for _, c := range []struct {
		args, keys, says string
		code             int
	}{
		{"ls|-okeys|lock:a*,job:*|--fail-on|No-Expiry,", "job:1 lock:a", "no-expiry", exit.Trouble},
		{"ls|-okeys|--match|“job:*”|--stuck-after|10 min", "job:1", "", exit.OK},
		{"ls|-okeys|job:* ", "job:1", "", exit.OK},
		{"ls|-okeys|lock:x,y", "lock:x,y", "", exit.OK},
		{"ls|-okeys|job:*,jbo:*", "job:1", "no lock matches jbo:* on", exit.OK},
		{"ls|-okeys|jbo:*|--fail-on|stuck", "", "no lock matches jbo:* on", exit.OK},
		{"ls|-okeys|--|job:*,jbo:*", "", "no lock matches job:*,jbo:* on", exit.OK},
		{"ls|lock:*|—fail-on|no-expiry", "", "long dash", exit.Usage},
		{"acquire|job|–ttl|5s", "", "long dash", exit.Usage},
		{"—all", "", "long dash", exit.Usage},
	} {
		e := s.Run(strings.Split(c.args, "|")...)
		keys := slices.Sorted(strings.FieldsSeq(e.Out))
		if e.Code != c.code || strings.Join(keys, " ") != c.keys || !strings.Contains(e.Err, c.says) || c.says == "" && e.Err != "" {
			t.Errorf("%s: %+v", c.args, e)
		}
	}
	for _, c := range []struct {
		args, says string
		code       int
	}{
		{"--owner|" + token + "|--match|lock:z,*", "each glob literally", exit.NotThere},
		{"lock:a|--token|0f8fad5b-d9c…0867728950e", "truncated", exit.NotThere},
		{"lock:a|--token|0f8f...950e", "truncated", exit.NotThere},
		{"lock:a|--token|0f8fad5b-d9cb", "truncated", exit.NotThere},
		{"lock:a|--token|" + token[:16] + " " + token[16:], "line break", exit.NotThere},
		{"lock:a|--token|" + token[:16] + "\r\n" + token[16:], "line break", exit.NotThere},
		{"lock:a|--token| " + token + "\r", "", exit.OK},
	} {
		if e := s.Run(strings.Split("release|--yes|"+c.args, "|")...); e.Code != c.code || !strings.Contains(e.Out+e.Err, c.says) {
			t.Errorf("%s: %+v", c.args, e)
		}
	}
}

func TestMistakesAreAnsweredWithTheCommandThatWasMeant(t *testing.T) {
	t.Parallel()
	s := harness.NewSite(t, lab.Embedded, 1)
	s.Do([]int{1}, "SET", "lock:orders:42", harness.UniqueToken, "EX", 3600)
	for _, c := range []struct {
		args, says string
		code       int
	}{
		{"--demo", "use dlock demo", exit.Usage},
		{"--why", "use dlock why", exit.Usage},
		{"demo|flash-sale", "use dlock demo --scenario flash-sale", exit.Usage},
		{"demo|single", "use dlock demo --mode single", exit.Usage},
		{"demo|tour", "use dlock demo --tour", exit.Usage},
		{"ls|-w", "dlock watch", exit.Usage},
		{"get|lock:a|--watch", "dlock watch", exit.Usage},
		{"ls|orders:*|billing:*", "add the prefix: dlock ls 'lock:orders:*'\n", exit.OK},
		{"ls|orders:42", "add the prefix: dlock ls lock:orders:42", exit.OK},
		{"ls|billing:*", "!prefix", exit.OK},
		{"why|orders:*|--for|1s", "add the prefix: dlock why 'lock:orders:*'\n", exit.OK},
		{"why|orders:*|--for|1s|-o|json", "!prefix", exit.OK},
		{"release|--match|orders:*|--if-no-expiry|--yes", "add the prefix: dlock ls 'lock:orders:*'\n", exit.NotThere},
		{"release|--match|lock:orders:*|--if-no-expiry|--yes", "!prefix", exit.NotThere},
		{"ls|orders:*|--fail-on|stuck", "!prefix", exit.OK},
		{"run|job|--|echo $HOME && sleep 1", "-- sh -c 'echo $HOME && sleep 1'", exit.NoCommand},
		{"run|job|--|./report.sh --all", "-- sh -c './report.sh --all'", exit.NoCommand},
		{"run|job|--|true\ntrue", "-- sh -c 'LINE'", exit.NoCommand},
		{"run|job|--|no-such-program", "!sh -c", exit.NoCommand},
	} {
		var out, errs strings.Builder
		p := newProgram(s.Env(), strings.NewReader(""), &out, &errs)
		p.Terminal = func(stream any) (int, bool) { return 200, stream == p.Stderr }
		code := p.main(t.Context(), strings.Split(c.args, "|"))
		e := harness.Result{Code: code, Out: out.String(), Err: errs.String()}
		phrase, unwanted := strings.CutPrefix(c.says, "!")
		if ostest.Windows && strings.Contains(phrase, "sh -c") {
			phrase = `-- cmd /c "LINE"`
		}
		if e.Code != c.code || ostest.Contains(e.Err, phrase) == unwanted {
			t.Errorf("%s: %+v", c.args, e)
		}
	}
}

func TestLsInAScriptDoesNotSearchForAHint(t *testing.T) {
	t.Parallel()
	s := harness.NewSite(t, lab.Embedded, 1)
	s.Do([]int{1}, "SET", "lock:orders:42", harness.UniqueToken, "EX", 3600)
	e := s.Run("ls", "orders:*")
	harness.WantCode(t, e, exit.OK)
	harness.WantOnEitherStream(t, e, "no lock matches", "!prefix")
}

func TestWhoSuggestsThePrefixForAGlob(t *testing.T) {
	t.Parallel()
	s := harness.NewSite(t, lab.Process, 1)
	s.Do([]int{1}, "SET", "lock:orders:42", harness.UniqueToken, "EX", 3600)
	for args, hasHint := range map[string]bool{"orders:*": true, "orders:*|--fail-on|high": false, "billing:*": false} {
		var out, errs strings.Builder
		p := newProgram(s.Env(), strings.NewReader(""), &out, &errs)
		p.Terminal = func(stream any) (int, bool) { return 200, stream == p.Stderr }
		p.main(t.Context(), strings.Split("who|--for|1s|"+args, "|"))
		if ostest.Contains(errs.String(), "add the prefix: dlock who 'lock:orders:*'\n") != hasHint {
			t.Errorf("%s: %s", args, &errs)
		}
	}
}
