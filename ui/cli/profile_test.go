package cli

import (
	"encoding/json"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"dlock/ui/cli/internal/clitest/harness"
	"dlock/ui/cli/internal/exit"
	"dlock/ui/internal/settings"
)

// inForce runs `dlock config -o json` and returns it, and its settings by name.
func inForce(t *testing.T, inv harness.Invocation) (settings.Listing, map[string]settings.Listed) {
	t.Helper()
	inv.Args = append(inv.Args, "config", "-o", "json")
	e := inv.Run(t)
	harness.WantCode(t, e, exit.OK)
	if e.Settings.ConflictWarning() == "" {
		harness.WantSilentStderr(t, e)
	}
	var c settings.Listing
	if err := json.Unmarshal([]byte(e.Out), &c); err != nil {
		t.Fatal(err)
	}
	byName := make(map[string]settings.Listed)
	for _, s := range c.Settings {
		byName[s.Name] = s
	}
	return c, byName
}

// A profile's relative files are in its folder.
func TestFilesOfAProfile(t *testing.T) {
	file := harness.WriteConfig(t, "[profile.p]\nnodes = [\"rediss://n\"]\ncacert = \"ca.pem\"\ncert = \"~/c.pem\"\naudit = \"none\"\n")
	_, all := inForce(t, harness.Invocation{Env: []string{"HOME=/home/ana", "DLOCK_PROFILE=p", "DLOCK_CONFIG=" + file}})
	for name, want := range map[string]string{"cacert": filepath.Join(filepath.Dir(file), "ca.pem"), "cert": filepath.Join("/home/ana", "c.pem"), "audit": "none"} {
		if got := all[name].Values; !slices.Equal(got, []string{want}) {
			t.Errorf("%s: %q, want %q", name, got, want)
		}
	}
}

func TestWhichProfile(t *testing.T) {
	file := harness.WriteConfig(t, "default_profile = \"one\"\n[profile.one]\nnodes = [\"redis://one\"]\n[profile.two]\nnodes = [\"redis://two\"]\ntag = \"T\"\n")
	home := t.TempDir()
	usual := filepath.Join(home, "dlock")
	if err := os.MkdirAll(usual, 0o700); err != nil {
		t.Fatal(err)
	}
	content, err := os.ReadFile(file)
	if err != nil {
		t.Fatal(err)
	}
	if err := os.WriteFile(filepath.Join(usual, "config.toml"), content, 0o600); err != nil {
		t.Fatal(err)
	}
	for _, c := range []struct {
		args, env []string
		node, tag string
	}{
		{nil, []string{"XDG_CONFIG_HOME=" + home}, "redis://one:6379", "one"},
		{nil, []string{"XDG_CONFIG_HOME=" + home, "DLOCK_PROFILE=two"}, "redis://two:6379", "T"},
		{[]string{"--profile", "two"}, []string{"XDG_CONFIG_HOME=" + home, "DLOCK_PROFILE=one"}, "redis://two:6379", "T"},
		{[]string{"--config", file}, []string{"XDG_CONFIG_HOME=" + home, "DLOCK_CONFIG=/no/such"}, "redis://one:6379", "one"},
		{[]string{"--config", "none"}, []string{"XDG_CONFIG_HOME=" + home}, settings.DefaultURL, ""},
		{nil, []string{"XDG_CONFIG_HOME=" + home, "DLOCK_CONFIG=none"}, settings.DefaultURL, ""},
		{nil, []string{"XDG_CONFIG_HOME=/no/such"}, settings.DefaultURL, ""},
		{nil, []string{"XDG_CONFIG_HOME=" + home, "REDIS_URL=redis://r"}, "redis://r:6379", ""},
	} {
		_, all := inForce(t, harness.Invocation{Args: c.args, Env: c.env})
		if got := all["node"].Values; !slices.Equal(got, []string{c.node}) || strings.Join(all["tag"].Values, "") != c.tag {
			t.Errorf("%q %q: node %q, tag %q", c.args, c.env, got, all["tag"].Values)
		}
	}
}

