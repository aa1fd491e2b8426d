package trace

import (
	"maps"
	"testing"
)

func TestSetNXValues(t *testing.T) {
	for command, want := range map[string]map[string]string{
		`[0 10.0.0.1:1] "SET" "k" "v" "EX" "9" "nx"`: {"k": "v"},
		`[0 lua] "setnx" "k" "a\"b"`:                 {"k": `a"b`},
		`[1 10.0.0.1:1] "SET" "k" "v" "NX"`:          nil,
		`[0 10.0.0.1:1] "SET" "k" "NX"`:              nil,
		`[0 10.0.0.1:1] "EXPIRE" "k" "9" "NX"`:       nil,
		`[0 10.0.0.1:1] "SETNX" "k"`:                 nil,
		`[0 10.0.0.1:1] "SETNX" "k" "cut`:            nil,
	} {
		got := maps.Collect(SetNXValues("+OK\r\n+1700000000.000001 "+command+"\r\n", 0))
		if !maps.Equal(got, want) {
			t.Errorf("%s: %v, want %v", command, got, want)
		}
	}
}
