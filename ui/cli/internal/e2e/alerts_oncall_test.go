package e2e

import (
	"cmp"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/charmbracelet/x/ansi"

	"dlock/demo/lab"
	"dlock/demo/lab/labtest"
	"dlock/ui/cli/internal/clitest/harness"
	"dlock/ui/cli/internal/exit"
)

// This file plays the person on call: it awaits an incident's series on a real exporter, renders the alert with that
// series' labels, and runs its command from an empty state. alerts_incidents_test.go has the incidents.

type alertIncident struct {
	alert, variant string
	// nodes is 1 unless it is given.
	nodes int
	kind  lab.Kind
	// server and export are the arguments of redis-server and of the exporter.
	server, export []string
	// before runs before the exporter starts, and cause once it is ready.
	before, cause func(*onCall)
	// repeated is a cause that the exporter may miss. It runs until the series is there.
	repeated func(*onCall)
	// metric is the one in the alert's query, and series a pattern for its labels and value while the alert fires.
	metric, series string
	// code and says are what the alert's first command must give.
	code int
	says string
	// cure does what that answer says, and the series must then end. It is nil if only time ends the alert.
	cure func(o *onCall, answer harness.Result)
	// isSlow keeps an incident that waits for half a minute out of the short form.
	isSlow bool
}

// onCall is one incident's servers and exporter, and the laptop of the person who is paged.
type onCall struct {
	*harness.Site
	// profile is "" if the exporter and the laptop have none.
	profile string
	// metrics is the address that Prometheus scrapes.
	metrics  string
	export   []string
	laptop   []string // its environment
	folder   string   // its working directory
	commands []string // those of the alert
}

func (i alertIncident) play(t *testing.T, rule alertRule, profile string) {
	if !strings.Contains(rule.Expr, i.metric) {
		t.Fatalf("the query does not use %s", i.metric)
	}
	o := &onCall{
		Site:    harness.NewSite(t, cmp.Or(i.kind, lab.Process), max(1, i.nodes), i.server...),
		profile: profile,
		export:  i.export,
		folder:  t.TempDir(),
	}
	if i.before != nil {
		i.before(o)
	}
	o.metrics, _ = o.startExporter()
	o.laptop = o.environment(t.TempDir(), fmt.Sprintf("exporter = %q\n", o.metrics))
	if i.cause != nil {
		i.cause(o)
	}

	var labels map[string]string
	labtest.Eventually(t, "the alert's series", func() bool {
		if i.repeated != nil {
			i.repeated(o)
		}
		labels = o.labelsOf(i.metric, i.series)
		return labels != nil
	})
	o.commands = commandsIn(rule.describe(t, labels))
	answer := o.paste(o.commands[0])
	harness.WantPrinted(t, answer, i.code, i.says)
	if i.cure == nil || t.Failed() {
		return
	}
	i.cure(o, answer)
	labtest.Eventually(t, "the end of the alert's series", func() bool { return o.labelsOf(i.metric, i.series) == nil })
}

// environment has a config file with the profile, if there is one.
func (o *onCall) environment(state, settings string) []string {
	config := "none"
	if o.profile != "" {
		nodes := `"` + strings.Join(o.URLs, `", "`) + `"`
		config = harness.WriteConfig(o.T, fmt.Sprintf("[profile.%s]\nnodes = [%s]\n%s", o.profile, nodes, settings))
	}
	return []string{"DLOCK_CONFIG=" + config, "XDG_STATE_HOME=" + state, "DLOCK_TIMEOUT=10s", "TERM=xterm", "NO_COLOR=1"}
}

func (o *onCall) nodeOptions() string { return "--node " + strings.Join(o.URLs, " --node ") }

func (o *onCall) startExporter() (address string, stop func()) {
	target := []string{"--profile", o.profile}
	if o.profile == "" {
		target = strings.Fields(o.nodeOptions())
	}
	return startExporter(o.T, o.environment(o.State, ""), slices.Concat(target, o.export)...)
}

// labelsOf returns the labels that Prometheus would have for the first such series, or nil.
func (o *onCall) labelsOf(metric, series string) map[string]string {
	line := regexp.MustCompile(`(?m)^` + metric + `\b` + series + `.*$`).FindString(bodyOf(o.T, o.metrics+"/metrics"))
	if line == "" {
		return nil
	}
	labels := map[string]string{"job": "dlock", "instance": strings.TrimPrefix(o.metrics, "http://")}
	for _, found := range regexp.MustCompile(`(\w+)=("(?:[^"\\]|\\.)*")`).FindAllStringSubmatch(line, -1) {
		labels[found[1]], _ = strconv.Unquote(found[2]) // the pattern admits only quoted strings
	}
	return labels
}

