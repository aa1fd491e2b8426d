package redis

import "dlock/inspect/evidence"

// Reading a lock takes far longer than finding its name, so a first poll among very many locks takes seconds. For a
// preview, that poll stops its scan early and reports the locks found so far. The user sees those while the remaining
// locks are being read.

const (
	// previewLocks is the least number of locks in a preview. They fill a screen, and are enough for an estimate.
	previewLocks = 100
	// A preview is made only if more than manyLocks locks are expected. Its extra round trips then delay the complete
	// list by less than a tenth.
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
