package redis

import (
	"context"
	"time"

	"dlock/inspect/evidence"
	"dlock/inspect/store"
)

// A tunnel needs a few seconds to come back, and a Look or Stream has no later poll that could continue its scan.
const reconnectFor, reconnectPause = 5 * time.Second, 250 * time.Millisecond

// awaitReconnect reports whether a batch that has failed is to be sent again, and pauses before that. It does not wait
// for a server that hangs or has never replied, nor for one whose restart could not be detected by its run ID.
func (srv *server) awaitReconnect(ctx context.Context, c *cost, err error) bool {
	if !c.awaitsReconnect || !c.answered {
		return false
	}
	if evidence.FailureOf(err).Cause != evidence.Unreachable || srv.known().RunID == "" {
		return false
	}
	return srv.outageLength() < reconnectFor && store.Sleep(ctx, reconnectPause) == nil
}

// outageLength counts from its first call after a reply, so that all requests together wait only once.
func (srv *server) outageLength() time.Duration {
	srv.mu.Lock()
	defer srv.mu.Unlock()
	if srv.outageBegan.IsZero() {
		srv.outageBegan = srv.Now()
	}
	return srv.Now().Sub(srv.outageBegan)
}

func (srv *server) endOutage() {
	srv.mu.Lock()
	defer srv.mu.Unlock()
	srv.outageBegan = time.Time{}
}
