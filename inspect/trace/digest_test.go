package trace

import (
	"fmt"
	"testing"

	"github.com/zeebo/xxh3"
)

func TestADigestStandsForItsToken(t *testing.T) {
	// The reply of Redis 8.4 to DIGEST of this value.
	if parseDigest("b6acb9d84a38ff74") != digestOf("Hello world") {
		t.Error("the digest is not that of Redis")
	}

	ofA := fmt.Sprintf("%016x", xxh3.HashString(tokenA))
	for _, c := range []struct{ name, rows, want string }{
		{"a release in time", "200 " + aHolds + "300 1 DELEX k IFDEQ " + ofA + "; 1300 " + bHolds + "1400 " + bReleases, ""},
		{"a late release", "200 " + aHolds + "1300 " + bHolds + "1500 1 DELEX k IFDEQ " + ofA, "overrun confirmed"},
		{"a late renewal", "200 " + aHolds + "1500 1 SET k $A IFDEQ " + ofA + " PX 1000", "overrun confirmed"},
		{"the digest of no known token", "200 " + aHolds + "1500 1 DELEX k IFDEQ 0123456789abcdef", ""},
	} {
		if got := found(replayed(t, "0 9 DEL k;"+c.rows+"; 9000 9 PING")); got != c.want {
			t.Errorf("%s: %q, want %q", c.name, got, c.want)
		}
	}
}
