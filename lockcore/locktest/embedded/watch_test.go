package embedded

import (
	"bufio"
	"fmt"
	"strings"
	"testing"
)

// The results are those of Redis, where a write by the watching connection counts too.
func TestARepeatedWatchRemembersAWrite(t *testing.T) {
	for commands, wantAborted := range map[string]bool{
		"WATCH a; WATCH a":                              false,
		"WATCH a; SET a 1; WATCH a":                     true,
		"WATCH a; SET a 1; WATCH b a":                   true,
		"WATCH a; WATCH a b; SET b 1":                   true,
		"WATCH a; SET a 1; SELECT 0; WATCH a":           true,
		"WATCH a; SELECT 1; WATCH a; SET a 1":           true,
		"WATCH a; SET a 1; EXEC; WATCH a":               true,
		"WATCH a; SET a 1; UNWATCH; WATCH a":            false,
		"WATCH a; UNWATCH; WATCH a; SET a 1":            true,
		"WATCH a; MULTI; EXEC; WATCH a; SET a 1":        true,
		"WATCH a; MULTI; DISCARD; WATCH a; SET a 1":     true,
		"WATCH a; SET a 1; MULTI; EXEC; WATCH a":        false,
		"MULTI; EXEC; WATCH a; SET a 1; WATCH a":        true,
		"MULTI; WATCH a; DISCARD; WATCH a; SET a 1":     true,
		"WATCH a; SET a 1; WATCH a; WATCH a; WATCH a":   true,
		"WATCH a; SET b 1; WATCH b; WATCH a; WATCH a b": false,
	} {
		_, conn := start(t)
		replies := bufio.NewReader(conn)
		var last string
		for command := range strings.SplitSeq(commands+"; MULTI; EXEC", ";") {
			words := strings.Fields(command)
			fmt.Fprintf(conn, "*%d\r\n", len(words))
			for _, word := range words {
				fmt.Fprintf(conn, "$%d\r\n%s\r\n", len(word), word)
			}
			reply, err := replies.ReadString('\n')
			if err != nil {
				t.Fatalf("%s: %v", commands, err)
			}
			last = reply
		}
		want := "*0\r\n"
		if wantAborted {
			want = "*-1\r\n"
		}
		if last != want {
			t.Errorf("after %s, EXEC returns %q, want %q", commands, last, want)
		}
	}
}
