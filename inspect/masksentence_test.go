package inspect

import (
	"go/ast"
	"go/token"
	"path"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"

	"dlock/inspect/dialect"
)

// findingFolders have the code that words findings.
var findingFolders = []string{"inspect/judge", "inspect/trace", "inspect/internal/timetext"}

var formatVerb = regexp.MustCompile(`%(\[\d\])?[-+#0-9.*]*[a-zA-Z%]`)

// phrasesIn returns the string literals of a piece of code, with a number in place of each format verb.
func phrasesIn(t *testing.T, code ast.Node) (phrases []string) {
	t.Helper()
	ast.Inspect(code, func(n ast.Node) bool {
		literal, isLiteral := n.(*ast.BasicLit)
		if isLiteral && literal.Kind == token.STRING {
			phrase, err := strconv.Unquote(literal.Value)
			if err != nil {
				t.Fatal(err)
			}
			phrases = append(phrases, formatVerb.ReplaceAllString(phrase, "5"))
		}
		_, hasTag := n.(*ast.Field)
		return !hasTag
	})
	return phrases
}

// librarySettingsIn returns the names of options, which advice quotes.
func librarySettingsIn(t *testing.T, file *ast.File) (phrases []string) {
	t.Helper()
	for n := range ast.Preorder(file) {
		value, isValue := n.(*ast.CompositeLit)
		if isValue && exprString(value.Type) == "Settings" {
			phrases = append(phrases, phrasesIn(t, value)...)
		}
	}
	return phrases
}

// A masked sentence ends at its first word that is not plain. Some words occur only after a rare measurement, or for
// one library, so they are taken from the source.
func TestMaskingKeepsTheWordsOfEveryFinding(t *testing.T) {
	for name, file := range sources(t) {
		var phrases []string
		switch folder := path.Dir(name); {
		case slices.Contains(findingFolders, folder):
			phrases = phrasesIn(t, file)
		case folder == "inspect/dialect":
			phrases = librarySettingsIn(t, file)
		}
		for _, phrase := range phrases {
			if strings.ContainsAny(phrase, "\n\x00") {
				continue // not part of a sentence
			}
			sentence := "Before " + phrase + " after."
			masker := dialect.NewMasker(dialect.Redis, "lock:report")
			if got := masker.Sentence(sentence); got != sentence {
				t.Errorf("%s: others read %q as %q; reword it, or add it to ownWords in package dialect", name, sentence, got)
			}
		}
	}
}
