package inspect

import (
	"bytes"
	"go/ast"
	"go/parser"
	"go/token"
	"os"
	"slices"
	"strings"
	"testing"
)

// Package judge returns typed values, and text is written from them. Only these files, which
// read the sentences of stored files, take that text apart.
var storedTextFiles = []string{"inspect/judge/event_text.go", "inspect/judge/finding_stored_text.go"}

// otherText has the files and folders whose fields of these names are a server's reply or a user's input.
var otherText = []string{"lockcore/", "ui/internal/draw/textfield.go"}

// proseAllowed is the number of lines in which a file inspects text, and whose text that is.
var proseAllowed = map[string]int{
	// A server's reply.
	"inspect/dialect/gocraft.go":                     1,
	"inspect/dialect/release.go":                     1,
	"inspect/judge/release_execution.go":             1,
	"inspect/internal/poll/node_reconnect.go":        1,
	"inspect/internal/redis/release.go":              1,
	"inspect/internal/redis/facts_error_counts.go":   1,
	"inspect/internal/redis/server.go":               1,
	"inspect/internal/redis/read_library_scripts.go": 1,
	"ui/cli/internal/releasecmd/plan.go":             1,
	"inspect/who/server.go":                          1,
	"ui/internal/words/unreadable.go":                4,
	// The error of a library, or the output of a user's command.
	"inspect/internal/redis/server_connect_failure.go": 1, // the Reason of an x509 error is a typed value
	"demo/store/postgres.go":                           2,
	"inspect/postgres/connect.go":                      2, // and a reply of PgBouncer
	"inspect/postgres/urlerrors.go":                    1,
	"ui/cli/internal/audit/log.go":                     2,
	"ui/cli/internal/exportcmd/auth.go":                1,
	"ui/cli/internal/exportcmd/export.go":              1,
	"ui/cli/mistyped.go":                               1,
	"ui/internal/settings/tomlrepair.go":               1,
	// An error of the lock core, which names no option or address. These may only shrink.
	"ui/cli/internal/cmdutil/completeness.go": 1,
	"ui/cli/internal/lockcmd/failure.go":      2,
	"ui/cli/internal/lockcmd/locker.go":       1,
}

var (
	proseFields = []string{"Text", "Advice", "Detail", "Label", "Word", "Note", "Error", "Message", "Reason", "Refusal"}
	conversions = []string{"string", "strings.ToLower", "words.Prose", "Prose"}
	searches    = []string{
		"Contains", "Cut", "HasPrefix", "HasSuffix", "Index", "LastIndex", "Split", "Replace", "TrimPrefix", "TrimSuffix", "Fields", "Find", "Match",
	}
)

// fieldName is the name of the field or method that an expression selects.
func fieldName(e ast.Expr) string {
	if s, ok := e.(*ast.SelectorExpr); ok {
		return s.Sel.Name
	}
	return ""
}

// prose has the variables and parameters of one function that are given display text.
type prose map[string]bool

// is reports whether an expression is display text or the text of an error, also after a conversion.
func (p prose) is(e ast.Expr) bool {
	switch e := e.(type) {
	case *ast.Ident:
		return p[e.Name]
	case *ast.CallExpr:
		if name := exprString(e.Fun); len(e.Args) == 1 && slices.Contains(conversions, name) {
			return p.is(e.Args[0])
		}
		return len(e.Args) == 0 && fieldName(e.Fun) == "Error"
	}
	return slices.Contains(proseFields, fieldName(e))
}

// proseOf follows display text into variables, and into the parameters of the file's own functions.
func proseOf(file *ast.File) map[ast.Decl]prose {
	all, funcs := make(map[ast.Decl]prose), make(map[string]*ast.FuncDecl)
	for _, d := range file.Decls {
		all[d] = prose{}
		if f, ok := d.(*ast.FuncDecl); ok && f.Recv == nil {
			funcs[f.Name.Name] = f
		}
	}
	const depth = 3
	for _, d := range slices.Repeat(file.Decls, depth) {
		ast.Inspect(d, func(n ast.Node) bool {
			switch n := n.(type) {
			case *ast.AssignStmt:
				for i, value := range n.Rhs {
					if name, ok := n.Lhs[i].(*ast.Ident); ok && all[d].is(value) {
						all[d][name.Name] = true
					}
				}
			case *ast.CallExpr:
				if f := funcs[exprString(n.Fun)]; f != nil {
					var params []*ast.Ident
					for _, field := range f.Type.Params.List {
						params = append(params, field.Names...)
					}
					for i, param := range params[:min(len(params), len(n.Args))] {
						all[f][param.Name] = all[f][param.Name] || all[d].is(n.Args[i])
					}
				}
			}
			return true
		})
	}
	return all
}

