package main

import (
	"cmp"
	"go/ast"
	"go/parser"
	"go/token"
	"maps"
	"path"
	"regexp"
	"slices"
	"strings"
	"testing"

	"dlock/inspect/evidence"
	"dlock/inspect/judge"
	"dlock/inspect/testdata/reftest"
)

const tableOfFindings = "inspect/evidence/findings.go"

var (
	severities = []string{"High", "Medium", "Low"}
	findingID  = regexp.MustCompile(`^"[a-z-]+"$`)
)

// The severities come from the rules, and the meanings from the table of findings. Where an ID comes
// up again, or is also a lock bug, what it means in that store is written on the page.
func TestReferenceOfFindings(t *testing.T) {
	bySection, described := findingsInSources(t), map[string]bool{}
	sections := []string{"redis locks", "redis nodes", "other stores", "postgres", "mysql", "etcd", "zookeeper"}
	if len(bySection) != len(sections) {
		t.Fatalf("findings are made in %v", slices.Sorted(maps.Keys(bySection)))
	}
	for _, section := range sections {
		reftest.Section(t, reference+"findings.md", section, func(current string) string {
			meanings := map[string]string{}
			for line := range strings.Lines(current) {
				if cells := strings.Split(strings.Trim(line, "|\n"), "|"); len(cells) == 3 {
					meanings[strings.Trim(cells[0], " `")] = strings.TrimSpace(cells[2])
				}
			}
			table := reftest.Header("ID", "Severity", "Meaning")
			for _, id := range slices.Sorted(maps.Keys(bySection[section])) {
				if kind := evidence.KindOf(id); !described[id] && !kind.Is(evidence.LockBug) {
					meanings[id], described[id] = kind.Help, true
				}
				if meanings[id] == "" {
					t.Errorf("findings.md, section %q: write the meaning of %s", section, id)
				}
				levels := slices.DeleteFunc(slices.Clone(severities), func(s string) bool { return !slices.Contains(bySection[section][id], s) })
				table += reftest.Row("`"+id+"`", strings.ToLower(strings.Join(levels, ", ")), meanings[id])
			}
			return table
		})
	}
}

func TestEveryRuleHasItsRowInTheTableOfFindings(t *testing.T) {
	levels := map[string][]string{}
	for _, section := range findingsInSources(t) {
		for id, found := range section {
			levels[id] = append(levels[id], found...)
		}
	}
	for id, found := range levels {
		highest := severities[slices.IndexFunc(severities, func(s string) bool { return slices.Contains(found, s) })]
		if kind := evidence.KindOf(id); kind.Title == "" || kind.Help == "" || kind.Severity != strings.ToLower(highest) {
			t.Errorf("%s is at most %s, and its row is %+v", id, highest, kind)
		}
	}
}

func TestTheManualAndTheRulesHaveEveryLockBug(t *testing.T) {
	page, rules := string(repositoryFile(t, "docs/job-ran-twice.md")), ""
	for _, name := range filesUnder(t, "inspect/trace", ".go") {
		if !strings.HasSuffix(name, "_test.go") {
			rules += string(repositoryFile(t, name))
		}
	}
	for _, id := range evidence.LockBugs() {
		if !strings.Contains(page, "| `"+id+"` | "+evidence.KindOf(id).Severity+" |") {
			t.Errorf("docs/job-ran-twice.md has no row for %s with its severity", id)
		}
	}
	for _, m := range regexp.MustCompile(`l\.report\("([^"]*)"`).FindAllStringSubmatch(rules, -1) {
		if !evidence.KindOf(m[1]).Is(evidence.LockBug) {
			t.Errorf("a rule reports %s, which is no lock bug of the table", m[1])
		}
	}
}

func TestThePageOfStatusesListsThemInTheirOrder(t *testing.T) {
	row := regexp.MustCompile("(?m)^\\| `\\S ([A-Z?-]+)` \\|")
	common := repositoryFile(t, "docs/live-view.md")
	problems, others, _ := strings.Cut(repositoryFile(t, "docs/reference/statuses.md"), "## Other statuses")
	want := map[bool][]string{}
	for _, s := range judge.Statuses() {
		name := strings.ToUpper(s.String())
		isCommon := slices.ContainsFunc(row.FindAllStringSubmatch(common, -1), func(m []string) bool { return m[1] == name })
		if !isCommon {
			want[s.Problem()] = append(want[s.Problem()], name)
		}
	}
	for isProblem, table := range map[bool]string{true: problems, false: others} {
		var listed []string
		for _, m := range row.FindAllStringSubmatch(table, -1) {
			listed = append(listed, m[1])
		}
		if !slices.Equal(listed, want[isProblem]) {
			t.Errorf("docs/reference/statuses.md lists %v, want %v", listed, want[isProblem])
		}
	}
}

