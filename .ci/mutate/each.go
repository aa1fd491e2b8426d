package main

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"maps"
	"os"
	"os/exec"
	"slices"
)

// runEach is for a package without switches. It compiles one mutation at a time, and each package that testArgs
// name must then have a test that fails. matchOnly just checks that the edits apply.
func runEach(dir string, matchOnly bool, testArgs []string) error {
	pkg := os.DirFS(dir)
	mutations, err := readTable(pkg)
	if err != nil {
		return err
	}
	for _, name := range mutations.names {
		files, err := mutations.applyOnly(pkg, name)
		if err != nil {
			return err
		}
		if matchOnly || mutations.hasSwitch(name) {
			continue
		}
		if err := expectFailures(dir, files, testArgs); err != nil {
			return fmt.Errorf("the mutation %q was not caught: %w", name, err)
		}
		fmt.Printf("%-8s %s\n", "caught", name)
	}
	return nil
}

// applyOnly returns the files that one mutation changes, by name.
func (t *table) applyOnly(pkg fs.FS, mutation string) (map[string]string, error) {
	files := make(map[string]string)
	for _, e := range t.edits {
		if e.mutation != mutation {
			continue
		}
		if files[e.file] == "" {
			content, err := fs.ReadFile(pkg, e.file)
			if err != nil {
				return nil, err
			}
			files[e.file] = string(content)
		}
		edited, err := e.apply(files[e.file])
		if err != nil {
			return nil, err
		}
		files[e.file] = edited
	}
	return files, nil
}

func expectFailures(dir string, files map[string]string, testArgs []string) error {
	temporary, err := os.MkdirTemp("", "mutate")
	if err != nil {
		return err
	}
	defer os.RemoveAll(temporary)
	overlay, err := writeOverlay(temporary, files)
	if err != nil {
		return err
	}

	goTest := exec.Command("go", append([]string{"test", "-overlay", overlay, "-vet=off", "-json"}, testArgs...)...)
	goTest.Dir = dir
	goTest.Stderr = os.Stderr
	events, _ := goTest.Output() // the events tell a failed test from a failed build
	return checkFailures(bytes.NewReader(events))
}

// checkFailures returns an error unless a test has failed in each package.
func checkFailures(events io.Reader) error {
	hasFailed := make(map[string]bool)
	for decoder := json.NewDecoder(events); decoder.More(); {
		var e struct{ Action, Package, Test string }
		if err := decoder.Decode(&e); err != nil {
			return err
		}
		if e.Package != "" {
			hasFailed[e.Package] = hasFailed[e.Package] || e.Action == "fail" && e.Test != ""
		}
	}

	if len(hasFailed) == 0 {
		return errors.New("no package was tested")
	}
	for _, name := range slices.Sorted(maps.Keys(hasFailed)) {
		if !hasFailed[name] {
			return fmt.Errorf("no test of %s has failed, or it does not compile", name)
		}
	}
	return nil
}
