package who

import (
	"context"
	"errors"
	"time"

	"dlock/inspect/store"
	"dlock/inspect/trace"
	"dlock/lockcore/node"
)

// witness samples a node of a Redlock while another one is traced, only for the tokens that clients send to it.
// It has its own goroutine, so that a slow node delays no evaluation.
//
// It takes its samples as the session does, with a [server] of its own. A node is sampled by one of the two at
// a time, and its budget, guards and pause pass from one to the other.
type witness struct {
	voter int
	// servers has several only if Sentinel has replaced the node. The goroutine owns it while it runs.
	servers map[string]*server // by address
	// hasProtection says that these servers have the node's present budget and guards, and not those of the session.
	hasProtection bool
	cancel        context.CancelFunc
	done          chan struct{} // nil unless it was started
}

// takeProtection continues the budget and the guards of another sampler of the same server, which has stopped.
func (s *server) takeProtection(from *server) {
	s.budget = from.budget
	s.guards = from.guards
	s.pause = from.pause
}

// arrangeWitnesses stops the witness of the node that is about to be traced, and starts or stops the others.
func (s *Session) arrangeWitnesses(ctx context.Context, r Request) {
	wanted := s.search.wantsWitnesses(store.Now())
	for _, w := range s.witnesses {
		switch {
		case w.voter == s.voters.sampled:
			s.dismiss(w)
		case wanted && w.done == nil:
			s.call(ctx, r, w)
		}
	}
	if !wanted {
		s.stopWitnesses()
	}
	for _, srv := range s.servers { // the tokens of one node alone show nothing
		srv.tokens = nil
		if wanted && !srv.Shard {
			srv.tokens = &s.tokens
		}
	}
}

// dismiss gives a witness's node back to the session.
func (s *Session) dismiss(w *witness) {
	w.stop()
	if !w.hasProtection {
		return
	}
	w.hasProtection = false
	for addr, own := range w.servers {
		if s.servers[addr] != nil {
			s.servers[addr].takeProtection(own)
		}
	}
}

// call starts a witness, after the session's last samples of its node have passed the guards.
func (s *Session) call(ctx context.Context, r Request, w *witness) {
	for addr, srv := range s.servers {
		if srv.voter != w.voter || w.hasProtection {
			continue
		}
		srv.finishStream(ctx, r)
		w.servers[addr] = s.newWitnessServer(w.voter, addr)
		w.servers[addr].takeProtection(srv)
		if isLasting(srv.Err) {
			s.tokens.noteErr(w.voter, srv.Err)
		}
	}
	w.hasProtection = true

	ctx, w.cancel = context.WithCancel(ctx)
	done := make(chan struct{})
	w.done = done
	// The user has forced the trace of one node at most.
	own := Request{Persistent: true, Budget: r.Budget}
	go func() {
		defer close(done)
		s.testify(ctx, own, w)
	}()
}

// finishStream ends the running sample, and takes those that have not been replayed.
func (s *server) finishStream(ctx context.Context, r Request) {
	if s.next != nil {
		ended, end := context.WithCancel(ctx)
		end()
		_ = s.conn.Close()
		_, _ = s.takeSample(ended, r, sampleTime)
	}
	s.disconnect()
}

func (w *witness) stop() {
	if w.done != nil {
		w.cancel()
		<-w.done
		w.done = nil
	}
}

func (s *Session) stopWitnesses() {
	for _, w := range s.witnesses {
		if w.done != nil {
			w.cancel()
		}
	}
	for _, w := range s.witnesses {
		w.stop()
	}
}

// isLasting reports whether another attempt to sample would only add to the server's ACL log.
func isLasting(err error) bool {
	refusal, refused := errors.AsType[*Refusal](err)
	return refused && !refusal.Cause.YieldsToForce()
}

// testify is a witness's goroutine. Of the session it uses only what is constant or safe for concurrent use.
func (s *Session) testify(ctx context.Context, r Request, w *witness) {
	for ctx.Err() == nil && !isLasting(s.tokens.errOf(w.voter)) {
		srv, err := s.witnessServer(ctx, w)
		if err == nil {
			err = s.listen(ctx, r, srv)
		}
		if err != nil && ctx.Err() == nil {
			s.tokens.noteErr(w.voter, err)
			_ = sleep(ctx, sampleTime)
		}
	}
}

// witnessServer returns the server that is a witness's node at present.
func (s *Session) witnessServer(ctx context.Context, w *witness) (*server, error) {
	n := s.nodes[w.voter]
	primaries, err := n.Primaries(ctx)
	if err != nil {
		return nil, errors.New(node.Explain(err))
	}
	if len(primaries) != 1 {
		return nil, &Refusal{Unsupported, "it is a cluster", ", of which dlock compares no samples"}
	}
	addr := primaries[0].Addr
	if n.Topology() != node.Single {
		n, err = n.Server(addr)
		if err != nil {
			return nil, err
		}
	}
	if w.servers[addr] == nil {
		w.servers[addr] = s.newWitnessServer(w.voter, addr)
	}
	w.servers[addr].node = n
	return w.servers[addr], nil
}

// newWitnessServer returns a server whose replay follows no key.
func (s *Session) newWitnessServer(voter int, addr string) *server {
	return &server{
		Server: Server{Name: s.nodes[voter].Name(), Addr: addr},
		guards: guards{harmed: s.Harmed},
		db:     s.nodes[voter].DB(),
		voter:  voter,
		wanted: func() []string { return nil },
		replay: trace.New(trace.Config{Follow: func(int, string) bool { return false }}),
		polled: &s.Polled,
		recent: new(Recent),
		tokens: &s.tokens,
	}
}

// listen samples a server within its budget, until ctx ends or a sample fails.
func (s *Session) listen(ctx context.Context, r Request, srv *server) error {
	const clientsAge = 5 * time.Second
	var listed time.Time
	defer srv.finishStream(ctx, r)
	srv.budget.raised = float64(r.Budget)
	for ctx.Err() == nil {
		length := sampleTime
		if srv.stream == nil { // a stream applies the budget itself
			if err := s.Polled.unreachable(srv.Addr); err != nil {
				return err
			}
			affordable, full := srv.budget.affords(time.Now())
			if !full {
				_ = sleep(ctx, pollInterval)
				continue
			}
			length = max(affordable, shortestSample)
		}
		_, srv.Err = srv.takeSample(ctx, r, length)
		if srv.Err != nil {
			return srv.Err
		}
		if time.Since(listed) > clientsAge && ctx.Err() == nil { // for [discount] and [comparison.mayBeConnected]
			listed = time.Now()
			srv.listClients(ctx)
		}
	}
	return nil
}
