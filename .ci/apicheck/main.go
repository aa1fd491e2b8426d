// Command apicheck reports changes to exported Go names that would break a program written
// against a released commit. Unlike apidiff it accepts a type that has moved to another
// package behind an alias.
//
// It compares declarations for the operating system it runs on. Packages named main and those
// under an internal folder are not part of the API, but their types are where the API uses them.
package main

import (
	"bytes"
	"errors"
	"fmt"
	"os"
	"os/exec"
)

// testHook keeps only its name, since no other module can make its arguments.
const testHook = "dlock/ui/cli.MainWith"

func main() {
	if len(os.Args) < 3 {
		fmt.Fprintln(os.Stderr, "usage: apicheck FOLDER COMMIT...")
		os.Exit(2)
	}
	if err := run(os.Args[1], os.Args[2:]); err != nil {
		fmt.Fprintln(os.Stderr, "apicheck:", err)
		os.Exit(1)
	}
}

func run(tree string, commits []string) error {
	l := newLoader()
	current, err := l.load(tree)
	if err != nil {
		return err
	}

	total := 0
	for _, commit := range commits {
		released, err := l.loadCommit(tree, commit)
		if err != nil {
			return fmt.Errorf("%s: %w", commit, err)
		}
		names, breaks := compare(released, current, testHook)
		fmt.Printf("%.7s: %d exported names, %d incompatible changes\n", commit, names, len(breaks))
		for _, b := range breaks {
			fmt.Println("  " + b)
		}
		total += len(breaks)
	}
	if total > 0 {
		return errors.New("the released API has changed; restore the names above, " +
			"with an alias or a forwarding function where they have moved")
	}
	return nil
}

// loadCommit loads a commit of the repository at tree from a temporary copy.
func (l *loader) loadCommit(tree, commit string) (*module, error) {
	dir, err := os.MkdirTemp("", "apicheck")
	if err != nil {
		return nil, err
	}
	defer func() { _ = os.RemoveAll(dir) }()

	git := exec.Command("git", "-C", tree, "archive", commit)
	git.Stderr = os.Stderr
	archive, err := git.Output()
	if err != nil {
		return nil, fmt.Errorf("git archive: %w", err)
	}

	tar := exec.Command("tar", "-x", "-C", dir)
	tar.Stdin = bytes.NewReader(archive)
	tar.Stderr = os.Stderr
	if err := tar.Run(); err != nil {
		return nil, fmt.Errorf("tar: %w", err)
	}
	return l.load(dir)
}
