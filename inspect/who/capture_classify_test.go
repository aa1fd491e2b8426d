package who

import (
	"fmt"
	"strings"
	"testing"

	"dlock/inspect"
)

func TestALibrarysConstantValueIsNoBug(t *testing.T) {
	var capture strings.Builder
	for i := range 6 {
		line := fmt.Sprintf("%d.%%d00000 [0 10.0.0.%d:5000] %%q \"framework/schedule-%s\"%%s\n", 1700000000+60*i, 1+i%2, strings.Repeat("5d02c1f08a", 4))
		capture.WriteString(fmt.Sprintf(line, 0, "SET", ` "1" "NX" "EX" "86400"`) + fmt.Sprintf(line, 5, "DEL", ""))
	}
	r, _, err := FromCapture(strings.NewReader(capture.String()), "capture", Request{Any: true, Retried: true})
	if err != nil || len(r.Locks) != 1 || len(r.Findings) != 0 {
		t.Errorf("%v: %d locks, %+v", err, len(r.Locks), r.Findings)
	}
}

func TestACaptureIsClassifiedAsKeysOnAServerAre(t *testing.T) {
	const uuid = "5d02c1f0-8a55-4c8e-9f0e-0b7c6f1be8aa"
	all := Request{Any: true, Retried: true, Globs: []string{inspect.DefaultMatch}}
	for _, c := range []struct {
		name, key, value string
		ttl, writes      int
		request          Request
		listed           bool
	}{
		{"a plain lock", "lock:order:1", uuid, 10, 1, all, true},
		{"a library's lock without a lock word", "framework/schedule-" + strings.Repeat("5d02c1f08a", 4), "Krzv2R3r1XD2qOaf", 3600, 1, all, true},
		{"a lockout", "login_lock:bob", "1", 900, 3, all, false},
		{"a lockout that the user names", "login_lock:bob", "1", 900, 1, Request{Keys: []string{"login_lock:bob"}}, true},
		{"a lockout under the user's glob", "login_lock:bob", "1", 900, 1, Request{Retried: true, Globs: []string{"login*"}}, true},
		{"a possible lock in regular use", "import:running", "1", 1, 3, all, true},
		{"a possible lock that is written once", "import:running", "1", 1, 1, all, false},
		{"a session", "session:7", uuid, 3600, 1, all, false},
	} {
		var capture strings.Builder
		for i := range c.writes {
			fmt.Fprintf(&capture, "%d.000000 [0 10.0.0.1:5000] \"SET\" %q %q \"NX\" \"EX\" \"%d\"\n", 1700000000+2*i, c.key, c.value, c.ttl)
		}
		r, _, err := FromCapture(strings.NewReader(capture.String()), "capture", c.request)
		if _, listed := r.Lock(c.key); err != nil || listed != c.listed {
			t.Errorf("%s: listed is %v, %v", c.name, listed, err)
		}
	}
}
