package metrics_test

import (
	"bytes"
	"encoding/json"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/prometheus/client_golang/prometheus"

	"dlock/demo/lab/labtest"
	"dlock/inspect/metrics"
	lockmetrics "dlock/lockcore/metrics"
)

const docs = "../../docs/"

func document(t *testing.T, name string) string {
	t.Helper()
	text, err := os.ReadFile(docs + name)
	if err != nil {
		t.Fatal(err)
	}
	return string(text)
}

// exported has the labels of each metric that dlock exports, by name.
func exported() map[string][]string {
	descs := make(chan *prometheus.Desc, 100)
	metrics.New(0).Describe(descs)
	lockmetrics.New(lockmetrics.Options{}).Describe(descs)
	close(descs)
	form := regexp.MustCompile(`fqName: "(\w+)".*variableLabels: \{([^}]*)\}`)
	names := make(map[string][]string)
	for d := range descs {
		found := form.FindStringSubmatch(d.String())
		names[found[1]] = strings.FieldsFunc(found[2], func(r rune) bool { return r == ',' || r == ' ' })
	}
	return names
}

var (
	metricName = regexp.MustCompile(`\bdlock_\w+`)
	selector   = regexp.MustCompile(`(\bdlock_\w+)\{([^}]*)\}`)
	matcher    = regexp.MustCompile(`(\w+)(=~|!~|!=|=)"([^"]*)"`)
)

// checkExpression checks that a query asks for what there is. An alert about a
// metric, a label or a word that does not exist never fires.
func checkExpression(t *testing.T, expr string) {
	t.Helper()
	known := exported()
	base := func(name string) string {
		for _, part := range []string{"_bucket", "_sum", "_count"} {
			if whole, ok := strings.CutSuffix(name, part); ok && known[whole] != nil {
				return whole
			}
		}
		return name
	}
	for _, name := range metricName.FindAllString(expr, -1) {
		if _, ok := known[base(name)]; !ok {
			t.Errorf("%s: nobody exports %s", expr, name)
		}
	}
	for _, s := range selector.FindAllStringSubmatch(expr, -1) {
		for _, m := range matcher.FindAllStringSubmatch(s[2], -1) {
			if !slices.Contains(append(known[base(s[1])], "job", "instance", "deployment"), m[1]) {
				t.Errorf("%s: %s has no label %s", expr, s[1], m[1])
			}
			if strings.Contains(m[3], "$") {
				continue
			}
			for word := range strings.SplitSeq(m[3], "|") {
				if name, _, _ := strings.Cut(word, "[?]"); !said(t, name) { // an unconfirmed status is a name and "?"
					t.Errorf("%s: nothing is ever called %q", expr, word)
				}
			}
		}
	}
}

// said reports whether a word stands between quotes in the code that fills the
// labels.
func said(t *testing.T, word string) bool {
	t.Helper()
	for _, folder := range []string{"../evidence", "../judge", ".", "../../lockcore/metrics"} {
		files, err := filepath.Glob(folder + "/*.go")
		if err != nil {
			t.Fatal(err)
		}
		for _, file := range files {
			if strings.HasSuffix(file, "_test.go") {
				continue
			}
			text, err := os.ReadFile(file)
			if err != nil {
				t.Fatal(err)
			}
			if bytes.Contains(text, []byte(`"`+word+`"`)) {
				return true
			}
		}
	}
	return false
}

// ruleExpression matches a query of docs/alerts.yml, with its further lines, which are indented more deeply.
var ruleExpression = regexp.MustCompile(`(?m)^ {8}expr: .*(?:\n {10}.*)*`)

func TestAlertsAskForWhatThereIs(t *testing.T) {
	rules := document(t, "alerts.yml")
	all := ruleExpression.FindAllString(rules, -1)
	if n := strings.Count(rules, "- alert: "); n == 0 || n != len(all) {
		t.Errorf("%d rules and %d expressions", n, len(all))
	}
	for _, expr := range all {
		checkExpression(t, expr)
	}
}

// dashboard is the part of docs/dashboard.json that is checked.
type dashboard struct {
	Title, UID    string
	SchemaVersion int
	Templating    struct {
		List []struct {
			Name, Type, Definition string
		}
	}
	Panels []struct {
		ID          int
		Type        string
		Title       string
		Description string
		GridPos     struct{ X, Y, W, H int }
		Targets     []struct {
			RefID, Expr string
			Datasource  struct{ Type, UID string }
		}
	}
}

func readDashboard(t *testing.T) dashboard {
	t.Helper()
	var d dashboard
	if err := json.Unmarshal([]byte(document(t, "dashboard.json")), &d); err != nil {
		t.Fatal(err)
	}
	return d
}

