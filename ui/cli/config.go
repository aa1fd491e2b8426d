package cli

import (
	"io"
	"strings"

	"github.com/spf13/cobra"

	"dlock/ui/document"
	"dlock/ui/settings"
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
				_, err := io.WriteString(p.stdout, settings.Example)
				return err
			}
			list := p.settings.List()
			if p.format == "json" {
				return document.Write(p.stdout, list, true)
			}
			return p.printConfig(list)
		},
	}
	c.Flags().BoolVar(&example, "example", false, "print a config file to start from")
	return c
}

func (p *program) printConfig(c settings.Listing) error {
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
		case one.Secret && one.From == settings.FromPrompt:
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
