//go:build unix

package procgroup

import (
	"maps"
	"os"
	"slices"
	"syscall"

	"golang.org/x/sys/unix"

	"dlock/ui/internal/children"
)

// process identifies a process, although its number may be reused.
type process struct {
	pid     int
	started uint64 // in the system's own unit
}

// procStat is a row of the system's list of processes.
type procStat struct {
	process
	name                   string
	parent, group, session int
	ended                  bool
}

// startOf is when a process started, or 0 if that cannot be read.
func startOf(pid int) uint64 {
	p, _ := readStat(pid)
	return p.started
}

// isRunning is false for a zombie, and if another process has got the number.
func (p process) isRunning() bool {
	now, ok := readStat(p.pid)
	return ok && now.process == p && !now.ended
}

// signal sends nothing if the number has been reused since the process was listed. On Linux, the
// handle keeps it from being reused between that test and the signal.
func (p process) signal(s syscall.Signal) {
	handle, _ := os.FindProcess(p.pid) // never fails on Unix
	defer func() { _ = handle.Release() }()
	if p.isRunning() {
		_ = handle.Signal(s) // it may have ended, or be another user's
	}
}

// processQueries read what a list of processes does not show. Tests replace them.
type processQueries struct {
	hasMark     func(pid int) bool
	pipeUse     func(pid int) pipeUse
	isForbidden func(pid int) bool
	isOwnChild  func(pid int) bool // this program has started it
}

func systemQueries(pipe *workPipe, mark string) processQueries {
	return processQueries{
		hasMark:     func(pid int) bool { return mark != "" && slices.Contains(environmentOf(pid), mark) },
		pipeUse:     pipe.useBy,
		isForbidden: isForbidden,
		isOwnChild:  children.IsAwaited,
	}
}

// family finds the descendants of a command. The session proves nothing, since it also has the caller's shell.
type family struct {
	processQueries
	command     process
	session     int
	callerGroup int // the process group of dlock
	adopter     int // the process that gets the command's orphans, where the system allows that
	// adoptsNoOthers reports whether the adopter can have no orphans but the command's.
	adoptsNoOthers func() bool

	known map[process]bool // found earlier; their parents may have ended since
	// pinned stay work wherever they go. A signal that ends a parent must not turn its child into a daemon.
	pinned map[process]bool
}

// newFamily is for a command that this program is about to start.
func newFamily(pipe *workPipe, mark string) *family {
	session, _ := unix.Getsid(0) // cannot fail for this process
	return &family{
		processQueries: systemQueries(pipe, mark),
		session:        session,
		callerGroup:    unix.Getpgrp(),
		adopter:        os.Getpid(),
		adoptsNoOthers: func() bool { return false },
		known:          make(map[process]bool),
		pinned:         make(map[process]bool),
	}
}

// descendants returns those of the listed processes that are known to come from the command, and remembers them.
// It adds adopted processes that reject signals, whose origin cannot be read: this program's own children run as
// its user. They may keep the lock, but make no child of theirs a descendant.
func (f *family) descendants(listed []procStat, group int) []procStat {
	sessions := make(map[int]int)
	var younger []procStat
	for _, p := range listed {
		sessions[p.pid] = p.session
		if p.started >= f.command.started {
			younger = append(younger, p)
		}
	}

	found := withOffspring(younger, func(p procStat) bool {
		if f.known[p.process] || p.group == group {
			return true
		}
		if p.parent == f.adopter {
			return f.isAdopted(p) && f.isFromCommand(p)
		}
		isOrphan := p.parent == 1 || sessions[p.parent] != f.session
		return f.pipeUse(p.pid) == holdsPipe || isOrphan && f.isMarkedInSession(p)
	})
	for _, p := range found {
		f.known[p.process] = true
	}
	for _, p := range younger {
		if !f.known[p.process] && f.isAdopted(p) && f.isForbidden(p.pid) {
			found = append(found, p)
		}
	}
	return found
}

// isAdopted reports whether a process is a child of this program that it has not started itself.
func (f *family) isAdopted(p procStat) bool {
	return p.parent == f.adopter && p.group != f.callerGroup && !f.isOwnChild(p.pid)
}

// isFromCommand tests an adopted process. It may also come from a tunnel to a node, or from a child that
// was inherited through exec.
func (f *family) isFromCommand(p procStat) bool {
	return f.adoptsNoOthers() || f.hasMark(p.pid) || f.pipeUse(p.pid) == holdsPipe
}

// isMarkedInSession tests an orphan that another process has adopted. Elsewhere the mark may be a copy,
// as after docker run -e.
func (f *family) isMarkedInSession(p procStat) bool {
	return p.session == f.session && p.group != f.callerGroup && f.hasMark(p.pid)
}

// forgetEnded keeps the memory of a long job small. A list can miss a process, so each missing one is read again.
func (f *family) forgetEnded(listed []procStat) {
	isListed := make(map[process]bool)
	for _, p := range listed {
		isListed[p.process] = true
	}
	maps.DeleteFunc(f.known, func(p process, _ bool) bool { return !isListed[p] && !p.isRunning() })
	maps.DeleteFunc(f.pinned, func(p process, _ bool) bool { return !f.known[p] })
}

// withOffspring returns the roots, followed by all that they have started.
func withOffspring(all []procStat, isRoot func(procStat) bool) []procStat {
	var found []procStat
	byParent := make(map[int][]procStat)
	for _, p := range all {
		if isRoot(p) {
			found = append(found, p)
		} else {
			byParent[p.parent] = append(byParent[p.parent], p)
		}
	}
	for i := 0; i < len(found); i++ {
		parent := found[i]
		for _, child := range byParent[parent.pid] {
			if child.started >= parent.started { // otherwise the number was reused during the listing
				found = append(found, child)
			}
		}
		delete(byParent, parent.pid)
	}
	return found
}

// topmost returns the processes whose parents are not among them.
func topmost(all []procStat) []procStat {
	isListed := make(map[int]bool)
	for _, p := range all {
		isListed[p.pid] = true
	}
	return slices.DeleteFunc(slices.Clone(all), func(p procStat) bool { return isListed[p.parent] })
}
