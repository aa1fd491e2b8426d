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
