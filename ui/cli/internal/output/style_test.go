package output

import (
	"regexp"
	"strings"
	"testing"
)

// An older watch --color stops reading a style at a code of the 256 colours.
func TestABasicColourPrecedesEachOfThe256(t *testing.T) {
	basicColour := regexp.MustCompile(`(^|;)3[1-6];$`)
	for name, sgr := range commandStyles(t) {
		before, _, usesThe256 := strings.Cut(sgr, "38;5;")
		if usesThe256 && !basicColour.MatchString(before) {
			t.Errorf("%s is %q", name, sgr)
		}
	}
}
