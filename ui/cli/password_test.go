package cli

import (
	"bytes"
	"context"
	"os"
	"path/filepath"
	"runtime"
	"slices"
	"strings"
	"testing"

	"dlock/inspect"
	"dlock/ui/cli/internal/clitest/harness"
	"dlock/ui/cli/internal/exit"
	"dlock/ui/internal/settings"
)

// The order of the places a password comes from, and what dlock config says.
func TestWhereAPasswordComesFrom(t *testing.T) {
	file := harness.WriteFile(t, "of the file\n")
	config := harness.WriteConfig(t, "[profile.env]\npassword_env = \"OWN\"\nsentinel_password_env = \"OWN\"\n[profile.file]\npassword_file = \"pw\"\nsentinel_password_file = \"pw\"\n[profile.none]\n")
	if err := os.WriteFile(filepath.Join(filepath.Dir(config), "pw"), []byte("of the profile's file\r\n"), 0o644); err != nil {
		t.Fatal(err)
	}
	all := []string{"DLOCK_PASSWORD=of the variable", "DLOCK_PASSWORD_FILE=" + file, "REDISCLI_AUTH=of redis-cli", "OWN=of the profile's variable", "DLOCK_CONFIG=" + config}
	sentinel := []string{"DLOCK_SENTINEL_PASSWORD=of the variable", "DLOCK_SENTINEL_PASSWORD_FILE=" + file, "OWN=of the profile's variable", "DLOCK_CONFIG=" + config}
	for _, c := range []struct {
		name     string
		args     []string
		env      []string
		data     string
		sentinel string
		from     settings.Source
		where    string
	}{
		{"the terminal first", []string{"--askpass", "--profile=env"}, all, "typed", "of the profile's variable", settings.FromPrompt, "--askpass"},
		{"the variable", []string{"--profile=env"}, all, "of the variable", "of the profile's variable", settings.FromEnv, "DLOCK_PASSWORD"},
		{"the variable's file", []string{"--profile=env"}, all[1:], "of the file", "of the profile's variable", settings.FromEnv, "DLOCK_PASSWORD_FILE"},
		{"the profile's variable", []string{"--profile=env"}, all[2:], "of the profile's variable", "of the profile's variable", settings.FromProfile, config + ":2"},
		{"the profile's file", []string{"--profile=file"}, all[2:], "of the profile's file", "of the profile's file", settings.FromProfile, config + ":5"},
		{"redis-cli's", []string{"--profile=none"}, all[2:], "of redis-cli", "", settings.FromEnv, "REDISCLI_AUTH"},
		{"none", []string{"--profile=none"}, all[3:], "", "", settings.FromDefault, ""},
		{"the sentinels' variable", []string{"--profile=none"}, sentinel, "", "of the variable", settings.FromDefault, ""},
		{"the sentinels' file", []string{"--profile=none"}, sentinel[1:], "", "of the file", settings.FromDefault, ""},
	} {
		t.Run(c.name, func(t *testing.T) {
			e := harness.Invocation{Args: append(slices.Clone(c.args), "ls"), Env: c.env, Secret: "typed", Fake: &harness.FakeInspector{Snapshot: picture(1, nil)}}.Run(t)
			harness.WantCode(t, e, exit.OK)
			if e.Settings.Password != c.data || e.Settings.SentinelPassword != c.sentinel {
				t.Errorf("password %q, sentinel's %q", e.Settings.Password, e.Settings.SentinelPassword)
			}
			_, shown := inForce(t, harness.Invocation{Args: slices.Clone(c.args), Env: c.env})
			got := shown["password"]
			if !got.Secret || got.Set != (c.from != settings.FromDefault) || got.From != c.from || len(got.Values) != 0 || c.where != "" && *got.Where != c.where {
				t.Errorf("%+v", got)
			}
			if shown["sentinel-password"].Set != (c.sentinel != "") {
				t.Errorf("%+v", shown["sentinel-password"])
			}
		})
	}
}

