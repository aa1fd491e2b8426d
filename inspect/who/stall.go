package who

import (
	"context"
	"time"

	"dlock/inspect/store"
)

// Stall is a period in which a sample has blocked a server, by this process's clock. It may have been shorter.
type Stall struct{ From, To time.Time }

// Stalled returns the servers that a sample has blocked.
func (r Report) Stalled() (servers []Server) {
	for _, srv := range r.Servers {
		if !srv.Stall.To.IsZero() {
			servers = append(servers, srv)
		}
	}
	return servers
}

// endingOf is the period in which a sample has blocked its server, if it did. A line has the time at which the server
// began to escape it.
func endingOf(m *sample) Stall {
	return Stall{
		From: m.observed.Add(max(0, m.last.Sub(m.first))),
		To:   m.observed.Add(max(0, m.closed.Sub(m.opened))),
	}
}

// recordStall is for a stall that only the next INFO has shown. The server may have been blocked until that.
func (s *server) recordStall() { s.Stall = Stall{s.lastEnding.From, store.Now()} }

// checkForHarm asks the nodes of a Redlock whose sample has failed whether it was the cause, once they reply again.
// The check before their next sample would, but the trace has moved on.
func (s *Session) checkForHarm(ctx context.Context, r Request) {
	for _, srv := range s.servers {
		hasFailed := srv.stalled != nil || srv.refused != nil || srv.broken
		isLeft := srv.voter != s.voters.sampled && srv.stream == nil
		isDue := srv.checkedEnding != srv.lastEnding && !s.downNodes().has(srv.voter)
		if !hasFailed || !isLeft || !isDue || r.Force {
			continue
		}
		srv.checkedEnding = srv.lastEnding // a node that hangs must cost one timeout at most
		_ = srv.checkInfo(ctx, false)      // only harm matters here
		if err := s.Harmed.refusal(srv.Addr); err != nil {
			srv.Err = err
		}
	}
}
