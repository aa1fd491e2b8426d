// Package seedtest makes a plain go test draw the same random cases on every run. Importing it sets the seed of
// the properties of pgregory.net/rapid. RAPID_SEED or -rapid.seed chooses another seed, and 0 a new one each time.
//
// It imports nothing of dlock, so that it adds little to the time to compile a test.
package seedtest

import (
	"flag"
	"hash/fnv"
	"math/rand/v2"
	"os"
	"testing"

	_ "pgregory.net/rapid" // It declares the flag.
)

const (
	seedFlag    = "rapid.seed"
	defaultSeed = "1"
)

// The command line is parsed later, so it overrides the default too.
func init() {
	if os.Getenv("RAPID_SEED") != "" {
		return
	}
	if err := flag.Set(seedFlag, defaultSeed); err != nil {
		panic(err)
	}
}

// Seed returns a seed for math/rand. It follows from rapid's seed and the test's name, so that subtests differ.
func Seed(t testing.TB) uint64 {
	t.Helper()
	seed := flag.Lookup(seedFlag).Value.(flag.Getter).Get().(uint64)
	if seed == 0 {
		seed = rand.Uint64()
		t.Logf("-%s=%d repeats this test's random choices", seedFlag, seed)
	}
	name := fnv.New64a()
	name.Write([]byte(t.Name()))
	return seed ^ name.Sum64()
}
