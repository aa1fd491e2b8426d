//go:build unix

package procgroup

import "syscall"

// HasBackground reports whether work of the command goes on: a process, in whichever group, has the inherited pipe
// open. It may be called once the command itself has exited.
func (g *Group) HasBackground() bool { return g.pipe.isOpen() }

// Background lists the processes of HasBackground that the system shows.
func (g *Group) Background() []Process {
	var found []Process
	for _, p := range processes() {
		if !p.ended && g.pipe.isHeldBy(p.pid) {
			found = append(found, Process{ID: p.pid, Name: p.name})
		}
	}
	return found
}

// outsideForNow lists the background work outside the group. Unlike outside it does not remember those processes,
// since one may yet become a daemon.
func (g *Group) outsideForNow() []process { return newDescendants(g.pipe).outside(g.number()) }

func (g *Group) sendToBackground(s syscall.Signal) { g.sendWith(g.outsideForNow(), s) }

// forwardToBackground is Forward once the command has exited.
func (g *Group) forwardToBackground(s syscall.Signal, goOn bool) {
	switch {
	case s == syscall.SIGTSTP:
		g.suspendBackground()
	case s != syscall.SIGCONT || goOn:
		g.sendToBackground(s)
	}
}

// suspendBackground stops this program with the background work. The lock is not renewed meanwhile, so it does nothing
// if some of that work might go on.
func (g *Group) suspendBackground() {
	canStopAll := len(g.Background()) > 0 && g.forbiddenWith(g.outsideForNow()) == ""
	if !canStopAll || !hasJobControl() {
		return
	}
	g.sendToBackground(syscall.SIGSTOP) // the system discards SIGTSTP in a group that no shell controls
	_ = syscall.Kill(syscall.Getpid(), syscall.SIGSTOP)
}
