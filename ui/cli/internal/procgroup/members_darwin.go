package procgroup

import (
	"strings"

	"golang.org/x/sys/unix"
)

// zombieState is SZOMB of sys/proc.h.
const zombieState = 5

// members lists the processes of a group; none if they cannot be read.
func members(group int) []member {
	all, _ := unix.SysctlKinfoProcSlice("kern.proc.pgrp", group)
	var found []member
	for _, p := range all {
		found = append(found, member{pid: int(p.Proc.P_pid), ended: p.Proc.P_stat == zombieState})
	}
	return found
}

// relatives lists all processes that can be read, since orphans go to launchd.
func relatives() []procStat {
	all, _ := unix.SysctlKinfoProcSlice("kern.proc.all")
	var found []procStat
	for i := range all {
		if all[i].Proc.P_pid != 0 { // the kernel, which is its own parent
			found = append(found, statOf(&all[i]))
		}
	}
	return found
}

func readStat(pid int) (procStat, bool) {
	p, err := unix.SysctlKinfoProc("kern.proc.pid", pid)
	if err != nil {
		return procStat{}, false
	}
	return statOf(p), true
}

func statOf(p *unix.KinfoProc) procStat {
	session, err := unix.Getsid(int(p.Proc.P_pid))
	return procStat{
		process: process{pid: int(p.Proc.P_pid), started: uint64(p.Proc.P_starttime.Nano())},
		name:    unix.ByteSliceToString(p.Proc.P_comm[:]),
		parent:  int(p.Eproc.Ppid),
		group:   int(p.Eproc.Pgid),
		session: session,
		ended:   p.Proc.P_stat == zombieState || err == unix.ESRCH,
	}
}

// environmentOf also returns the arguments, which precede the environment. It is empty for another user's process.
func environmentOf(pid int) []string {
	raw, _ := unix.SysctlRaw("kern.procargs2", pid)
	return strings.Split(string(raw), "\x00")
}