func TestFaultsOfAConfigFile(t *testing.T) {
	for _, c := range []struct {
		name, content string
		words         []string
	}{
		{"no TOML", "[profile.p]\nnodes = redis://h\n", []string{":2: invalid TOML"}},
		{"twice", "[profile.p]\ndb = 1\ndb = 2\n", []string{"duplicate key"}},
		{"unknown at the top", "# a comment\n\nprofiles = 1\n", []string{":3: unknown key", "default_profile"}},
		{"a table at the top", "[profiles.p]\ndb = 1\n", []string{":1: unknown key profiles;", "[profile.NAME]"}},
		{"a value for a key", "hunter22 = 1\n", []string{":1: unknown key;"}},
		{"default of another type", "default_profile = 1\n", []string{":1: default_profile must be a quoted string"}},
		{"profile is no table", "profile = 1\n", []string{":1: each profile must be a table", "[profile.NAME]"}},
		{"a profile is no table", "[profile]\np = 1\n", []string{":2: a profile must be a table"}},
		{"no such profile", "[profile.x]\n[profile.y]\n", []string{"--profile: no such profile", "available: x, y"}},
		{"no profile at all", "", []string{"has no profile", "--example"}},
		{"unknown key", "[profile.p]\nnode = [\"redis://h\"]\n", []string{":2: unknown profile key; did you mean nodes?"}},
		{"far from any key", "[profile.p]\nfrobnication = 1\n", []string{":2: unknown profile key; valid keys: nodes, db,"}},
		{"a password", "[profile.p]\npassword = \"hunter22\"\n", []string{":2: password is not allowed in this file", "password_file or password_env"}},
		{"a list wanted", "[profile.p]\n\nnodes = \"redis://h\"\n", []string{":3: nodes must be a list of URLs", "redis://host1"}},
		{"a list of numbers", "[profile.p]\nmatch = [1]\n", []string{":2: match must be a list of strings"}},
		{"an empty list", "[profile.p]\nmatch = []\n", []string{":2: match must be a list of strings"}},
		{"a table", "[profile.p]\nnodes = {a = \"b\"}\n", []string{":2: nodes must be a list"}},
		{"a list of tables", "[[profile.p.nodes]]\na = 1\n", []string{":1: nodes must be a list"}},
		{"true in quotes", "[profile.p]\ntls = \"true\"\n", []string{":2: tls must be true or false, without quotes"}},
		{"a number in quotes", "[profile.p]\ndb = \"1\"\n", []string{":2: db must be an integer"}},
		{"a fraction", "[profile.p]\ndb = 1.5\n", []string{":2: db must be an integer"}},
		{"a number out of range", "[profile.p]\ndb = -1\n", []string{":2: db must be an integer from 0"}},
		{"a bare duration", "[profile.p]\ntimeout = 300\n", []string{":2: timeout must be a string with a unit"}},
		{"no unit", "[profile.p]\ntimeout = \"300\"\n", []string{":2: timeout 300 needs a unit: 300s or 300ms"}},
		{"no share", "[profile.p]\nscan_budget = \"2\"\n", []string{":2: scan_budget 2 needs a %, for example 2%"}},
		{"too large a share", "[profile.p]\nscan_budget = \"200%\"\n", []string{":2: scan_budget must be a percentage from 0.1% to 100%"}},
		{"another word", "[profile.p]\ncolor = \"red\"\n", []string{":2: color must be auto, always or never"}},
		{"another colour", "[profile.p]\ntag_color = \"pink\"\n", []string{":2: tag_color must be red, orange"}},
		{"an empty text", "[profile.p]\nuser = \"\"\n", []string{":2: user must be a quoted string"}},
		{"a date", "[profile.p]\nuser = 2020-01-01\n", []string{":2: user must be a quoted string"}},
		{"both passwords", "[profile.p]\npassword_env = \"A\"\npassword_file = \"b\"\n", []string{":3: set password_env or password_file, not both"}},
		{"no such variable", "[profile.p]\npassword_env = \"NOT_SET\"\n", []string{":2: the variable named by password_env is not set"}},
		{"no such file", "[profile.p]\nsentinel_password_file = \"no-such\"\n", []string{":2: the file named by sentinel_password_file cannot be read"}},
		{"a wrong URL", "[profile.p]\nnodes = [\"redis://h:1\", \"http://h\"]\n", []string{":2: node 2: the URL must start with"}},
		{"a user without a password", "[profile.p]\nuser = \"ana\"\n", []string{":2 sets a user but no password is set", "DLOCK_PASSWORD"}},
		{"dotted", "profile.p.db = \"x\"\n", []string{":1: db must be an integer"}},
		{"inline", "[profile]\n\np = {user = \"a\",  db = true}\n", []string{":3: db must be an integer"}},
		{"the first fault", "[profile.p]\ndb = \"1\"\nascii = 1\n", []string{":2: db must be"}},
		{"a CA and no TLS", "[profile.p]\ncacert = \"config.toml\"\n", []string{":2 is a TLS setting but no node uses TLS"}},
		{"a CA that is none", "[profile.p]\ntls = true\ncacert = \"config.toml\"\n", []string{":3: the CA file contains no PEM certificate"}},
		{"a CA that is not there", "[profile.p]\ntls = true\ncacert = \"no-such\"\n", []string{":3: the file cannot be read"}},
		{"a certificate alone", "[profile.p]\ntls = true\ncert = \"config.toml\"\n", []string{":3: a client certificate requires its private key"}},
	} {
		t.Run(c.name, func(t *testing.T) {
			e := harness.Invocation{Args: []string{"ls", "--profile", "p", "--config", harness.WriteConfig(t, c.content)}}.Run(t)
			harness.WantCode(t, e, exit.Usage)
			harness.WantSentence(t, e, c.words...)
			if strings.Contains(e.Err, "hunter22") {
				t.Errorf("a password is printed: %s", e.Err)
			}
		})
	}
}

