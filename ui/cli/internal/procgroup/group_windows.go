package procgroup

import (
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"syscall"
	"time"

	"golang.org/x/sys/windows"

	"dlock/ui/internal/jobobject"
)

// Supported says that a command can be asked to end before it is killed.
const Supported = false

// Group is a command in a job object. Windows has no signals: the console sends Ctrl-C to all its
// programs by itself, and to end the command is to kill it with all that it has started.
//
// Unless its background work is followed, a command that ends by itself may leave processes running, since it has
// no setsid to start a daemon with.
type Group struct {
	cmd    *exec.Cmd
	job    *jobobject.Job
	Events <-chan Event

	followsBackground bool

	stopped bool // the command was killed or interrupted
	killErr error

	terminated []Process
}

// Start starts the command.
func Start(cmd *exec.Cmd, _ chan os.Signal, o Options) (*Group, error) {
	// cmd.exe runs batch files, and would take ./job.bat for the command "." with an option.
	cmd.Args = append([]string{filepath.FromSlash(cmd.Args[0])}, cmd.Args[1:]...)
	job, err := jobobject.Start(cmd)
	if err != nil {
		return nil, err
	}
	events := make(chan Event, 1)
	go func() {
		_ = cmd.Wait() // the exit code tells
		events <- Event{Exited: true, Code: cmd.ProcessState.ExitCode()}
	}()
	return &Group{cmd: cmd, job: job, Events: events, followsBackground: o.FollowsBackground}, nil
}

func (g *Group) Terminate()               { g.Kill() }
func (g *Group) StoppedBy(syscall.Signal) {}

// TerminateOnce is Terminate, since no signal is forwarded on Windows.
func (g *Group) TerminateOnce(time.Duration) bool {
	g.Terminate()
	return true
}

// Forward only notes the interrupt, which the command has received from the console.
func (g *Group) Forward(os.Signal, bool) { g.stopped = true }

// Exited is called when the command has exited. Ctrl-C may have ended it before this program has seen that key.
func (g *Group) Exited(syscall.Signal) bool {
	if windows.NTStatus(g.cmd.ProcessState.ExitCode()) == windows.STATUS_CONTROL_C_EXIT {
		g.stopped = true
	}
	return false
}

// Alive reports whether background work is left, or anything of a command that was stopped.
func (g *Group) Alive() bool { return (g.stopped || g.followsBackground) && g.job.Alive() }

// HasBackground reports whether the job object has processes, although the command has ended by itself.
func (g *Group) HasBackground() bool { return g.followsBackground && !g.stopped && g.job.Alive() }

// Background lists the processes of HasBackground.
func (g *Group) Background() []Process {
	var found []Process
	for _, id := range g.job.Processes() {
		found = append(found, Process{ID: int(id), Name: programOf(id)})
	}
	return found
}

// programOf is the name of a process's file, or "" if that cannot be read.
func programOf(id uint32) string {
	process, err := windows.OpenProcess(windows.PROCESS_QUERY_LIMITED_INFORMATION, false, id)
	if err != nil {
		return ""
	}
	defer func() { _ = windows.CloseHandle(process) }()
	var path [windows.MAX_PATH]uint16
	size := uint32(len(path))
	if windows.QueryFullProcessImageName(process, 0, &path[0], &size) != nil {
		return ""
	}
	return filepath.Base(windows.UTF16ToString(path[:size]))
}

// Close frees the job object.
func (g *Group) Close() {
	if !g.stopped {
		g.job.Detach()
	}
	g.job.Close()
}

// Kill ends the command and all that it has started.
func (g *Group) Kill() {
	g.stopped = true
	if g.terminated == nil {
		g.terminated = g.Background()
	}
	g.killErr = g.job.Kill()
}

// Refusal is why only the command itself can be ended, or nil.
func (g *Group) Refusal() error { return g.job.Refusal() }

// RejectsSignals is false, since none are forwarded.
func (g *Group) RejectsSignals() bool { return false }

// Forbidden names the command if Kill was denied and it is still running, and is "" otherwise.
func (g *Group) Forbidden() string {
	if !errors.Is(g.killErr, os.ErrPermission) || !g.job.Alive() {
		return ""
	}
	return fmt.Sprint("process ", g.cmd.Process.Pid, " or its children")
}

// ExitByInterrupt does nothing: the console has sent Ctrl-C to the shell too.
func ExitByInterrupt(Interruption) {}

// IncludeDaemons does nothing: all descendants are in the job object.
func (g *Group) IncludeDaemons() {}

// IncludeAll does nothing either.
func (g *Group) IncludeAll() {}

// Track does nothing, since the job object follows the descendants.
func (g *Group) Track() {}

// Pause is least, since checks are cheap.
func (g *Group) Pause(least time.Duration) time.Duration { return least }

// Daemons is empty: on Windows every descendant is work.
func (g *Group) Daemons() []Process { return nil }

// EndedBy is 0, since no signal is forwarded.
func (g *Group) EndedBy() syscall.Signal { return 0 }

// Terminated lists the processes that were running at the first Kill.
func (g *Group) Terminated() []Process { return g.terminated }
