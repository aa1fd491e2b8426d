package cli

import (
	"io"
	"path/filepath"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"dlock/inspect"
	"dlock/lockcore/node"
	"dlock/ui/document"
	"dlock/ui/text"
)

const configHelp = `Show each setting, its value and where that came from: an option, a variable of
the environment, a line of the config file, or the default. Passwords are shown
as set or not set.

Profiles of a config file ($XDG_CONFIG_HOME/dlock/config.toml) name nodes, and how
to reach and show them; --profile NAME, DLOCK_PROFILE or default_profile in the
file chooses one. A profile's credentials go to its own nodes: where others are in
force, by --node, DLOCK_NODES or REDIS_URL, what it says about reaching nodes
does not count, unless --node and --profile stand on one command line.`

const configExamples = `  dlock config
  dlock config --profile prod -o json
  mkdir -p ~/.config/dlock && dlock config --example > ~/.config/dlock/config.toml`

func (p *program) configCommand() *cobra.Command {
	var example bool
	c := &cobra.Command{
		Use:         "config [options]",
		SuggestFor:  []string{"settings", "env", "profiles"},
		Short:       "Show the settings in force and where each came from",
		Long:        configHelp,
		Example:     configExamples,
		Annotations: traits{formats: "text json", needs: noLogin},
		Args:        noArgs,
		RunE: func(c *cobra.Command, _ []string) error {
			if example {
				_, err := io.WriteString(p.stdout, exampleConfig)
				return err
			}
			list := p.settings.list(c.Root().PersistentFlags(), p.env)
			if p.format == "json" {
				return document.Write(p.stdout, list, true)
			}
			return p.printConfig(list)
		},
	}
	c.Flags().BoolVar(&example, "example", false, "print a config file to start from")
	return c
}

// configJSON is what `config -o json` prints.
type configJSON struct {
	Schema     int           `json:"schema"`
	ConfigFile *string       `json:"config_file"`
	Profile    *string       `json:"profile"`
	Settings   []settingJSON `json:"settings"`
	Unused     []unusedJSON  `json:"unused"`
}

// settingJSON is one setting. A secret has no value here, only Set.
type settingJSON struct {
	Name   string     `json:"name"`
	Values []string   `json:"values"`
	Secret bool       `json:"secret"`
	Set    bool       `json:"set"`
	From   originKind `json:"from"`
	Where  *string    `json:"where"`
}

// unusedJSON is a key of the profile that does not count, and why.
type unusedJSON struct {
	Key   string `json:"key"`
	Where string `json:"where"`
	Why   string `json:"why"`
}

// list describes the settings in force. No secret is part of it.
func (s *settings) list(f *pflag.FlagSet, env environment) configJSON {
	c := configJSON{Schema: document.Schema, Profile: document.Text(s.profile), Settings: []settingJSON{}, Unused: []unusedJSON{}}
	if s.file != nil {
		c.ConfigFile = document.Text(s.file.name)
	}
	add := func(name string, secret bool, values ...string) {
		o, known := s.origins[name]
		if !known {
			o = origin{kind: fromDefault}
		}
		one := settingJSON{Name: name, Secret: secret, From: o.kind, Set: o.kind != fromDefault, Values: []string{}}
		if o.kind != fromDefault {
			one.Where = document.Text(o.where)
		}
		for _, v := range values {
			if text.HasCredentials(v) && name != "node" {
				v = "(a URL, which is not shown)"
			}
			if v != "" {
				one.Values = append(one.Values, document.Prose(v))
			}
		}
		c.Settings = append(c.Settings, one)
	}
	for _, one := range catalogue {
		switch flag := f.Lookup(one.flag); one.flag {
		case "node":
			add("node", false, maskAll(s.nodes)...)
		case "match":
			add("match", false, orDefault(s.match)...)
		case "audit":
			add("audit", false, s.auditFile(env))
		default:
			add(one.flag, false, flag.Value.String())
		}
		switch one.flag {
		case "user":
			add("password", true)
		case "sentinel-user":
			add("sentinel-password", true)
		}
	}
	add(keyTag, false, s.tag)
	add(keyTagColor, false, s.tagColor)
	for _, e := range s.unused {
		c.Unused = append(c.Unused, unusedJSON{
			Key: e.key, Where: document.Prose(s.chosen.where(e)),
			Why: "the nodes come from " + s.nodesFrom + ", and what a profile says about reaching nodes is about its own",
		})
	}
	return c
}

