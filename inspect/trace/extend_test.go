package trace

import (
	"slices"
	"strings"
	"testing"

	"dlock/inspect/evidence"
)

func TestAnExpireAfterARefusalShowsNoAcquisition(t *testing.T) {
	const ttl = 3600_000
	for _, c := range []struct {
		name, sent, stored string
		tried              int // the last attempt before the reading
	}{
		{"only the expiry is read", "1", "", 100},
		{"the constant is read too", "1", "1", 100},
		{"after two attempts", "1", "1", 400},
		{"a random token", "$B", "", 100},
	} {
		r := New(Config{})
		rows := every(300, 100, 1000, "2 SETNX k "+c.sent, "2 EXPIRE k 3600")
		sample(t, r, 1, rows, read(c.tried+50, c.stored, c.tried+ttl))
		l := r.Locks()[0]
		if !l.Held || l.Acquisitions != 0 || clients(r) != "2 waits×1 confirmed" {
			t.Errorf("%s: %q, %+v", c.name, clients(r), l)
		}
		history := r.History(0, "lock:k")
		if slices.ContainsFunc(history, func(h Hold) bool { return h.StartSeen }) {
			t.Errorf("%s: %+v", c.name, history)
		}
	}
}

func TestARecordedAcquisitionIsTakenBackIfWaitersSendExpire(t *testing.T) {
	const alwaysExpires = "1200 2 SETNX k $B; 1201 2 EXPIRE k 60"
	for _, c := range []struct {
		name, value, then string
		isAcquired        bool
	}{
		{"only the holder sends EXPIRE", "1", "1200 2 SETNX k 1", true},
		{"a waiter sends it too", "1", alwaysExpires, false},
		{"the holder's own token was read", tokenA, alwaysExpires, true},
	} {
		r := New(Config{})
		sample(t, r, 1, "200 1 SETNX k "+c.value+"; 201 1 EXPIRE k 60", read(250, "", 60_201), read(500, c.value, 60_201))
		r.Continued = true
		sample(t, r, 2, c.then)
		h, isHeld, _ := r.Holds(0).Traced("lock:k")
		if !isHeld || h.StartSeen != c.isAcquired || h.TokenHash != TokenHash(c.value) || h.Refused.Count != 1 {
			t.Errorf("%s: %+v", c.name, h)
		}
	}
}

func TestOnlyARefusedClientRenewsAsAWaiter(t *testing.T) {
	const acquired = "0 1 DEL k; 10 1 SET k $A NX PX 9000;"
	for _, c := range []struct {
		name, rows     string
		isSecondHolder bool
	}{
		{"two leaders", every(1000, 1000, 4000, "1 PEXPIRE k 9000", "2 PEXPIRE k 9000"), true},
		{"and a standby", every(1000, 1000, 4000, "1 PEXPIRE k 9000", "2 PEXPIRE k 9000", "3 SET k $C NX PX 9000"), true},
		{"a former holder", "9500 2 SET k $B NX PX 9000; 9900 1 PEXPIRE k 9000", true},
		{"a waiter", every(1000, 1000, 4000, "2 SETNX k $B", "2 PEXPIRE k 9000"), false},
		{"a slow waiter", "500 2 SETNX k $B;" + every(1000, 1000, 4000, "1 PEXPIRE k 9000", "2 PEXPIRE k 9000"), false},
	} {
		all, _ := replayed(t, acquired+c.rows).Findings()
		i := slices.IndexFunc(all, func(f Finding) bool { return f.ID == evidence.FindingForeignRenewal })
		if i < 0 {
			t.Fatalf("%s: %+v", c.name, all)
		}
		if all[i].SecondHolder != c.isSecondHolder || strings.Contains(all[i].Fix, "stop one") != c.isSecondHolder {
			t.Errorf("%s: %+v", c.name, all[i])
		}
	}
}
