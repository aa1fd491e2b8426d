package inspect

import (
	"testing"

	"dlock/demo/lab"
)

// A lock whose key has to stay is free after its release all the same.
func TestProgramsWhoseKeysStay(t *testing.T) {
	t.Parallel()
	const pool = "0123456789abcdef01234567"
	bothKinds(t, func(t *testing.T, kind lab.Kind) {
		f, i := hand(t, kind, 1)
		f.exec(1, "hset", "sess_a", "data", "cart", "lock", 4, "wait", 1, "pid", "web-1|47", "req", "GET shop/")
		f.exec(1, "set", "{h}:jobs:GC:lock", 1)
		f.exec(1, "hset", "{h}:jobs:GC:lock_info", pool, 1)
		for key, token := range map[string]string{"sess_a": "web-1|47", "{h}:jobs:GC:lock": pool} {
			snap, err := f.Get(t.Context(), key)
			if err != nil {
				t.Fatal(err)
			}
			l := lock(t, snap, key)
			if _, err := PlanRelease(l, "1"); err == nil {
				t.Errorf("%s can be released by a number", key)
			}
			p, err := PlanRelease(l, token)
			if err != nil {
				t.Fatalf("%s: %v", key, err)
			}
			if r := i.Execute(t.Context(), p, false); r.Outcome != OutReleased || !r.Freed {
				t.Errorf("%s: %s, freed %v", key, r.Outcome, r.Freed)
			}
			if f.clients[0].Exists(t.Context(), key).Val() != 1 {
				t.Errorf("%s was deleted", key)
			}
		}
	})
}
