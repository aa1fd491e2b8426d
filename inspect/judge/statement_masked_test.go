package judge

import (
	"strings"
	"testing"

	"pgregory.net/rapid"

	"dlock/inspect/dialect"
)

func TestTheScopeOfAMaskedStatementHasEachKeyOfItsRealGlob(t *testing.T) {
	// Each piece of a glob comes with a text that it matches.
	piece := rapid.SampledFrom([][2]string{
		{"lock:", "lock:"}, {"export:", "export:"}, {"*", "a:b"}, {"?", "x"}, {"[a-c]", "b"}, {"[a=b]", "="}, {`\?`, "?"},
		{`\[`, "["}, {`App\Jobs`, `App\Jobs`}, {`App\Jobs`, "AppJobs"}, {"ops@example.com", "ops@example.com"},
		{"token=Plum", "token=Plum"}, {":k3Jd9sLq2mZx8VbN4tYw7RcE:", ":k3Jd9sLq2mZx8VbN4tYw7RcE:"},
	})
	rapid.Check(t, func(t *rapid.T) {
		var glob, key strings.Builder
		for _, p := range rapid.SliceOfN(piece, 1, 6).Draw(t, "pieces") {
			glob.WriteString(p[0])
			key.WriteString(p[1])
		}
		stated := Statement{Glob: glob.String()}
		masked := Statements{{Glob: dialect.MaskGlob(stated.Glob)}}
		if !masked[0].IsMasked() || !stated.Matches(key.String()) {
			return
		}
		for _, scopes := range [][]string{Statements{}.MaskedScopes(masked), masked.MaskedScopes(masked), masked.MaskedScopes(nil)} {
			if !dialect.MatchesAny(scopes, key.String()) {
				t.Fatalf("%q of %q lacks %q", scopes, stated.Glob, key.String())
			}
		}
		scopes := Statements{stated, masked[0]}.MaskedScopes(masked)
		if scopes != nil {
			t.Fatalf("%q is stated, and still has %q", stated.Glob, scopes)
		}
	})
}

func TestARealGlobStandsForTheMaskOfAnotherVersion(t *testing.T) {
	const glob = "lock:pass:Gate7:ops@example.com"
	maskedLater := strings.Replace(dialect.MaskGlob("lock:ops@example.com"), "lock:", "lock:pass:Gate7:", 1)
	stated := Statements{{Glob: "lock:order:*"}, {Glob: glob}}
	for _, masked := range []string{dialect.MaskGlob(glob), maskedLater} {
		if stated.RealGlob(masked) != glob {
			t.Errorf("%s stands for %q", masked, stated.RealGlob(masked))
		}
	}
}

func TestTheScopeOfAMaskedStatementIsItsPlainBeginning(t *testing.T) {
	stated := Statements{{Glob: "lock:order:*"}, {Glob: dialect.MaskGlob("lock:export:ops@example.com")}}
	scopes := stated.MaskedScopes(nil)
	if len(scopes) != 1 || scopes[0] != "lock:export:*" {
		t.Errorf("%q", scopes)
	}
}
