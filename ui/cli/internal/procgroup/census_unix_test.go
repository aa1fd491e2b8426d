//go:build linux || darwin

package procgroup

import (
	"cmp"
	"os/exec"
	"reflect"
	"slices"
	"syscall"
	"testing"
)

// The numbers of a made-up host. The command started at the time 100, and has exited.
const (
	shellPID   = 2 // also the session
	dlockPID   = 3
	commandPID = 4
)

// row is a process of that host. Without other values it is an adopted orphan in the session, in its own group.
type row struct {
	pid, parent, group, session     int
	started                         uint64
	pipe                            pipeUse
	ended, marked, forbidden, isOwn bool
}

func (r row) stat() procStat {
	return procStat{
		process: process{r.pid, cmp.Or(r.started, 100)},
		parent:  cmp.Or(r.parent, dlockPID),
		group:   cmp.Or(r.group, r.pid),
		session: cmp.Or(r.session, shellPID),
		ended:   r.ended,
	}
}

func familyOf(rows []row, isAlone bool) (*family, []procStat) {
	byID := make(map[int]row)
	listed := []procStat{row{pid: shellPID, parent: 1, started: 1}.stat()}
	for _, r := range rows {
		byID[r.pid] = r
		listed = append(listed, r.stat())
	}
	f := newFamily(nil, "")
	f.processQueries = processQueries{
		hasMark:     func(pid int) bool { return byID[pid].marked },
		pipeUse:     func(pid int) pipeUse { return byID[pid].pipe },
		isForbidden: func(pid int) bool { return byID[pid].forbidden },
		isOwnChild:  func(pid int) bool { return byID[pid].isOwn },
	}
	f.command = process{commandPID, 100}
	f.session = shellPID
	f.adopter = dlockPID
	f.callerGroup = dlockPID
	f.adoptsNoOthers = func() bool { return isAlone }
	return f, listed
}

func numbers(processes []procStat) []int {
	var pids []int
	for _, p := range processes {
		pids = append(pids, p.pid)
	}
	slices.Sort(pids)
	return pids
}

func TestDescendantsAreSortedAndStrangersLeftOut(t *testing.T) {
	for name, c := range map[string]struct {
		rows            []row
		isAlone, isOpen bool
		within          reach
		job, spared     []int
		isHidden        bool
	}{
		"in the group":            {rows: []row{{pid: 7, group: commandPID}}, job: []int{7}},
		"adopted, with the mark":  {rows: []row{{pid: 7, marked: true}}, job: []int{7}},
		"adopted, with the pipe":  {rows: []row{{pid: 7, pipe: holdsPipe}}, isOpen: true, job: []int{7}},
		"adopted, as are no more": {rows: []row{{pid: 7}}, isAlone: true, job: []int{7}},
		"a child of work":         {rows: []row{{pid: 7}, {pid: 8, parent: 7, session: 8}}, isAlone: true, job: []int{7, 8}},
		"an orphan of init":       {rows: []row{{pid: 7, parent: 1, marked: true}}, job: []int{7}},
		"a zombie":                {rows: []row{{pid: 7, group: commandPID, ended: true}}},

		"a daemon with the pipe": {
			rows:   []row{{pid: 7, session: 7, pipe: holdsPipe}, {pid: 8, parent: 7, session: 7}},
			isOpen: true, spared: []int{7, 8},
		},
		"an unreadable daemon": {rows: []row{{pid: 7, session: 7, pipe: mayHoldPipe}}, isOpen: true},
		"an included daemon":   {rows: []row{{pid: 7, session: 7}}, isAlone: true, within: reachesDaemons, job: []int{7}},

		"a service":              {rows: []row{{pid: 7, forbidden: true}}, within: reachesDaemons, spared: []int{7}},
		"an included service":    {rows: []row{{pid: 7, forbidden: true}}, within: reachesServices, job: []int{7}},
		"forbidden, with a pipe": {rows: []row{{pid: 7, session: 7, forbidden: true}}, isOpen: true, job: []int{7}, isHidden: true},
		"a service beside a daemon with the pipe": {
			rows:   []row{{pid: 7, forbidden: true}, {pid: 8, session: 8, pipe: holdsPipe}},
			isOpen: true, spared: []int{7, 8},
		},
		"a child of an untraced service": {
			rows:   []row{{pid: 7, forbidden: true}, {pid: 8, parent: 7}},
			within: reachesServices, job: []int{7},
		},
		"hidden work": {isOpen: true, isHidden: true},

		"adopted, of unknown origin":   {rows: []row{{pid: 7}}, within: reachesServices},
		"a tunnel":                     {rows: []row{{pid: 7, isOwn: true}}, isAlone: true, within: reachesServices},
		"in dlock's group":             {rows: []row{{pid: 7, group: dlockPID}}, isAlone: true, within: reachesServices},
		"older than the command":       {rows: []row{{pid: 7, started: 99, marked: true}}, isAlone: true, within: reachesServices},
		"the shell's job with a token": {rows: []row{{pid: 7, parent: shellPID, marked: true}}, within: reachesServices},
		"a container with a token":     {rows: []row{{pid: 7, parent: 1, session: 7, marked: true}}, within: reachesServices},
		"a parent's number is reused": {
			rows: []row{{pid: 7, group: commandPID, started: 200}, {pid: 8, parent: 7, started: 150}},
			job:  []int{7},
		},
	} {
		f, listed := familyOf(c.rows, c.isAlone)
		got := f.sort(listed, commandPID, c.within, c.isOpen)
		isSorted := slices.Equal(numbers(got.job), c.job) && slices.Equal(numbers(got.spared), c.spared)
		if !isSorted || got.hasHiddenWork != c.isHidden {
			t.Errorf("%s: job %v, spared %v, hidden work: %v", name, numbers(got.job), numbers(got.spared), got.hasHiddenWork)
		}
	}
}

