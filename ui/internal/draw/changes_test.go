package draw

import (
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"

	"pgregory.net/rapid"
)

func TestChanges(t *testing.T) {
	for _, c := range [][3]string{
		{"lock:orders:42   9s left   yes", "lock:orders:42   8s left   yes", "\x1b[3;18H8s left"},
		{"lock:orders:42   \x1b[7m9s\x1b[0m", "lock:orders:42   \x1b[1m9s\x1b[0m", "\x1b[3;18H\x1b[1m9s\x1b[0m"},
		{"lock:orders:🔒   9s", "lock:orders:🔒   8s", "\x1b[3;1Hlock:orders:🔒   8s"},
		{"lock:orders   9s\x1b[K", "lock:orders   8s\x1b[K", "\x1b[3;1Hlock:orders   8s\x1b[K"},
		{"lock:orders   9s ↻ ━━━━━", "lock:orders   8s ↻ ━━━━╸", "\x1b[3;15H8s\x1b[7C╸"},
		{"", "lock", "\x1b[3;1Hlock"},
	} {
		if got := Changes(2, c[0], c[1]); got != c[2] {
			t.Errorf("from %q to %q: %q, want %q", c[0], c[1], got, c[2])
		}
	}
}

func TestChangesLeaveWhatTheWholeLineWould(t *testing.T) {
	const width = 60
	pieces := regexp.MustCompile(`\x1b\[3;(\d+)H|(\x1b\[[\d;]*m)|\x1b\[(\d+)C|.`)
	// shown is what a terminal makes of s, with the style that is left open at the end.
	shown := func(s string) []string {
		row, x, style := make([]string, width), 0, ""
		for _, m := range pieces.FindAllStringSubmatch(s, -1) {
			switch column, err := strconv.Atoi(m[1]); {
			case err == nil:
				x = column - 1
			case m[3] != "":
				cells, _ := strconv.Atoi(m[3])
				x += cells
			case m[2] == resetStyle:
				style = ""
			case m[2] != "":
				style += m[2]
			default:
				row[x] = style + m[0]
				x++
			}
		}
		return append(row, style)
	}
	two := rapid.SampledFrom([]string{"  ", "a ", "é●", "──", "12", "\x1b[7m  \x1b[0m", "\x1b[1;38;5;32m12\x1b[0m", "\x1b[1ma\x1b[4mb\x1b[0m"})
	rapid.Check(t, func(t *rapid.T) {
		line := rapid.SliceOfN(two, width/2, width/2).Draw(t, "line")
		before := strings.Join(line, "")
		for at, s := range rapid.MapOf(rapid.IntRange(0, len(line)-1), two).Draw(t, "changes") {
			line[at] = s
		}
		after := strings.Join(line, "")
		if sent := Changes(2, before, after); !slices.Equal(shown(before+sent), shown(after)) {
			t.Fatalf("%q does not turn %q into %q", sent, before, after)
		}
	})
}
