package locktest_test

import (
	"errors"
	"testing"
	"time"

	"dlock/lockcore"
	"dlock/lockcore/locktest"
)

var t *testing.T // stands for the parameter of a test

// Two lockers stand for two processes. Two nodes of three are enough.
func ExampleStart() {
	nodes := locktest.Start(t, 3)
	nodes.Kill(0)
	if _, err := nodes.Locker().Acquire(t.Context(), "report"); err != nil {
		t.Fatal(err)
	}
	if _, err := nodes.Locker().TryAcquire(t.Context(), "report"); !errors.Is(err, lockcore.ErrNotAcquired) {
		t.Fatalf("the second process got %v", err)
	}
}

// A node that hangs grants nothing until it goes on.
func ExampleNodes_Pause() {
	nodes := locktest.Start(t, 1)
	locker := nodes.Locker()
	nodes.Pause(0)
	if _, err := locker.TryAcquire(t.Context(), "report", lockcore.WithNodeTimeout(50*time.Millisecond)); !errors.Is(err, lockcore.ErrNoQuorum) {
		t.Fatalf("got %v", err)
	}
	nodes.Resume(0)
	if _, err := locker.Acquire(t.Context(), "report", lockcore.WithWait(time.Minute)); err != nil {
		t.Fatal(err)
	}
}

func TestExamples(test *testing.T) {
	test.Parallel()
	t = test
	ExampleStart()
	ExampleNodes_Pause()
}
