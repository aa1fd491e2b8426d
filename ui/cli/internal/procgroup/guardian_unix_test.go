//go:build linux || darwin

package procgroup

import (
	"io"
	"os/exec"
	"syscall"
	"testing"

	"dlock/ui/internal/children"
)

// The test binary serves the guardian, as a larger program would.
func TestTheGuardianKillsItsGroupButNotOneThatHasGotItsNumber(t *testing.T) {
	for name, c := range map[string]struct {
		earlierBy uint64 // how long before the group's leader the command has started
		want      Event
	}{
		"the job":       {0, Event{Exited: true, Signal: syscall.SIGKILL, Code: 137}},
		"another group": {1, Event{Exited: true}},
	} {
		t.Run(name, func(t *testing.T) {
			cmd := exec.CommandContext(t.Context(), systemShell, "-c", "read -r line; exit 0")
			cmd.SysProcAttr = &syscall.SysProcAttr{Setpgid: true}
			input, err := cmd.StdinPipe()
			if err != nil {
				t.Fatal(err)
			}
			if err := cmd.Start(); err != nil {
				t.Fatal(err)
			}
			started := startOf(cmd.Process.Pid)
			if started == 0 {
				t.Skip("the system lists no processes")
			}

			abandon(t, process{cmd.Process.Pid, started - c.earlierBy})

			_ = input.Close()
			var status syscall.WaitStatus
			if _, err := syscall.Wait4(cmd.Process.Pid, &status, syscall.WUNTRACED, nil); err != nil {
				t.Fatal(err)
			}
			if got := eventOf(status); got != c.want {
				t.Errorf("got %+v, want %+v", got, c.want)
			}
		})
	}
}

// abandon lets a guardian act as if this program had been killed while that command ran.
func abandon(t *testing.T, command process) {
	t.Helper()
	pipe, err := attachWorkPipe(new(exec.Cmd))
	if err != nil {
		t.Fatal(err)
	}
	defer pipe.close()
	g := startGuardian(pipe, "")
	if g == nil {
		t.Fatal("the guardian has not started")
	}
	defer children.Forget(g.cmd.Process.Pid)

	f := newFamily(pipe, "")
	f.command = command
	g.begin(f, pipe)
	_ = g.input.(io.Closer).Close()
	if err := g.cmd.Wait(); err != nil {
		t.Errorf("the guardian: %v", err)
	}
}
