package holds

import (
	"strings"
	"testing"
)

func TestAFailoverOfUnknownTimeIsTheLastAdvice(t *testing.T) {
	const usual = "Check that the earlier holder has stopped"
	for _, advice := range []string{PossiblyCutOff.Advice(usual + "."), PossiblyCutOff.FirstCheck()} {
		after, isFirst := strings.CutPrefix(advice, usual)
		if !isFirst || !strings.Contains(after, "fail") {
			t.Errorf("%q", advice)
		}
	}
}
