package procgroup

import (
	"errors"
	"fmt"
	"os"
	"os/exec"
	"syscall"
)

// Supported says that a command and what it starts can be ended together.
const Supported = false

// Group is a command. Windows has neither process groups nor signals: the
// console sends Ctrl-C to all its programs by itself, and to end the command
// is to kill it. What it has started is not ended with it.
type Group struct {
	cmd    *exec.Cmd
	Events <-chan Event

	killed  bool
	killErr error
}

// Start starts the command.
func Start(cmd *exec.Cmd, _ chan os.Signal) (*Group, error) {
	if err := cmd.Start(); err != nil {
		return nil, err
	}
	events := make(chan Event, 1)
	go func() {
		_ = cmd.Wait() // the exit code tells
		events <- Event{Exited: true, Code: cmd.ProcessState.ExitCode()}
	}()
	return &Group{cmd: cmd, Events: events}, nil
}

func (g *Group) Terminate()                 { g.Kill() }
func (g *Group) Forward(os.Signal, bool)    {}
func (g *Group) StoppedBy(syscall.Signal)   {}
func (g *Group) Exited(syscall.Signal) bool { return false }
func (g *Group) Alive() bool                { return false }
func (g *Group) Close()                     {}

// Kill ends the command. It does not repeat a success, since Windows denies access to a process that is exiting.
func (g *Group) Kill() {
	if !g.killed {
		g.killErr = g.cmd.Process.Kill()
		g.killed = g.killErr == nil
	}
}

// RejectsSignals is false, since none are forwarded.
func (g *Group) RejectsSignals() bool { return false }

// Forbidden names the command if Kill was denied and it is still running, and is "" otherwise.
func (g *Group) Forbidden() string {
	hasExited := len(g.Events) > 0
	if hasExited || !errors.Is(g.killErr, os.ErrPermission) {
		return ""
	}
	return fmt.Sprint("process ", g.cmd.Process.Pid)
}

// ExitByInterrupt does nothing: the console has sent Ctrl-C to the shell too.
func ExitByInterrupt(Interruption) {}

// IncludeDescendants does nothing: only the command itself is ended.
func (g *Group) IncludeDescendants(string) {}
