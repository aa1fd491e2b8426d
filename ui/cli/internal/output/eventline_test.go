package output

import (
	"slices"
	"strings"
	"testing"

	"dlock/inspect"
	"dlock/ui/cli/internal/clitest"
	"dlock/ui/internal/text"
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

func TestAPipedEventHasWholeTokens(t *testing.T) {
	const token, previous = "0b9f6a52-6f0c-4b52-9a55-2f1f3f0c9d11", "7c1e44d0-93ab-4f07-8d26-5be0a17c3e92"
	e := inspect.Event{At: clitest.Now, Kind: inspect.HandedOver, Key: "order:1:lock", Token: token,
		Reason: &inspect.Reason{FromToken: previous}}
	for width, isWhole := range map[int]bool{0: true, 80: false} {
		pg := Page{Options: Options{Width: width}}
		pg.EventLine("", &e, pg.EventSubject(&e))
		got := pg.String()
		if strings.Contains(got, token) != isWhole || strings.Contains(got, previous) != isWhole {
			t.Errorf("in %d columns: %s", width, got)
		}
	}
}
