package inspect

import (
	"go/ast"
	"go/parser"
	"go/token"
	"path"
	"slices"
	"strings"
	"testing"
)

// namesStatuses has the files outside package judge that may turn a word into a status, and what for. None of them
// gives it to a lock of a snapshot.
var namesStatuses = map[string]string{
	"inspect/aliases.go":                      "re-exports the function",
	"inspect/agecache/verdicts.go":            "reads a stored status",
	"inspect/metrics/problems.go":             "orders the groups",
	"inspect/record/stuckholds.go":            "sums up the holds of a leak, which is known only in hindsight",
	"ui/cli/internal/report/cleanup.go":       "likewise",
	"ui/cli/internal/report/locks.go":         "sums up the events of a lock that had no finding",
	"ui/tui/internal/detailview/detail.go":    "labels a lock that the snapshot lacks",
	"ui/tui/internal/filter/match.go":         "reads the user's word",
	"ui/tui/internal/helpview/commonwords.go": "explains the words",
	"ui/tui/internal/helpview/legend.go":      "explains the words",
}

// A command that decides a status or the quorum again will disagree with the others in some incident.
func TestOnlyPackageJudgeDecidesStatusesAndTheQuorum(t *testing.T) {
	t.Parallel()
	for name, file := range sources(t) {
		isFixture := strings.HasSuffix(path.Dir(name), "test")
		isOfInspector := strings.HasPrefix(name, "inspect/") || strings.HasPrefix(name, "ui/")
		acquiresLocks := slices.Contains([]string{"lockcmd", "demoview"}, path.Base(path.Dir(name))) // and counts its own votes
		if path.Dir(name) == "inspect/judge" || isFixture || !isOfInspector || acquiresLocks {
			continue
		}
		for _, decision := range decisionsIn(file, namesStatuses[name] != "") {
			t.Errorf("%s has %s; leave that to package judge", name, decision)
		}
	}
}

func TestDecisionsOutsideJudgeAreFound(t *testing.T) {
	for code, want := range map[string]int{
		`a.Status = inspect.Status{Name: inspect.StatusHeld}`:   1,
		`all := []inspect.Status{{Name: inspect.StatusHeld}}`:   1,
		`s.Name = inspect.StatusHeld`:                           1,
		`a.Status = inspect.StatusNamed("held")`:                1,
		`a.Status = a.Hold`:                                     1,
		`a.Copies = inspect.CopiesPartial`:                      1,
		`lost := t.Up() < t.Needed()`:                           1,
		`lost := q.Needed > q.Granting`:                         1,
		`spare := s.Voting() - s.Target.Quorum`:                 1,
		`held := votes >= max(1, l.Votes.Need)`:                 1,
		`isRedlock := s.Target.Quorum > 1 && s.Quorum().Lost()`: 0,
		`w.Status = l.Status(); none := inspect.Status{}`:       0,
	} {
		file, err := parser.ParseFile(token.NewFileSet(), "", "package p; func f() {"+code+"}", 0)
		if err != nil {
			t.Fatal(err)
		}
		got := decisionsIn(file, false)
		if len(got) != want {
			t.Errorf("%s has %q, want %d", code, got, want)
		}
	}
}

// decisionsIn lists the code that builds or changes a status, or compares a count with the quorum.
func decisionsIn(file *ast.File, mayName bool) (found []string) {
	for n := range ast.Preorder(file) {
		switch n := n.(type) {
		case *ast.CompositeLit:
			if buildsStatus(n) {
				found = append(found, exprString(n))
			}
		case *ast.SelectorExpr:
			if n.Sel.Name == "StatusNamed" && !mayName {
				found = append(found, exprString(n))
			}
		case *ast.AssignStmt:
			if changesStatus(n.Lhs[0], n.Rhs[0]) {
				found = append(found, exprString(n.Lhs[0])+" = "+exprString(n.Rhs[0]))
			}
		case *ast.BinaryExpr:
			if comparesWithQuorum(n) {
				found = append(found, exprString(n))
			}
		}
	}
	return found
}

func buildsStatus(literal *ast.CompositeLit) bool {
	if literal.Type == nil || len(literal.Elts) == 0 {
		return false
	}
	kind := exprString(literal.Type)
	if kind == "inspect.Status" || kind == "judge.Status" {
		return true
	}
	first, isLiteral := literal.Elts[0].(*ast.CompositeLit)
	return strings.HasSuffix(kind, "]inspect.Status") && isLiteral && first.Type == nil
}

func changesStatus(left, right ast.Expr) bool {
	field := nameUsedBy(left)
	value := nameUsedBy(right)
	switch field {
	case ".Name":
		return strings.HasPrefix(value, ".Status")
	case ".Copies":
		return strings.HasPrefix(value, ".Copies") && value != field
	}
	return field == ".Status" && value == ".Hold" || field == ".Hold" && value == ".Status"
}

// comparesWithQuorum leaves out a comparison with a number, which asks whether the deployment is a Redlock.
func comparesWithQuorum(e *ast.BinaryExpr) bool {
	if !slices.Contains([]token.Token{token.LSS, token.LEQ, token.GTR, token.GEQ, token.SUB}, e.Op) {
		return false
	}
	_, isWithNumber := e.Y.(*ast.BasicLit)
	return !isWithNumber && (isQuorumSize(e.X) || isQuorumSize(e.Y))
}

func isQuorumSize(e ast.Expr) bool {
	call, isCall := e.(*ast.CallExpr)
	if isCall {
		return nameUsedBy(call.Fun) == ".Needed" || slices.ContainsFunc(call.Args, isQuorumSize)
	}
	return slices.Contains([]string{".Quorum", ".Needed", ".Need"}, nameUsedBy(e))
}
