package main

import (
	"cmp"
	"fmt"
	"io/fs"
	"path"
	"slices"
	"strings"
)

const (
	tableFile   = "testdata/mutations.txt" // its first lines describe the format
	supportFile = "testdata/mutant_test.go"
)

type table struct {
	names []string
	edits []*edit
}

// edit replaces one piece of a file.
type edit struct {
	line     int    // in the table
	mutation string // "" for an edit that all mutations need
	file     string
	from, to []string // lines
}

func readTable(pkg fs.FS) (*table, error) {
	content, err := fs.ReadFile(pkg, tableFile)
	if err != nil {
		return nil, err
	}

	t := new(table)
	var mutation string
	var current *edit
	for i, line := range strings.Split(string(content), "\n") {
		mark, text, _ := strings.Cut(line, " ")
		switch {
		case line == "" || mark == "#":
		case mark == "=":
			mutation, _, _ = strings.Cut(text, ":")
			if slices.Contains(t.names, mutation) {
				return nil, fmt.Errorf("%s:%d: the name %q is used twice", tableFile, i+1, mutation)
			}
			t.names = append(t.names, mutation)
			current = nil
		case mark == "@":
			current = &edit{line: i + 1, mutation: mutation, file: text}
			t.edits = append(t.edits, current)
		case mark == "-" && current != nil:
			current.from = append(current.from, text)
		case mark == "+" && current != nil:
			current.to = append(current.to, text)
		default:
			return nil, fmt.Errorf("%s:%d: unexpected line %q", tableFile, i+1, line)
		}
	}
	return t, nil
}

// apply returns the changed and the added Go files by name. A script cannot read a switch, so its
// edits become a variable, and are made when the script is sent.
func (t *table) apply(pkg fs.FS) (map[string]string, error) {
	files := make(map[string]string)
	scriptEdits := make(map[string]map[string]string)
	for _, name := range t.names {
		scriptEdits[name] = make(map[string]string)
	}
	for _, e := range t.edits {
		content, err := fs.ReadFile(pkg, e.file)
		if err != nil {
			return nil, fmt.Errorf("%s:%d: %w", tableFile, e.line, err)
		}
		original := string(content)
		if path.Ext(e.file) == ".lua" {
			scripts := scriptEdits[e.mutation]
			scripts[original], err = e.apply(cmp.Or(scripts[original], original))
		} else {
			files[e.file], err = e.apply(cmp.Or(files[e.file], original))
		}
		if err != nil {
			return nil, err
		}
	}

	support, err := fs.ReadFile(pkg, supportFile)
	if err != nil {
		return nil, err
	}
	files[path.Base(supportFile)] = fmt.Sprintf("%s\nvar scriptEdits = %#v\n", support, scriptEdits)
	return files, nil
}

func (e *edit) apply(text string) (string, error) {
	from := strings.Join(e.from, "\n")
	matches := strings.Count(text, from)
	if matches != 1 {
		return "", fmt.Errorf("%s:%d: %s has %q %d times; update the entry so that it matches once",
			tableFile, e.line, e.file, from, matches)
	}
	to := strings.ReplaceAll(strings.Join(e.to, "\n"), "BROKEN", fmt.Sprintf("broken(%q)", e.mutation))
	return strings.Replace(text, from, to, 1), nil
}
