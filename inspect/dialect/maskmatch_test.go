package dialect

import (
	"strings"
	"testing"

	"pgregory.net/rapid"
)

func TestAMaskedNameStandsForItsKeyAndForNoOther(t *testing.T) {
	segment := rapid.SampledFrom([]string{
		"lock", "order", "42", "session", "tenant=zeta", "tenant=acme", "jane@example.com", "https://example.org/a?b=c",
		"k3Jd9sLq2mZx8VbN4tYw7RcE", "0f8fad5b-d9cb-469f-a165-70867728950e", "job[1]", "sha256:0123456789abcdef", "",
	})
	anyKey := rapid.Map(rapid.SliceOfN(segment, 1, 6), func(segments []string) string { return strings.Join(segments, ":") })
	rapid.Check(t, func(t *rapid.T) {
		key, other := anyKey.Draw(t, "key"), anyKey.Draw(t, "other")
		name := MaskName(key)
		if !StandsFor(name, key) || StandsFor(name, other) != (other == key) || StandsFor(name, key+"x") {
			t.Fatalf("%q is the mask of %q, and not of %q", name, key, other)
		}
		for _, part := range PlainParts(name) {
			if !strings.Contains(key, part) {
				t.Fatalf("%q is no part of %q", part, key)
			}
		}
	})
}

func TestTheMaskOfAnotherVersionLeadsToItsKey(t *testing.T) {
	name := "lock:" + Mask("nightly") + ":" + Mask("eu:west") + ":end"
	if !StandsFor(name, "lock:nightly:eu:west:end") || StandsFor(name, "lock:nightly:eu:east:end") {
		t.Error(name)
	}
}

func TestAMaskedNameAmongTheGlobsForDataMatchesOnlyItsKeys(t *testing.T) {
	const mail, class, session = "lock:mail:jane@example.com", `lock:App\Sync[pw=Plum]`, "lock:session:k3Jd9sLq2mZx8VbN4tYw7RcE"
	for _, c := range []struct{ glob, key, other string }{
		{"lock:mail:*", mail, session},
		{MaskName(mail), mail, "lock:mail:joe@example.com"},
		{MaskName(mail), MaskName(mail), mail + ":7"},
		{MaskName(class), class, `lock:App\Sync[pw=Pear]`},
		{globbed(MaskName(class)), class, `lock:App\Sync[pw=Pear]`},
		{MaskName(session) + ":*", session + ":cart", session + "x:cart"},
	} {
		if !MatchesData([]string{c.glob}, c.key) || MatchesData([]string{c.glob}, c.other) {
			t.Errorf("%s must match %s, and not %s", c.glob, c.key, c.other)
		}
	}
}
