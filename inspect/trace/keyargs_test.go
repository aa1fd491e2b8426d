package trace

import (
	"fmt"
	"strings"
	"testing"
)

func TestMSETEXHasTheOptionsOfSETForEachKey(t *testing.T) {
	for args, want := range map[string]string{
		"1 a x NX PX 5":    "a[x NX PX 5]",
		"2 a x b y NX":     "a[x NX]b[y NX]",
		"2 a x b":          "a[x]b[]",
		"0 NX":             "",
		"a x":              "",
		"9999999999999 a ": "a[]",
	} {
		got := ""
		for key, rest := range keysOf("msetex", keyStep("msetex"), strings.Fields(args)) {
			got += fmt.Sprint(key, rest)
		}
		if got != want {
			t.Errorf("%s: %s, want %s", args, got, want)
		}
	}
}

func TestALockOfMSETEXIsReplayed(t *testing.T) {
	for _, acquire := range []string{"MSETEX 1 k $A NX PX 1000", "EVALSHA a 1 k $A 1000 | msetex 1 k $A NX PX 1000"} {
		r := replayed(t, "0 9 DEL k; 200 1 "+acquire+"; 1300 "+bHolds+"1500 "+aFails+"9000 9 PING")
		if got := found(r); got != "overrun confirmed" {
			t.Errorf("%s: %q", acquire, got)
		}
	}
}
