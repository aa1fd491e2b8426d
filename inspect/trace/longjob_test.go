package trace

import (
	"strings"
	"testing"
)

func TestAnOverrunIsFoundInATraceShorterThanTheJob(t *testing.T) {
	const (
		start   = "200 4 EVALSHA r 1 k $C | get k | del k;" // shows what the script does
		release = "2000 1 EVALSHA r 1 KEY $A | get KEY;"
		unknown = "2000 1 EVALSHA u 1 KEY $A | get KEY;"
		attempt = "3000 2 SET KEY $B NX EX 6;"
	)
	for _, c := range []struct{ name, key, rows, want string }{
		{"a failed release and an expiry", "rollup", release + attempt, "overrun suspected"},
		{"the other order", "rollup", "1000 2 SET KEY $B NX EX 6;" + release, "overrun suspected"},
		{"the script becomes known later", "rollup", unknown + attempt + "4000 4 EVALSHA u 1 k $B | get k | del k;", "overrun suspected"},
		{"a token that reads as a name", "rollup", attempt + "4000 1 EVALSHA r 1 KEY worker-one | get KEY;", "overrun suspected"},
		{"only names", "rollup", "3000 2 SET KEY worker-two NX EX 6; 4000 1 EVALSHA r 1 KEY worker-one | get KEY;", ""},
		{"the script may be a query", "rollup", unknown + attempt, ""},
		{"a key that is meant to expire", "rollup", attempt + "9500 3 SET KEY $C NX EX 6;", ""},
		{"only a failed release", "rollup", release, ""},
		{"the TTL is not over", "rollup", release + "3000 2 SET KEY $B NX EX 60;", ""},
		{"no TTL", "rollup", release + "3000 2 SETNX KEY $B;", ""},
		{"the key is deleted in time", "rollup", release + attempt + "4000 2 DEL KEY;", ""},
		{"clients release after a failed attempt", "rollup", release + attempt + "3001 2 EVALSHA r 1 KEY $B | get KEY;", ""},
		{"a wrong one-time code", "otp:7", release + attempt, ""},
	} {
		r := New(Config{})
		sample(t, r, 1, start+strings.ReplaceAll(c.rows, "KEY", c.key))
		r.Continued = true
		sample(t, r, 12, "")
		if found(r) != c.want {
			t.Errorf("%s: %q, want %q", c.name, found(r), c.want)
		}
	}
}

func TestAReleaseMayFallBetweenSamples(t *testing.T) {
	r := New(Config{})
	sample(t, r, 1, "200 4 EVALSHA r 1 k $C | get k | del k; 500 1 EVALSHA r 1 rollup $A | get rollup; 600 2 SET rollup $B NX EX 6")
	sample(t, r, 12, "11500 3 SET rollup $C NX EX 6")
	if found(r) != "" {
		t.Error(found(r))
	}
}
