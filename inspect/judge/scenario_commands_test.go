package judge

import (
	"slices"
	"strings"
	"testing"

	"dlock/demo/lab/labtest"
)

// replacing returns a value for server.replaces. Each LAST stands for the last argument of the replaced command, and
// VALUE for its second.
func replacing(name, commands string) func([]string) [][]string {
	return func(words []string) (sent [][]string) {
		isAttempt := slices.Contains(words, "NX")
		if !strings.EqualFold(words[0], name) || name == "SET" && !isAttempt {
			return [][]string{words}
		}
		arguments := strings.NewReplacer("LAST", words[len(words)-1], "VALUE", words[min(2, len(words)-1)])
		for command := range strings.SplitSeq(commands, ";") {
			sent = append(sent, strings.Fields(arguments.Replace(command)))
		}
		return sent
	}
}

func TestEquivalentCommandsGiveTheSameVerdict(t *testing.T) {
	t.Parallel()
	for _, equivalent := range [][2]string{
		{"SET", "MULTI; SETNX lock:x VALUE; PEXPIRE lock:x LAST NX; EXEC"},
		{"DEL", "GETDEL lock:x"},
		{"DEL", "EXPIRE lock:x 0"},
		{"DEL", "PEXPIREAT lock:x 1"},
		{"PEXPIRE", "PEXPIRE lock:x LAST XX"},
		{"PEXPIRE", "PEXPIRE lock:x LAST GT"},
		{"PEXPIRE", "GETEX lock:x PX LAST"},
	} {
		for name, c := range idiomsAndBugs() {
			for _, polls := range []bool{false, true}[:labtest.Size(1, 2)] {
				s := newIdleServer(t, polls, true)
				s.replaces = replacing(equivalent[0], equivalent[1])
				c.begin(s)
				c.run(s)
				got := s.verdict()
				if got != c.want {
					t.Errorf("%s, with %s and polling %t: %q, want %q", name, equivalent[1], polls, got, c.want)
				}
			}
		}
	}
}
