package dialect

import (
	"flag"
	"fmt"
	"os"
	"slices"
	"strings"
	"testing"
)

var update = flag.Bool("update", false, "rewrite the golden files, and the generated columns of docs/reference/libraries.md")

// The first four columns of the tables of libraries come from the code. The last one is
// written on the page, and must exist for every library.
func TestReferenceOfLibraries(t *testing.T) {
	const page = "../../docs/reference/libraries.md"
	text, err := os.ReadFile(page)
	if err != nil {
		t.Fatal(err)
	}
	generated := map[string][]string{}
	for _, d := range dialects {
		generated[d.Name()] = []string{"| " + d.Name(), docPatterns(d), docConfidence(d), docHabits(d)}
	}
	lines, stale := strings.Split(string(text), "\n"), false
	for i, line := range lines {
		cells := strings.Split(line, " | ")
		name, isRow := strings.CutPrefix(cells[0], "| ")
		if len(cells) != 5 || !isRow || name == "Library" {
			continue
		}
		want := generated[name]
		delete(generated, name)
		switch {
		case want == nil:
			t.Errorf("the row of %q is a duplicate, or no library has that name", name)
		case strings.TrimSpace(cells[4]) == "|":
			t.Errorf("the row of %s is not complete", name)
		case !slices.Equal(cells[:4], want):
			lines[i], stale = strings.Join(append(want, cells[4:]...), " | "), true
			if !*update {
				t.Errorf("the row of %s is out of date; run this test with -update", name)
			}
		}
	}
	for _, cells := range generated {
		t.Errorf("add this row to %s:\n%s | FORCE-RELEASE |", page, strings.Join(cells, " | "))
	}
	if stale && *update {
		if err := os.WriteFile(page, []byte(strings.Join(lines, "\n")), 0o644); err != nil {
			t.Fatal(err)
		}
	}
}

func docPatterns(d Dialect) string {
	var out []string
	for _, p := range d.Patterns() {
		out = append(out, "`"+strings.ReplaceAll(p, "|", `\|`)+"`")
	}
	if out == nil {
		return "–"
	}
	return strings.Join(out, " ")
}

// docConfidence has how sure the examples of a library are.
func docConfidence(d Dialect) string {
	var out []string
	for sure, word := range []string{"possible", "likely", "certain"} {
		if slices.ContainsFunc(examples(), func(x example) bool {
			return x.as == d.Name() && x.as != Unknown && x.want.Confidence == Confidence(sure)
		}) {
			out = append(out, word)
		}
	}
	if out == nil {
		return "–"
	}
	return strings.Join(out, ", ")
}

// docHabits has the habits that a library has in any of its examples.
func docHabits(d Dialect) string {
	h := habitsOf(d.Name())
	for _, x := range examples() {
		if x.as != d.Name() || len(x.want.Candidates) > 1 {
			continue
		}
		w := x.want.Habits
		h.Renews = max(h.Renews, w.Renews)
		h.Endless = h.Endless || w.Endless
		h.Recreates = h.Recreates || w.Recreates
		h.Careless = h.Careless || w.Careless
		h.Enqueued = h.Enqueued || w.Enqueued
		h.Lingers = h.Lingers || w.Lingers
	}
	var out []string
	if h.Renews > 0 {
		out = append(out, fmt.Sprintf("renews %gs", h.Renews.Seconds()))
	}
	for _, habit := range []struct {
		has  bool
		word string
	}{
		{h.Endless, "no TTL"},
		{h.Recreates, "recreates key"},
		{h.Careless, "unchecked"},
		{h.Enqueued, "enqueued"},
		{h.Lingers, "lingers"},
	} {
		if habit.has {
			out = append(out, habit.word)
		}
	}
	if s := SettingsOf(d.Name(), ""); s.TTL != "" {
		out = append(out, "TTL setting: "+s.TTL)
	}
	if out == nil {
		return "–"
	}
	return strings.Join(out, ", ")
}
