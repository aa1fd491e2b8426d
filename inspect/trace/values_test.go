package trace

import (
	"fmt"
	"testing"
)

func TestValuesOfSentCommands(t *testing.T) {
	for command, want := range map[string]string{
		`[0 10.0.0.1:1] "SET" "k" "v" "EX" "9" "nx"`:      `[k] [v EX 9 nx]`,
		`[0 lua] "hset" "k" "a\"b" "1"`:                   `[k] [a"b 1]`,
		`[1 10.0.0.1:1] "SETEX" "k" "9" "v"`:              `[k] [9 v]`,
		`[0 10.0.0.1:1] "EVALSHA" "ab" "2" "k" "l" "v"`:   `[k l] [v]`,
		`[0 10.0.0.1:1] "EVAL" "return 1" "0" "v"`:        `[] [v]`,
		`[0 10.0.0.1:1] "MSETNX" "k" "v" "l" "w"`:         `[k l] [v w]`,
		`[0 10.0.0.1:1] "SET" "k" "v" "cut`:               `[k] [v]`,
		`[0 10.0.0.1:1] "EVAL" "return 1" "9" "k"`:        ``,
		`[0 10.0.0.1:1] "SETNX" "k"`:                      ``,
		`[0 10.0.0.1:1] "DEL" "k" "l"`:                    ``,
		`[0 10.0.0.1:1] "object" "idletime" "k"`:          ``,
		`[0 10.0.0.1:1] "HGET" "k" "name"`:                ``,
		`[0 10.0.0.1:1] "scan" "0" "match" "lock:name:*"`: ``,
	} {
		got := ""
		for c := range SentCommands("+OK\r\n+1700000000.000001 " + command + "\r\n") {
			if len(c.Values) > 0 {
				got += fmt.Sprint(c.Keys, c.Values)
			}
		}
		if got != want {
			t.Errorf("%s: %s, want %s", command, got, want)
		}
	}
}
