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
		{"SET k $A NX PX 5000", "PEXPIRE k 9000 LT", 5100},
		{"SETNX k $A", "PEXPIRE k 9000 LT", 10_000},
		{"EVALSHA a 1 k $A 5000 | set k $A NX PX 5000 | pexpire k 9000 NX", "PING", 5100},
		{"SET k $A NX PX 5000", "GETEX k", 5100},
	} {
		h, isHeld, _ := replayed(t, "0 9 DEL k;"+row(100, "1", c.acquire)+row(1000, "1", c.then)).Holds(0).Traced("lock:k")
		isRight := h.NoTTL && c.expiry == 0 || h.Expiry.Equal(at(c.expiry))
		if !isHeld || !isRight {
			t.Errorf("%s, %s: %+v", c.acquire, c.then, h)
		}
	}
}

func TestAnExpireThatExtendsNothingIsNoRenewal(t *testing.T) {
	for command, isRenewal := range map[string]bool{
		"PEXPIRE k 90000 GT": true,
		"PEXPIRE k 1000 GT":  false,
		"PEXPIRE k 90000 LT": false,
		"PEXPIRE k 90000 NX": false,
	} {
		rows := "0 9 DEL k;" + row(100, "1", "SET k $A NX PX 60000")
		for n, host := range []string{"2", "3", "2", "3"} {
			rows += row(1000*(n+1), host, command)
		}
		findings := found(replayed(t, rows))
		if (findings != "") != isRenewal {
			t.Errorf("%s: %q", command, findings)
		}
	}
}
