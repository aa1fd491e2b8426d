package group_test

import (
	"math/rand/v2"
	"testing"

	"dlock/lockcore/metrics/group"
	"dlock/lockcore/testdata/seedtest"
)

// A short key of letters alone is the likeliest to spell words between acronyms.
func TestHardlyAnyRandomKeyPassesForWordsAndAcronyms(t *testing.T) {
	const letters = "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ"
	const tries = 40_000
	r := rand.New(rand.NewPCG(seedtest.Seed(t), 0))
	var passed []string
	key := make([]byte, 16)
	for range tries {
		for i := range key {
			key[i] = letters[r.IntN(len(letters))]
		}
		if group.Scrambled(string(key)) && group.IsCamelCase(string(key)) {
			passed = append(passed, string(key))
		}
	}
	if len(passed) > tries/800 {
		t.Errorf("%d of %d keys pass: %s", len(passed), tries, passed)
	}
}
