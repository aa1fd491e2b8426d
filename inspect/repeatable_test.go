package inspect

import (
	"go/ast"
	"go/parser"
	"go/token"
	"io/fs"
	"os"
	"path"
	"slices"
	"strconv"
	"strings"
	"testing"
)

const (
	rapidPackage = "pgregory.net/rapid"
	seedPackage  = "dlock/lockcore/testdata/seedtest"
)

// unseededAllowed has the calls of math/rand that do not decide what a test checks.
var unseededAllowed = map[string]string{
	"demo/lab/guardian_unix_test.go":   "N",      // a pause on real time
	"lockcore/benchmark/floor_test.go": "N",      // a pause on real time
	"lockcore/fence/server_test.go":    "Uint64", // a name that must be new on a shared server
}

func TestRandomCasesAreTheSameOnEveryRun(t *testing.T) {
	t.Parallel()
	files := testSources(t)
	for name, file := range files {
		// Another file's import would not do, since a build constraint may leave that file out.
		seedFile := path.Join(path.Dir(name), "seed_test.go")
		isSeeded := files[seedFile] != nil && importName(files[seedFile], seedPackage) != ""
		if importName(file, rapidPackage) != "" && !isSeeded {
			t.Errorf("%s draws new cases on each run; import %s in %s", name, seedPackage, seedFile)
		}
		for _, function := range slices.Concat(callsOf(file, "math/rand"), callsOf(file, "math/rand/v2")) {
			if !strings.HasPrefix(function, "New") && function != unseededAllowed[name] {
				t.Errorf("%s calls rand.%s, which differs on each run; use rand.New with seedtest.Seed", name, function)
			}
		}
	}
}

// testSources returns the test files of the tree, by name.
func testSources(t *testing.T) map[string]*ast.File {
	t.Helper()
	files := make(map[string]*ast.File)
	err := fs.WalkDir(os.DirFS(".."), ".", func(name string, d fs.DirEntry, err error) error {
		switch {
		case err != nil:
		case d.IsDir() && name != "." && strings.HasPrefix(d.Name(), "."):
			return fs.SkipDir
		case strings.HasSuffix(name, "_test.go"):
			files[name], err = parser.ParseFile(token.NewFileSet(), "../"+name, nil, parser.SkipObjectResolution)
		}
		return err
	})
	if err != nil || files["inspect/repeatable_test.go"] == nil {
		t.Fatalf("%d files, %v", len(files), err)
	}
	return files
}

// importName returns the name of a package in a file, or "" if the file does not import it.
func importName(file *ast.File, pkg string) string {
	for _, spec := range file.Imports {
		if spec.Path.Value != strconv.Quote(pkg) {
			continue
		}
		if spec.Name != nil {
			return spec.Name.Name
		}
		return path.Base(strings.TrimSuffix(pkg, "/v2"))
	}
	return ""
}

// callsOf lists the functions of a package that a file calls.
func callsOf(file *ast.File, pkg string) (functions []string) {
	name := importName(file, pkg)
	if name == "" {
		return nil
	}
	for n := range ast.Preorder(file) {
		call, isCall := n.(*ast.CallExpr)
		if !isCall {
			continue
		}
		if s, ok := call.Fun.(*ast.SelectorExpr); ok && exprString(s.X) == name {
			functions = append(functions, s.Sel.Name)
		}
	}
	return functions
}
