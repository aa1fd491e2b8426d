package trace

import (
	"slices"
	"testing"
	"time"
)

func TestSetIfEqualIsARenewalOnceItsTokenIsRead(t *testing.T) {
	const key = "billing:invoices"
	const renewal = "$A IFEQ $A PX 6000"
	for _, c := range []struct {
		name, arguments, stored string
		readFrom                int
		needsRead               bool
		want                    string
	}{
		{"a renewal", renewal, tokenA, 1000, true, "1 renewed confirmed"},
		{"a reading that overlaps it", renewal, tokenA, 400, true, "1 renewed confirmed"},
		{"a renewal that has failed", renewal, tokenB, 1000, true, ""},
		{"a deletion after it", renewal + "; 600 2 DEL " + key, tokenA, 400, false, ""},
		{"an update of data", "$A IFEQ $B PX 6000", tokenA, 1000, false, ""},
		{"no new TTL", "$A IFEQ $A KEEPTTL", tokenA, 1000, false, ""},
	} {
		r := New(Config{})
		sample(t, r, 1, "500 1 SET "+key+" "+c.arguments)
		needsRead := slices.Contains(r.Unclassified(), key)
		r.Observe([]Reading{{Key: key, From: at(c.readFrom), To: at(1000), TTL: 5500 * time.Millisecond, Tokens: []string{c.stored}}})
		if needsRead != c.needsRead || clients(r) != c.want || found(r) != "" {
			t.Errorf("%s: needs a read %t, clients %q, findings %q", c.name, needsRead, clients(r), found(r))
		}
	}
}
