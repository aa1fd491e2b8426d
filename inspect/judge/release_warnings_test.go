package judge

import (
	"slices"
	"testing"
)

func TestWarningsAreSelectedByKind(t *testing.T) {
	var p Plan
	p.warn(WarnMayBeData, "data")
	p.warnOfEnding(Lock{}, []string{"holder", "n2 stores another token, which is left unchanged."})
	p.warn(WarnOtherToken, "token")
	p.Warnings = append(p.Warnings, "appended")
	if got := p.WarningsOf(WarnHolderContinues, WarnMayBeData); !slices.Equal(got, []string{"data", "holder"}) {
		t.Errorf("selected %q", got)
	}
	if got := p.WarningsExcept(WarnOtherToken); len(got) != 4 || slices.Contains(got, "token") {
		t.Errorf("with the other owners: %q", got)
	}
}
