package redis

import "dlock/inspect/evidence"

// Reading a lock takes far longer than finding its name, so a first poll among very many locks takes seconds. A
// preview stops that poll's scan early, and the user sees its locks while the others are being read.

const (
	// previewLocks is the least number of locks in a preview. They fill a screen, and are enough for an estimate.
	previewLocks = 100
	// manyLocks is the number of locks above which a preview's round trips delay the whole list by under a tenth.
	manyLocks = 30_000
)

// isWorthPreviewing reports whether a first pass has found enough locks for a preview, and expects many more.
func (srv *server) isWorthPreviewing(s *scanState) bool {
	found := int64(len(s.found))
	if !s.running || found < previewLocks || s.visited == 0 {
		return false
	}
	expected := found * srv.expectedKeys(&s.pass) / s.visited
	if srv.of.topology == evidence.Cluster {
		expected *= srv.of.serverCount()
	}
	return expected > manyLocks
}
