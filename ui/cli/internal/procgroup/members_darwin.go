package procgroup

import "golang.org/x/sys/unix"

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

// processes lists those that can be read.
func processes() []procStat {
	all, _ := unix.SysctlKinfoProcSlice("kern.proc.all")
	var found []procStat
	for _, p := range all {
		if p.Proc.P_pid == 0 { // the kernel, which is its own parent
			continue
		}
		found = append(found, procStat{
			process: process{pid: int(p.Proc.P_pid), started: uint64(p.Proc.P_starttime.Nano())},
			name:    unix.ByteSliceToString(p.Proc.P_comm[:]),
			parent:  int(p.Eproc.Ppid),
			group:   int(p.Eproc.Pgid),
			ended:   p.Proc.P_stat == zombieState,
		})
	}
	return found
}
