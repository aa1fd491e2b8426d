package trace

import (
	"slices"
	"testing"
)

func TestSettingZeroEndsAHoldOfOne(t *testing.T) {
	const turns = "100 2 GETSET k 1; 150 3 GETSET k 1; 200 2 SET k 0; 300 3 GETSET k 1; 400 3 SET k 0;"
	for _, c := range []struct {
		name, rows             string
		readings               []Reading
		acquisitions, released int
	}{
		{"a key that was read as 0", turns, []Reading{read(5, "0", 0)}, 2, 2},
		{"a key that was set to 0", "10 1 SET k 0;" + turns, nil, 2, 2},
		{"a 0 that is read between two holds", turns, []Reading{read(5, "0", 0), read(250, "0", 0)}, 2, 2},
		{"a hold from before the sample", "20 2 GETSET k 1; 50 1 SET k 0;" + turns, []Reading{read(5, "1", 0)}, 2, 3},
		{"another value", "100 2 GETSET k 1; 200 2 SET k 2; 300 3 GETSET k 1", []Reading{read(5, "0", 0)}, 1, 0},
		{"a 0 refuses SETNX", "10 1 DEL k; 100 2 SETNX k 1; 200 2 SET k 0; 300 3 SETNX k 1", nil, 1, 0},
		{"also after a GETSET", "10 1 DEL k; 100 2 GETSET k 1; 200 2 SET k 0; 300 3 SETNX k 1", nil, 1, 1},
	} {
		r := New(Config{})
		sample(t, r, 1, c.rows, c.readings...)
		released := slices.DeleteFunc(r.History(0, "lock:k"), func(h Hold) bool { return h.Ending != Released })
		locks := r.Locks()
		if len(locks) != 1 || locks[0].Acquisitions != c.acquisitions || len(released) != c.released {
			t.Errorf("%s: %d released, %+v", c.name, len(released), locks)
		}
	}
}
