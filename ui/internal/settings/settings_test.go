package settings

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/spf13/pflag"
	"pgregory.net/rapid"
)

// writeFile writes a file that only its owner can read.
func writeFile(t *testing.T, content string) string {
	t.Helper()
	name := filepath.Join(t.TempDir(), "file")
	if err := os.WriteFile(name, []byte(content), 0o600); err != nil {
		t.Fatal(err)
	}
	return name
}

func resolved(t *testing.T, args, env []string, ownNodes bool) *Settings {
	t.Helper()
	var s Settings
	flags := pflag.NewFlagSet("", pflag.ContinueOnError)
	s.Register(flags, NewEnvironment(env), []string{"default", "mono", "high-contrast"})
	if err := errors.Join(flags.Parse(args), s.Resolve(ownNodes)); err != nil {
		t.Fatal(err)
	}
	return &s
}

// samples are three values of each setting, as a flag and a variable take them
// and as `dlock config` shows them.
func samples(one setting) [3]string {
	if one.flag == flagExporter {
		return [3]string{"http://a:1", "http://b:1", "http://c:1"}
	}
	switch one.kind {
	case unitValue:
		if one.flag == "scan-budget" {
			return [3]string{"1%", "3%", "5%"}
		}
		return [3]string{"2s", "3s", "5s"}
	case boolValue:
		return [3]string{"true", "true", "true"}
	case numberValue:
		return [3]string{"1", "3", "5"}
	}
	switch one.flag {
	case "node":
		return [3]string{"redis://a:1", "redis://b:1", "redis://c:1"}
	case flagMaxHold:
		return [3]string{"a=2s", "b=3s", "c=5s"}
	case flagLeader:
		return [3]string{"a=1", "b=3", "c=5"}
	case "holder-command":
		return [3]string{"a %o", "b %h", "c %p"}
	case "color":
		return [3]string{"always", "never", "always"}
	case "theme":
		return [3]string{"mono", "high-contrast", "mono"}
	}
	if one.file {
		return [3]string{"/a", "/b", "/c"}
	}
	return [3]string{"a", "b", "c"}
}

// Each setting comes from the flag, else the variable, else the profile, else it
// has its default, and dlock config says so.
func TestPrecedenceOfEverySetting(t *testing.T) {
	for _, one := range catalogue {
		t.Run(one.flag, func(t *testing.T) {
			values := samples(one)
			variable := one.variable
			if one.flag == "node" {
				variable = "DLOCK_NODES"
			}
			quoted := fmt.Sprintf("%q", values[2])
			switch one.kind {
			case listValue:
				quoted = "[" + quoted + "]"
			case boolValue, numberValue:
				quoted = values[2]
			case tableValue:
				glob, value, _ := strings.Cut(values[2], "=")
				quoted = fmt.Sprintf("{%s = %q}", glob, value)
			}
			config := "default_profile = \"p\"\n[profile.p]\n"
			if one.key != "" {
				config += one.key + " = " + quoted + "\n"
			}
			if one.flag != "node" {
				config += "nodes = [\"redis://n:1\"]\n"
			}
			file := writeFile(t, config)
			flag, env, profile := []string{"--" + one.flag + "=" + values[0]}, variable+"="+values[1], "DLOCK_CONFIG="+file
			if one.flag == "debug" {
				dir := t.TempDir()
				values[0], values[1] = filepath.Join(dir, "a"), filepath.Join(dir, "b")
				flag, env = []string{"--debug", values[0]}, variable+"="+values[1]
			}
			for _, c := range []struct {
				name  string
				args  []string
				env   []string
				value string
				from  Source
				where string
			}{
				{"flag", flag, []string{env, profile}, values[0], FromFlag, "--" + one.flag},
				{"variable", nil, []string{env, profile}, values[1], FromEnv, variable},
				{"profile", nil, []string{profile}, values[2], FromProfile, file + ":3"},
				{"default", nil, []string{"DLOCK_CONFIG=none"}, "", FromDefault, ""},
			} {
				if c.name == "profile" && one.key == "" {
					continue
				}
				all := resolved(t, c.args, c.env, false).List().Settings
				got := all[slices.IndexFunc(all, func(l Listed) bool { return l.Name == one.flag })]
				if got.From != c.from || c.where != "" && (got.Where == nil || *got.Where != c.where) || c.where == "" && got.Where != nil {
					t.Errorf("%s: from %s, %v", c.name, got.From, got.Where)
				}
				if one.flag == "holder-command" {
					c.value = withoutArguments(c.value)
				}
				if c.value != "" && !got.Secret && !slices.Equal(got.Values, []string{c.value}) {
					t.Errorf("%s: %q, want %q", c.name, got.Values, c.value)
				}
				if c.value == "" && slices.Equal(got.Values, []string{values[2]}) {
					t.Errorf("the default is the sample %q, which shows nothing", values[2])
				}
			}
		})
	}
}

// The demo has nothing to do with profiles but for how it looks.
func TestTheDemoTakesOnlyTheLookOfAProfile(t *testing.T) {
	file := writeFile(t, "default_profile = \"p\"\n[profile.p]\nnodes = [\"rediss://prod\"]\n"+
		"user = \"u\"\npassword_file = \"no-such\"\nread_only = true\nascii = true\ndb = 5\n")
	s := resolved(t, nil, []string{"DLOCK_CONFIG=" + file}, true)
	if !s.ASCII || s.ReadOnly || s.User != "" || s.DB != 0 || s.Tag != "" {
		t.Errorf("%+v", s)
	}
}

