package cli

import (
	"slices"
	"strconv"
	"strings"
	"testing"
	"unicode/utf8"

	"github.com/spf13/pflag"

	"dlock/ui/cli/internal/clitest/harness"
	"dlock/ui/cli/internal/exit"
)

func TestRootHelpIsShortAndListsEverything(t *testing.T) {
	e := harness.Invocation{Args: []string{"--help"}}.Run(t)
	if lines := strings.Count(e.Out, "\n"); lines > 60 {
		t.Errorf("%d lines, want at most 60:\n%s", lines, e.Out)
	}
	for line := range strings.SplitSeq(e.Out, "\n") {
		if utf8.RuneCountInString(line) > helpWidth {
			t.Errorf("wider than %d columns: %s", helpWidth, line)
		}
	}
	for _, c := range Commands().Commands() {
		if !c.Hidden && !strings.Contains(e.Out, "\n  "+c.Name()+" ") {
			t.Errorf("%s is not listed", c.Name())
		}
	}
}

func TestCommandHelpBeginsWithOneSentenceAndTheUsage(t *testing.T) {
	for _, c := range Commands().Commands() {
		if !c.HasExample() {
			continue
		}
		e := harness.Invocation{Args: []string{"help", c.Name()}}.Run(t)
		paragraphs := strings.Split(e.Out, "\n\n")
		if len(paragraphs) < 4 {
			t.Fatalf("the help of %s is incomplete:\n%s", c.Name(), e.Out)
		}
		summary, last := strings.ReplaceAll(paragraphs[0], "\n", " "), paragraphs[len(paragraphs)-1]
		if strings.Contains(summary, ". ") || !strings.HasSuffix(summary, ".") {
			t.Errorf("%s does not begin with one sentence: %s", c.Name(), summary)
		}
		if !strings.HasPrefix(paragraphs[1], "Usage:") || !strings.HasPrefix(paragraphs[2], "Examples:") {
			t.Errorf("%s does not continue with the usage and examples:\n%s", c.Name(), e.Out)
		}
		if !strings.HasPrefix(last, "See docs/") {
			t.Errorf("%s does not end with a page of the manual: %s", c.Name(), last)
		}
	}
}

func TestTheHelpOptionIsShortAndLeadsToTheFullText(t *testing.T) {
	t.Parallel()
	for _, c := range Commands().Commands() {
		name := c.Name()
		if !c.IsAvailableCommand() || name == "demo" {
			continue
		}
		short := harness.Invocation{Args: []string{name, "--help"}}.Run(t).Out
		full := harness.Invocation{Args: []string{"help", name}}.Run(t).Out
		if strings.Count(short, "\n") > 45 || !strings.HasSuffix(short, "dlock help "+name+"\n") {
			t.Errorf("%s:\n%s", name, short)
		}
		_, examples, _ := strings.Cut(short, "Examples:\n")
		examples, _, _ = strings.Cut(strings.ReplaceAll(examples, "\\\n", ""), "\n\n")
		if c.HasExample() && strings.Count(examples, "\n") != 2 {
			t.Errorf("%s does not have three examples:\n%s", name, examples)
		}
		c.LocalFlags().VisitAll(func(f *pflag.Flag) {
			if !f.Hidden && !strings.Contains(short, "--"+f.Name+" ") {
				t.Errorf("%s lacks --%s", name, f.Name)
			}
		})
		readsServers := !slices.Contains([]string{"completion", "config", "replay", "version"}, name)
		if strings.Contains(short, "such as --node") != readsServers {
			t.Errorf("%s reads servers: %v\n%s", name, readsServers, short)
		}
		if strings.Count(cautions[name], "\n") >= 4 || !strings.Contains(short, cautions[name]) {
			t.Errorf("the cautions of %s:\n%s", name, short)
		}
		_, details, _ := strings.Cut(c.Long, "\n\n")
		if !strings.Contains(full, details) {
			t.Errorf("the full help of %s is not:\n%s", name, full)
		}
	}
	for name, warnings := range map[string][]string{
		"acquire": {"is not renewed"},
		"extend":  {"Do not shorten"},
		"ls":      {"can pass despite a dead holder", "mistyped GLOB"},
		"release": {"does not stop the holder", "can lose its lock", "!Exit codes"},
		"run":     {"two runs can overlap", "without the lock"},
		"why":     {"A suspect gives 0", "does not exist"},
	} {
		harness.WantOnEitherStream(t, harness.Invocation{Args: []string{name, "--help"}}.Run(t), warnings...)
	}
}

func TestHelpRanksExitCodesAsReleaseDoes(t *testing.T) {
	_, order, _ := strings.Cut(exitCodesHelp, "in this order: ")
	previous := exit.Failure
	for word := range strings.SplitSeq(order, ", ") {
		code, err := strconv.Atoi(strings.TrimSuffix(word, "."))
		if err != nil {
			t.Fatal(err)
		}
		if exit.Worse(previous, code) != previous {
			t.Errorf("the help ranks %d above %d", previous, code)
		}
		previous = code
	}
}

func TestHelpTopics(t *testing.T) {
	for topic, want := range map[string][]string{
		"connecting":  {"redis://", "postgres://", "mysql://", "etcd://", "zk://", "more than half"},
		"environment": {"DLOCK_NODES", "DLOCK_READ_ONLY", "DLOCK_SCAN_BUDGET", "NO_COLOR"},
		"exit-codes":  {"  5    no quorum", "  141 "},
		"options":     {"--via", "--stuck-after", "--version"},
	} {
		// An invalid environment must not make the help unavailable.
		e := harness.Invocation{Args: []string{"help", topic}, Env: []string{"DLOCK_DB=x"}}.Run(t)
		harness.WantCode(t, e, exit.OK)
		for _, word := range want {
			if !strings.Contains(e.Out, word) {
				t.Errorf("help %s lacks %q", topic, word)
			}
		}
	}
}
