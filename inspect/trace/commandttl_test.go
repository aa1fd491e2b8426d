package trace

import "testing"

func TestAConditionalExpireChangesOnlyWhatTheServerDoes(t *testing.T) {
	for _, c := range []struct {
		acquire, then string
		expiry        int // 0 for none
	}{
		{"SET k $A NX PX 5000", "PEXPIRE k 9000 XX", 10_000},
		{"SETNX k $A", "PEXPIRE k 9000 XX", 0},
		{"SET k $A NX PX 5000", "PEXPIRE k 9000 GT", 10_000},
		{"SET k $A NX PX 5000", "PEXPIRE k 1000 GT", 5100},
		{"SETNX k $A", "PEXPIRE k 9000 GT", 0},
		{"SET k $A NX PX 5000", "PEXPIRE k 9000 NX", 5100},
		{"SET k $A NX PX 5000", "GETEX k", 5100},
	} {
		h, isHeld, _ := replayed(t, "0 9 DEL k;"+row(100, "1", c.acquire)+row(1000, "1", c.then)).Holds(0).Traced("lock:k")
		isRight := h.NoTTL && c.expiry == 0 || h.Expiry.Equal(at(c.expiry))
		if !isHeld || !isRight {
			t.Errorf("%s, %s: %+v", c.acquire, c.then, h)
		}
	}
}
