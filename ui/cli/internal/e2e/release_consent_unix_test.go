//go:build unix

package e2e

import (
	"bufio"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/creack/pty"

	"dlock/demo/lab"
	"dlock/demo/lab/labtest"
	"dlock/ui/cli/internal/clitest"
	"dlock/ui/cli/internal/clitest/harness"
	"dlock/ui/cli/internal/exit"
)

func TestInputFromBeforeAPromptDoesNotAnswerIt(t *testing.T) {
	t.Parallel()
	s := harness.NewSite(t, lab.Embedded, 1)
	s.Do([]int{1}, "SET", "lock:job", clitest.TokenA)
	emulator, terminal, err := pty.Open()
	if err != nil {
		t.Skipf("no pseudo-terminal here: %v", err)
	}
	defer emulator.Close()
	defer terminal.Close()
	screen := bufio.NewReader(emulator)
	await := func(words string) {
		for seen := ""; !strings.HasSuffix(seen, words); {
			b, err := screen.ReadByte()
			if err != nil {
				t.Fatalf("%q never appeared in %q", words, seen)
			}
			seen += string(b)
		}
	}

	_, _ = emulator.WriteString("job\njob") // a whole answer, and one that the next Enter would complete
	await("job\r\njob")
	code := make(chan int)
	go func() {
		code <- harness.NewProgram(s.Env(), terminal, io.Discard, terminal).Main(t.Context(), []string{"release", "lock:job"})
	}()
	await("cancels): ")
	_, _ = emulator.WriteString("\n")
	if <-code != exit.NotThere || s.Stored(1, "lock:job") == "" {
		t.Error("the lock was released")
	}
}

func TestNothingIsReleasedOnceAnOutputHasHungUp(t *testing.T) {
	t.Parallel()
	s := harness.NewSite(t, lab.Embedded, 1)
	s.Do([]int{1}, "SET", "lock:job", clitest.TokenA)
	reader, closed, err := os.Pipe()
	if err != nil {
		t.Fatal(err)
	}
	defer closed.Close()
	reader.Close()
	for name, outputs := range map[string][2]io.Writer{"stdout": {closed, io.Discard}, "stderr": {io.Discard, closed}} {
		program := harness.NewProgram(s.Env(), strings.NewReader(""), outputs[0], outputs[1])
		code := program.Main(t.Context(), []string{"release", "lock:job", "--force"})
		if code != exit.Interrupted || s.Stored(1, "lock:job") == "" {
			t.Errorf("%s: exit code %d", name, code)
		}
	}
}

func TestThePrintedCommandRestoresACopyFromAnyPath(t *testing.T) {
	t.Parallel()
	labtest.Program(t, labtest.RequireRedis, "redis-cli")
	s := harness.NewSite(t, lab.Process, 1)
	s.State = filepath.Join(s.State, "it's $HOME\t\u200b\n%s")
	s.SetIdle("order:1", "paid", time.Hour)
	e := s.Run("release", "order:1", "--token", "paid", "--yes")
	harness.WantCode(t, e, exit.OK)

	_, rest, _ := strings.Cut(e.Err, "  redis-cli ")
	arguments, _, _ := strings.Cut(rest, "\n")
	said, err := exec.CommandContext(t.Context(), "sh", "-c", "redis-cli "+arguments).CombinedOutput()
	if s.Stored(1, "order:1") != "paid" {
		t.Errorf("redis-cli %s: %s, %v", arguments, said, err)
	}
}
