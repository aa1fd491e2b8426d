package output

import (
	"fmt"
	"image/color"
	"maps"
	"math"
	"os"
	"reflect"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/charmbracelet/x/ansi"

	"dlock/ui/internal/draw"
)

// leastContrast is what WCAG 2 requires of large text and of symbols.
const leastContrast = 3

// knownLowContrast lists the styles that stay below it. Too few of the 16 basic colours can be read on both
// backgrounds to tell holders apart, and the user chooses the colour of a tag.
var knownLowContrast = []string{
	"16 colours, on black: tags[blue]",
	"16 colours, on white: series[0]", // cyan
	"16 colours, on white: series[2]", // green
	"16 colours, on white: tags[green]",
	"16 colours, on white: tokens[0]",
	"16 colours, on white: tokens[2]",
	// Darker tones would be dim on black, so only the theme light has them.
	"256 colours, theme default, on white: series[0]",
	"256 colours, theme default, on white: series[2]",
	"256 colours, theme default, on white: series[5]",
	"256 colours, theme default, on white: series[8]",
	"256 colours, theme default, on white: tokens[1]",
}

func TestEveryTextColourIsReadableOnWhiteAndBlack(t *testing.T) {
	low := make(map[string]string)
	check := func(group string, styles map[string]string, backgrounds ...terminalColours) {
		for name, sgr := range styles {
			for _, on := range backgrounds {
				ratio := on.contrast(t, sgr)
				if ratio < leastContrast {
					low[group+", on "+on.name+": "+name] = fmt.Sprintf("%s has %.2f:1", sgr, ratio)
				}
			}
		}
	}

	check("commands", commandStyles(t), onWhite, onBlack)
	for _, theme := range draw.Themes() {
		backgrounds := []terminalColours{onWhite, onBlack}
		switch theme {
		case "light":
			backgrounds = []terminalColours{onWhite}
		case "dark":
			backgrounds = []terminalColours{onBlack}
		}
		check("16 colours", themeStyles(t, theme, draw.Depth16), backgrounds...)
		check("256 colours, theme "+theme, themeStyles(t, theme, draw.Depth256), backgrounds...)
	}

	if !slices.Equal(slices.Sorted(maps.Keys(low)), knownLowContrast) {
		t.Errorf("only these should be below %d:1:\n%s", leastContrast, strings.Join(knownLowContrast, "\n"))
		for name, figure := range low {
			t.Logf("%s: %s", name, figure)
		}
	}
}

// commandStyles reads the constants from the source, so that a new one is checked too.
func commandStyles(t *testing.T) map[string]string {
	t.Helper()
	source, err := os.ReadFile("style.go")
	if err != nil {
		t.Fatal(err)
	}
	styles := make(map[string]string)
	for _, found := range regexp.MustCompile(`(\w+) +Style = "(.*)"`).FindAllStringSubmatch(string(source), -1) {
		styles[found[1]] = found[2]
	}
	if styles["Warning"] != string(Warning) {
		t.Fatalf("style.go has the styles %v", styles)
	}
	return styles
}

// themeStyles has the SGR parameters of each style in a theme, by the name of its field.
func themeStyles(t *testing.T, theme string, depth draw.Depth) map[string]string {
	t.Helper()
	kit, err := draw.NewKit(theme, depth, false)
	if err != nil {
		t.Fatal(err)
	}
	styles := make(map[string]string)
	add := func(name string, style reflect.Value) {
		sequence := style.FieldByName("open").String()
		styles[name] = strings.TrimSuffix(strings.TrimPrefix(sequence, "\x1b["), "m")
	}
	for field, value := range reflect.ValueOf(kit.Theme).Fields() {
		if value.Kind() == reflect.Struct {
			add(field.Name, value)
			continue
		}
		for key, style := range value.Seq2() {
			add(fmt.Sprintf("%s[%v]", field.Name, key), style)
		}
	}
	return styles
}

// terminalColours are the default colours of an xterm.
type terminalColours struct {
	name             string
	text, background color.Color
}

var (
	onWhite = terminalColours{"white", color.Black, color.White}
	onBlack = terminalColours{"black", color.White, color.Black}
)

// contrast is the ratio of a style's text to its background. Some terminals draw bold text in the bright variant of
// a basic colour, so the lower of the two ratios counts.
func (c terminalColours) contrast(t *testing.T, sgr string) float64 {
	t.Helper()
	var parameters []int
	for field := range strings.FieldsFuncSeq(sgr, func(r rune) bool { return r == ';' }) {
		n, err := strconv.Atoi(field)
		if err != nil {
			t.Fatalf("%q: %v", sgr, err)
		}
		parameters = append(parameters, n)
	}

	const unset = -1
	foreground := unset
	background := c.background
	isBold := false
	for i := 0; i < len(parameters); i++ {
		switch p := parameters[i]; {
		case p == 1:
			isBold = true
		case p < 10: // reverse keeps the ratio, and the tone of faint text is up to the terminal
		case p == 38:
			i += 2
			foreground = parameters[i]
		case p == 48:
			i += 2
			background = xtermColour(parameters[i])
		case p/10 == 3:
			foreground = p % 10
		case p/10 == 4:
			background = xtermColour(p % 10)
		case p/10 == 9:
			foreground = 8 + p%10
		default:
			t.Fatalf("%q has the unknown parameter %d", sgr, p)
		}
	}

	if foreground == unset {
		return contrastRatio(c.text, background)
	}
	ratio := contrastRatio(xtermColour(foreground), background)
	if isBold && foreground < 8 {
		ratio = min(ratio, contrastRatio(xtermColour(foreground+8), background))
	}
	return ratio
}

func xtermColour(index int) color.Color {
	basic := [...]uint32{
		0x000000, 0xcd0000, 0x00cd00, 0xcdcd00, 0x0000ee, 0xcd00cd, 0x00cdcd, 0xe5e5e5,
		0x7f7f7f, 0xff0000, 0x00ff00, 0xffff00, 0x5c5cff, 0xff00ff, 0x00ffff, 0xffffff,
	}
	if index >= len(basic) {
		return ansi.IndexedColor(index)
	}
	rgb := basic[index]
	return color.RGBA{R: uint8(rgb >> 16), G: uint8(rgb >> 8), B: uint8(rgb), A: 0xff}
}

// contrastRatio is that of WCAG 2, from 1 to 21.
func contrastRatio(a, b color.Color) float64 {
	const flare = 0.05
	ratio := (luminance(a) + flare) / (luminance(b) + flare)
	return max(ratio, 1/ratio)
}

func luminance(c color.Color) float64 {
	linear := func(channel uint32) float64 {
		v := float64(channel) / 0xffff
		if v <= 0.04045 {
			return v / 12.92
		}
		return math.Pow((v+0.055)/1.055, 2.4)
	}
	r, g, b, _ := c.RGBA()
	return 0.2126*linear(r) + 0.7152*linear(g) + 0.0722*linear(b)
}
