package text

import (
	"net"
	"os/exec"
	"slices"
	"strings"
	"sync"
	"testing"

	"dlock/demo/lab/labtest"
)

// The real redis-cli reads our lines from its standard input, as it reads what
// is pasted, and sends what it understood to a server that notes it down.
func TestRedisCLIByTheRealOne(t *testing.T) {
	cli := labtest.Program(t, labtest.RequireRedis, "redis-cli")
	var mu sync.Mutex
	var commands [][]string
	addr := labtest.Answering(t, func(words []string) (string, bool) {
		mu.Lock()
		defer mu.Unlock()
		commands = append(commands, words)
		return "+OK\r\n", true
	})

	var every strings.Builder
	for c := range 256 {
		every.WriteByte(byte(c))
	}
	keys := append(slices.Clone(hostile), "", every.String(), strings.Join(hostile, ""), "a b", "'a'", `"a"`, `\`)
	var script strings.Builder
	var want [][]string
	for _, k := range keys {
		script.WriteString(RedisCLI("DLOCKTEST", k, "x") + "\n")
		want = append(want, []string{"DLOCKTEST", k, "x"})
	}
	_, port, err := net.SplitHostPort(addr)
	if err != nil {
		t.Fatal(err)
	}
	cmd := exec.CommandContext(t.Context(), cli, "-h", "127.0.0.1", "-p", port)
	cmd.Stdin = strings.NewReader(script.String())
	if out, err := cmd.CombinedOutput(); err != nil {
		t.Fatalf("redis-cli: %v\n%s", err, out)
	}
	mu.Lock()
	defer mu.Unlock()
	commands = slices.DeleteFunc(commands, func(c []string) bool { return c[0] != "DLOCKTEST" })
	if len(commands) != len(want) {
		t.Fatalf("%d lines became %d commands", len(want), len(commands))
	}
	for i := range want {
		if !slices.Equal(commands[i], want[i]) {
			t.Errorf("%s was read as %q", RedisCLI(want[i]...), commands[i])
		}
	}
}