// isSentence reports whether an expression may be a constant that is not empty. Two texts may
// be compared to see whether something has changed, and the Reason of a lost lock is typed.
func isSentence(e ast.Expr) bool {
	switch e := e.(type) {
	case *ast.BasicLit:
		return e.Value != `""`
	case *ast.Ident:
		return e.Name != "nil"
	}
	return ast.IsExported(fieldName(e)) && !strings.HasPrefix(exprString(e), "lockcore.Loss") && !prose{}.is(e)
}

// inspects reports whether a node searches display text, compares it with a sentence, or
// picks a warning by its position.
func (p prose) inspects(n ast.Node) bool {
	switch n := n.(type) {
	case *ast.CallExpr:
		called := fieldName(n.Fun)
		if called == "TrimSuffix" && exprString(n.Args[1]) == `"."` {
			return false // a full stop says nothing
		}
		return len(n.Args) > 0 && p.is(n.Args[0]) && slices.ContainsFunc(searches, func(s string) bool { return strings.HasPrefix(called, s) })
	case *ast.BinaryExpr:
		return (n.Op == token.EQL || n.Op == token.NEQ) && (p.is(n.X) && isSentence(n.Y) || p.is(n.Y) && isSentence(n.X))
	case *ast.SwitchStmt:
		return p.is(n.Tag)
	case *ast.IndexExpr:
		return fieldName(n.X) == "Warnings"
	case *ast.SliceExpr:
		return fieldName(n.X) == "Warnings"
	}
	return false
}

// inspections are the places in a file that inspect display text.
func inspections(file *ast.File) (found []ast.Node) {
	all := proseOf(file)
	for _, d := range file.Decls {
		ast.Inspect(d, func(n ast.Node) bool {
			if all[d].inspects(n) {
				found = append(found, n)
			}
			return true
		})
	}
	return found
}

func TestInspectionsOfTextAreFound(t *testing.T) {
	for code, want := range map[string]int{
		`strings.HasSuffix(c.Error, forbids)`:                        1,
		`strings.Cut(err.Error(), "; ")`:                             1,
		`strings.FieldsFunc(r.Reason, comma)`:                        1,
		`said := strings.ToLower(f.Text); _ = said == "lost"`:        1,
		`g(name, f.Text) }; func g(a, b string) { strings.Cut(b, a)`: 1,
		`g(f.Text, name) }; func g(a, b string) { strings.Cut(b, a)`: 0,
		`_ = f.Text == "" || f.Text == old.Text`:                     0,
	} {
		file, err := parser.ParseFile(token.NewFileSet(), "", "package p; func f() { "+code+" }", 0)
		if err != nil {
			t.Fatal(err)
		}
		if got := len(inspections(file)); got != want {
			t.Errorf("%s: %d, want %d", code, got, want)
		}
	}
}

func TestNoCodeParsesItsOwnSentences(t *testing.T) {
	for name, file := range sources(t) {
		if slices.Contains(storedTextFiles, name) || slices.ContainsFunc(otherText, func(p string) bool { return strings.HasPrefix(name, p) }) {
			continue
		}
		var lines []int
		for _, n := range inspections(file) {
			lines = append(lines, lineOf(t, name, file, n))
		}
		lines = slices.Compact(lines)
		if len(lines) != proseAllowed[name] {
			t.Errorf("%s inspects display text in %d lines, %v, and is listed with %d: decide by a typed value, or lower the number",
				name, len(lines), lines, proseAllowed[name])
		}
	}
}

func lineOf(t *testing.T, name string, file *ast.File, n ast.Node) int {
	t.Helper()
	code, err := os.ReadFile("../" + name)
	if err != nil {
		t.Fatal(err)
	}
	return 1 + bytes.Count(code[:n.Pos()-file.FileStart], []byte("\n"))
}
