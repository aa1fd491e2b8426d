package redis

import (
	"context"

	"dlock/inspect/evidence"
	"dlock/inspect/store"
)

// cursorOrigin identifies the server process that a cursor is from. On any other process, the pass would skip keys.
type cursorOrigin struct {
	runID       string // "" if it is unknown
	connections int64  // the node's number of connections when runID was last confirmed
	hadOutage   bool
}

// undelivered is what the last poll has found. If that poll fails later on, the next one reports it again.
type undelivered struct {
	names      []string
	companions []evidence.Sighting
}

// resume continues the pass after a failed poll if the server is provably the same, and otherwise abandons it.
func (srv *server) resume(ctx context.Context, c *cost, s *scanState, f *store.Find) error {
	if !s.running || s.origin.runID == "" || f.SlotsMoved {
		s.abandon()
		return nil
	}
	s.origin.hadOutage = true
	same, err := srv.isSameServer(ctx, c, s)
	if err == nil && !same {
		s.abandon()
	}
	return err
}

// isSameServer reports whether the cursor is valid, as far as is known. That costs a round trip after a new connection.
func (srv *server) isSameServer(ctx context.Context, c *cost, s *scanState) (bool, error) {
	connections := srv.node.Connections()
	if s.origin.runID == "" || connections == s.origin.connections {
		return true, nil
	}
	if err := srv.readFacts(ctx, c); err != nil {
		return false, err
	}
	s.origin.connections = connections
	return srv.known().RunID == s.origin.runID, nil
}

// recordOrigin records which server process a pass's cursor is from. It is called after the first page of a pass that
// has more. The facts that it may read also serve to size the pages.
func (srv *server) recordOrigin(ctx context.Context, c *cost, s *scanState) error {
	if s.shared { // a feed watches for restarts itself, also between passes
		return nil
	}
	s.origin.connections = srv.node.Connections()
	if !srv.known().At.IsZero() && srv.reconnected() {
		if err := srv.readFacts(ctx, c); err != nil {
			return err
		}
	}
	if err := srv.readFirstFacts(ctx, c); err != nil {
		return err
	}
	s.origin.runID = srv.known().RunID
	return nil
}
