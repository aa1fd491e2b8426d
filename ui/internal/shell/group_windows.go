package shell

import (
	"cmp"
	"io"
	"net"
	"os"
	"os/exec"
	"syscall"

	"golang.org/x/sys/windows"

	"dlock/ui/internal/jobobject"
)

// group is a command in a job object, whose processes end when dlock's handle is closed.
type group struct {
	job    *jobobject.Job
	asks   chan struct{} // nil: commands share the console, so a prompt is not detected
	exited chan struct{}
	code   int
}

func startGroup(j job, env []string, stderr *os.File) (*group, error) {
	cmd := exec.Command(cmp.Or(os.Getenv("COMSPEC"), "cmd.exe"))
	cmd.SysProcAttr = &syscall.SysProcAttr{
		CmdLine:       `cmd /d /s /c "` + j.line + `"`,
		CreationFlags: windows.CREATE_NEW_PROCESS_GROUP,
	}
	cmd.Env = env
	cmd.Stdout = j.stdout
	cmd.Stderr = stderr
	cmd.WaitDelay = parting
	if j.stdin != nil {
		// Wait would not return while its own copying waits for input.
		in, err := cmd.StdinPipe()
		if err != nil {
			return nil, err
		}
		go func() { _, _ = io.Copy(in, j.stdin) }()
	}
	started, err := jobobject.Start(cmd)
	if err != nil {
		return nil, err
	}
	if err := started.Refusal(); err != nil { // a tunnel would outlive dlock
		_ = started.Kill()
		_ = cmd.Wait()
		started.Close()
		return nil, err
	}

	g := &group{job: started, exited: make(chan struct{})}
	go func() {
		_ = cmd.Wait()
		g.code = cmd.ProcessState.ExitCode()
		close(g.exited)
	}()
	return g, nil
}

func (g *group) end() { g.job.Close() }

func (g *group) resume() {}

func (g *group) foreground() (takeBack func()) { return nil }

type stream interface{ net.Conn }

func newStream() (ours stream, theirs io.ReadWriteCloser, err error) {
	ours, theirs = net.Pipe()
	return ours, theirs, nil
}
