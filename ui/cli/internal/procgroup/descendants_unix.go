//go:build unix

package procgroup

import "syscall"

// process identifies a process, although its number may be reused.
type process struct {
	pid     int
	started uint64 // in clock ticks since boot
}

// descendants finds what the command has started outside its process group, as under
// timeout, setsid or a shell with job control.
type descendants struct {
	mark  string           // an entry of the command's environment, by which its orphans are recognized
	since uint64           // when the command started
	known map[process]bool // found earlier; their parents may have ended since
}

// IncludeDescendants makes Terminate, Kill and Alive apply to descendants outside the group
// too, where the system lists them. mark is an entry of the environment that only this
// command was given.
func (g *Group) IncludeDescendants(mark string) {
	if g.descendants == nil {
		g.descendants = &descendants{mark: mark, since: g.started, known: make(map[process]bool)}
	}
}

func (g *Group) outside() []process {
	if g.descendants == nil {
		return nil
	}
	return g.descendants.outside(g.pid)
}

// sendAll signals the group and the descendants outside it, and reports whether there were
// any. They are listed first, while their parents still run.
func (g *Group) sendAll(signals ...syscall.Signal) bool {
	outside := g.outside()
	for _, s := range signals {
		g.send(s)
		for _, p := range outside {
			_ = syscall.Kill(p.pid, s) // it may have ended, or be another user's
		}
	}
	return len(outside) > 0
}
