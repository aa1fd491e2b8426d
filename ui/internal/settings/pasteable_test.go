package settings

import (
	"strings"
	"testing"

	"github.com/spf13/pflag"
)

func TestAPasteableCommandAsksForThePassword(t *testing.T) {
	for url, want := range map[string]string{
		"redis://h:1":                              "redis://h:1",
		"redis://:secret@h:1/2":                    "redis://h:1/2 --askpass",
		"rediss://ana:secret@h:1":                  "rediss://h:1 --user ana --askpass",
		"redis://ana@h:1/2":                        "redis://h:1/2 --user ana",
		"postgres://ana:secret@h:1/db":             "postgres://ana@h:1/db --askpass",
		"postgres://h/db?password=secret&user=ana": "postgres://h/db?user=ana --askpass",
		"postgres://h/db?user=ana&password=secret": "postgres://h/db?user=ana --askpass",
	} {
		var s Settings
		flags := pflag.NewFlagSet("dlock", pflag.ContinueOnError)
		s.Register(flags, NewEnvironment([]string{"DLOCK_CONFIG=none"}), []string{"default"})
		if err := flags.Parse([]string{"--node", url}); err != nil {
			t.Fatal(err)
		}
		if err := s.Resolve(false); err != nil {
			t.Fatal(err)
		}
		if got := strings.Join(s.Pasteable(), " "); got != "--node "+want {
			t.Errorf("%s: %s", url, got)
		}
	}
}

func TestAPrintedWhyKeepsATypedBanOnMonitor(t *testing.T) {
	for typed, want := range map[string]string{"--no-monitor": "--no-monitor", "--no-monitor=false": ""} {
		var s Settings
		flags := pflag.NewFlagSet("dlock", pflag.ContinueOnError)
		s.Register(flags, NewEnvironment([]string{"DLOCK_CONFIG=none"}), []string{"default"})
		if err := flags.Parse([]string{typed}); err != nil {
			t.Fatal(err)
		}
		if err := s.Resolve(false); err != nil {
			t.Fatal(err)
		}
		if got := strings.Join(s.ReleaseAccess().VerdictOptions, " "); got != want {
			t.Errorf("%s: %q", typed, got)
		}
	}
}

func TestACommandForOneNodeKeepsItsLogin(t *testing.T) {
	config := writeFile(t, "[profile.prod]\nnodes = [\"redis://a:1\", \"rediss://b:2\"]\n")
	for want, env := range map[string][]string{
		"--node rediss://b:2 --askpass":      {"DLOCK_CONFIG=none", "DLOCK_NODES=redis://a:1 rediss://:secret@b:2"},
		"--node rediss://b:2 --profile prod": {"DLOCK_CONFIG=" + config, "DLOCK_PROFILE=prod"},
	} {
		got := strings.Join(resolved(t, nil, env, false).PasteableForNode(1), " ")
		if got != want {
			t.Errorf("%s, want %s", got, want)
		}
	}
}
