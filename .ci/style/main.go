// Style checks the two rules of layout for which golangci-lint has no linter: an assignment has its own
// line, and a line has at most 160 columns. It skips the files whose path existed at a commit,
// also if their package has moved since.
//
//	style ROOT COMMIT
package main

import (
	"fmt"
	"log"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
)

var formerPath = strings.NewReplacer("ui/internal/text/", "ui/text/", "ui/tui/internal/noquery/", "ui/tui/noquery/")

func main() {
	log.SetFlags(0)
	if len(os.Args) != 3 {
		log.Fatal("usage: style ROOT COMMIT")
	}
	root := os.Args[1]
	commit := os.Args[2]
	exempt := gitFiles(root, "ls-tree", "-r", "--name-only", commit)
	failed := false
	for _, path := range gitFiles(root, "ls-files", "*.go") {
		if slices.Contains(exempt, formerPath.Replace(path)) {
			continue
		}
		source, err := os.ReadFile(filepath.Join(root, path))
		if err != nil {
			log.Fatal(err)
		}
		problems, err := check(path, string(source))
		if err != nil {
			log.Fatal(err)
		}
		for _, p := range problems {
			fmt.Printf("%s:%d: %s\n", path, p.line, p.text)
			failed = true
		}
	}
	if failed {
		os.Exit(1)
	}
}

func gitFiles(root string, args ...string) []string {
	cmd := exec.Command("git", args...)
	cmd.Dir = root
	cmd.Stderr = os.Stderr
	out, err := cmd.Output()
	if err != nil {
		log.Fatal(err)
	}
	return strings.Fields(string(out))
}
