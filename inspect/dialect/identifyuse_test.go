package dialect

import (
	"testing"
	"time"
)

func TestTheThrottleOfABullQueueIsNamedLikeData(t *testing.T) {
	for key, want := range map[string]bool{"bull:mail:stalled-check": true, "bull:mail:7:lock": false, "lock:stalled-check": false} {
		if got := NamedLikeData(key); got != want {
			t.Errorf("%s: %v, want %v", key, got, want)
		}
	}
}

func TestAKeyWithoutATTLIsALockIfThoseOfItsGroupAre(t *testing.T) {
	for name, c := range map[string]struct {
		key, value string
		ttl        time.Duration
		want       bool
	}{
		"a group of locks":          {"mutex_fax_2", "1798555849", 2 * time.Minute, true},
		"no history":                {"mutex_fax_2", "1798555849", 0, false},
		"data in a group of locks":  {"mutex_fax_2", `{"pages":3}`, 2 * time.Minute, false},
		"data that is soon deleted": {"cart_2", "1798555849", 2 * time.Minute, false},
		"a permanent lockout":       {"login_lock_2", "1", 15 * time.Minute, false},
	} {
		l := Libraries{GroupTTL: func(string) time.Duration { return c.ttl }}
		clues := Clues{Entry: Text(c.key, c.value), Life: Endless}
		clues.Decoded, clues.By = l.Recognise(clues.Entry)
		is := l.Identify(clues)
		if (is == Identity{Lock, ByGlob}) != c.want {
			t.Errorf("%s: %+v", name, is)
		}
	}
}
