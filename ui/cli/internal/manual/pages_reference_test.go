package main

import (
	"fmt"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/spf13/cobra"

	"dlock/inspect/metrics"
	"dlock/inspect/testdata/reftest"
	lockmetrics "dlock/lockcore/metrics"
	"dlock/ui/cli"
)

const reference = "../../../../docs/reference/"

// helpFooter follows each command's options. The page says it once, at the top.
const helpFooter = `See "dlock help options" for the global options, such as --node and -o.`

// omittedHelp matches the paragraphs that the page leaves out: the examples, the closing pointer to the manual, and
// the rule on naming a server, which the topic "connecting" has too.
var omittedHelp = regexp.MustCompile(`(?m)^(Examples:|See docs/.*|Name the server with .*)\n(.+\n)*\n?`)

func TestReferenceOfCommands(t *testing.T) {
	root := cli.Commands()
	described := make(map[string]string)
	var index []string
	var commands, topics strings.Builder
	for _, c := range root.Commands() {
		section, title := &commands, c.CommandPath()
		if c.IsAdditionalHelpTopicCommand() {
			section, title = &topics, "dlock help "+c.Name()
		} else if !c.IsAvailableCommand() {
			continue
		}
		index = append(index, "["+c.Name()+"](#"+strings.ReplaceAll(title, " ", "-")+")")
		shared := hideRepeatedOptions(c, described)
		var help strings.Builder
		root.SetOut(&help)
		if err := c.Help(); err != nil {
			t.Fatal(err)
		}
		text := strings.TrimSpace(omittedHelp.ReplaceAllString(strings.ReplaceAll(help.String(), "\n"+helpFooter+"\n", ""), ""))
		fmt.Fprintf(section, "\n## %s\n\n```text\n%s\n```\n%s", title, text, shared)
	}
	reftest.Section(t, reference+"commands.md", "help", func(string) string {
		return strings.Join(index, ",\n") + "\n" + commands.String() + topics.String()
	})
}

// hideRepeatedOptions hides the long shared options that an earlier command has
// described in the same words, and returns a line that links there. described maps each to its command.
func hideRepeatedOptions(c *cobra.Command, described map[string]string) string {
	var links []string
	for _, name := range []string{"at", "from", "record", "record-max", "sample-budget", "trust-restarts"} {
		f := c.LocalFlags().Lookup(name)
		if f == nil || c.Name() == "demo" { // it comes first, but a reader expects these options under top
			continue
		}
		if first, ok := described[name+f.Usage+f.DefValue]; ok {
			f.Hidden = true
			links = append(links, "[`--"+name+"`](#dlock-"+first+")")
		} else {
			described[name+f.Usage+f.DefValue] = c.Name()
		}
	}
	if len(links) == 0 {
		return ""
	}
	return "\nIt also takes " + strings.Join(links, ", ") + ".\n"
}

func TestReferenceOfMetrics(t *testing.T) {
	// A Desc exposes its fields only as text.
	form := regexp.MustCompile(`fqName: "(\w+)", help: ("(?:[^"\\]|\\.)*").*variableLabels: (\{[^}]*\})`)
	for name, collector := range map[string]prometheus.Collector{"exporter": metrics.New(0), "client": lockmetrics.New(lockmetrics.Options{})} {
		descs := make(chan *prometheus.Desc)
		go func() {
			collector.Describe(descs)
			close(descs)
		}()
		var rows []string
		for d := range descs {
			fields := form.FindStringSubmatch(d.String())
			if fields == nil {
				t.Fatalf("cannot parse %s", d)
			}
			help, err := strconv.Unquote(fields[2])
			if err != nil {
				t.Fatal(err)
			}
			rows = append(rows, "* `"+fields[1]+strings.TrimSuffix(fields[3], "{}")+"`: "+help+"\n")
		}
		slices.Sort(rows)
		reftest.Section(t, reference+"metrics.md", name, func(string) string {
			return strings.Join(rows, "")
		})
	}
}