func TestEachCensusSortsAgainUnlessAProcessIsPinned(t *testing.T) {
	f, listed := familyOf([]row{{pid: 7, group: commandPID}, {pid: 8, group: commandPID}, {pid: 9, group: commandPID}}, false)
	f.sort(listed, commandPID, reachesWork, false)
	f.pinned[process{8, 100}] = true
	f.pinned[process{9, 100}] = true

	_, listed = familyOf([]row{{pid: 7, session: 7}, {pid: 8, session: 8}, {pid: 9, started: 300}}, false)
	got := f.sort(listed, noGroup, reachesWork, false)
	if !slices.Equal(numbers(got.job), []int{8}) || !slices.Equal(numbers(got.spared), []int{7}) {
		t.Errorf("job %v, spared %v", numbers(got.job), numbers(got.spared))
	}
}

func TestAReusedNumberGetsNoSignal(t *testing.T) {
	cmd := exec.CommandContext(t.Context(), "sleep", "600")
	cmd.SysProcAttr = &syscall.SysProcAttr{Setpgid: true}
	if err := cmd.Start(); err != nil {
		t.Fatal(err)
	}
	present := process{cmd.Process.Pid, startOf(cmd.Process.Pid)}
	if present.started == 0 {
		t.Skip("the system lists no processes")
	}
	earlier := process{present.pid, present.started - 1}

	earlier.signal(syscall.SIGKILL)
	g := &Group{pid: earlier.pid, family: &family{command: earlier}}
	g.reap()
	g.send(syscall.SIGKILL)

	present.signal(syscall.SIGTERM)
	_ = cmd.Wait() // the status tells
	if got := cmd.ProcessState.Sys().(syscall.WaitStatus).Signal(); got != syscall.SIGTERM {
		t.Errorf("it was ended by %v", got)
	}
}

func TestWhetherASignalHasEndedWork(t *testing.T) {
	exited := func(code int) *syscall.WaitStatus { return new(syscall.WaitStatus(code << 8)) }
	for name, c := range map[string]struct {
		status         *syscall.WaitStatus
		survived, want bool
	}{
		"killed by it, late":   {new(syscall.WaitStatus(syscall.SIGUSR1)), true, true},
		"a shell reports that": {exited(128 + int(syscall.SIGUSR1)), true, true},
		"it fails at once":     {exited(2), false, true},
		"it fails later":       {exited(2), true, false},
		"it succeeds at once":  {exited(0), false, false},
		"unknown, at once":     {nil, false, true},
		"unknown, later":       {nil, true, false},
	} {
		r := recipient{signal: syscall.SIGUSR1, survived: c.survived}
		if got := r.wasEnded(c.status); got != c.want {
			t.Errorf("%s: got %v", name, got)
		}
	}
}

func TestTheGuardianReadsItsOrder(t *testing.T) {
	want := order{
		group: noGroup, command: process{4, 100}, session: 2, callerGroup: 3, pipeNumber: 37,
		outside: []procStat{{process: process{7, 101}, session: 2}, {process: process{8, 102}, session: 8}},
	}
	got, err := parseOrder(want.String())
	if err != nil || !reflect.DeepEqual(got, want) {
		t.Errorf("got %+v, %v", got, err)
	}
}
