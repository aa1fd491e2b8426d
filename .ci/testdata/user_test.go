// .ci/install runs this test in a module of its own, which gets dlock from git.
package user

import (
	"context"
	"testing"

	"dlock/lockcore/locktest"
)

func TestJobRunsWithANodeDown(t *testing.T) {
	nodes := locktest.Start(t, 3)
	locker := nodes.Locker()
	nodes.Kill(0)
	var got int64
	err := locker.Do(t.Context(), "nightly-report", func(_ context.Context, fence int64) error {
		got = fence
		return nil
	})
	if err != nil || got <= 0 {
		t.Fatalf("fence %d, %v", got, err)
	}
}