func TestConfigFileThatCannotBeRead(t *testing.T) {
	dir := t.TempDir()
	for _, c := range []struct {
		args, env []string
		words     []string
	}{
		{[]string{"--config", "/no/such/file"}, nil, []string{"--config", "cannot be read"}},
		{nil, []string{"DLOCK_CONFIG=/no/such/file"}, []string{"DLOCK_CONFIG", "cannot be read"}},
		{[]string{"--config", dir}, nil, []string{"directory"}},
		{[]string{"--profile", "p"}, []string{"XDG_CONFIG_HOME=" + dir}, []string{"--profile", "no config file", "--example"}},
		{nil, []string{"DLOCK_PROFILE=p", "DLOCK_CONFIG=none"}, []string{"DLOCK_PROFILE", "no config file"}},
	} {
		e := harness.Invocation{Args: append(c.args, "ls"), Env: c.env}.Run(t)
		harness.WantCode(t, e, exit.Usage)
		harness.WantSentence(t, e, c.words...)
		for _, args := range [][]string{{"version"}, {"ls", "--help"}, {"completion", "bash"}, {"config", "--example"}} {
			harness.WantCode(t, harness.Invocation{Args: append(c.args, args...), Env: c.env}.Run(t), exit.OK)
		}
	}
}

// A slip in another profile keeps nobody from this one.
func TestOnlyTheChosenProfileIsChecked(t *testing.T) {
	file := harness.WriteConfig(t, "[profile.broken]\nfrobnicate = 1\n[profile.p]\ndb = 3\n")
	_, all := inForce(t, harness.Invocation{Args: []string{"--config", file, "--profile", "p"}})
	if got := all["db"].Values; !slices.Equal(got, []string{"3"}) {
		t.Errorf("db %q", got)
	}
}

// What a profile says about reaching nodes is about its own. Credentials go
// nowhere else.
func TestCredentialsOfAProfileStayWithItsNodes(t *testing.T) {
	file := harness.WriteConfig(t, `default_profile = "prod"
[profile.prod]
nodes = ["rediss://prod"]
user = "ops"
password_env = "PROD_PW"
sentinel_user = "s"
sentinel_password_env = "PROD_PW"
db = 7
insecure = true
tag = "PROD"
read_only = true
stuck_after = "1h"
[profile.creds]
user = "ops"
password_env = "PROD_PW"
`)
	env := []string{"DLOCK_CONFIG=" + file, "PROD_PW=hunter22"}
	foreign := func(s settings.Settings) bool {
		return s.User == "" && s.Password == "" && s.SentinelUser == "" && s.SentinelPassword == "" && s.DB == 0 && !s.Insecure && s.Tag == ""
	}
	own := func(s settings.Settings) bool {
		return s.User == "ops" && s.Password == "hunter22" && s.SentinelPassword == "hunter22" && s.DB == 7 && s.Insecure && s.Tag == "PROD"
	}
	for _, c := range []struct {
		name   string
		args   []string
		env    []string
		want   func(settings.Settings) bool
		unused int
	}{
		{"its own nodes", nil, nil, own, 0},
		{"chosen by name", []string{"--profile", "prod"}, nil, own, 0},
		{"other nodes by --node", []string{"--node", "redis://other"}, nil, foreign, 7},
		{"other nodes by DLOCK_NODES", nil, []string{"DLOCK_NODES=redis://other"}, foreign, 7},
		{"other nodes by REDIS_URL", nil, []string{"REDIS_URL=redis://other"}, foreign, 7},
		{"DLOCK_PROFILE and --node", []string{"--node", "redis://other"}, []string{"DLOCK_PROFILE=prod"}, foreign, 7},
		{"both on one command line", []string{"--node", "rediss://other", "--profile", "prod"}, nil, own, 0},
		{"a profile without nodes", []string{"--node", "redis://other", "--profile", "creds"}, nil, func(s settings.Settings) bool { return s.User == "ops" && s.Password == "hunter22" && s.Tag == "" }, 0},
	} {
		t.Run(c.name, func(t *testing.T) {
			e := harness.Invocation{Args: append(c.args, "config"), Env: append(c.env, env...)}.Run(t)
			harness.WantCode(t, e, exit.OK)
			if !c.want(e.Settings) {
				t.Errorf("%+v", e.Settings)
			}
			if c.name != "a profile without nodes" && (!e.Settings.ReadOnly || e.Settings.Look.StuckAfter.Hours() != 1) {
				t.Error("what is not about reaching nodes does not count")
			}
			if strings.Contains(e.Out, "hunter22") {
				t.Errorf("the password is printed: %s", e.Out)
			}
			conf, _ := inForce(t, harness.Invocation{Args: c.args, Env: append(c.env, env...)})
			if strings.Contains(e.Out, "not used: ") != (c.unused > 0) || len(conf.Unused) != c.unused {
				t.Errorf("%d entries are told as not used, want %d:\n%s", len(conf.Unused), c.unused, e.Out)
			}
		})
	}
	// Somebody who types a profile's name must not look at other nodes.
	for _, variable := range []string{"REDIS_URL", "DLOCK_NODES"} {
		e := harness.Invocation{Args: []string{"ls", "--profile", "prod"}, Env: append([]string{variable + "=redis://other"}, env...)}.Run(t)
		harness.WantCode(t, e, exit.Usage)
		harness.WantSentence(t, e, "--profile", file+":3", "unset "+variable)
	}
}

