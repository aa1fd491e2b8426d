package settings

import (
	"errors"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/spf13/pflag"

	"dlock/inspect"
	"dlock/inspect/evidence"
)

const statedProfile = "default_profile = \"p\"\n[profile.p]\nnodes = [\"redis://n:1\"]\n"

func TestStatementsAreTheSameFromEachSource(t *testing.T) {
	want := inspect.Statements{
		{Glob: "lock:nightly", MaxHold: 2 * time.Hour},
		{Glob: "lock:a=b", MaxHold: 90 * time.Second},
		{Glob: "lock:scheduler", MaxHold: inspect.AnyLength, Leaders: evidence.Known(1)},
		{Glob: "lock:shard:*", Leaders: evidence.Known(4)},
	}
	file := writeFile(t, statedProfile+`[profile.p.max_hold]
"lock:nightly" = "2h"
"lock:a=b" = "90s"
"lock:scheduler" = "none"
[profile.p.leaders]
"lock:scheduler" = 1
"lock:shard:*" = "4"
`)
	flags := strings.Fields("--max-hold lock:nightly=1h --max-hold lock:nightly=2h --max-hold lock:a=b=1m30s " +
		"--max-hold lock:scheduler=None --leader lock:scheduler --leader lock:shard:*=4")
	variables := []string{
		"DLOCK_MAX_HOLD=lock:nightly=2h lock:a=b=90s\nlock:scheduler=none",
		"DLOCK_LEADER=lock:scheduler=1 lock:shard:*=4",
	}
	for name, s := range map[string]*Settings{
		"profile":   resolved(t, nil, []string{"DLOCK_CONFIG=" + file}, false),
		"options":   resolved(t, flags, nil, false),
		"variables": resolved(t, nil, variables, false),
	} {
		if !slices.Equal(s.Statements, want) {
			t.Errorf("%s: %+v", name, s.Statements)
		}
		repeated := s.ReleaseAccess().VerdictOptions
		if name != "options" && len(repeated) > 0 {
			t.Errorf("%s: another command repeats %q", name, repeated)
		}
		if name == "options" && !slices.Equal(resolved(t, repeated, nil, false).Statements, want) {
			t.Errorf("another command repeats %q", repeated)
		}
	}
}

func TestABadStatementNamesItsLineAndNoValue(t *testing.T) {
	for _, c := range []struct{ option, table, want string }{
		{table: "[profile.p.max_hold]\n\"lock:a\" = \"1m\"\n\"lock:b\" = 60\n", want: ":6: max_hold: the time must have a unit"},
		{table: "[profile.p.max_hold]\n\"lock:a\" = \"0s\"\n", want: ":5: max_hold: the time must have a unit and be at least 1s"},
		{table: "[profile.p.max_hold]\n\"\" = \"1m\"\n", want: ":5: max_hold: the glob is empty"},
		{table: "[profile.p.max_hold]\napp.nightly = \"1m\"\n", want: ":5: put the glob in double quotes"},
		{table: "[profile.p.max_hold]\ntimeout = \"2s\"\n", want: ":5: timeout has no effect there: it is a setting of the profile; move it above"},
		{table: "[profile.p.max_hold]\nurl = \"http://u:secret@h\"\n", want: ":5: max_hold: the time must"},
		{table: "[profile.p.leaders]\n\"lock:a\" = true\n", want: ":5: leaders: the number of leaders must be an integer"},
		{table: "[profile.p.leaders]\n\"lock:a\" = -1\n", want: ":5: leaders: the number of leaders must be an integer"},
		{table: "leaders = [\"lock:a\"]\n", want: ":4: leaders must be a table"},
		{table: "[profile.p.max_hold]\nlock:nightly = \"1m\"\n", want: ":5: put the glob in double quotes"},
		{table: "[profile.p.leaders]\n*:leader = 1\n", want: ":5: put the glob in double quotes"},
		{table: "[profile.p.leaders]\nApp\\Cron = 1\n", want: ":5: put the glob in double quotes"},
		{table: "leaders = {\"a\" = 1, lock:b = 1}\n", want: ":4: put the glob in double quotes"},
		{table: "[profile.p.max_hold]\n\"lock:a=b\" = 2h\n", want: ":5: invalid TOML; a value must be"},
		{option: "--max-hold=lock:a,lock:b=1m", want: "--max-hold: the time is missing; write GLOB=TIME for each glob"},
		{option: "--leader=redis://u:secret,x@h", want: "--leader: expected a glob but got a URL"},
		{option: "--max-hold=2h", want: "--max-hold: the time is missing; write GLOB=TIME"},
		{option: "--leader=lock:a=b", want: "--leader: the number of leaders"},
		{option: "--leader=redis://u:secret@h", want: "--leader: expected a glob but got a URL"},
	} {
		var s Settings
		flags := pflag.NewFlagSet("", pflag.ContinueOnError)
		s.Register(flags, NewEnvironment([]string{"DLOCK_CONFIG=" + writeFile(t, statedProfile+c.table)}), nil)
		err := errors.Join(flags.Parse(strings.Fields(c.option)), s.Resolve(false))
		if err == nil || !strings.Contains(err.Error(), c.want) || strings.Contains(err.Error(), "secret") {
			t.Errorf("%s%s: %v, want %q", c.option, c.table, err, c.want)
		}
	}
}

func TestAProfilesLeadersAreNotExpectedOnOtherNodes(t *testing.T) {
	file := writeFile(t, statedProfile+"max_hold = {\"lock:a\" = \"1m\"}\nleaders = {\"lock:b\" = 1}\n")
	s := resolved(t, []string{"--node", "redis://other:1"}, []string{"DLOCK_CONFIG=" + file}, false)
	if !slices.Equal(s.Statements, inspect.Statements{{Glob: "lock:a", MaxHold: time.Minute}}) {
		t.Errorf("%+v", s.Statements)
	}
}

func TestACommaSeparatesStatementsAsItDoesGlobs(t *testing.T) {
	want := inspect.Statements{
		{Glob: "a", MaxHold: time.Minute},
		{Glob: `b\,c`, MaxHold: time.Hour},
		{Glob: "{d,e}:*", Leaders: evidence.Known(2)},
		{Glob: "f", Leaders: evidence.Known(1)},
	}
	typed := resolved(t, []string{`--max-hold=a=1m,b\,c=1h`, "--leader={d,e}:*=2, f"}, nil, false)
	for name, s := range map[string]*Settings{
		"options":         typed,
		"variables":       resolved(t, nil, []string{`DLOCK_MAX_HOLD=a=1m, b\,c=1h`, "DLOCK_LEADER={d,e}:*=2,f"}, false),
		"printed options": resolved(t, typed.ReleaseAccess().VerdictOptions, nil, false),
	} {
		if !slices.Equal(s.Statements, want) {
			t.Errorf("%s: %+v", name, s.Statements)
		}
	}
}

func TestAVeryLongLimitIsAnyLength(t *testing.T) {
	s := resolved(t, []string{"--max-hold=lock:a=999999h"}, nil, false)
	if !slices.Equal(s.Statements, inspect.Statements{{Glob: "lock:a", MaxHold: inspect.AnyLength}}) {
		t.Errorf("%+v", s.Statements)
	}
}
