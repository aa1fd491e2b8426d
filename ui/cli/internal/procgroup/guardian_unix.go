//go:build unix

package procgroup

import (
	"fmt"
	"io"
	"os"
	"os/exec"
	"strings"
	"syscall"

	"dlock/ui/internal/children"
)

// guardianScript keeps the last line of its input, which begins with a process group. When the input ends, it stops
// that group, so that parents stay in place, and has this program's file kill the work. Failing that, it kills the group.
const guardianScript = `trap '' HUP INT QUIT TERM
while read -r line; do job=$line; done
set -- $job
[ $# -gt 0 ] || exit
[ "$1" -gt 0 ] && kill -s STOP -- "-$1"
` + sweepVariable + `="$MARK" "$PROGRAM" ` + sweepArgument + ` "$job" && exit
[ "$1" -gt 0 ] && kill -s KILL -- "-$1"`

const (
	sweepArgument = "--kill-orphaned-job"
	// sweepVariable has the mark, which is a secret and so cannot be an argument.
	sweepVariable = "ORPHANED_JOB_MARK"

	// The guardian's descriptors.
	guardianPipe    = 3
	guardianProgram = 4
)

// guardian kills the command's work if this program dies, as by SIGKILL. Only
// this program holds the pipe to its standard input, so the system closes that. It is a
// shell in a session of its own: what kills dlock by name or by group leaves it alone.
// A nil guardian does nothing.
type guardian struct {
	cmd   *exec.Cmd
	input io.Writer
	order order
	told  string
}

// order is what the guardian knows of the job.
type order struct {
	group                int
	command              process
	session, callerGroup int
	pipeNumber           int
	// outside is the work outside the group, without its children. Of each, only the process and its session are known.
	outside []procStat
}

const (
	orderFormat   = "%d %d %d %d %d %d"
	outsideFormat = "%d %d %d"
)

func (o order) String() string {
	parts := []string{fmt.Sprintf(orderFormat, o.group, o.command.pid, o.command.started, o.session, o.callerGroup, o.pipeNumber)}
	for _, p := range o.outside {
		parts = append(parts, fmt.Sprintf(outsideFormat, p.pid, p.started, p.session))
	}
	return strings.Join(parts, " , ")
}

func parseOrder(line string) (order, error) {
	var o order
	parts := strings.Split(line, " , ")
	_, err := fmt.Sscanf(parts[0], orderFormat, &o.group, &o.command.pid, &o.command.started, &o.session, &o.callerGroup, &o.pipeNumber)
	if err != nil {
		return order{}, err
	}
	for _, part := range parts[1:] {
		var p procStat
		if _, err := fmt.Sscanf(part, outsideFormat, &p.pid, &p.started, &p.session); err != nil {
			return order{}, err
		}
		o.outside = append(o.outside, p)
	}
	return o, nil
}

// startGuardian returns nil where there is no shell, as in a minimal container.
func startGuardian(pipe *workPipe, mark string) *guardian {
	cmd := exec.Command(systemShell, "-c", guardianScript)
	cmd.ExtraFiles = []*os.File{pipe.read}
	path, file := ownProgram(guardianProgram)
	if file != nil {
		defer func() { _ = file.Close() }()
		cmd.ExtraFiles = append(cmd.ExtraFiles, file)
	}
	cmd.Env = []string{"PROGRAM=" + path, "MARK=" + mark}
	cmd.Dir = "/"
	cmd.SysProcAttr = &syscall.SysProcAttr{Setsid: true}
	input, err := cmd.StdinPipe()
	if err != nil || children.Start(cmd) != nil {
		return nil
	}
	return &guardian{cmd: cmd, input: input}
}

// begin names the command, as soon as that has started.
func (g *guardian) begin(f *family, pipe *workPipe) {
	if g != nil {
		g.order = order{command: f.command, session: f.session, callerGroup: f.callerGroup, pipeNumber: pipe.number}
		g.guard(f.command.pid, nil)
	}
}

// guard replaces what the guardian knows of the job. The group is noGroup once it is empty, since its number may be reused.
func (g *guardian) guard(group int, outside []procStat) {
	if g == nil {
		return
	}
	g.order.group = group
	g.order.outside = outside
	line := g.order.String()
	if line != g.told {
		g.told = line
		_, _ = fmt.Fprintln(g.input, line) // fails only if the guardian was killed
	}
}

// dismiss ends the guardian before its input does.
func (g *guardian) dismiss() {
	if g != nil {
		_ = g.cmd.Process.Kill()
		_ = g.cmd.Wait()
		children.Forget(g.cmd.Process.Pid)
	}
}

// init serves the guardian. That cannot be left to the command line: a larger program that embeds it would run its own main.
func init() {
	if len(os.Args) != 3 || os.Args[1] != sweepArgument {
		return
	}
	mark, isFromGuardian := os.LookupEnv(sweepVariable)
	if !isFromGuardian {
		return
	}
	o, err := parseOrder(os.Args[2])
	if err != nil {
		os.Exit(1)
	}
	o.carryOut(mark)
	os.Exit(0)
}

// carryOut kills the work.
func (o order) carryOut(mark string) {
	g := o.orphanedGroup(mark)
	if !g.isEmpty && g.isNumberReused() {
		g.send(syscall.SIGCONT) // the shell cannot test that, and has stopped another program's group
		g.isEmpty = true
	}
	g.Kill()
}

// orphanedGroup is the job as the guardian sees it, after the death of the program that had adopted its orphans.
func (o order) orphanedGroup(mark string) *Group {
	pipe := &workPipe{read: os.NewFile(guardianPipe, "pipe"), number: o.pipeNumber}
	f := newFamily(pipe, mark)
	f.command = o.command
	f.session = o.session
	f.callerGroup = o.callerGroup
	for _, p := range o.outside {
		f.known[p.process] = true
		// Its parent may have been the command, which dies with dlock. One that has left its session since is sorted again.
		now, _ := readStat(p.pid)
		f.pinned[p.process] = now.session == p.session
	}
	return &Group{pid: o.command.pid, pipe: pipe, family: f, isEmpty: o.group == noGroup}
}
