package wording

import "strings"

// Quarantine is the word for a deployment on which only dlock's own clients cannot acquire locks.
const Quarantine = "QUARANTINE"

// NoNewLocksWord sums up a clause of words.NoNewLocks.
func NoNewLocksWord[S ~string](clause S) S {
	if strings.HasPrefix(string(clause), "dlock clients") {
		return Quarantine
	}
	return "NO NEW LOCKS"
}
