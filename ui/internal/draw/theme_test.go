package draw

import (
	"strings"
	"testing"

	"dlock/lockcore/testdata/ostest"
)

// Each colour of the environment's tag has a style of its own where there are
// colours, and none is that of an alarm.
func TestColoursOfTheTag(t *testing.T) {
	colours := []string{"red", "orange", "green", "blue", "purple", "grey"}
	for _, d := range []Depth{Depth256, Depth16} {
		th, err := newTheme("default", d)
		if err != nil {
			t.Fatal(err)
		}
		looks := map[Style]string{th.Alarm: "an alarm", th.Warn: "a warning", th.Minor: "a minor problem"}
		for _, c := range colours {
			look := th.Tag(c)
			if other, taken := looks[look]; taken || look == (Style{}) {
				t.Errorf("%s looks like %q", c, other)
			}
			looks[look] = c
		}
		if th.Tag("pink") != th.Notice || th.Tag("") != th.Notice {
			t.Error("a tag without a colour is no plain notice")
		}
	}
	mono, err := newTheme("mono", Depth256)
	if err != nil {
		t.Fatal(err)
	}
	if mono.Tag("red") != mono.Notice {
		t.Error("a colour without colours")
	}
}

func TestHoldersUseTheBasicColoursWithoutBold(t *testing.T) {
	th, err := newTheme("default", Depth16)
	if err != nil {
		t.Fatal(err)
	}
	for i, want := range []string{"\x1b[36m", "\x1b[95m", "\x1b[32m", "\x1b[36m"} {
		holder, _ := th.Series(i)
		token, _ := th.Token(i)
		if holder.open != want || token.open != want {
			t.Errorf("colour %d is %q for a holder and %q for a token, want %q", i, holder.open, token.open, want)
		}
	}
}

func TestDepth(t *testing.T) {
	for _, c := range []struct {
		env  string
		want Depth
	}{
		{"TERM=dumb", DepthNone}, {"TERM=xterm-256color", Depth256}, {"TERM=xterm", Depth16},
		{"TERM=linux", Depth16}, {"TERM=xterm COLORTERM=truecolor", Depth256},
		{"TERM=xterm-256color NO_COLOR=1", DepthAttrs}, {"TERM=xterm-256color CLICOLOR=0", DepthAttrs},
		{"TERM=vt100", DepthAttrs}, {"TERM=dumb NO_COLOR=1", DepthNone},
	} {
		if ostest.Windows && c.want == Depth16 {
			c.want = Depth256 // its console has them whatever TERM says
		}
		if got := DetectDepth(getenv(c.env)); got != c.want {
			t.Errorf("%s: %v, want %v", c.env, got, c.want)
		}
	}
	if _, err := newTheme("solarized", Depth16); err == nil || !strings.Contains(err.Error(), "default, dark, light, mono or high-contrast") {
		t.Errorf("an unknown theme: %v", err)
	}
}

func getenv(vars string) func(string) string {
	return func(name string) string {
		for v := range strings.FieldsSeq(vars) {
			if s, ok := strings.CutPrefix(v, name+"="); ok {
				return s
			}
		}
		return ""
	}
}

func TestGlyphsAreOneCellAndTellApart(t *testing.T) {
	for _, g := range []Glyphs{unicodeGlyphs(), asciiGlyphs()} {
		seen := map[string]bool{}
		for _, s := range []string{string(g.This), string(g.Other), string(g.Free), string(g.Silent), string(g.Unknown)} {
			if seen[s] {
				t.Errorf("%q stands for two answers", s)
			}
			seen[s] = true
			if len([]rune(s)) != 1 {
				t.Errorf("%q is not one cell", s)
			}
		}
	}
}
