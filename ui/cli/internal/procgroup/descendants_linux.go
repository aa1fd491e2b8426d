package procgroup

import (
	"bytes"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"strconv"
	"strings"
	"sync"
)

// hasOwnProc is false without /proc, and for that of another PID namespace, which has other numbers than kill.
var hasOwnProc = sync.OnceValue(func() bool {
	self, _ := os.Readlink("/proc/self")
	return self == strconv.Itoa(os.Getpid())
})

// relatives lists at least the command's descendants that can be read. They stay below a subreaper,
// so the other processes of a large host need not be read.
func relatives() []procStat {
	self := os.Getpid()
	_, err := os.Stat(fmt.Sprintf("/proc/%d/task/%d/children", self, self)) // some kernels lack these files
	if err != nil || !isSubreaper() || !hasOwnProc() {
		return processes()
	}

	// The children of a process that exits meanwhile move to this one, whose own are therefore read again.
	const passes = 3
	var found []procStat
	isSeen := make(map[int]bool)
	for range passes {
		before := len(isSeen)
		for queue := childrenOf(self); len(queue) > 0; queue = queue[1:] {
			pid := queue[0]
			if isSeen[pid] {
				continue
			}
			isSeen[pid] = true
			if p, ok := readStat(pid); ok {
				found = append(found, p)
			}
			queue = append(queue, childrenOf(pid)...)
		}
		if len(isSeen) == before {
			break
		}
	}
	return found
}

// childrenOf is empty for a process that has just ended.
func childrenOf(pid int) []int {
	folder := fmt.Sprintf("/proc/%d/task/", pid)
	threads, _ := os.ReadDir(folder)
	var found []int
	for _, thread := range threads {
		list, _ := os.ReadFile(folder + thread.Name() + "/children")
		for field := range strings.FieldsSeq(string(list)) {
			if child, err := strconv.Atoi(field); err == nil {
				found = append(found, child)
			}
		}
	}
	return found
}

// processes lists all that can be read.
func processes() []procStat {
	if !hasOwnProc() {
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
	if !hasOwnProc() {
		return procStat{}, false
	}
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
	p.session, _ = strconv.Atoi(fields[3])
	p.started, _ = strconv.ParseUint(fields[19], 10, 64)
	return p, true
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

// environmentOf is empty for another user's process.
func environmentOf(pid int) []string {
	env, _ := os.ReadFile("/proc/" + strconv.Itoa(pid) + "/environ")
	return strings.Split(string(env), "\x00")
}

func (p *workPipe) useBy(pid int) pipeUse {
	if pid == os.Getpid() {
		return lacksPipe
	}
	// The links are compared, since following one could hang on a network file system.
	theirs, err := os.Readlink(fmt.Sprintf("/proc/%d/fd/%d", pid, p.number))
	if errors.Is(err, fs.ErrPermission) {
		return mayHoldPipe
	}
	var ours string
	p.withReadEnd(func(fd int) { ours, _ = os.Readlink(fmt.Sprint("/proc/self/fd/", fd)) })
	if err == nil && theirs == ours {
		return holdsPipe
	}
	return lacksPipe
}
