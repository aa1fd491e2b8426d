package main

import (
	"cmp"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
)

const switchFile = `package %s

import "os"

var mutation = os.Getenv("DLOCK_MUTATION")

func broken(name string) bool { return name == mutation }
`

// runSwitched compiles all mutations with a switch into one test binary. Its tests must pass without a mutation, and
// fail with each.
func runSwitched(dir string, buildOnly bool, testFlags []string) error {
	pkg := os.DirFS(dir)
	mutations, err := readTable(pkg)
	if err != nil {
		return err
	}
	files, err := mutations.applySwitched(pkg)
	if err != nil {
		return err
	}
	files["mutation.go"] = fmt.Sprintf(switchFile, filepath.Base(dir))
	temporary, err := os.MkdirTemp("", "mutate")
	if err != nil {
		return err
	}
	defer os.RemoveAll(temporary)
	overlay, err := writeOverlay(temporary, files)
	if err != nil {
		return err
	}

	binary := filepath.Join(temporary, "mutant.test")
	build := exec.Command("go", "test", "-overlay", overlay, "-vet=off", "-c", "-o", binary, ".")
	build.Dir = dir
	build.Stderr = os.Stderr
	if err := build.Run(); err != nil || buildOnly {
		return err
	}
	test := func(mutation string) ([]byte, error) {
		run := exec.Command(binary, append([]string{"-test.failfast"}, testFlags...)...)
		run.Dir = dir
		run.Env = append(run.Environ(), "DLOCK_MUTATION="+mutation)
		return run.CombinedOutput()
	}
	output, err := test("")
	if err != nil {
		return fmt.Errorf("the tests fail without a mutation: %w\n%s", err, output)
	}

	var missed []error
	for _, name := range mutations.names {
		if !mutations.hasSwitch(name) {
			continue
		}
		output, _ := test(name)
		if strings.Contains(string(output), "--- FAIL") {
			fmt.Printf("%-8s %s\n", "caught", name)
		} else {
			missed = append(missed, fmt.Errorf("the mutation %q was not caught", name))
		}
	}
	return errors.Join(missed...)
}

func (t *table) hasSwitch(mutation string) bool {
	return slices.ContainsFunc(t.edits, func(e *edit) bool {
		return e.mutation == mutation && strings.Contains(strings.Join(e.to, "\n"), "BROKEN")
	})
}

// applySwitched returns the files that the mutations with a switch change, by name.
func (t *table) applySwitched(pkg fs.FS) (map[string]string, error) {
	files := make(map[string]string)
	for _, e := range t.edits {
		if !t.hasSwitch(e.mutation) {
			continue
		}
		content, err := fs.ReadFile(pkg, e.file)
		if err != nil {
			return nil, err
		}
		files[e.file], err = e.apply(cmp.Or(files[e.file], string(content)))
		if err != nil {
			return nil, err
		}
	}
	return files, nil
}
