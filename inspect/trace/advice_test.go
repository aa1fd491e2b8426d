package trace

import (
	"strings"
	"testing"
)

func TestAHolderIsNotToldToRenewIfOtherHoldsAreRenewed(t *testing.T) {
	const stalls = "5000 1 SET lock:job:1 $A NX PX 1000; 7000 1 EVALSHA r 1 lock:job:1 $A | get lock:job:1;"
	renewedHold := func(ms int, key, ttl string) string {
		rows := row(ms, "2", "SET KEY $B NX PX 1000") + row(ms+300, "2", "EVALSHA e 1 KEY $B "+ttl+" | get KEY | pexpire KEY "+ttl) +
			row(ms+600, "2", "EVALSHA r 1 KEY $B | get KEY | del KEY")
		return strings.ReplaceAll(rows, "KEY", key)
	}
	for _, c := range []struct {
		name, rows string
		paused     bool
	}{
		{"no renewal", stalls, false},
		{"an earlier hold", renewedHold(1000, "lock:job:1", "1000") + stalls, true},
		{"a later hold", stalls + renewedHold(8000, "lock:job:1", "1000"), true},
		{"a renewal that adds to the TTL", renewedHold(1000, "lock:job:1", "1700") + stalls, true},
		{"its group, with a script that takes a moment", renewedHold(1000, "lock:job:2", "1001") + stalls, true},
		{"its group, with another TTL", renewedHold(1000, "lock:job:2", "30000") + stalls, false},
	} {
		all, _ := replayed(t, "0 9 DEL lock:job:1;"+c.rows+"9000 9 PING").Findings()
		if len(all) != 1 || strings.Contains(all[0].Fix, "pause") != c.paused || strings.Contains(all[0].Fix, "renew the lock") == c.paused {
			t.Errorf("%s: %+v", c.name, all)
		}
	}
}

func TestASkippedReleaseComesFirstIfOnlyTheConnectionWaited(t *testing.T) {
	rows := "0 9 DEL k; 50 " + bHolds + "60 " + bReleases + "200 " + aHolds +
		every(100, 300, 1300, "1 SET k $C NX PX 1000") + "1330 1 EVALSHA r 1 k $C | get k | del k; 9000 9 PING"
	all, _ := replayed(t, rows).Findings()
	if len(all) != 1 {
		t.Fatalf("%+v", all)
	}
	skipped := strings.Index(all[0].Fix, "skipped release")
	if skipped < 0 || strings.Index(all[0].Fix, "reentrant") < skipped {
		t.Error(all[0].Fix)
	}
}