// The line of each key is found, however the document is laid out.
func TestLinesOfKeys(t *testing.T) {
	rapid.Check(t, func(rt *rapid.T) {
		var doc strings.Builder
		want := map[string]int{}
		line := 1
		for n := range rapid.IntRange(1, 6).Draw(rt, "profiles") {
			for range rapid.IntRange(0, 3).Draw(rt, "blank lines") {
				doc.WriteString(rapid.SampledFrom([]string{"\n", "# [profile.p] db = 1\n", "\t\r\n"}).Draw(rt, "blank"))
				line++
			}
			name := fmt.Sprintf("p%d", n)
			switch rapid.IntRange(0, 2).Draw(rt, "form") {
			case 0:
				fmt.Fprintf(&doc, "[profile.%s]\nmatch = [\n  'a',\n]\ndb = 1\n", name)
				want[pathOf("profile", name, "match")], want[pathOf("profile", name, "db")] = line+1, line+4
				line += 5
			case 1:
				fmt.Fprintf(&doc, "[profile]\n%s = {user = 'u', db = 1}\n", name)
				if strings.Count(doc.String(), "[profile]\n") > 1 {
					return // a table is there once
				}
				want[pathOf("profile", name, "user")], want[pathOf("profile", name, "db")] = line+1, line+1
				line += 2
			default:
				fmt.Fprintf(&doc, "[profile.%s]\nuser = '''a\nb\nc'''\n\"db\" = 1\n", name)
				want[pathOf("profile", name, "user")], want[pathOf("profile", name, "db")] = line+1, line+4
				line += 5
			}
		}
		_, lines, at, err := parseTOML([]byte(doc.String()))
		if err != nil {
			rt.Fatalf("line %d: %v\n%s", at, err, doc.String())
		}
		for path, line := range want {
			if lines[path] != line {
				rt.Fatalf("%q is said to be on line %d, not %d:\n%s", path, lines[path], line, doc.String())
			}
		}
	})
}

func FuzzConfigFile(f *testing.F) {
	f.Add([]byte(Example))
	f.Add([]byte("profile.p = {nodes = ['redis://h'], db = 1}"))
	f.Add([]byte("[[profile.p]]\n[profile.p.q]\n"))
	f.Fuzz(func(t *testing.T, data []byte) {
		root, lines, line, err := parseTOML(data)
		if err != nil {
			if line < 0 || line > strings.Count(string(data), "\n")+1 {
				t.Errorf("a fault on line %d of %d", line, strings.Count(string(data), "\n")+1)
			}
			return
		}
		file := &configFile{name: "f", root: root, lines: lines}
		file.takeMisplaced(nil, root)
		for _, name := range file.names() {
			p, err := file.profile(name, "test")
			for _, e := range p {
				if err == nil && (len(e.values) == 0 || !strings.HasPrefix(e.from.where, "f:")) {
					t.Errorf("%+v", e)
				}
			}
		}
	})
}

func TestPasswordFiles(t *testing.T) {
	for content, want := range map[string]string{
		"plain":         "plain",
		"newline\n":     "newline",
		"windows\r\n":   "windows",
		"two\n\n":       "two",
		"crlf \r\n\r\n": "crlf ",
		" blanks ":      " blanks ",
		"a\nb":          "a\nb",
		"\xff\x00bytes": "\xff\x00bytes",
	} {
		if got, err := (&Settings{}).PasswordFile(writeFile(t, content), "it"); got != want || err != nil {
			t.Errorf("%q: %q, %v", content, got, err)
		}
	}
	for name, words := range map[string]string{
		writeFile(t, ""):   "it is empty",
		writeFile(t, "\n"): "it is empty",
		writeFile(t, strings.Repeat("x", maxPassword+1)): "larger than 64 KiB",
		t.TempDir():            "directory",
		"/no/such/hunter22/xy": "cannot be read",
	} {
		got, err := (&Settings{}).PasswordFile(name, "it")
		if err == nil || got != "" || !strings.Contains(err.Error(), words) || strings.Contains(err.Error(), "hunter22") {
			t.Errorf("%s: %q, %v", name, got, err)
		}
	}
}

func TestPasswordsInURLsWithSeveralHostsAreKnown(t *testing.T) {
	for _, raw := range []string{
		"redis+sentinel://u:hunter22@h1:1,h2:2/m/0", "redis+cluster://:hunter22@h1:1,h2:2,h3:3", "redis+cluster://hunter22@h1,h2:2", "redis://:hunter22@h",
	} {
		if got := (Access{Nodes: []string{raw}}).Secrets().Redact("ERR auth hunter22"); strings.Contains(got, "hunter22") {
			t.Errorf("%s: %s", raw, got)
		}
	}
}

// With all that is commented out, the example is understood and has every key.
func TestExampleShowsEveryKey(t *testing.T) {
	var all strings.Builder
	for line := range strings.Lines(Example) {
		commented, ok := strings.CutPrefix(line, "# ")
		if ok && (strings.Contains(commented, " = ") || strings.HasPrefix(commented, "[profile.")) {
			line = commented
		}
		all.WriteString(line)
	}
	root, lines, _, err := parseTOML([]byte(all.String()))
	if err != nil {
		t.Fatal(err)
	}
	p, err := (&configFile{name: "example", root: root, lines: lines}).profile("prod", "")
	if err != nil {
		t.Fatal(err)
	}
	for _, key := range profileKeys() {
		if _, ok := p[key]; !ok {
			t.Errorf("the example does not show %s", key)
		}
	}
}
