package who

import (
	"cmp"
	"context"
	"sync"
	"time"

	"dlock/lockcore/node"
)

// connection is a server's connection for samples. It stays open between streams, since through a bastion
// each new one is a login.
type connection struct {
	conn       *node.Sampler
	cancelConn context.CancelFunc
	// stream is nil unless samples are running or wait to be replayed.
	stream *stream
}

// open checks the server and starts a stream. Its first sample lasts at most d, and what the budget has left.
// It returns nil without an error if the trace has to join a monitor on another node.
func (s *server) open(ctx context.Context, r Request, d time.Duration) (*sample, error) {
	if time.Now().After(s.pause.until) {
		s.stopped = nil
	}
	wasIdle := s.conn != nil
	awaitMonitors := s.monitors.refresh(ctx, s.downVoters) // beside the check, so that it adds no round trip
	if err := s.checkAndConnect(ctx, r.Force); err != nil {
		s.pauseIfRisky(r, err)
		return nil, err
	}
	awaitMonitors()
	if !s.monitors.allows(s.voter, s.downVoters) {
		return nil, nil
	}

	affordable, _ := s.budget.affords(time.Now()) // the check may have learned the rate
	st := &stream{
		conn:   s.conn,
		turn:   s.turn,
		voter:  s.voterAddr,
		addr:   s.Addr,
		db:     s.db,
		force:  r.Force,
		recent: s.recent,
		guards: &s.guards,
		budget: &s.budget,
		done:   make(chan struct{}),
	}
	st.settings.Store(s.streamSettings(r))
	first, err := st.start(ctx, s.fit(min(d, max(affordable, shortestSample))))
	if err != nil {
		s.disconnect()
		if wasIdle { // servers and tunnels close idle connections
			return s.open(ctx, r, d)
		}
		return nil, monitorError(err)
	}
	s.stream = st
	s.monitors.recheck(ctx, s.downVoters, st.done)
	return first, nil
}

func (s *server) streamSettings(r Request) *streamSettings {
	// One sample is often enough for a request that is not persistent.
	needsMore := r.Persistent || s.TracedFor > s.sampledBefore
	return &streamSettings{
		continues: needsMore && s.ReadErr == nil && !s.isLeaving,
		reserve:   s.reserve,
		offset:    s.offset,
		clients:   s.clients,
	}
}

// checkAndConnect does both at once if the check is likely to pass, since each takes several round trips.
func (s *server) checkAndConnect(ctx context.Context, force bool) error {
	if s.conn != nil {
		return s.check(ctx, force)
	}
	life, cancel := context.WithCancel(ctx)
	connect := sync.OnceValues(func() (*node.Sampler, error) { return s.node.OpenSampler(life) })
	var connecting sync.WaitGroup
	defer connecting.Wait()
	connectsEarly := cmp.Or(s.Err, s.stopped, s.harmed.refusal(s.Addr)) == nil
	if connectsEarly {
		connecting.Go(func() { _, _ = connect() })
	}
	s.cancelConn = cancel

	err := s.checkSafety(ctx, force)
	if err == nil {
		s.conn, err = connect()
		if err != nil {
			err = monitorError(err)
		} else if !force {
			err = refusalWithoutReset(s.conn.ResetErr())
		}
	} else if connectsEarly {
		cancel()
		s.conn, _ = connect()
	}
	if err != nil {
		s.disconnect()
	}
	return s.preferNoMonitor(ctx, err)
}

func refusalWithoutReset(err error) error {
	switch {
	case err == nil:
		return nil
	case node.Classify(err) == node.Refused:
		return &Refusal{Unguarded, "it rejects RESET", ", so it may not end a sample if dlock is suspended"}
	}
	return monitorError(err)
}

// endStream takes back the guards and the budget after a stream's last sample.
func (s *server) endStream(last *sample) {
	if !last.isComplete() || s.conn.IsSingle() {
		s.disconnect()
		return
	}
	<-s.stream.done
	s.stream = nil
}

// disconnect ends the running sample, and drops those that have not been replayed.
func (s *server) disconnect() {
	if s.conn != nil {
		_ = s.conn.Close()
	}
	if s.cancelConn != nil {
		s.cancelConn()
	}
	if s.stream != nil {
		<-s.stream.done
	}
	s.connection = connection{}
	s.next = nil
}
