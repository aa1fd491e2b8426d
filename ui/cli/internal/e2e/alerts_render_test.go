package e2e

import (
	"maps"
	"os"
	"regexp"
	"strings"
	"testing"
	"text/template"

	"github.com/prometheus/common/helpers/templates"
	"go.yaml.in/yaml/v4"

	"dlock/ui/cli/internal/clitest/harness"
)

// This file renders the descriptions of docs/alerts.yml as Prometheus does, so that their commands can be tested
// without it. The tests of promtool in docs/ check when each alert fires.

type alertRule struct {
	Alert, Expr string
	Annotations struct{ Description string }
}

// alertRules returns the rules by the names of their alerts.
func alertRules(t *testing.T) map[string]alertRule {
	t.Helper()
	content, err := os.ReadFile(harness.RepositoryFile("docs/alerts.yml"))
	if err != nil {
		t.Fatal(err)
	}
	var file struct{ Groups []struct{ Rules []alertRule } }
	if err := yaml.Unmarshal(content, &file); err != nil {
		t.Fatal(err)
	}
	rules := make(map[string]alertRule)
	for _, group := range file.Groups {
		for _, rule := range group.Rules {
			rules[rule.Alert] = rule
		}
	}
	return rules
}

func (r alertRule) describe(t *testing.T, labels map[string]string) string {
	t.Helper()
	functions := template.FuncMap{
		"match":            regexp.MatchString,
		"humanizeDuration": templates.HumanizeDuration,
		"reReplaceAll": func(pattern, replacement, text string) string {
			return regexp.MustCompile(pattern).ReplaceAllString(text, replacement)
		},
		// A query only lists nodes, and is no part of a command.
		"query":       func(string) []any { return nil },
		"sortByLabel": func(_ string, samples []any) []any { return samples },
	}
	const variables = "{{ $labels := . }}{{ $value := 1.0 }}"
	parsed, err := template.New(r.Alert).Option("missingkey=zero").Funcs(functions).Parse(variables + r.Annotations.Description)
	if err != nil {
		t.Fatal(err)
	}
	var description strings.Builder
	if err := parsed.Execute(&description, labels); err != nil {
		t.Fatal(err)
	}
	return description.String()
}

// commandsIn returns the command lines that a description has between backticks.
func commandsIn(description string) (commands []string) {
	for _, found := range regexp.MustCompile("`((?:dlock|curl) [^`]*)`").FindAllStringSubmatch(description, -1) {
		commands = append(commands, found[1])
	}
	return commands
}

// shellWords splits a command line. It fails the test if a shell would interpret any part of it.
func shellWords(t *testing.T, line string) (words []string) {
	t.Helper()
	word := regexp.MustCompile(`'[^']*'|[\pL\pN:._/@=,+%-]+`)
	all := word.FindAllString(line, -1)
	if strings.Join(all, " ") != line {
		t.Fatalf("a shell would interpret a part of: %s", line)
	}
	for _, one := range all {
		words = append(words, strings.Trim(one, "'"))
	}
	return words
}

func TestAnAlertSaysWhereALoopbackAddressWorks(t *testing.T) {
	t.Parallel()
	isLoopback := map[string]bool{
		"127.0.0.1:9187": true, "localhost:9187": true, "[::1]:9187": true, "0.0.0.0:9187": true,
		"10.0.127.1:9187": false, "localhost-2.internal:9187": false,
	}
	for name, rule := range alertRules(t) {
		for instance, isLocal := range isLoopback {
			for _, deployment := range []string{"", "prod"} {
				description := rule.describe(t, map[string]string{"instance": instance, "deployment": deployment})
				before, _, hasAddress := strings.Cut(description, "http://"+instance)
				if strings.Contains(before, "Prometheus's host") != (hasAddress && isLocal) {
					t.Errorf("%s: %s", name, description)
				}
			}
		}
	}
}

func TestNoKeyLeavesTheQuotesOfAnAlertsCommand(t *testing.T) {
	t.Parallel()
	const hostile = "-a'; rm x `y` $(z) \\\n"
	labels := map[string]string{"instance": "monitor:9187", "deployment": "prod", "group": "a", "glob": "a"}
	changed := maps.Clone(labels)
	changed["group"] = hostile
	changed["glob"] = hostile
	for name, rule := range alertRules(t) {
		usual := commandsIn(rule.describe(t, labels))
		commands := commandsIn(rule.describe(t, changed))
		if len(commands) != len(usual) {
			t.Fatalf("%s has the commands %q", name, commands)
		}
		for i, command := range commands {
			if command != usual[i] && len(shellWords(t, command)) != len(shellWords(t, usual[i])) {
				t.Errorf("%s: %s", name, command)
			}
		}
	}
}
