package trace

import "testing"

func TestATraceThatStartsLateSeesWhatAHolderWaitsFor(t *testing.T) {
	const hour = 3_600_000
	for name, c := range map[string]struct{ token, want string }{
		"the holder's token": {"$A", "lock:b"},
		"another token":      {"$B", ""},
	} {
		r := New(Config{})
		sample(t, r, 1, every(200, 100, 900, "1 SET lock:b "+c.token+" NX EX 3600"))
		r.Observe([]Reading{read(1000, tokenA, hour)})
		h, found, waits := r.Holds(0).Traced("lock:k")
		if waits.WaitsFor != c.want || found != (c.want != "") || found && h.TokenHash != TokenHash(tokenA) {
			t.Errorf("%s: waits for %q, %+v", name, waits.WaitsFor, h)
		}
		for n := 2; n < 6; n++ {
			sample(t, r, n, "")
		}
		_, _, waits = r.Holds(0).Traced("lock:k")
		if waits.WaitsFor != "" {
			t.Errorf("%s: still waits for %q after the last attempt", name, waits.WaitsFor)
		}
	}
}
