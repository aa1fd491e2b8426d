package procgroup

import (
	"bytes"
	"fmt"
	"os"
	"slices"
	"strconv"
	"strings"
)

// processes lists those that can be read; none without /proc.
func processes() []procStat {
	// The /proc of another PID namespace has other numbers than kill.
	if self, _ := os.Readlink("/proc/self"); self != strconv.Itoa(os.Getpid()) {
		return nil
	}
	entries, _ := os.ReadDir("/proc")
	var all []procStat
	for _, e := range entries {
		pid, err := strconv.Atoi(e.Name())
		if err != nil {
			continue
		}
		if p, ok := readStat(pid); ok {
			all = append(all, p)
		}
	}
	return all
}

func readStat(pid int) (procStat, bool) {
	stat, _ := os.ReadFile("/proc/" + strconv.Itoa(pid) + "/stat") // empty if it has just ended
	// The name in parentheses may contain anything. The fields from the third follow it.
	nameEnd := bytes.LastIndexByte(stat, ')')
	fields := strings.Fields(string(stat[nameEnd+1:]))
	if len(fields) < 20 {
		return procStat{}, false
	}
	state := fields[0]
	threads := fields[17]
	p := procStat{
		process: process{pid: pid},
		name:    string(stat[bytes.IndexByte(stat, '(')+1 : nameEnd]),
		ended:   state == "X" || state == "Z" && threads == "1",
	}
	p.parent, _ = strconv.Atoi(fields[1])
	p.group, _ = strconv.Atoi(fields[2])
	p.started, _ = strconv.ParseUint(fields[19], 10, 64)
	return p, true
}

// startOf is when a process started, or 0 if that cannot be read.
func startOf(pid int) uint64 {
	p, _ := readStat(pid)
	return p.started
}

// members lists the processes of a group that /proc shows.
func members(group int) []member {
	var found []member
	for _, p := range processes() {
		if p.group == group {
			found = append(found, member{pid: p.pid, ended: p.ended})
		}
	}
	return found
}

// isOrphan reports whether a child of this program comes from the command.
func (d *descendants) isOrphan(p process) bool {
	if hasEnv(p.pid, d.mark) {
		return true
	}
	// Another user's environment cannot be read, and this program's own children run as its user.
	// A child that is older than the command was inherited through exec.
	return p.started >= d.since && isForbidden(p.pid)
}

func hasEnv(pid int, entry string) bool {
	env, err := os.ReadFile("/proc/" + strconv.Itoa(pid) + "/environ")
	return err == nil && slices.Contains(strings.Split(string(env), "\x00"), entry)
}

// isHeldBy reports whether a process has the write end under its inherited number. Those of other users cannot be read.
func (p *workPipe) isHeldBy(pid int) bool {
	if p == nil || pid == os.Getpid() {
		return false
	}
	// The links are compared, since following one could hang on a network file system.
	theirs, err := os.Readlink(fmt.Sprintf("/proc/%d/fd/%d", pid, p.number))
	if err != nil {
		return false
	}
	var ours string
	p.withReadEnd(func(fd int) { ours, _ = os.Readlink(fmt.Sprint("/proc/self/fd/", fd)) })
	return theirs == ours
}
