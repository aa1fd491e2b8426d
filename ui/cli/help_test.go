package cli

import (
	"strconv"
	"strings"
	"testing"
	"unicode/utf8"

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
