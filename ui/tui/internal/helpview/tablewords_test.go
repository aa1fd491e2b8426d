package helpview

import (
	"go/ast"
	"go/parser"
	"go/token"
	"regexp"
	"slices"
	"strings"
	"testing"

	"dlock/inspect"
	"dlock/ui/tui/internal/filter"
	"dlock/ui/tui/internal/tuitest"
)

var word = regexp.MustCompile(`[A-Za-z]{2,}`)

// cellSources has the files that write the table's cells, with their functions that do; nil stands for all.
var cellSources = map[string][]string{
	"../lockview/columns.go":         nil,
	"../lockview/columns_group.go":   nil,
	"../lockview/columns_holder.go":  {"lastHoldText", "holderCell"},
	"../lockview/rows_no_quorum.go":  nil,
	"../lockview/columns_waiters.go": nil,
	"../lockview/groups_row.go":      {"badge"},

	"../../../internal/lockdesc/client.go":  {"ID"},
	"../../../internal/lockdesc/ttl.go":     {"Cell"},
	"../../../internal/lockdesc/holders.go": {"none"},
}

// wordsIn returns the words in the string literals of some functions.
func wordsIn(t *testing.T, path string, functions []string) (found []string) {
	file, err := parser.ParseFile(token.NewFileSet(), path, nil, 0)
	if err != nil {
		t.Fatal(err)
	}
	ast.Inspect(file, func(n ast.Node) bool {
		switch n := n.(type) {
		case *ast.GenDecl:
			return n.Tok != token.IMPORT && functions == nil
		case *ast.FuncDecl:
			return functions == nil || slices.Contains(functions, n.Name.Name)
		case *ast.BasicLit:
			found = append(found, word.FindAllString(n.Value, -1)...)
		}
		return true
	})
	if len(found) == 0 {
		t.Errorf("%s no longer writes any cell", path)
	}
	return found
}

func TestHelpExplainsEachWordOfTheTable(t *testing.T) {
	sc := tuitest.ContextOf(new(tuitest.Incident()), 100, 300)
	sc.Several = true
	var search View
	search.Filter = filter.Parse("table")
	help := strings.Join(slices.Concat(new(View).Render(sc, nil), search.Render(sc, nil)), "\n")
	var explained []string
	for _, entry := range slices.Concat(tableColumns(sc)...) {
		explained = append(explained, word.FindAllString(string(entry.word), -1)...)
		if !strings.Contains(help, string(entry.meaning)) {
			t.Errorf("the help does not show %q", entry.word)
		}
	}
	for path, functions := range cellSources {
		for _, w := range wordsIn(t, path, functions) {
			if !slices.Contains(explained, w) && !slices.Contains(explained, w+"s") {
				t.Errorf("%s has the word %q, which tableColumns does not explain", path, w)
			}
		}
	}
	for _, s := range inspect.Statuses() {
		_, badge := sc.Badge(inspect.Status{Name: s.Name})
		if !regexp.MustCompile(regexp.QuoteMeta(string(badge)) + ` +[a-z]`).MatchString(help) {
			t.Errorf("the help does not explain %s", badge)
		}
	}
}

func TestSearchingTheHelpFindsTheWordsOfTheTable(t *testing.T) {
	sc := tuitest.ContextOf(new(tuitest.Incident()), 80, 24)
	for typed, want := range map[string]string{"suspect": "may be stuck", "REFUSED": "saw fail", "leader": "standbys", "convoy": "clients queue"} {
		var v View
		v.Filter = filter.Parse(typed)
		tuitest.LineWith(t, v.Render(sc, nil), want)
	}
}
