package main

import (
	"bytes"
	"compress/gzip"
	"io"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"dlock/ui/cli"
	"dlock/ui/cli/internal/cmdutil"
)

// roff matches what a reader of the page does not see: requests, fonts and empty characters.
var roff = regexp.MustCompile(`(?m)^[.'].*$|\\f[BIRP]|\\&`)

func readPage(t *testing.T, name string) string {
	t.Helper()
	packed, err := os.ReadFile(name)
	if err != nil {
		t.Fatal(err)
	}
	r, err := gzip.NewReader(bytes.NewReader(packed))
	if err != nil {
		t.Fatal(err)
	}
	page, err := io.ReadAll(r)
	if err != nil {
		t.Fatal(err)
	}
	return strings.ReplaceAll(roff.ReplaceAllString(string(page), ""), `\\`, `\`)
}

func TestPagesSayAllThatTheHelpSays(t *testing.T) {
	dir := t.TempDir()
	if err := writePages(dir, "v1.2.3"); err != nil {
		t.Fatal(err)
	}
	words := func(s string) string { return strings.Join(strings.Fields(s), " ") }
	for _, c := range documented(cli.Commands()) {
		page := words(readPage(t, filepath.Join(dir, pageName(c)+".1.gz")))
		help := strings.Join([]string{c.Short, c.Use, c.Long, c.Example, cmdutil.FlagUsages(c.LocalFlags(), 0)}, "\n")
		for line := range strings.Lines(help) {
			if !strings.Contains(page, words(line)) {
				t.Errorf("%s lacks %q", pageName(c), words(line))
			}
		}
	}
	const rows = "\n  1    unexpected failure\n  2    usage error\n"
	if page := readPage(t, filepath.Join(dir, "dlock-exit-codes.1.gz")); !strings.Contains(page, rows) {
		t.Errorf("the table has lost its rows:\n%s", page)
	}
}
