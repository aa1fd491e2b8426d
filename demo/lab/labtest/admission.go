package labtest

import (
	"runtime"
	"strings"
	"sync"
	"testing"
	"time"
)

// Many tests run in parallel, since most only wait for servers. On a busy machine they queue for the
// processors instead, and each request then takes seconds. So a test gets its first lab only once the
// process keeps up with the tests that are running.

const (
	// The process keeps up if it can sleep checkRounds times for checkPause within checkLimit.
	checkRounds = 5
	checkPause  = time.Millisecond
	checkLimit  = 25 * time.Millisecond
	// longestAdmission lets the tests go on, one by one, on a machine that never has time to spare.
	longestAdmission = 5 * time.Second
)

var (
	admitting sync.Mutex
	admitted  sync.Map // has the names of the running tests that were admitted
)

// admit waits until the process has time for another test. It does not delay a test that has a lab already,
// or whose parent has one, since the keys there may expire.
func admit(t testing.TB) {
	if isAdmitted(t.Name()) {
		return
	}
	admitting.Lock()
	defer admitting.Unlock()
	for began := time.Now(); time.Since(began) < longestAdmission; {
		if keepsUp() {
			break
		}
	}
	admitted.Store(t.Name(), true)
	t.Cleanup(func() { admitted.Delete(t.Name()) })
}

func isAdmitted(name string) bool {
	for {
		if _, found := admitted.Load(name); found {
			return true
		}
		parent, _, isSubtest := strings.CutLast(name, "/")
		if !isSubtest {
			return false
		}
		name = parent
	}
}

func keepsUp() bool {
	began := time.Now()
	for range checkRounds {
		time.Sleep(checkPause)
		runtime.Gosched() // a goroutine that a timer wakes runs before the others that are ready
	}
	return time.Since(began) < checkLimit
}
