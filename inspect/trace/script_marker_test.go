package trace

import "testing"

func TestAScriptedDeleteShowsALockOnlyAfterAReadOfThatKey(t *testing.T) {
	const queue = "100 2 EVALSHA a 0 $A | set mail:unique:1 $A NX; "
	for finish, want := range map[string]bool{
		"200 2 EVALSHA b 0 $A | hget mail:data:1 state | del mail:unique:1": false,
		"200 2 EVALSHA b 0 $A | get mail:unique:1 | del mail:unique:1":      true,
	} {
		r := New(Config{})
		sample(t, r, 1, queue+finish)
		if usedAsLock(r, "mail:unique:1") != want {
			t.Errorf("%s: want %v", finish, want)
		}
	}
}
