package redis

import (
	"context"
	"time"

	"dlock/inspect/evidence"
	"dlock/inspect/store"
)

// A one-time scan retries a lost connection for reconnectFor, with reconnectPause between attempts. A tunnel needs a
// few seconds to come back, and such a scan has no later poll that could continue it.
const reconnectFor, reconnectPause = 5 * time.Second, 250 * time.Millisecond

// awaitReconnect reports whether a batch that has failed is to be sent again, and if so first sleeps for
// reconnectPause. It returns false if the server hangs or has never replied. It also returns false if the server's run
// ID is unknown, since a restart during the outage would then go unnoticed.
func (srv *server) awaitReconnect(ctx context.Context, c *cost, err error) bool {
	if !c.awaitsReconnect || !c.answered {
		return false
	}
	if evidence.FailureOf(err).Cause != evidence.Unreachable || srv.known().RunID == "" {
		return false
	}
	return srv.outageLength() < reconnectFor && store.Sleep(ctx, reconnectPause) == nil
}

// outageLength returns how long the server has been unreachable, counted from the first call of outageLength since the
// server's last reply. All requests thus share one wait of reconnectFor, instead of each waiting that long.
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
