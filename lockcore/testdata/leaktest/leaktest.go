// Package leaktest fails a package's tests if they leave goroutines behind.
package leaktest

import (
	"fmt"
	"os"
	"time"

	"go.uber.org/goleak"
)

// patience is how long a goroutine may take to end. goleak alone waits for half a second, which
// a busy machine can exceed.
const patience = 30 * time.Second

// redial is the goroutine of a go-redis pool that could not connect. It notices that the pool
// was closed only after its dial and a pause of one second, and no call waits for it.
const redial = "github.com/redis/go-redis/v9/internal/pool.(*ConnPool).tryDial"

// Main runs the tests, checks for leaks and exits. It is for TestMain.
func Main(m goleak.TestingM) { os.Exit(Run(m)) }

// Run runs the tests, checks for leaks and returns the exit code.
func Run(m goleak.TestingM) int {
	code := m.Run()
	if code != 0 {
		return code // a failed test may have skipped its cleanup
	}
	if err := awaitGoroutines(); err != nil {
		fmt.Fprintln(os.Stderr, "the tests passed, but leaked goroutines:", err)
		return 1
	}
	return 0
}

func awaitGoroutines() error {
	deadline := time.Now().Add(patience)
	for {
		err := goleak.Find(goleak.IgnoreAnyFunction(redial))
		if err == nil || time.Now().After(deadline) {
			return err
		}
	}
}
