package labtest

import (
	"flag"
	"os"
	"testing"
)

// Size picks the size of a test, such as its seeds or seconds. It is short unless DLOCK_LONG_TESTS is 1, as
// in CI. Under the race detector it is always short.
func Size[T any](short, long T) T {
	if longForm() {
		return long
	}
	return short
}

// LongOnly skips a test that has no short form, unless the long form runs.
func LongOnly(t testing.TB) {
	t.Helper()
	if !longForm() {
		t.Skip("runs only in the long form; set DLOCK_LONG_TESTS=1")
	}
}

// NotQuick skips a test whose waits cannot be shortened. It still runs in the long form and under the race detector.
func NotQuick(t testing.TB) {
	t.Helper()
	if Quick() {
		t.Skip("too slow for the short form; set DLOCK_LONG_TESTS=1")
	}
}

func longForm() bool { return os.Getenv("DLOCK_LONG_TESTS") == "1" && !UnderRace }

// Quick reports whether the tests run in their short form and without the race detector.
// They then leave enough processor time for more of them to run in parallel.
func Quick() bool { return !longForm() && !UnderRace }

// PropertyChecks gives the tests of pgregory.net/rapid a short form too, for a package in
// which they are slow. It is for TestMain; RAPID_CHECKS and -rapid.checks still count.
func PropertyChecks() {
	if os.Getenv("RAPID_CHECKS") != "" {
		return
	}
	if err := flag.Set("rapid.checks", Size("20", "100")); err != nil {
		panic(err)
	}
}
