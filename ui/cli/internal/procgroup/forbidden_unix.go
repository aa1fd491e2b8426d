//go:build unix

package procgroup

import (
	"fmt"
	"strconv"
	"strings"
	"syscall"
)

// member is a process of the command's group.
type member struct {
	pid   int
	ended bool // it is a zombie
}

// isForbidden reports whether this program may not signal a process, or any process of the group -pid.
func isForbidden(pid int) bool { return syscall.Kill(pid, 0) == syscall.EPERM }

// RejectsSignals reports whether forwarded signals reach no process, for lack of permission.
func (g *Group) RejectsSignals() bool { return !g.isEmpty && isForbidden(-g.pid) }

// Forbidden names the running processes that this program may not signal, as in "process 12",
// and is "" if there are none. It covers the group, the work and included descendants.
func (g *Group) Forbidden() string { return g.forbiddenIn(g.count()) }

func (g *Group) forbiddenIn(c census) string {
	var outside []process
	for _, p := range c.outside(g.number()) {
		outside = append(outside, p.process)
	}
	return nameForbidden(g.number(), members(g.number()), outside, isForbidden)
}

// nameForbidden tests each process, because a signal to the group proves little: it succeeds if
// one process accepts it, and can fail with EPERM if only zombies are left.
func nameForbidden(group int, inside []member, outside []process, rejects func(pid int) bool) string {
	var pids []string
	for _, m := range inside {
		if !m.ended && rejects(m.pid) {
			pids = append(pids, strconv.Itoa(m.pid))
		}
	}
	for _, p := range outside {
		if rejects(p.pid) {
			pids = append(pids, strconv.Itoa(p.pid))
		}
	}

	switch {
	case len(pids) == 1:
		return "process " + pids[0]
	case len(pids) > 1:
		return "processes " + strings.Join(pids, " ")
	case len(inside) == 0 && group != noGroup && rejects(-group):
		// The system may hide other users' processes, as /proc does with hidepid.
		return fmt.Sprint("process group ", group)
	}
	return ""
}
