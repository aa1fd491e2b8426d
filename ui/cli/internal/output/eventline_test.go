package output

import (
	"slices"
	"strings"
	"testing"

	"dlock/inspect"
	"dlock/ui/cli/internal/clitest"
	"dlock/ui/text"
)

func TestEventWrapsBetweenWords(t *testing.T) {
	e := inspect.Event{At: clitest.Now, Kind: inspect.WentSplit, Key: "lock:a b", Owner: "web-1:88",
		Text: "The nodes disagree: one token on n1 and n2, another on n3; none has a quorum (3 of 5 nodes)."}
	printed := func(width int) string {
		pg := Page{Options: Options{Width: width}}
		pg.EventLine("prod  ", &e, pg.EventSubject(&e))
		return pg.String()
	}
	piped := printed(0)
	if strings.Count(piped, "\n") != 1 {
		t.Fatalf("a pipe gets %q", piped)
	}
	for width := 50; width < 160; width++ {
		got := printed(width)
		tooWide := func(line string) bool { return text.Width(text.Clean(line)) > width }
		if slices.ContainsFunc(strings.Split(got, "\n"), tooWide) ||
			!slices.Equal(strings.Fields(got), strings.Fields(piped)) || !strings.Contains(got, "lock:a b") {
			t.Fatalf("in %d columns:\n%s", width, got)
		}
	}
}
