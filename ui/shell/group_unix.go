//go:build unix

package shell

import (
	"errors"
	"io"
	"net"
	"os"
	"os/exec"
	"slices"
	"syscall"
	"time"

	"golang.org/x/sys/unix"
	"golang.org/x/term"
)

const sh = "/bin/sh"

// guardScript leads a command's process group and ends the group when its input ends,
// which happens even if dlock is killed. It also keeps the group's number from being
// given to strangers. Ctrl-C at a command's question is passed on to dlock.
const guardScript = `trap '' HUP QUIT TERM TSTP TTIN TTOU; trap 'kill -INT $PPID' INT; echo; read x; kill -TERM 0; kill -CONT 0; sleep 0.2; kill -KILL 0`

// group is a command in a process group of its own, where Ctrl-C does not reach it: a
// lock is released through the command after that.
type group struct {
	guard  *exec.Cmd
	id     int
	asks   chan struct{} // the command was stopped at the terminal
	exited chan struct{}
	code   int
}

func startGroup(j job, env []string, stderr *os.File) (*group, error) {
	guard, err := startGuard()
	if err != nil {
		return nil, err
	}
	g := &group{guard: guard, id: guard.Process.Pid, asks: make(chan struct{}, 1), exited: make(chan struct{})}
	// Not as an argument, which ps shows to everybody: the line may set a secret variable.
	cmd := exec.Command(sh, "-c", `eval "unset DLOCK_LINE; $DLOCK_LINE"`)
	cmd.Env = append(slices.Clip(env), "DLOCK_LINE="+j.line)
	cmd.Stdin, cmd.Stdout, cmd.Stderr = j.stdin, j.stdout, stderr
	cmd.SysProcAttr = &syscall.SysProcAttr{Setpgid: true, Pgid: g.id}
	if err := cmd.Start(); err != nil {
		close(g.exited)
		g.end()
		return nil, err
	}
	go g.wait(cmd.Process)
	return g, nil
}

// startGuard returns when the guard has set its traps.
func startGuard() (*exec.Cmd, error) {
	guard := exec.Command(sh, "-c", guardScript)
	guard.Env = []string{"PATH=/usr/bin:/bin"}
	guard.SysProcAttr = &syscall.SysProcAttr{Setpgid: true}
	if _, err := guard.StdinPipe(); err != nil { // open until Wait
		return nil, err
	}
	ready, err := guard.StdoutPipe()
	if err != nil {
		return nil, err
	}
	if err := guard.Start(); err != nil {
		return nil, err
	}
	_, _ = ready.Read(make([]byte, 1))
	return guard, nil
}

func (g *group) wait(p *os.Process) {
	defer close(g.exited)
	defer func() { _ = p.Release() }()
	for {
		var status syscall.WaitStatus
		_, err := syscall.Wait4(p.Pid, &status, syscall.WUNTRACED, nil)
		switch {
		case errors.Is(err, syscall.EINTR):
		case err != nil:
			g.code = -1
			return
		case status.Exited():
			g.code = status.ExitStatus()
			return
		case status.Signaled():
			g.code = 128 + int(status.Signal())
			return
		case status.Stopped() && status.StopSignal() != syscall.SIGSTOP && len(g.asks) == 0:
			g.asks <- struct{}{}
		}
	}
}

func (g *group) send(s syscall.Signal) { _ = syscall.Kill(-g.id, s) }

func (g *group) resume() { g.send(syscall.SIGCONT) }

// end ends all processes of the group.
func (g *group) end() {
	g.send(syscall.SIGTERM) // which sudo passes on, unlike SIGKILL
	g.resume()
	select {
	case <-g.exited:
	case <-time.After(parting):
	}
	// The shell's children cannot be waited for, and need a moment to clean up.
	time.Sleep(10 * time.Millisecond)
	g.send(syscall.SIGKILL)
	_ = g.guard.Wait()
	go func() {
		// Orphans become our children under dlock run, and where dlock is process 1.
		<-g.exited
		for {
			if _, err := syscall.Wait4(-g.id, nil, 0, nil); err != nil && !errors.Is(err, syscall.EINTR) {
				return
			}
		}
	}()
}

// foreground gives the terminal to the group. It returns nil if the terminal is not ours.
func (g *group) foreground() (takeBack func()) {
	tty, err := os.OpenFile("/dev/tty", os.O_RDWR, 0)
	if err != nil {
		return nil
	}
	fd, ours := int(tty.Fd()), unix.Getpgrp()
	owner, _ := unix.IoctlGetInt(fd, unix.TIOCGPGRP)
	modes, err := term.GetState(fd)
	if err != nil || owner != ours || unix.IoctlSetPointerInt(fd, unix.TIOCSPGRP, g.id) != nil {
		_ = tty.Close()
		return nil
	}
	return func() {
		// A child takes the terminal for us. We would have to ignore SIGTTOU to do so, which
		// Go cannot undo and later commands would inherit.
		back := exec.Command(sh, "-c", ":")
		back.SysProcAttr = &syscall.SysProcAttr{Foreground: true, Pgid: ours, Ctty: fd}
		_ = back.Run()
		_ = term.Restore(fd, modes)
		_ = tty.Close()
	}
}

// stream is a socket, so that a pool can see whether an idle connection has ended.
type stream interface {
	net.Conn
	syscall.Conn
}

func newStream() (ours stream, theirs io.ReadWriteCloser, err error) {
	syscall.ForkLock.RLock()
	fds, err := syscall.Socketpair(syscall.AF_UNIX, syscall.SOCK_STREAM, 0)
	if err == nil {
		syscall.CloseOnExec(fds[0])
		syscall.CloseOnExec(fds[1])
	}
	syscall.ForkLock.RUnlock()
	if err != nil {
		return nil, nil, err
	}
	near, far := os.NewFile(uintptr(fds[0]), "command"), os.NewFile(uintptr(fds[1]), "command")
	conn, err := net.FileConn(near)
	_ = near.Close()
	if err != nil {
		_ = far.Close()
		return nil, nil, err
	}
	return conn.(*net.UnixConn), far, nil
}