func TestDashboardAsksForWhatThereIs(t *testing.T) {
	d := readDashboard(t)
	if d.Title == "" || d.UID == "" || d.SchemaVersion == 0 {
		t.Errorf("%q %q %d", d.Title, d.UID, d.SchemaVersion)
	}
	variables := []string{"__rate_interval"}
	for _, v := range d.Templating.List {
		variables = append(variables, v.Name)
		if v.Type == "query" {
			checkExpression(t, v.Definition)
		}
	}
	ids := map[int]bool{}
	taken := map[[2]int]string{}
	for _, p := range d.Panels {
		if ids[p.ID] {
			t.Errorf("%s: there are two panels %d", p.Title, p.ID)
		}
		ids[p.ID] = true
		if p.GridPos.W < 1 || p.GridPos.H < 1 || p.GridPos.X+p.GridPos.W > 24 {
			t.Errorf("%s: %+v", p.Title, p.GridPos)
		}
		for x := range p.GridPos.W {
			for y := range p.GridPos.H {
				at := [2]int{p.GridPos.X + x, p.GridPos.Y + y}
				if other := taken[at]; other != "" {
					t.Errorf("%s lies over %s", p.Title, other)
				}
				taken[at] = p.Title
			}
		}
		if (len(p.Targets) == 0) != (p.Type == "row") || (p.Description == "") != (p.Type == "row") {
			t.Errorf("%s: %d queries, described as %q", p.Title, len(p.Targets), p.Description)
		}
		for _, q := range p.Targets {
			checkExpression(t, q.Expr)
			if q.Datasource.Type != "prometheus" || q.Datasource.UID != "${datasource}" {
				t.Errorf("%s: %+v", p.Title, q.Datasource)
			}
			for _, v := range regexp.MustCompile(`\$(\w+)`).FindAllStringSubmatch(q.Expr, -1) {
				if !slices.Contains(variables, v[1]) {
					t.Errorf("%s: there is no $%s", p.Title, v[1])
				}
			}
		}
	}
}

// The manual describes every metric and every alert, and no others.
func TestMonitoringIsDocumented(t *testing.T) {
	text := document(t, "monitoring.md") + document(t, "reference/metrics.md") + document(t, "reference/statements.md")
	known := exported()
	for name := range known {
		if !strings.Contains(text, "`"+name+"`") && !strings.Contains(text, "`"+name+"{") {
			t.Errorf("%s is not told", name)
		}
	}
	for _, s := range regexp.MustCompile("`(dlock_\\w+)(?:\\{([^}]*)\\})?`").FindAllStringSubmatch(text, -1) {
		labels, ok := known[s[1]]
		if !ok {
			t.Errorf("nobody exports %s", s[1])
			continue
		}
		if told := strings.FieldsFunc(s[2], func(r rune) bool { return r == ',' || r == ' ' }); len(told) > 0 && !slices.Equal(told, labels) {
			t.Errorf("%s has the labels %q, and %q are told", s[1], labels, told)
		}
	}
	alerts := document(t, "alerts.yml")
	tests := document(t, "alerts_test.yml") + document(t, "statements_test.yml")
	for _, name := range regexp.MustCompile(`(?s)- alert: (\w+).*?runbook_url: .*?docs/monitoring.md#(\w+)`).FindAllStringSubmatch(alerts, -1) {
		if !strings.Contains(text, "\n### "+name[1]+"\n") || name[2] != strings.ToLower(name[1]) {
			t.Errorf("%s does not lead to a paragraph of its own", name[1])
		}
		if !strings.Contains(tests, "alertname: "+name[1]) {
			t.Errorf("%s is not tested", name[1])
		}
	}
}

func TestPromtoolOnAlerts(t *testing.T) {
	labtest.Promtool(t, "", "check", "rules", "--lint=all", "--lint-fatal", docs+"alerts.yml")
	labtest.Promtool(t, "", "test", "rules", docs+"alerts_test.yml")
}

func TestPromtoolOnStatements(t *testing.T) {
	document(t, "statements_test.yml") // for the test cache
	labtest.Promtool(t, "", "test", "rules", docs+"statements_test.yml")
}

// The queries of the dashboard are put into a file of rules, which promtool can
// judge.
func TestPromtoolOnDashboard(t *testing.T) {
	var b strings.Builder
	b.WriteString("groups:\n- name: dashboard\n  rules:\n")
	for _, p := range readDashboard(t).Panels {
		for _, q := range p.Targets {
			expr, err := json.Marshal(strings.ReplaceAll(q.Expr, "$__rate_interval", "1m"))
			if err != nil {
				t.Fatal(err)
			}
			b.WriteString("  - {record: 'panel:" + strings.ToLower(q.RefID) + "', expr: " + string(expr) + ", labels: {id: '" + regexp.MustCompile(`\W`).ReplaceAllString(p.Title, "_") + "'}}\n")
		}
	}
	file := filepath.Join(t.TempDir(), "rules.yml")
	if err := os.WriteFile(file, []byte(b.String()), 0o600); err != nil {
		t.Fatal(err)
	}
	labtest.Promtool(t, "", "check", "rules", file)
}

func TestPromtoolOnExposition(t *testing.T) {
	c := metrics.New(0)
	c.Observe(picture())
	labtest.Promtool(t, exposition(t, c), "check", "metrics")
}
