//go:build unix

package procgroup

import (
	"slices"
	"time"
)

// reach is which of the command's descendants are waited for and stopped. Each value includes those before it.
type reach int

const (
	reachesWork reach = iota
	reachesDaemons
	reachesServices // processes outside the group that this program may not signal, as after sudo
)

// census sorts the command's running descendants at one time.
type census struct {
	job    []procStat // those within reach
	spared []procStat

	canSignalJob bool // at least one of its processes
	// hasHiddenWork says that the pipe is open, although no process that accepts signals can have it.
	hasHiddenWork bool
	// hasStuckZombies says that the group lasts only because a process outside it does not reap its children.
	hasStuckZombies bool
	showsGroup      bool // a member of the group is listed, other than a zombie that this program is about to reap
}

// sort applies the rule: a descendant is work if it is in the session, or if its parent is work. Any other is a daemon.
// A process that rejects signals, or that the system hides, may be a service that never exits. Outside the group,
// only the pipe or its parent makes it work.
func (f *family) sort(listed []procStat, group int, within reach, isPipeOpen bool) census {
	var c census
	var running []procStat
	for _, p := range f.descendants(listed, group) {
		if !p.ended {
			running = append(running, p)
		} else if p.group == group && p.parent != f.adopter {
			c.hasStuckZombies = true
		}
	}
	hasMember := slices.ContainsFunc(running, func(p procStat) bool { return p.group == group })
	c.showsGroup = hasMember || c.hasStuckZombies
	c.hasStuckZombies = c.hasStuckZombies && !hasMember
	c.hasHiddenWork = isPipeOpen && !f.explainsPipe(running, listed)

	c.job = withOffspring(running, func(p procStat) bool {
		switch {
		case p.group == group, f.pinned[p.process], within == reachesServices:
			return true
		case f.isForbidden(p.pid):
			return c.hasHiddenWork
		}
		return p.session == f.session || within == reachesDaemons
	})

	isOfJob := make(map[process]bool)
	for _, p := range c.job {
		isOfJob[p.process] = true
		c.canSignalJob = c.canSignalJob || !f.isForbidden(p.pid)
	}
	c.spared = slices.DeleteFunc(running, func(p procStat) bool { return isOfJob[p.process] })
	return c
}

// explainsPipe reports whether a process that accepts signals may have the pipe open. ssh-agent keeps it, and hides
// its descriptors and its environment, so an adopted daemon counts even if its origin is unknown.
func (f *family) explainsPipe(descendants, listed []procStat) bool {
	mayHold := func(p procStat) bool { return !f.isForbidden(p.pid) && f.pipeUse(p.pid) != lacksPipe }
	return slices.ContainsFunc(descendants, mayHold) || slices.ContainsFunc(listed, func(p procStat) bool {
		mayBeDaemon := !p.ended && p.session != f.session && p.started >= f.command.started
		return mayBeDaemon && f.isAdopted(p) && mayHold(p)
	})
}

// outside returns the job's processes that a signal to the group does not reach.
func (c census) outside(group int) []procStat {
	return slices.DeleteFunc(slices.Clone(c.job), func(p procStat) bool { return p.group == group })
}

// count takes a census, and passes it on to the guardian. Nothing is sorted for good before the job is stopped,
// since a daemon is still in the session during its first milliseconds.
func (g *Group) count() census {
	began := time.Now()
	if g.hasExited {
		g.reap()
	}
	listed := relatives()
	c := g.family.sort(listed, g.number(), g.reach, g.followsBackground && g.pipe.isOpen())
	g.family.forgetEnded(listed)
	if g.isStopping {
		g.pin(c)
	}
	traced := slices.DeleteFunc(c.outside(g.number()), func(p procStat) bool { return !g.family.known[p.process] })
	g.guardian.guard(g.number(), topmost(traced))
	g.countTook = time.Since(began)
	return c
}

// confirm reports whether a census shows something. One that does not is repeated, since it can miss work that forks.
func (g *Group) confirm(shows func(census) bool) bool {
	for range 2 {
		if shows(g.count()) {
			return true
		}
	}
	return false
}

func (g *Group) pin(c census) {
	for _, p := range c.job {
		// Whether a forbidden process has the pipe is only inferred, so that is tested again.
		if !c.hasHiddenWork || !isForbidden(p.pid) {
			g.family.pinned[p.process] = true
		}
	}
}

// Track notes the command's descendants, whose origin may be lost when their parents or this program end.
// It should be called regularly while the command runs.
func (g *Group) Track() { g.count() }

// Pause is how long to wait before the next of many checks. It is up to ten times least where a check is expensive.
func (g *Group) Pause(least time.Duration) time.Duration {
	const idleRatio = 200
	return min(max(least, idleRatio*g.countTook), 10*least)
}

// IncludeDaemons makes Terminate, Kill and Alive apply to daemons too.
func (g *Group) IncludeDaemons() { g.reach = max(g.reach, reachesDaemons) }

// IncludeAll is IncludeDaemons, and adds the services that this program may not signal.
func (g *Group) IncludeAll() { g.reach = reachesServices }
