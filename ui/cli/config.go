package cli

import (
	"io"
	"strings"

	"github.com/spf13/cobra"

	"dlock/ui/cli/internal/cmdutil"
	"dlock/ui/cli/internal/output"
	"dlock/ui/internal/document"
	"dlock/ui/internal/settings"
	"dlock/ui/internal/text"
)

const configHelp = `Show each setting with its value and its source: an option, an environment
variable, a line of the config file, or the default.

Passwords are hidden, and so are the arguments of commands such as --via's.
Groups that were muted in the live view are listed last.

Profiles in the config file ($XDG_CONFIG_HOME/dlock/config.toml) define nodes
and their connection and display settings. Select one with --profile NAME,
DLOCK_PROFILE, or default_profile in the file.

If --node, DLOCK_NODES or REDIS_URL replaces a profile's nodes, the profile's
credentials, db, TLS settings, commands and tag are ignored. To use them with
other nodes, pass both --node and --profile on the command line.

See docs/connecting.md, which also says when a conflict between those variables
and a profile is an error or disables writes.`

const configExamples = `  dlock config
  dlock config --profile prod -o json
  dlock config --example
  mkdir -p ~/.config/dlock
  dlock config --example > ~/.config/dlock/config.toml`

func newCmdConfig(p *cmdutil.Factory) *cobra.Command {
	var example bool
	c := &cobra.Command{
		Use:         "config [options]",
		SuggestFor:  []string{"settings", "env", "profiles"},
		Short:       "Show the effective settings and their sources",
		Long:        configHelp,
		Example:     configExamples,
		Annotations: cmdutil.Traits{cmdutil.TraitFormats: "text json", cmdutil.TraitNeeds: cmdutil.NeedsNoLogin},
		Args:        cmdutil.NoArgs,
		PersistentPreRunE: func(c *cobra.Command, _ []string) error {
			// The errors about a missing file or profile refer to the example, so they must not prevent it.
			if example {
				c.Annotations[cmdutil.TraitNeeds] = cmdutil.NeedsNothing
			}
			return p.Prepare(c)
		},
		RunE: func(c *cobra.Command, _ []string) error {
			if example {
				_, err := io.WriteString(p.Stdout, settings.Example)
				return err
			}
			list := p.Settings.List()
			if groups, file := p.SavedMutes(); len(groups) > 0 {
				list.Muted = &settings.SavedMutes{Groups: document.Texts(groups), File: document.Prose(file)}
			}
			if p.Format == "json" {
				return document.Write(p.Stdout, list, true)
			}
			return printConfig(p, list)
		},
	}
	c.Flags().BoolVar(&example, "example", false, "print an example config file")
	return c
}

func printConfig(p *cmdutil.Factory, c settings.Listing) error {
	pg := p.NewPage(p.Stdout)
	none := func(s *string, words string) string {
		if s == nil {
			return words
		}
		return *s
	}
	pg.Field("file", text.Escaped(none(c.ConfigFile, "none")), output.Plain)
	pg.Field("profile", text.Escaped(none(c.Profile, "none")), output.Plain)
	pg.Line("")
	t := &output.Table{Columns: []output.Column{{Title: "SETTING"}, {Title: "VALUE", MinWidth: 20, CutMiddle: true}, {Title: "FROM", MinWidth: 12, CutMiddle: true}}}
	for _, one := range c.Settings {
		values, st := one.Values, output.Plain
		switch {
		case one.Secret && one.From == settings.FromPrompt:
			values = []string{"prompted (hidden)"}
		case one.Secret && one.Set:
			values = []string{"set (hidden)"}
		case len(values) == 0:
			values, st = []string{"not set"}, output.Faint
		}
		name := one.Name
		for _, v := range values {
			t.Rows = append(t.Rows, []output.Cell{{Text: text.Clean(name), Style: output.Plain}, {Text: text.Escaped(v), Style: st}, {Text: text.Escaped(none(one.Where, "default")), Style: output.Faint}})
			name = ""
		}
	}
	pg.Table(t)
	for _, sentence := range settings.DescribeUnused(c.Unused) {
		pg.Line("")
		pg.Paragraph(0, text.Escaped(sentence))
	}
	if m := c.Muted; m != nil {
		pg.Line("")
		pg.Paragraph(0, text.Escaped("groups muted in the live view (:unmute there undoes it): "+strings.Join(m.Groups, ", ")))
		pg.Line("saved in %s", text.Escaped(m.File))
	}
	return pg.Print(p.Stdout)
}
