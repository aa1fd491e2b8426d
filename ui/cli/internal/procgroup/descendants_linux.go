package procgroup

import (
	"bytes"
	"os"
	"slices"
	"strconv"
	"strings"
)

type procStat struct {
	process
	parent, group int
	ended         bool
}

// outside lists the command's running descendants that have left its process group.
func (d *descendants) outside(group int) []process {
	self := os.Getpid()
	children := make(map[int][]procStat)
	var queue []procStat
	for _, p := range processes() {
		// As a subreaper this program is the parent of the command's orphans. It has
		// children of its own too, such as a tunnel to a node.
		isKnown := p.group == group || d.known[p.process]
		if isKnown || p.parent == self && d.isOrphan(p.process) {
			queue = append(queue, p)
		} else {
			children[p.parent] = append(children[p.parent], p)
		}
	}

	var found []process
	for ; len(queue) > 0; queue = queue[1:] {
		p := queue[0]
		queue = append(queue, children[p.pid]...)
		d.known[p.process] = true
		if p.group != group && !p.ended {
			found = append(found, p.process)
		}
	}
	return found
}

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
	fields := strings.Fields(string(stat[bytes.LastIndexByte(stat, ')')+1:]))
	if len(fields) < 20 {
		return procStat{}, false
	}
	state := fields[0]
	threads := fields[17]
	p := procStat{
		process: process{pid: pid},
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