// paste runs a command line on the laptop, and returns the result of its last command.
func (o *onCall) paste(line string) (e harness.Result) {
	o.T.Helper()
	o.T.Log("$", line)
	line = strings.ReplaceAll(line, "<your --node options>", o.nodeOptions())
	for command := range strings.SplitSeq(line, " && ") {
		words := shellWords(o.T, command)
		if i := slices.Index(words, "locks.json"); i >= 0 {
			words[i] = filepath.Join(o.folder, words[i])
		}
		if words[0] == "curl" {
			e = o.curl(words[1:])
		} else {
			e = o.dlock(words[1:])
		}
		o.T.Log(e.Out + e.Err)
	}
	return e
}

// pasteForKey runs the alert's second command, which is about one key of the first answer.
func (o *onCall) pasteForKey(key string) harness.Result {
	o.T.Helper()
	return o.paste(strings.Replace(o.commands[1], "KEY", key, 1))
}

// curl stands in for that program, which a machine may lack.
func (o *onCall) curl(args []string) harness.Result {
	body := bodyOf(o.T, args[len(args)-1])
	if len(args) == 1 {
		return harness.Result{Out: body}
	}
	if len(args) != 4 || args[0] != "-fsS" || args[1] != "-o" {
		o.T.Fatalf("unknown options of curl: %q", args)
	}
	if err := os.WriteFile(args[2], []byte(body), 0o600); err != nil {
		o.T.Fatal(err)
	}
	return harness.Result{}
}

// dlock runs on a terminal, whose user confirms each prompt.
func (o *onCall) dlock(args []string) harness.Result {
	var screen harness.Transcript
	p := harness.NewProgram(o.laptop, confirmingUser{&screen}, &screen, &screen)
	p.Terminal = func(any) (int, bool) { return 300, true }
	code := p.Main(o.T.Context(), args)
	overwritten := regexp.MustCompile(`[^\n]*\r`) // the status line
	return harness.Result{Code: code, Out: overwritten.ReplaceAllString(ansi.Strip(screen.String()), "")}
}

type confirmingUser struct{ screen *harness.Transcript }

func (u confirmingUser) Read(p []byte) (int, error) {
	answer := "y"
	prompts := regexp.MustCompile(`[Tt]ype (\S+) to`).FindAllStringSubmatch(ansi.Strip(u.screen.String()), -1)
	if len(prompts) > 0 {
		answer = prompts[len(prompts)-1][1]
	}
	return copy(p, answer+"\n"), nil
}

// follow runs the last command of each answer, until one is a release that succeeds.
func (o *onCall) follow(answer harness.Result) {
	o.T.Helper()
	const mostCommands = 6
	for range mostCommands {
		printed := regexp.MustCompile(`(?m)^ +(dlock .*?) *$`).FindAllStringSubmatch(answer.Out, -1)
		if printed == nil {
			break
		}
		command := printed[len(printed)-1][1]
		answer = o.paste(command)
		if !strings.HasPrefix(command, "dlock release ") {
			continue
		}
		// A stall can misdate --hold. The runbook then says to ask again.
		if answer.Code != exit.NotThere {
			harness.WantCode(o.T, answer, exit.OK)
			return
		}
		answer = o.paste(o.commands[0])
	}
	o.T.Fatal("the answers lead to no release")
}

func TestEachAlertsCommandLeadsToItsCure(t *testing.T) {
	t.Parallel()
	rules := alertRules(t)
	for _, i := range alertIncidents {
		for form, profile := range map[string]string{"with a profile": "prod", "without one": ""} {
			t.Run(strings.TrimSpace(i.alert+" "+i.variant)+"/"+form, func(t *testing.T) {
				if i.isSlow || profile == "" {
					labtest.NotQuick(t)
				}
				t.Parallel()
				i.play(t, rules[i.alert], profile)
			})
		}
	}
}

func TestEachAlertWithACommandHasAnIncident(t *testing.T) {
	t.Parallel()
	for name, rule := range alertRules(t) {
		hasCommand := len(commandsIn(rule.describe(t, nil))) > 0
		hasIncident := slices.ContainsFunc(alertIncidents, func(i alertIncident) bool { return i.alert == name })
		if hasCommand != hasIncident {
			t.Errorf("%s has a command: %t, and an incident: %t", name, hasCommand, hasIncident)
		}
	}
}
