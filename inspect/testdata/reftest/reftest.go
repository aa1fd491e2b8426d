// Package reftest lets tests keep the generated sections of the pages in
// docs/reference current. The text around those sections is written by hand.
package reftest

import (
	"flag"
	"os"
	"strings"
	"testing"

	_ "github.com/charmbracelet/x/exp/golden" // defines -update
)

// Section fails the test unless the named section of the page equals what generate
// returns. With -update it rewrites the section instead. generate gets the current text.
func Section(t *testing.T, page, name string, generate func(current string) string) {
	t.Helper()
	data, err := os.ReadFile(page)
	if err != nil {
		t.Fatal(err)
	}
	begin := "<!-- generated: " + name + " -->\n"
	end := "<!-- end generated -->\n"
	head, rest, _ := strings.Cut(strings.ReplaceAll(string(data), "\r\n", "\n"), begin)
	current, tail, found := strings.Cut(rest, end)
	if !found {
		t.Fatalf("%s has no section between %q and %q", page, begin, end)
	}
	switch want := "\n" + strings.TrimSpace(generate(current)) + "\n\n"; {
	case want == current:
	case flag.Lookup("update").Value.String() == "true":
		if err := os.WriteFile(page, []byte(head+begin+want+end+tail), 0o644); err != nil {
			t.Fatal(err)
		}
	default:
		t.Errorf("section %q of %s is out of date; run this test with -update", name, page)
	}
}

// Header returns the first two lines of a Markdown table.
func Header(titles ...string) string {
	return Row(titles...) + strings.Repeat("|---", len(titles)) + "|\n"
}

// Row returns one line of a Markdown table.
func Row(cells ...string) string { return "| " + strings.Join(cells, " | ") + " |\n" }
