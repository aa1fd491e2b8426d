//go:build unix

package cli

import (
	"os/exec"
	"testing"

	"dlock/ui/cli/internal/clitest/harness"
)

// A command that asks at the terminal is answered there, and afterwards the
// terminal is its owner's again.
func TestRunGivesTheTerminalAndTakesItBack(t *testing.T) {
	y := harness.StartTerminalWithNode(t, "sh", "-c", `dlock run job -- sh -c 'echo ask; read -r x </dev/tty; echo "got $x"'; echo "code $?"; read -r y; echo "then $y"`)
	y.Sees("ask")
	y.Types("this\n")
	y.Sees("got this")
	y.Sees("code 0")
	y.Types("that\n")
	y.Sees("then that")
	if code := y.Code(); code != 0 {
		t.Errorf("exit code %d", code)
	}
}

// In a pipeline the terminal stays with the others until the command asks.
func TestRunInAPipelineAsksForTheTerminal(t *testing.T) {
	y := harness.StartTerminalWithNode(t, "sh", "-c", `dlock run job -- sh -c 'echo ask >/dev/tty; read -r x </dev/tty; echo "got $x"' | cat; echo over; read -r y; echo "then $y"`)
	y.Sees("ask")
	y.Types("this\n")
	y.Sees("got this")
	y.Sees("over")
	y.Types("that\n")
	y.Sees("then that")
}

// Ctrl-C is the command's, once.
func TestRunLeavesCtrlCToTheCommand(t *testing.T) {
	// The loop awaits the signal: if one arrives just before read blocks, its trap runs only after the next line.
	const script = `n=0; trap 'n=$((n+1)); echo "caught $n"' INT; echo ready; while [ $n = 0 ]; do :; done
		read -r x; read -r x; echo "caught $n in all"; exit 5`
	y := harness.StartTerminalWithNode(t, "dlock", "run", "job", "--", "sh", "-c", script)
	y.Sees("ready")
	y.Types("\x03")
	y.Sees("caught 1")
	y.Types("a\nb\n")
	y.Sees("caught 1 in all")
	if code := y.Code(); code != 5 {
		t.Errorf("exit code %d", code)
	}
	y = harness.StartTerminalWithNode(t, "dlock", "run", "job", "--", "sh", "-c", `echo ready; exec sleep 1000`)
	y.Sees("ready")
	y.Types("\x03")
	if code := y.Code(); code != 130 {
		t.Errorf("exit code %d", code)
	}
}

// Ctrl-Z stops the job as a whole, and fg brings it back with the terminal;
// where no shell would, it does nothing.
func TestRunIsAJobOfTheShell(t *testing.T) {
	if _, err := exec.LookPath("bash"); err != nil {
		t.Skip("needs bash, which is not installed")
	}
	y := harness.StartTerminalWithNode(t, "bash", "--norc", "--noprofile", "-i")
	y.Sees("$ ")
	// What is typed before the command has the terminal may find bash's line
	// editor there, which echoes in its own way.
	y.Types("dlock run job -- sh -c 'echo rea\"\"dy; exec cat'\n")
	y.Sees("ready")
	for _, word := range []string{"first", "second", "third"} {
		y.Types(word + "\n")
		y.Sees(word) // the terminal's echo
		y.Sees(word) // the command has the terminal
		y.Types("\x1a")
		y.Sees("Stopped")
		y.Types("echo at the she''ll\n")
		y.Sees("at the shell")
		y.Types("fg\n")
		y.Sees("dlock run")
	}
	y.Types("last\n")
	y.Sees("last")
	y.Sees("last")
	y.Types("\x04")
	y.Types("echo co''de $?\n")
	y.Sees("code 0")

	y = harness.StartTerminalWithNode(t, "dlock", "run", "job", "--", "sh", "-c", `echo ready; read -r x; echo "got $x"`)
	y.Sees("ready")
	y.Types("\x1a")
	y.Types("this\n")
	y.Sees("got this")
}

// A command that is killed in the middle of drawing leaves a usable terminal.
func TestRunRestoresTheTerminalAfterAKill(t *testing.T) {
	y := harness.StartTerminalWithNode(t, "sh", "-c", `dlock run job -- sh -c 'stty -echo raw; kill -KILL $$'; stty -a`)
	y.Sees(" icanon")
	y.Sees(" echo ")
}
