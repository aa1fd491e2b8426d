package main

import (
	"bytes"
	"cmp"
	"compress/gzip"
	"path/filepath"
	"regexp"
	"strings"
	"sync"

	"github.com/spf13/cobra"
	"github.com/spf13/cobra/doc"
	"github.com/spf13/pflag"

	"dlock/ui/cli"
	"dlock/ui/cli/internal/cmdutil"
)

// outdent takes the margin from tables, which are laid out for all 80 columns.
var outdent = strings.NewReplacer("\n.EX\n", "\n.in 0\n.EX\n", "\n.EE\n", "\n.EE\n.in\n")

// writePages writes a packed page for each command and each topic of the help.
func writePages(dir, version string) error {
	for _, c := range documented(cli.Commands()) {
		var page, packed bytes.Buffer
		header := &doc.GenManHeader{
			Title:  strings.ToUpper(pageName(c)),
			Source: "dlock " + version,
			Manual: "dlock manual",
		}
		toMarkdown(c)
		if err := doc.GenMan(c, header, &page); err != nil {
			return err
		}
		packer := gzip.NewWriter(&packed)
		_, err := outdent.WriteString(packer, page.String())
		if err := cmp.Or(err, packer.Close()); err != nil {
			return err
		}
		if err := writeFile(filepath.Join(dir, pageName(c)+".1.gz"), packed.Bytes()); err != nil {
			return err
		}
	}
	return nil
}

// documented lists c and the commands below it that get a page, parents first.
func documented(c *cobra.Command) []*cobra.Command {
	all := []*cobra.Command{c}
	for _, sub := range c.Commands() {
		if sub.IsAvailableCommand() || sub.IsAdditionalHelpTopicCommand() {
			all = append(all, documented(sub)...)
		}
	}
	return all
}

func pageName(c *cobra.Command) string {
	return strings.ReplaceAll(c.CommandPath(), " ", "-")
}

// toMarkdown rewrites the help of c, which is plain text, for cobra, which takes it for
// Markdown: tables would run together, and the stars of globs would vanish.
func toMarkdown(c *cobra.Command) {
	var parts []string
	for paragraph := range strings.SplitSeq(cmp.Or(c.Long, c.Short), "\n\n") {
		if strings.Contains(paragraph, "  ") || strings.Contains(paragraph, "\t") {
			parts = append(parts, "```\n"+paragraph+"\n```")
		} else {
			parts = append(parts, escape(strings.ReplaceAll(paragraph, "\n", " ")))
		}
	}

	// cobra's own list of options has the zero value where --help says what an option takes.
	parts = append(parts, "# OPTIONS")
	c.InitDefaultHelpFlag()
	c.LocalFlags().VisitAll(func(f *pflag.Flag) {
		if f.Hidden {
			return
		}
		var alone pflag.FlagSet
		alone.AddFlag(f)
		name, meaning, _ := strings.Cut(strings.TrimSpace(cmdutil.FlagUsages(&alone, 0)), "  ")
		parts = append(parts, "**"+escape(name)+"**\n: "+escape(strings.TrimSpace(meaning)))
		f.Hidden = true
	})

	if c.HasParent() {
		parts = append(parts, "See **dlock-options(1)** for the global options, such as --node and -o.")
	}
	if c.HasAvailableSubCommands() {
		c.Use += " [command] [options]"
	}
	c.Long = strings.Join(parts, "\n\n")
	c.DisableAutoGenTag = true
}

var markup = sync.OnceValue(func() *regexp.Regexp { return regexp.MustCompile("[\\\\`*_\\[\\]<>#&~|:]") })

func escape(plain string) string { return markup().ReplaceAllString(plain, `\$0`) }
