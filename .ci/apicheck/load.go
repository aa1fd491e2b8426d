package main

import (
	"fmt"
	"go/ast"
	"go/parser"
	"go/token"
	"go/types"
	"os"
	"strings"

	"golang.org/x/tools/go/packages"
)

// module is the declarations of one version of the module.
type module struct {
	packages map[string]*types.Package // by import path, internal ones too
}

// loader checks declarations from source and skips function bodies, which takes seconds
// where compiling each version would take minutes. The versions share their libraries.
type loader struct {
	files   *token.FileSet
	checked map[string]*types.Package // by folder and imports
}

func newLoader() *loader {
	return &loader{files: token.NewFileSet(), checked: map[string]*types.Package{}}
}

func (l *loader) load(dir string) (*module, error) {
	roots, err := packages.Load(&packages.Config{
		Mode: packages.NeedName | packages.NeedFiles | packages.NeedImports | packages.NeedDeps,
		Dir:  dir,
		Env:  append(os.Environ(), "CGO_ENABLED=0"),
	}, "./...")
	if err != nil {
		return nil, err
	}
	if packages.PrintErrors(roots) > 0 || len(roots) == 0 {
		return nil, fmt.Errorf("cannot list the packages in %s", dir)
	}

	for p := range packages.Postorder(roots) {
		if p.Types, err = l.check(p); err != nil {
			return nil, err
		}
	}
	m := &module{packages: map[string]*types.Package{}}
	for _, p := range roots {
		m.packages[p.PkgPath] = p.Types
	}
	return m, nil
}

// check returns the declarations of a package whose imports have been checked.
func (l *loader) check(p *packages.Package) (*types.Package, error) {
	if p.PkgPath == "unsafe" {
		return types.Unsafe, nil
	}

	// A library is checked again if one of its imports has another version.
	imports := importer{}
	addresses := map[string]string{}
	for path, imported := range p.Imports {
		imports[path] = imported.Types
		addresses[path] = fmt.Sprintf("%p", imported.Types)
	}
	key := fmt.Sprint(p.Dir, addresses) // fmt sorts maps
	if pkg := l.checked[key]; pkg != nil {
		return pkg, nil
	}

	var files []*ast.File
	for _, name := range p.GoFiles {
		file, err := parser.ParseFile(l.files, name, nil, parser.SkipObjectResolution)
		if err != nil {
			return nil, err
		}
		files = append(files, file)
	}
	config := types.Config{Importer: imports, IgnoreFuncBodies: true}
	pkg, err := config.Check(p.PkgPath, l.files, files, nil)
	if err != nil {
		return nil, err
	}
	l.checked[key] = pkg
	return pkg, nil
}

type importer map[string]*types.Package

func (i importer) Import(path string) (*types.Package, error) {
	if pkg := i[path]; pkg != nil {
		return pkg, nil
	}
	return nil, fmt.Errorf("go list does not name %s", path)
}

// importable reports whether a program outside the module can import the package.
func importable(pkg *types.Package) bool {
	return pkg.Name() != "main" && !strings.Contains(pkg.Path()+"/", "/internal/")
}
