//go:build unix

package procgroup

import (
	"fmt"
	"io"
	"os/exec"
	"syscall"

	"dlock/ui/internal/children"
)

// guardianScript reads a process group, and kills it when its input ends.
const guardianScript = `trap '' HUP INT QUIT TERM; read -r group || exit; read -r end; kill -s KILL -- "-$group"`

// guardian kills the command's process group if this program dies, as by SIGKILL. Only
// this program holds the pipe to its standard input, so the system closes that. It is a
// shell in a session of its own: what kills dlock by name or by group leaves it alone.
// A nil guardian does nothing.
type guardian struct {
	cmd   *exec.Cmd
	input io.Writer
}

// startGuardian returns nil where there is no shell, as in a minimal container.
func startGuardian() *guardian {
	cmd := exec.Command(systemShell, "-c", guardianScript)
	cmd.Env = []string{}
	cmd.Dir = "/"
	cmd.SysProcAttr = &syscall.SysProcAttr{Setsid: true}
	input, err := cmd.StdinPipe()
	if err != nil || children.Start(cmd) != nil {
		return nil
	}
	return &guardian{cmd, input}
}

func (g *guardian) guard(group int) {
	if g != nil {
		_, _ = fmt.Fprintln(g.input, group) // fails only if the guardian was killed
	}
}

// dismiss ends the guardian before its input does: the group's number may be reused.
func (g *guardian) dismiss() {
	if g != nil {
		_ = g.cmd.Process.Kill()
		_ = g.cmd.Wait()
		children.Forget(g.cmd.Process.Pid)
	}
}