func TestNoFindingIsComparedWithALiteral(t *testing.T) {
	comparison := regexp.MustCompile(`(?:\.ID [!=]= |[fF]inding(?:Of)?\((?:[\w.]+, )*)"([a-z-]+)"`)
	for _, name := range slices.Concat(filesUnder(t, "inspect", ".go"), filesUnder(t, "ui", ".go")) {
		if strings.HasSuffix(name, "_test.go") {
			continue
		}
		for _, m := range comparison.FindAllStringSubmatch(string(repositoryFile(t, name)), -1) {
			if evidence.KindOf(m[1]).Title != "" {
				t.Errorf("%s has %s: use its name in inspect/evidence/findings.go", name, m[0])
			}
		}
	}
}

// sectionOf names the section of the page that lists the findings of a source file.
func sectionOf(file string) string {
	switch dir, base := path.Dir(file), path.Base(file); {
	case dir == "inspect/internal/ensemble", dir == "inspect/internal/recipe", dir == "inspect/internal/sqlstore", file == "inspect/judge/store_non_redis.go":
		return "other stores"
	case dir == "ui/cli/internal/doctorcmd", dir == "inspect/judge" && strings.HasPrefix(base, "node_"):
		return "redis nodes"
	case dir == "inspect/judge":
		return "redis locks"
	default:
		return path.Base(dir)
	}
}

// findingsInSources returns the severities of each finding, by section and ID. A finding
// is a literal or a call that begins with an ID and a severity.
func findingsInSources(t *testing.T) map[string]map[string][]string {
	t.Helper()
	files := map[string]*ast.File{}
	constants := map[string]string{}
	for _, name := range slices.Concat(filesUnder(t, "inspect", ".go"), filesUnder(t, "ui/cli/internal/doctorcmd", ".go")) {
		if strings.HasSuffix(name, "_test.go") {
			continue
		}
		file, err := parser.ParseFile(token.NewFileSet(), name, repositoryFile(t, name), parser.SkipObjectResolution)
		if err != nil {
			t.Fatal(err)
		}
		files[name] = file
		for n := range ast.Preorder(file) {
			if spec, ok := n.(*ast.ValueSpec); ok && len(spec.Values) == 1 {
				if lit, ok := spec.Values[0].(*ast.BasicLit); ok {
					constants[path.Dir(name)+"."+spec.Names[0].Name] = lit.Value
				} else if id, _ := firstTwo(spec.Values[0]); name == tableOfFindings && id != nil {
					constants[spec.Names[0].Name] = id.(*ast.BasicLit).Value
				}
			}
		}
	}
	delete(files, tableOfFindings)
	found := map[string]map[string][]string{}
	for name, file := range files {
		for _, decl := range file.Decls {
			for n := range ast.Preorder(decl) {
				first, second := firstTwo(n)
				id := cmp.Or(constants[path.Dir(name)+"."+nameOf(first)], constants[nameOf(first)])
				if lit, ok := first.(*ast.BasicLit); ok {
					id = lit.Value
				}
				levels := severitiesOf(second, decl)
				if !findingID.MatchString(id) || levels == nil {
					continue
				}
				section, id := sectionOf(name), strings.Trim(id, `"`)
				if found[section] == nil {
					found[section] = map[string][]string{}
				}
				found[section][id] = append(found[section][id], levels...)
			}
		}
	}
	if found["redis locks"]["split"] == nil {
		t.Fatalf("the rules of the judge were not found: %v", found)
	}
	return found
}

// firstTwo returns the first two elements of a literal or arguments of a call.
func firstTwo(n ast.Node) (first, second ast.Expr) {
	var list []ast.Expr
	switch n := n.(type) {
	case *ast.CallExpr:
		list = n.Args
	case *ast.CompositeLit:
		list = n.Elts
	}
	if len(list) < 2 {
		return nil, nil
	}
	value := func(e ast.Expr) ast.Expr {
		if pair, ok := e.(*ast.KeyValueExpr); ok {
			return pair.Value
		}
		return e
	}
	return value(list[0]), value(list[1])
}

// nameOf returns the name of an identifier, without its package.
func nameOf(e ast.Expr) string {
	switch e := e.(type) {
	case *ast.Ident:
		return e.Name
	case *ast.SelectorExpr:
		return e.Sel.Name
	}
	return ""
}

// severitiesOf returns the values that e can have. For a variable named severity these are
// the constants assigned to it in decl or, if it is a parameter, those passed in calls.
func severitiesOf(e ast.Expr, decl ast.Decl) []string {
	if name := nameOf(e); slices.Contains(severities, name) {
		return []string{name}
	} else if name != "severity" {
		return nil
	}
	var assigned, passed []string
	for n := range ast.Preorder(decl) {
		if s, ok := n.(*ast.AssignStmt); ok && len(s.Lhs) == len(s.Rhs) {
			for i, left := range s.Lhs {
				if nameOf(left) == "severity" {
					assigned = append(assigned, nameOf(s.Rhs[i]))
				}
			}
		} else if _, second := firstTwo(n); slices.Contains(severities, nameOf(second)) {
			passed = append(passed, nameOf(second))
		}
	}
	if assigned != nil {
		return assigned
	}
	return passed
}
