package main

import (
	"fmt"
	"go/ast"
	"go/parser"
	"go/token"
	"strings"
	"unicode/utf8"
)

const maxColumns, tabColumns = 160, 4

type problem struct {
	line int
	text string
}

func check(path, source string) ([]problem, error) {
	files := token.NewFileSet()
	file, err := parser.ParseFile(files, path, source, parser.SkipObjectResolution)
	if err != nil {
		return nil, err
	}

	lineOf := func(p token.Pos) int { return files.Position(p).Line }
	var problems []problem
	verbatim := make(map[int]bool) // lines of raw strings, which a line break would change
	for node := range ast.Preorder(file) {
		if changesState(initializer(node)) {
			text := "give the statement before the semicolon its own line"
			problems = append(problems, problem{lineOf(node.Pos()), text})
		}
		if literal, ok := node.(*ast.BasicLit); ok && lineOf(literal.Pos()) != lineOf(literal.End()) {
			for line := lineOf(literal.Pos()); line <= lineOf(literal.End()); line++ {
				verbatim[line] = true
			}
		}
	}

	for i, line := range strings.Split(source, "\n") {
		columns := utf8.RuneCountInString(line) + (tabColumns-1)*strings.Count(line, "\t")
		if columns > maxColumns && !verbatim[i+1] {
			text := fmt.Sprintf("the line has %d columns, and the limit is %d", columns, maxColumns)
			problems = append(problems, problem{i + 1, text})
		}
	}
	return problems, nil
}

func initializer(node ast.Node) ast.Stmt {
	switch node := node.(type) {
	case *ast.IfStmt:
		return node.Init
	case *ast.SwitchStmt:
		return node.Init
	case *ast.TypeSwitchStmt:
		return node.Init
	}
	return nil
}

// changesState allows a declaration, and the assignment of a call's results that ends with err.
func changesState(init ast.Stmt) bool {
	assignment, ok := init.(*ast.AssignStmt)
	if !ok {
		return init != nil
	}
	last, named := assignment.Lhs[len(assignment.Lhs)-1].(*ast.Ident)
	assignsErr := named && last.Name == "err"
	return assignment.Tok != token.DEFINE && !assignsErr
}
