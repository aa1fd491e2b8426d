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

// undelivered has the names that the last poll's scan has found. If that poll fails after its scan, the next poll
// reports them again, since the cursor has already moved past them.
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

// isSameServer reports whether the server is still the process that the scan's cursor is from. It assumes so if the run
// ID is unknown. If a new connection was opened since the last check, it reads INFO to compare the run IDs.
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

// recordOrigin records which server process a pass's cursor is from. It is called after the first page, unless that
// page has ended the pass. If it has to read the server's facts, they also help to size the following pages.
func (srv *server) recordOrigin(ctx context.Context, c *cost, s *scanState) error {
	if s.shared { // the scan belongs to a Stream, whose feed detects restarts itself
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
