package shell

import (
	"cmp"
	"io"
	"net"
	"os"
	"os/exec"
	"syscall"
	"unsafe"

	"golang.org/x/sys/windows"
)

// group is a command in a job object, whose processes end when dlock's handle is closed.
type group struct {
	job    windows.Handle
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
	if err := cmd.Start(); err != nil {
		return nil, err
	}

	g := &group{exited: make(chan struct{})}
	err := g.enclose(cmd.Process.Pid)
	// A command that has ended already cannot be enclosed, nor killed.
	if err != nil && cmd.Process.Kill() == nil {
		_ = cmd.Wait()
		g.end()
		return nil, err
	}
	go func() {
		_ = cmd.Wait()
		g.code = cmd.ProcessState.ExitCode()
		close(g.exited)
	}()
	return g, nil
}

func (g *group) enclose(pid int) (err error) {
	if g.job, err = windows.CreateJobObject(nil, nil); err != nil {
		return err
	}
	var info windows.JOBOBJECT_EXTENDED_LIMIT_INFORMATION
	info.BasicLimitInformation.LimitFlags = windows.JOB_OBJECT_LIMIT_KILL_ON_JOB_CLOSE
	if _, err := windows.SetInformationJobObject(g.job, windows.JobObjectExtendedLimitInformation,
		uintptr(unsafe.Pointer(&info)), uint32(unsafe.Sizeof(info))); err != nil {
		return err
	}
	process, err := windows.OpenProcess(windows.PROCESS_SET_QUOTA|windows.PROCESS_TERMINATE, false, uint32(pid))
	if err != nil {
		return err
	}
	defer func() { _ = windows.CloseHandle(process) }()
	return windows.AssignProcessToJobObject(g.job, process)
}

func (g *group) end() { _ = windows.CloseHandle(g.job) }

func (g *group) resume() {}

func (g *group) foreground() (takeBack func()) { return nil }

type stream interface{ net.Conn }

func newStream() (ours stream, theirs io.ReadWriteCloser, err error) {
	ours, theirs = net.Pipe()
	return ours, theirs, nil
}