func TestAskpass(t *testing.T) {
	fake := func() *harness.FakeInspector { return &harness.FakeInspector{Snapshot: picture(1, nil)} }
	e := harness.Invocation{Args: []string{"ls", "--askpass"}, Secret: "p", Fake: fake()}.Run(t)
	harness.WantCode(t, e, exit.OK)
	if !slices.Equal(e.Prompts, []string{"Redis password: "}) {
		t.Errorf("asked: %q", e.Prompts)
	}
	e = harness.Invocation{Args: []string{"ls", "--askpass", "--user", "a\x1b[31m"}, Secret: "p", Fake: fake()}.Run(t)
	if len(e.Prompts) != 1 || !strings.HasPrefix(e.Prompts[0], "Redis password for a") {
		t.Errorf("asked: %q", e.Prompts)
	}
	checkPrintable(t, strings.Join(e.Prompts, ""))
	e = harness.Invocation{Args: []string{"ls", "--askpass"}}.Run(t)
	harness.WantCode(t, e, exit.Usage)
	harness.WantSentence(t, e, "no password entered")
	// Nothing is asked where nothing is logged in to, or the line is wrong.
	for _, args := range [][]string{{"config", "--askpass"}, {"version", "--askpass"}, {"get", "--askpass"}, {"--askpass", "--help"}} {
		if e := (harness.Invocation{Args: args}).Run(t); len(e.Prompts) > 0 {
			t.Errorf("%q asks", args)
		}
	}
}

// Without a terminal --askpass says what to do instead.
func TestAskpassWithoutATerminal(t *testing.T) {
	terminal := "/dev/tty"
	if runtime.GOOS == "windows" {
		terminal = "CONIN$"
	}
	if f, err := os.OpenFile(terminal, os.O_RDWR, 0); err == nil {
		f.Close()
		t.Skip("there is a terminal")
	}
	var out, errs bytes.Buffer
	code := Main(context.Background(), []string{"ls", "--askpass"}, nil, strings.NewReader("typed\n"), &out, &errs)
	harness.WantCode(t, harness.Result{Code: code, Out: out.String(), Err: errs.String()}, exit.Usage)
	harness.WantSentence(t, harness.Result{Err: errs.String()}, "no terminal available", "DLOCK_PASSWORD_FILE")
}

// A password that everybody on the machine can read is used, and that is told.
func TestPasswordFilesOfEverybody(t *testing.T) {
	if runtime.GOOS == "windows" {
		t.Skip("files have no such permissions")
	}
	file := harness.WriteFile(t, "prom:hunter2")
	config := harness.WriteConfig(t, "[profile.p]\npassword_file = \""+file+"\"\n")
	for _, c := range []struct {
		names string
		harness.Invocation
	}{
		{"DLOCK_PASSWORD_FILE", harness.Invocation{Args: []string{"ls"}, Env: []string{"DLOCK_PASSWORD_FILE=" + file}}},
		{"DLOCK_SENTINEL_PASSWORD_FILE", harness.Invocation{Args: []string{"ls"}, Env: []string{"DLOCK_SENTINEL_PASSWORD_FILE=" + file}}},
		{"password_file", harness.Invocation{Args: []string{"ls", "--profile=p"}, Env: []string{"DLOCK_CONFIG=" + config}}},
		{"--web-auth", harness.Invocation{Args: []string{"export", "--listen=127.0.0.1:0", "--web-auth", file}}},
	} {
		for mode, told := range map[os.FileMode]bool{0o600: false, 0o640: false, 0o644: true, 0o604: true} {
			if err := os.Chmod(file, mode); err != nil {
				t.Fatal(err)
			}
			c.Fake = &harness.FakeInspector{Snapshot: picture(1, nil), OnWatch: func(context.Context, func(inspect.Snapshot)) error { return nil }}
			e := c.Run(t)
			harness.WantCode(t, e, exit.OK)
			if got := strings.Contains(e.Err, c.names) && strings.Contains(e.Err, "world-readable"); got != told || strings.Contains(e.Err, "hunter2") {
				t.Errorf("%s, mode %o: %q", c.names, mode, e.Err)
			}
		}
	}
}
