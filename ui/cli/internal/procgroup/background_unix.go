//go:build unix

package procgroup

import (
	"syscall"
	"time"

	"dlock/ui/internal/children"
)

// HasBackground reports whether work of the command goes on. Processes that reject signals count only by the pipe.
// It may be called once the command itself has exited.
func (g *Group) HasBackground() bool {
	return g.confirm(func(c census) bool {
		hasUnlistedMember := !g.isEmpty && !c.showsGroup && !g.RejectsSignals()
		return c.canSignalJob || c.hasHiddenWork || hasUnlistedMember
	})
}

// Background lists the processes of HasBackground that the system shows.
func (g *Group) Background() []Process {
	c := g.count()
	return describe(withOffspring(c.job, func(p procStat) bool { return c.hasHiddenWork || !isForbidden(p.pid) }))
}

// Daemons lists the descendants that are neither waited for nor stopped, without their children.
func (g *Group) Daemons() []Process { return describe(topmost(g.count().spared)) }

func describe(processes []procStat) []Process {
	var found []Process
	for _, p := range processes {
		found = append(found, Process{ID: p.pid, Name: p.name})
	}
	return found
}

// forwardToBackground is Forward once the command has exited.
func (g *Group) forwardToBackground(s syscall.Signal, goOn bool) {
	switch s {
	case syscall.SIGTSTP:
		g.suspendBackground()
	case syscall.SIGCONT:
		if goOn {
			g.sendTo(g.count(), s)
		}
	case syscall.SIGWINCH:
		g.sendTo(g.count(), s)
	default:
		c := g.count()
		g.pin(c)
		g.follow(topmost(c.job), s)
		g.sendTo(c, s)
	}
}

// suspendBackground stops this program with the background work. The lock is not renewed meanwhile, so it does nothing
// if some of that work might go on.
func (g *Group) suspendBackground() {
	c := g.count()
	canStopAll := c.canSignalJob && !c.hasHiddenWork && g.forbiddenIn(c) == ""
	if !canStopAll || !hasJobControl() {
		return
	}
	g.sendTo(c, syscall.SIGSTOP) // the system discards SIGTSTP in a group that no shell controls
	_ = syscall.Kill(syscall.Getpid(), syscall.SIGSTOP)
}

// signalEffect is how soon after a signal an exit is attributed to it, if the exit status does not settle that.
const signalEffect = 500 * time.Millisecond

// recipient is background work that has got a signal, which it may handle or die of.
type recipient struct {
	process
	signal   syscall.Signal
	sent     time.Time
	survived bool // it was seen running after signalEffect
}

// follow has EndedBy watch processes that are about to get a signal.
func (g *Group) follow(work []procStat, s syscall.Signal) {
	for _, p := range work {
		if _, isFollowed := g.recipients[p.pid]; !isFollowed {
			children.Claim(p.pid)
		}
		g.recipients[p.pid] = &recipient{process: p.process, signal: s, sent: time.Now()}
	}
}

// checkRecipients notes those that have exited.
func (g *Group) checkRecipients() {
	for pid, r := range g.recipients {
		if r.isRunning() {
			r.survived = time.Since(r.sent) > signalEffect
			continue
		}
		var status *syscall.WaitStatus
		if startOf(pid) == r.started {
			status = collect(pid)
		}
		g.recordExit(pid, status)
	}
}

// collect returns the status of a child that has exited, and nil for any other process.
func collect(pid int) *syscall.WaitStatus {
	var status syscall.WaitStatus
	if reaped, _ := syscall.Wait4(pid, &status, syscall.WNOHANG, nil); reaped != pid {
		return nil
	}
	return &status
}

// recordExit takes the status of an orphan, which is nil where this program adopts none.
func (g *Group) recordExit(pid int, status *syscall.WaitStatus) {
	r := g.recipients[pid]
	if r == nil {
		return
	}
	delete(g.recipients, pid)
	children.Forget(pid)
	if g.endedBy == 0 && r.wasEnded(status) {
		g.endedBy = r.signal
	}
}

// wasEnded reports whether the signal has cut the work short.
func (r *recipient) wasEnded(status *syscall.WaitStatus) bool {
	if status == nil {
		return !r.survived
	}
	code := eventOf(*status).Code
	return code == 128+int(r.signal) || code != 0 && !r.survived
}

// EndedBy is the forwarded signal that has ended background work, or 0.
func (g *Group) EndedBy() syscall.Signal {
	g.checkRecipients()
	return g.endedBy
}

// Terminated lists the processes that were running at the first Terminate or Kill.
func (g *Group) Terminated() []Process { return g.terminated }
