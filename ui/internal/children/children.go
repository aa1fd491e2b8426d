// Package children tells the processes that this program has started from the orphans that it has adopted.
// The system gives an exit status only once, so code that reaps orphans must not wait for the former.
package children

import (
	"os/exec"
	"sync"
)

var (
	// mu is held during a start, since a child can exit before its process ID is known.
	mu sync.Mutex
	// awaited counts by process ID, since an ID can be reused between a wait and Forget.
	awaited = make(map[int]int)
	starts  int
)

// Start starts a command whose exit status belongs to the caller. Call [Forget] after waiting for it.
func Start(cmd *exec.Cmd) error {
	mu.Lock()
	defer mu.Unlock()
	if err := cmd.Start(); err != nil {
		return err
	}
	awaited[cmd.Process.Pid]++
	starts++
	return nil
}

// Starts is how many commands [Start] has started.
func Starts() int {
	mu.Lock()
	defer mu.Unlock()
	return starts
}

// Claim makes the exit status of an orphan the caller's. Call [Forget] after waiting for it.
func Claim(pid int) {
	mu.Lock()
	defer mu.Unlock()
	awaited[pid]++
}

// IsAwaited reports whether a process is from [Start] or [Claim].
func IsAwaited(pid int) bool {
	mu.Lock()
	defer mu.Unlock()
	return awaited[pid] > 0
}

// Forget says that a process from [Start] or [Claim] has been waited for, so that an orphan may get its ID.
func Forget(pid int) {
	mu.Lock()
	defer mu.Unlock()
	awaited[pid]--
	if awaited[pid] <= 0 {
		delete(awaited, pid)
	}
}

// IfAdopted calls reap unless the child is awaited, and returns its result or false.
// No command starts meanwhile, so reap must not block.
func IfAdopted(pid int, reap func() bool) bool {
	mu.Lock()
	defer mu.Unlock()
	return awaited[pid] == 0 && reap()
}
