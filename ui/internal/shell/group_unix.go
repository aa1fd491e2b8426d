//go:build unix

package shell

import (
	"bufio"
	"errors"
	"io"
	"net"
	"os"
	"os/exec"
	"os/signal"
	"slices"
	"strings"
	"sync"
	"syscall"
	"time"

	"golang.org/x/sys/unix"
	"golang.org/x/term"

	"dlock/ui/internal/children"
)

const sh = "/bin/sh"

// guardScript leads a command's process group and ends the group when its input ends,
// which happens even if dlock is killed. It also keeps the group's number from being
// given to strangers. Ctrl-C at a command's question is passed on to dlock. A line of
// input makes it kill the group without delay, after it has passed on a pending Ctrl-C.
//
// First the guard prints the signals of the terminal that it can catch: a shell cannot
// catch a signal that was ignored at its start.
const guardScript = `trap i=TTIN TTIN; trap o=TTOU TTOU; kill -TTIN $$; kill -TTOU $$
trap '' HUP QUIT TERM TSTP TTIN TTOU; trap 'kill -INT $PPID' INT; echo $i $o
read x || { kill -TERM 0; kill -CONT 0; sleep 0.2; }; kill -KILL 0`

// starting guards the process's handling of signals, which a start changes for a moment.
var starting sync.Mutex

// group is a command in a process group of its own, where Ctrl-C does not reach it: a
// lock is released through the command after that.
type group struct {
	guard  *exec.Cmd
	input  io.Writer // of the guard, open until its Wait
	id     int
	asks   chan struct{} // the command was stopped at the terminal
	exited chan struct{}
	code   int
}

func startGroup(j job, env []string, stderr *os.File) (*group, error) {
	starting.Lock()
	defer starting.Unlock()

	g := &group{asks: make(chan struct{}, 1), exited: make(chan struct{})}
	notIgnored, err := g.startGuard()
	if err != nil {
		return nil, err
	}

	// Not as an argument, which ps shows to all users: the line may set a secret variable.
	cmd := exec.Command(sh, "-c", `eval "unset DLOCK_LINE; $DLOCK_LINE"`)
	cmd.Env = append(slices.Clip(env), "DLOCK_LINE="+j.line)
	cmd.Stdin = j.stdin
	cmd.Stdout = j.stdout
	cmd.Stderr = stderr
	cmd.SysProcAttr = &syscall.SysProcAttr{Setpgid: true, Pgid: g.id}
	// tmux starts programs with these ignored. A command that inherited that would not be
	// stopped at the terminal, and would write over the screen. A caught signal is not inherited.
	for name, s := range map[string]os.Signal{"TTIN": syscall.SIGTTIN, "TTOU": syscall.SIGTTOU} {
		if !strings.Contains(notIgnored, name) {
			signal.Notify(make(chan os.Signal, 1), s)
			defer signal.Ignore(s)
		}
	}

	if err := children.Start(cmd); err != nil {
		close(g.exited)
		g.end()
		return nil, err
	}
	go g.wait(cmd.Process)
	return g, nil
}

// startGuard returns what the guard prints, once it has set its traps.
func (g *group) startGuard() (notIgnored string, err error) {
	guard := exec.Command(sh, "-c", guardScript)
	guard.Env = []string{"PATH=/usr/bin:/bin"}
	guard.SysProcAttr = &syscall.SysProcAttr{Setpgid: true}
	if g.input, err = guard.StdinPipe(); err != nil {
		return "", err
	}
	ready, err := guard.StdoutPipe()
	if err != nil {
		return "", err
	}
	if err := children.Start(guard); err != nil {
		return "", err
	}
	g.guard = guard
	g.id = guard.Process.Pid
	notIgnored, _ = bufio.NewReader(ready).ReadString('\n')
	return notIgnored, nil
}

func (g *group) wait(p *os.Process) {
	defer close(g.exited)
	defer func() { _ = p.Release() }()
	defer children.Forget(p.Pid)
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

// end terminates all processes of the group.
func (g *group) end() {
	g.send(syscall.SIGTERM) // which sudo passes on, unlike SIGKILL
	g.resume()
	select {
	case <-g.exited:
	case <-time.After(parting):
	}
	// The shell's children cannot be waited for, and need a moment to clean up.
	time.Sleep(10 * time.Millisecond)
	if _, err := io.WriteString(g.input, "\n"); err != nil { // the guard has ended already
		g.send(syscall.SIGKILL)
	}
	_ = g.guard.Wait()
	children.Forget(g.id)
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
	fd := int(tty.Fd())
	ours := unix.Getpgrp()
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

	near := os.NewFile(uintptr(fds[0]), "command")
	far := os.NewFile(uintptr(fds[1]), "command")
	conn, err := net.FileConn(near)
	_ = near.Close()
	if err != nil {
		_ = far.Close()
		return nil, nil, err
	}
	return conn.(*net.UnixConn), far, nil
}