// orDefault is the globs that are scanned for.
func orDefault(match []string) []string {
	if len(match) == 0 {
		return []string{inspect.DefaultMatch}
	}
	return match
}

// maskAll returns the URLs without their passwords. One that cannot be read is
// not repeated at all.
func maskAll(urls []string) []string {
	var out []string
	for _, raw := range urls {
		shown, err := node.Mask(raw)
		if err != nil {
			shown = "(" + err.Error() + ")"
		}
		out = append(out, shown)
	}
	return out
}

func (p *program) printConfig(c configJSON) error {
	pg := p.page(p.stdout)
	none := func(s *string, words string) string {
		if s == nil {
			return words
		}
		return *s
	}
	pg.field("file", text.Escaped(none(c.ConfigFile, "none")), plain)
	pg.field("profile", text.Escaped(none(c.Profile, "none")), plain)
	pg.line("")
	t := &table{columns: []column{{title: "SETTING"}, {title: "VALUE", least: 20, middle: true}, {title: "FROM", least: 12, middle: true}}}
	for _, one := range c.Settings {
		values, st := one.Values, plain
		switch {
		case one.Secret && one.From == fromPrompt:
			values = []string{"asked for (hidden)"}
		case one.Secret && one.Set:
			values = []string{"set (hidden)"}
		case len(values) == 0:
			values, st = []string{"not set"}, faint
		}
		name := one.Name
		for _, v := range values {
			t.rows = append(t.rows, []cell{{text.Clean(name), plain}, {text.Escaped(v), st}, {text.Escaped(none(one.Where, "default")), faint}})
			name = ""
		}
	}
	pg.table(t)
	if len(c.Unused) > 0 {
		var keys []string
		for _, u := range c.Unused {
			keys = append(keys, u.Key+" ("+u.Where+")")
		}
		pg.line("")
		pg.paragraph(0, text.Escaped("not used: "+strings.Join(keys, ", ")+", since "+c.Unused[0].Why))
	}
	return pg.print(p.stdout)
}

// auditFile is the file that releases are recorded in, none or "" if there is
// no place for one.
func (s *settings) auditFile(env environment) string {
	if s.audit != "" {
		return s.audit
	}
	if dir := env.stateDir(); dir != "" {
		return filepath.Join(dir, "dlock", "audit.jsonl")
	}
	return ""
}

const exampleConfig = `# A config file of dlock; its place is $XDG_CONFIG_HOME/dlock/config.toml.
# What it says counts after the options of the command line and the DLOCK_
# variables. dlock config shows what is in force and where it came from.

# The profile that is used when --profile and DLOCK_PROFILE name none.
# default_profile = "prod"

[profile.prod]
# Independent nodes, one URL each; or one redis+sentinel:// or redis+cluster://.
nodes = ["rediss://10.0.0.1:6379", "rediss://10.0.0.2:6379", "rediss://10.0.0.3:6379"]
# How the environment is called on screen, and in which colour: red, orange,
# green, blue, purple or grey.
tag = "PROD"
tag_color = "red"
# Refuse everything that writes; --read-only=false allows it for once.
read_only = true

# Who we are. Passwords stay out of this file: a file of their own, or a variable.
# user = "ops"
# password_file = "prod.password"
# password_env = "PROD_REDIS_PASSWORD"
# The sentinels have accounts of their own.
# sentinel_user = "ops"
# sentinel_password_file = "prod-sentinel.password"
# sentinel_password_env = "PROD_SENTINEL_PASSWORD"

# TLS for URLs other than rediss:// too, a CA of one's own, a client
# certificate, and the name on the servers' certificates if it is not the host's.
# Names of files are taken from this file's folder; ~/ is the home directory.
# tls = true
# cacert = "ca.pem"
# cert = "client.pem"
# key = "client.key"
# sni = "redis.internal"
# insecure = false

# Which keys, and which database where the URL names none.
# match = ["lock:*", "job:*"]
# all = true   # those of every known lock library too
# db = 0

# How we look.
# timeout = "300ms"
# interval = "1s"
# scan_budget = "2%"
# stuck_after = "10m"
# audit = "~/dlock-audit.jsonl"
# color = "auto"
# ascii = false
# mouse = false
# theme = "default"

[profile.test]
nodes = ["redis://127.0.0.1:6379"]
`
