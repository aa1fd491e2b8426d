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

// NotQuick skips a test that is slow at any size. It still runs in the long form, under the race detector,
// and if -run selects it.
func NotQuick(t testing.TB) {
	t.Helper()
	isSelected := flag.Lookup("test.run").Value.String() != ""
	if Quick() && !isSelected {
		t.Skip("too slow for the short form; set DLOCK_LONG_TESTS=1")
	}
}

func longForm() bool { return os.Getenv("DLOCK_LONG_TESTS") == "1" && !UnderRace }

// Quick reports whether the tests run in their short form and without the race detector.
// They then leave enough processor time for more of them to run in parallel.
func Quick() bool { return !longForm() && !UnderRace }

// QuickSize is [Size] for a test that keeps its full size under the race detector.
func QuickSize[T any](quick, full T) T {
	if Quick() {
		return quick
	}
	return full
}

// Sample returns every nth case, beginning with the first, if the tests are [Quick], and otherwise all.
func Sample[T any](n int, cases []T) []T {
	var chosen []T
	for i := 0; i < len(cases); i += QuickSize(n, 1) {
		chosen = append(chosen, cases[i])
	}
	return chosen
}

// PropertyChecks gives the tests of pgregory.net/rapid a short form too, for a package in
// which they are slow. It is for TestMain; RAPID_CHECKS and -rapid.checks still count.
func PropertyChecks() {
	hasProperties := flag.Lookup("rapid.checks") != nil
	if !hasProperties || os.Getenv("RAPID_CHECKS") != "" {
		return
	}
	if err := flag.Set("rapid.checks", QuickSize("5", Size("20", "100"))); err != nil {
		panic(err)
	}
}
