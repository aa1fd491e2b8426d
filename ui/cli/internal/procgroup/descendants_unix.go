//go:build unix

package procgroup

import (
	"os"
	"syscall"
)

// process identifies a process, although its number may be reused.
type process struct {
	pid     int
	started uint64 // in the system's own unit
}

// procStat is a row of the system's list of processes.
type procStat struct {
	process
	name          string
	parent, group int
	ended         bool
}

// descendants finds what the command has started outside its process group, as under
// timeout, setsid or a shell with job control. Without a mark, it finds only the processes that
// have the pipe open, and what those have started.
type descendants struct {
	pipe  *workPipe
	mark  string           // an entry of the command's environment, by which its orphans are recognized
	since uint64           // when the command started
	known map[process]bool // found earlier; their parents may have ended since
}

func newDescendants(pipe *workPipe) *descendants {
	return &descendants{pipe: pipe, known: make(map[process]bool)}
}

// IncludeDescendants makes Terminate, Kill and Alive apply to all descendants outside the group,
// daemons too, where the system lists them. mark is an entry of the environment that only this
// command was given.
func (g *Group) IncludeDescendants(mark string) {
	g.descendants.mark = mark
	g.descendants.since = g.started
}

func (g *Group) outside() []process { return g.descendants.outside(g.number()) }

// outside lists the running descendants that have left the process group.
func (d *descendants) outside(group int) []process {
	if d == nil {
		return nil
	}
	hasPipe := d.pipe.isOpen()
	if d.mark == "" && len(d.known) == 0 && !hasPipe {
		return nil
	}

	children := make(map[int][]procStat)
	var queue []procStat
	for _, p := range processes() {
		isWorking := hasPipe && d.pipe.isHeldBy(p.pid)
		if isWorking || d.known[p.process] || d.isMarked(p, group) {
			queue = append(queue, p)
		} else {
			children[p.parent] = append(children[p.parent], p)
		}
	}

	var found []process
	for ; len(queue) > 0; queue = queue[1:] {
		p := queue[0]
		queue = append(queue, children[p.pid]...)
		d.known[p.process] = true
		if p.group != group && !p.ended {
			found = append(found, p.process)
		}
	}
	return found
}

// isMarked reports whether IncludeDescendants has added a process, with all that it has started.
func (d *descendants) isMarked(p procStat, group int) bool {
	if d.mark == "" {
		return false
	}
	// As a subreaper this program is the parent of the command's orphans. It has
	// children of its own too, such as a tunnel to a node.
	return p.group == group || p.parent == os.Getpid() && d.isOrphan(p.process)
}

// sendAll signals the group and the descendants outside it, and reports whether there were
// any. They are listed first, while their parents still run.
func (g *Group) sendAll(signals ...syscall.Signal) bool {
	outside := g.outside()
	for _, s := range signals {
		g.sendWith(outside, s)
	}
	return len(outside) > 0
}

// sendWith signals the group and those processes.
func (g *Group) sendWith(outside []process, s syscall.Signal) {
	g.send(s)
	sendTo(outside, s)
}

func sendTo(processes []process, s syscall.Signal) {
	for _, p := range processes {
		_ = syscall.Kill(p.pid, s) // it may have ended, or be another user's
	}
}
