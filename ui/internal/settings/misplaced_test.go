package settings

import (
	"errors"
	"strings"
	"testing"

	"github.com/spf13/pflag"
)

func TestAMisplacedKeyIsRejectedOnlyIfItWouldChangeTheRun(t *testing.T) {
	const (
		prod       = "[profile.prod]\nnodes = ['redis://prod']\n"
		test       = "[profile.test]\nnodes = ['redis://test']\n"
		limits     = "[profile.prod.max_hold]\n'lock:a' = '1m'\n"
		useProd    = "default_profile = 'prod'\n"
		toTheTop   = "default_profile has no effect there: it is below a heading; move it to the top"
		toAProfile = "has no effect there: it is a setting of a profile; move it below a heading [profile.NAME]"
	)
	for _, c := range []struct {
		name, file, args, env string
		isDemo                bool
		refusal               string // "" if the key is only listed
	}{
		{name: "default last", file: prod + useProd, refusal: ":3: " + toTheTop},
		{name: "default below limits", file: prod + limits + useProd, refusal: ":5: " + toTheTop},
		{name: "default below a bare heading", file: "[profile]\n" + useProd + prod, refusal: ":2: " + toTheTop},
		{name: "default of an unknown profile", file: test + useProd, refusal: ":3: " + toTheTop},
		{name: "another default at the top", file: "default_profile = 'test'\n" + test + prod + useProd, refusal: ":6: " + toTheTop},
		{name: "the same default at the top", file: useProd + prod + useProd},
		{name: "default and --profile", file: prod + useProd, args: "--profile prod"},
		{name: "default and DLOCK_PROFILE", file: prod + test + useProd, env: "DLOCK_PROFILE=test"},
		{name: "default and --node", file: prod + "tls = true\n" + useProd, args: "--node redis://h"},
		{name: "default and DLOCK_NODES", file: prod + useProd, env: "DLOCK_NODES=redis://h"},
		{name: "default and REDIS_URL, a conflict", file: prod + useProd, env: "REDIS_URL=redis://h", refusal: toTheTop},
		{name: "default that forbids writes", file: prod + "read_only = true\n" + useProd, args: "--node redis://h", refusal: toTheTop},
		{name: "default and the demo", file: prod + useProd, isDemo: true},
		{name: "default with a theme and the demo", file: prod + "theme = 'mono'\n" + useProd, isDemo: true, refusal: toTheTop},

		{name: "below limits", file: prod + limits + "db = 1\n", args: "--profile prod", refusal: ":5: db has no effect there"},
		{name: "below limits, overridden", file: prod + limits + "db = 1\n", args: "--profile prod --db 2"},
		{name: "below limits, for other nodes", file: useProd + prod + limits + "db = 1\n", args: "--node redis://h"},
		{name: "below limits of another profile", file: test + prod + limits + "db = 1\n", args: "--profile test"},
		{name: "nodes beside --node", file: useProd + limits + "nodes = ['redis://prod']\n", args: "--node redis://h", refusal: ":4: nodes"},

		{name: "above the profiles", file: "read_only = true\n" + prod, args: "--profile prod", refusal: ":1: read_only " + toAProfile},
		{name: "above the profiles, overridden", file: "read_only = true\n" + prod, env: "DLOCK_READ_ONLY=1"},
		{name: "below a bare heading", file: "[profile]\nnodes = ['redis://prod']\n", refusal: ":2: nodes " + toAProfile},
		{name: "limits without a profile", file: prod + "[profile.max_hold]\n'lock:a' = '1m'\n", refusal: "[profile.NAME.max_hold]"},
	} {
		t.Run(c.name, func(t *testing.T) {
			var s Settings
			flags := pflag.NewFlagSet("", pflag.ContinueOnError)
			env := append(strings.Fields(c.env), "DLOCK_CONFIG="+writeFile(t, c.file))
			s.Register(flags, NewEnvironment(env), []string{"default", "mono"})
			err := errors.Join(flags.Parse(strings.Fields(c.args)), s.Resolve(c.isDemo))

			switch {
			case c.refusal != "":
				if err == nil || !strings.Contains(err.Error(), c.refusal) {
					t.Errorf("got %v, want %q", err, c.refusal)
				}
			case err != nil:
				t.Error(err)
			case len(s.Misplaced()) != 1:
				t.Errorf("listed as misplaced: %+v", s.Misplaced())
			}
		})
	}
}

func TestAMisplacedTableHidesNoKeyBelowIt(t *testing.T) {
	file := writeFile(t, "[profile.prod]\nnodes = ['redis://prod']\n[max_hold]\n'lock:a' = '1m'\ndefault_profile = 'prod'\n")
	s := Settings{IgnoresStatements: true}
	s.Register(pflag.NewFlagSet("", pflag.ContinueOnError), NewEnvironment([]string{"DLOCK_CONFIG=" + file}), []string{"default"})
	if err := s.Resolve(false); err == nil || !strings.Contains(err.Error(), ":5: default_profile") {
		t.Error(err)
	}
}

func TestAProfileMayBeNamedLikeASetting(t *testing.T) {
	for _, name := range append(profileKeys(), keyDefaultProfile) {
		file := writeFile(t, "[profile."+name+"]\nnodes = ['redis://h']\n")
		s := resolved(t, []string{"--profile", name}, []string{"DLOCK_CONFIG=" + file}, false)
		if s.Nodes[0] != "redis://h" || len(s.Misplaced()) > 0 {
			t.Errorf("%s: nodes %q, misplaced %+v", name, s.Nodes, s.Misplaced())
		}
	}
}

func TestAProfileWithOnlyStatementsIsNamedUnlessItIsSelected(t *testing.T) {
	file := writeFile(t, "[profile.prod]\nnodes = ['redis://h']\n[profile.prod.leaders]\n'lock:b' = 1\n"+
		"[profile.prd.max_hold]\n'lock:a' = '2h'\n")
	env := []string{"DLOCK_CONFIG=" + file}
	got := strings.Join(DescribeUnused(resolved(t, []string{"--profile", "prod"}, env, false).Misplaced()), "\n")
	want := "not used: max_hold (" + file + ":5), because the profile prd has only statements; check its name in the heading"
	if got != want {
		t.Error(got)
	}
	stray := resolved(t, []string{"--profile", "prd"}, env, false).Misplaced()
	if len(stray) > 0 {
		t.Errorf("%+v", stray)
	}
}
