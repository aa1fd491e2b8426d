//go:build unix

package tty

import (
	"io"
	"os"
	"os/exec"
	"runtime/debug"
	"syscall"
	"time"

	"github.com/charmbracelet/x/term"
)

// CrashGuard restores the terminal and prints the cause after a crash that this process cannot
// catch: a panic in a library's goroutine, or a fatal runtime error. It is a shell that reads a
// pipe, to which the runtime writes its crash report. An empty pipe means a normal exit.
type CrashGuard struct {
	cmd  *exec.Cmd
	pipe *os.File // our end
}

// crashScript remembers the terminal's modes, says that it does, and waits.
// It outlives the signals that end a job, and may set the modes of a terminal
// that belongs to another job by then.
const crashScript = `trap '' HUP INT QUIT TERM TSTP TTIN TTOU
modes=$(stty -g) || exit 1
echo ready
exec 1>&2
said=$(LC_ALL=C tr -cd '\11\12\40-\176' <&3)
[ -n "$said" ] || exit 0
stty "$modes"
printf '\033[?1002l\033[?1006l\033[?2004l\033[?1049l\033[?25h\033[0m\ndlock crashed:\n%s\n' "$said"
`

// crashGuardTimeout is how long the shell may take to get ready; after that it
// could remember the modes of the screen rather than those before it.
const crashGuardTimeout = 300 * time.Millisecond

// NewCrashGuard starts the shell on a terminal. Where that cannot be done
// nothing is lost but this.
func NewCrashGuard(in io.Reader, out io.Writer) *CrashGuard {
	display, ok := out.(*os.File)
	if !ok || !term.IsTerminal(display.Fd()) {
		return nil
	}
	keys, ok := in.(*os.File)
	if !ok || !term.IsTerminal(keys.Fd()) {
		return nil
	}
	shell, err := exec.LookPath("sh")
	if err != nil {
		return nil
	}

	read, write, err := os.Pipe()
	if err != nil {
		return nil
	}
	defer func() { _ = read.Close() }()
	ready, readyWriter, err := os.Pipe()
	if err != nil {
		_ = write.Close()
		return nil
	}
	defer func() { _ = ready.Close() }()

	c := exec.Command(shell, "-c", crashScript)
	c.Stdin = keys
	c.Stdout = readyWriter
	c.Stderr = display
	c.ExtraFiles = []*os.File{read}
	c.SysProcAttr = &syscall.SysProcAttr{Setpgid: true} // what ends or stops the job is not meant for it
	err = c.Start()
	_ = readyWriter.Close()
	if err != nil {
		_ = write.Close()
		return nil
	}

	l := &CrashGuard{c, write}
	_ = ready.SetReadDeadline(time.Now().Add(crashGuardTimeout))
	if n, _ := ready.Read(make([]byte, 8)); n == 0 || debug.SetCrashOutput(write, debug.CrashOptions{}) != nil {
		_ = c.Process.Kill()
		l.Close()
		return nil
	}
	return l
}

// Close lets the shell go, without a word.
func (l *CrashGuard) Close() {
	if l == nil {
		return
	}
	_ = debug.SetCrashOutput(nil, debug.CrashOptions{})
	_ = l.pipe.Close()
	_ = l.cmd.Wait()
}