func TestAPasswordInASharedFileIsRefused(t *testing.T) {
	const config = "[profile.p]\nnodes = [\"redis://:hunter22@h\"]\n[profile.q]\nnodes = [\"redis://h\"]\n"
	file := harness.WriteConfig(t, config)
	for mode, refused := range map[os.FileMode]bool{0o600: false, 0o640: true, 0o644: true, 0o400: false} {
		if err := os.Chmod(file, mode); err != nil {
			t.Fatal(err)
		}
		e := harness.Invocation{Args: []string{"config", "--config", file, "--profile", "p"}}.Run(t)
		if os.PathSeparator == '\\' {
			continue // there are no such modes
		}
		if refused {
			harness.WantCode(t, e, exit.Usage)
			harness.WantSentence(t, e, file+":2", "chmod 600", "password_file")
		} else {
			harness.WantCode(t, e, exit.OK)
		}
		if strings.Contains(e.Out+e.Err, "hunter22") {
			t.Errorf("the password is printed: %s%s", e.Out, e.Err)
		}
		harness.WantCode(t, harness.Invocation{Args: []string{"config", "--config", file, "--profile", "q"}}.Run(t), exit.OK)
	}
}

// The example of the help is understood.
func TestExampleConfig(t *testing.T) {
	e := harness.Invocation{Args: []string{"config", "--example"}}.Run(t)
	harness.WantCode(t, e, exit.OK)
	inForce(t, harness.Invocation{Args: []string{"--config", harness.WriteConfig(t, e.Out), "--profile", "prod"}})
	inForce(t, harness.Invocation{Args: []string{"--config", harness.WriteConfig(t, e.Out)}})
}

// So is the one of the documentation.
func TestExampleInTheDocs(t *testing.T) {
	page, err := os.ReadFile("../../docs/connecting.md")
	if err != nil {
		t.Fatal(err)
	}
	_, rest, found := strings.Cut(string(page), "```toml\n")
	example, _, closed := strings.Cut(rest, "```")
	if !found || !closed {
		t.Fatal("docs/connecting.md shows no config file")
	}
	for profile, env := range map[string]string{"prod": "DLOCK_PASSWORD=p", "test": "A=b"} {
		_, all := inForce(t, harness.Invocation{Args: []string{"--config", harness.WriteConfig(t, example), "--profile", profile}, Env: []string{env}})
		if all["node"].From != settings.FromProfile {
			t.Errorf("%s: the nodes come from %s", profile, all["node"].From)
		}
	}
}

func TestOnlyConfigAndDoctorReportAKeyThatChangesNothing(t *testing.T) {
	file := harness.WriteConfig(t, "[profile.p]\nnodes = ['redis://h']\ndefault_profile = 'p'\n")
	for command, isReported := range map[string]bool{"config": true, "doctor": true, "ls": false} {
		e := harness.Invocation{Args: []string{command, "--profile", "p", "--config", file}, Fake: watched()}.Run(t)
		if e.Code == exit.Usage || strings.Contains(e.Out+e.Err, "not used: default_profile") != isReported {
			t.Errorf("%s exits with %d:\n%s%s", command, e.Code, e.Out, e.Err)
		}
	}
}
