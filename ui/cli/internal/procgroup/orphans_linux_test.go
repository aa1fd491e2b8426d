package procgroup

import (
	"os/exec"
	"syscall"
	"testing"

	"golang.org/x/sys/unix"

	"dlock/ui/internal/children"
)

// startZombie returns a child that has exited with 7, and has not been waited for.
func startZombie(t *testing.T, start func(*exec.Cmd) error, attr *syscall.SysProcAttr) *exec.Cmd {
	t.Helper()
	cmd := exec.Command(systemShell, "-c", "exit 7")
	cmd.SysProcAttr = attr
	if err := start(cmd); err != nil {
		t.Fatal(err)
	}
	if err := unix.Waitid(unix.P_PID, cmd.Process.Pid, new(unix.Siginfo), unix.WEXITED|unix.WNOWAIT, nil); err != nil {
		t.Fatal(err)
	}
	return cmd
}

func TestOnlyOrphansAreReaped(t *testing.T) {
	if processes() == nil {
		t.Skip("needs /proc")
	}
	otherGroup := &syscall.SysProcAttr{Setpgid: true}
	first := startZombie(t, (*exec.Cmd).Start, otherGroup)
	if got := firstExited(); got != first.Process.Pid {
		t.Errorf("found process %d, want %d", got, first.Process.Pid)
	}
	awaited := startZombie(t, children.Start, otherGroup)
	defer children.Forget(awaited.Process.Pid)
	inOurGroup := startZombie(t, (*exec.Cmd).Start, nil)
	reused := startZombie(t, children.Start, otherGroup)
	children.Forget(reused.Process.Pid)

	reapExited()

	const reaped = -1
	for name, c := range map[string]struct {
		cmd  *exec.Cmd
		code int
	}{
		"an orphan":                     {first, reaped},
		"a child that is awaited":       {awaited, 7},
		"a child in our group":          {inOurGroup, 7},
		"an orphan with a forgotten ID": {reused, reaped},
	} {
		err := c.cmd.Wait()
		if got := c.cmd.ProcessState.ExitCode(); got != c.code {
			t.Errorf("%s: exit code %d, want %d: %v", name, got, c.code, err)
		}
	}
}
