package trace

import (
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"
)

// inOrder sorts rows by their time.
func inOrder(rows string) string {
	ms := func(row string) int {
		n, _ := strconv.Atoi(strings.Fields(row)[0])
		return n
	}
	rows = strings.TrimSuffix(rows, ";")
	return strings.Join(slices.SortedStableFunc(strings.SplitSeq(rows, ";"), func(a, b string) int { return ms(a) - ms(b) }), ";")
}

func TestAJobThatAlwaysOutlastsItsTTL(t *testing.T) {
	const acquire = " SET k a1b2c3d4-# NX PX 1000"
	// runs are the holds of two hosts in turn. Each is followed by a command when the other host has the lock.
	runs := func(first, second string) string {
		return every(2400, 200, 5000, "1"+acquire) + every(2400, 1400, 6200, "2"+acquire) +
			every(2400, 1700, 6500, first) + every(2400, 2900, 7700, second)
	}
	late := runs("1 GET k", "2 GET k")
	refused := every(1200, 600, 6600, "3 SET k $C NX PX 1000")
	eager := refused + every(1200, 1000, 7000, "3 SET k $C NX PX 1000") + every(1200, 1001, 7001, "3 GET k")
	perOrder := "200 1 SET lock:o:1 $A NX PX 1000; 1700 1 GET lock:o:1; 1700 1 SET lock:o:2 $B NX PX 1000; 3200 1 GET lock:o:2;"
	for _, c := range []struct{ name, rows, want string }{
		{"two workers overlap", late, "overrun suspected"},
		{"numbers that differ", strings.ReplaceAll(late, "a1b2c3d4-", ""), "overrun suspected"},
		{"a key for each order", "0 9 DEL lock:o:1; 0 9 DEL lock:o:2;" + perOrder, "overrun suspected"},
		{"a holder from before the start", late + "500 3 GET k;", "overrun suspected"},
		{"an attempt of an unknown client", late + "1500 3 EVALSHA s 1 k | set k other NX PX 1000;", "overrun suspected"},
		{"a waiter reads it after each refusal", late + refused + every(1200, 680, 6680, "3 GET k"), "overrun suspected"},
		{"one of those reads is delayed", late + eager + "990 3 GET k;" + every(1200, 1880, 6680, "3 GET k"), "overrun suspected"},
		{"a later run is in time", late + "8200 1 SET k $A NX PX 1000; 8300 1 GET k; 8301 1 DEL k;", "overrun likely, non-atomic-release confirmed"},

		{"a single run", "200 1" + acquire + "; 1700 1 GET k;", ""},
		{"a check before each attempt", every(2000, 199, 8199, "1 GET k") + every(2000, 200, 8200, "1"+acquire), ""},
		{"a check long before each attempt", every(2000, 1900, 7900, "1 GET k") + every(2000, 200, 8200, "1"+acquire), ""},
		{"a check before each write", every(2000, 199, 8199, "1 GET k") + every(2000, 200, 8200, "1 SET k a1b2c3d4-# PX 1000"), ""},
		{"two hosts check before each attempt", every(2400, 199, 7399, "1 GET k") + every(2400, 200, 7400, "1"+acquire) +
			every(2400, 1399, 6199, "2 GET k") + every(2400, 1400, 6200, "2"+acquire) + every(2400, 1700, 6500, "1 GET k"), ""},
		{"it is also read while it exists", late + every(2400, 700, 5500, "1 GET k"), ""},
		{"a waiter reads it before each attempt", late + refused + every(1200, 599, 6599, "3 GET k"), ""},
		{"two hosts check, and are refused once between their holds", late + every(2400, 1701, 6501, "1"+acquire) + every(2400, 2901, 5301, "2"+acquire) +
			every(2400, 2599, 4999, "1 GET k") + every(2400, 3799, 6199, "2 GET k"), ""},
		{"it is read twice", late + every(2400, 1900, 6700, "1 GET k"), ""},
		{"other clients read it too", late + every(700, 300, 7000, "3 GET k"), ""},
		{"only another connection reads it", runs("1:2 GET k", "2:2 GET k"), ""},
		{"most holds are never read", every(2400, 200, 17000, "1"+acquire) + every(2400, 1400, 18200, "2"+acquire) + "1700 1 GET k; 4100 1 GET k;", ""},
		{"a constant", regexp.MustCompile(`a1b2c3d4-\d+`).ReplaceAllString(late, "200"), ""},
		{"releases are scripts", "0 9 DEL lock:o:1; 0 9 DEL lock:o:2; 10 2 SET lock:o:3 $C NX PX 1000;" +
			"20 2 EVALSHA r 1 lock:o:3 $C | get lock:o:3 | del lock:o:3;" + perOrder, ""},
		{"a rate limit", strings.ReplaceAll(late, " k", " lock:ratelimit"), ""},
		{"a dedupe key", strings.ReplaceAll(late, " k", " lock:dedupe"), ""},
		{"a key that is not known to be a lock", strings.ReplaceAll(late, " k", " report"), ""},
	} {
		r := replayed(t, inOrder("0 9 DEL k;"+c.rows+"20000 9 PING"))
		checkInvariants(t, r)
		if found(r) != c.want {
			t.Errorf("%s: %q, want %q", c.name, found(r), c.want)
		}
	}
}

func TestTheLateReadOfAnUnseenHolderCounts(t *testing.T) {
	r := New(Config{})
	sample(t, r, 1, "0 9 PING", read(5, tokenA, 900))
	r.Continued = true
	sample(t, r, 2, "1000 2 SET k $B NX PX 400; 1100 1 GET k; 1500 1 SET k $C NX PX 400; 1600 2 GET k")
	if all, _ := r.Findings(); found(r) != "overrun suspected" || !strings.Contains(all[0].Summary, "skips the DEL") {
		t.Errorf("%+v", all)
	}
}
