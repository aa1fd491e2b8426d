package lockcore

import (
	"cmp"
	"context"
	"errors"
	"strconv"
	"strings"
	"sync"
	"time"

	"github.com/redis/go-redis/v9"

	"dlock/lockcore/node"
)

// The check-in of a single server stops the grants if the server has changed. A review decides what follows.
// It runs on each new connection, and at the start of a pipeline whose connection may have had none.

// The sources are sent whole, like checkInSource.
var (
	suspendSource = sync.OnceValue(func() string { return withoutComments(body("primary", "emptied", "suspend")) })
	// routineSource begins each pipeline of a borrowed client. It leaves out the emptied server, which
	// has no scripts: the pipeline is then sent again behind suspendSource.
	routineSource = sync.OnceValue(func() string { return withoutComments(body("primary", "suspend")) })
)

const (
	// unnamedRun stands in emptied.lua for an earlier run of a server that reports no run IDs.
	unnamedRun = "?"
	// markerRetryPause is how often a marker that cannot be used is tried again. Each try is an entry of ACL LOG.
	markerRetryPause = 3 * time.Second
)

var errLateCheckIn = errors.New("it may have restarted before this request")

// refusal is a check-in that a primary has refused, although it may run the scripts on locks.
type refusal struct {
	cause error
	at    time.Time
}

// checkInConn is where a check-in runs. A [node.DedicatedConn] is one.
type checkInConn interface {
	Eval(source string, keys []string, args ...any) (string, error)
	Info() (string, error)
}

// clientConn is a checkInConn of go-redis.
type clientConn struct {
	ctx    context.Context
	server redis.Cmdable
}

func (c clientConn) Eval(source string, keys []string, args ...any) (string, error) {
	return c.server.Eval(c.ctx, source, keys, args...).Text()
}

func (c clientConn) Info() (string, error) { return c.server.Info(c.ctx).Result() }

// watchConn is the checkInConn of the watch, whose login may have included the first script of a check-in.
type watchConn struct {
	*node.DedicatedConn
	first *redis.Cmd // nil if it was not sent, or has been returned
}

func (c *watchConn) Eval(source string, keys []string, args ...any) (string, error) {
	first := c.first
	if first == nil {
		return c.DedicatedConn.Eval(source, keys, args...)
	}
	c.first = nil
	return first.Text()
}

// firstOfCheckIn returns the command with which checkIn begins.
func (s *singleServer) firstOfCheckIn() *redis.Cmd {
	args := append([]any{"eval", suspendSource(), 1, s.locker.marker}, s.suspendArgs("")...)
	return redis.NewCmd(context.Background(), args...)
}

// checkIn takes one round trip where scripts may run INFO. It fails only if the connection is of no use
// for a renewal either: it has broken, or leads to a replica.
func (s *singleServer) checkIn(conn checkInConn) error {
	l := s.locker
	if l.isClosed() {
		return nil // the node may outlive the Locker
	}

	keys := []string{l.marker}
	run, err := conn.Eval(suspendSource(), keys, s.suspendArgs("")...)
	if rejectsMarker(err) {
		keys = nil
		run, err = conn.Eval(suspendSource(), keys, s.suspendArgs("")...)
	}
	if err == nil && run == "" {
		run, err = s.checkInByInfo(conn, keys)
	}

	switch {
	case err != nil:
		return s.handleFailedCheckIn(err)
	case keys == nil:
		s.rejectMarker()
	default:
		s.become(stateMarkerInUse)
	}
	s.handleRun(run)
	return nil
}

// checkInByInfo is for a server that allows INFO only outside of scripts, if at all.
func (s *singleServer) checkInByInfo(conn checkInConn, keys []string) (run string, err error) {
	info, err := conn.Info()
	run = infoField(info, "run_id")
	switch {
	case run == "":
		return "", passRefusal(err)
	case isReplica(info):
		return "", errReplica
	}
	return conn.Eval(suspendSource(), keys, s.suspendArgs(run)...)
}

// suspendArgs are those of suspendSource. run is "" unless the script cannot read it.
func (s *singleServer) suspendArgs(run string) []any {
	trust := "0"
	if s.locker.cfg.trustRestarts {
		trust = "1"
	}
	return []any{trust, run, s.markedRun(), strconv.FormatInt(s.longestLease().Milliseconds(), 10)}
}

// markedRun is the run on which this Locker has seen a marker, or "" if there is none.
func (s *singleServer) markedRun() string {
	if !s.hasSeenMarker() {
		return ""
	}
	// Without INFO, a broken connection is the only sign of a restart.
	known := s.known.load()
	if known == "" && s.watch.interrupted.Load() {
		return unnamedRun
	}
	return known
}

// handleFailedCheckIn returns the error with which the connection is to fail, or nil if it stays.
func (s *singleServer) handleFailedCheckIn(err error) error {
	switch node.Classify(err) {
	case node.Forbidden:
		s.become(stateCheckInDenied)
	case node.NotServing:
		if node.IsFull(err) {
			return err // the server closes the connection
		}
		s.become(stateUnchecked) // first: exec reads the two in the other order
		s.refusal.Store(&refusal{cause: err, at: time.Now()})
		return nil
	}
	return passRefusal(err) // also that of a sentinel, which runs no scripts
}

// handleRun takes the result of a check-in. Another run is reviewed at once, and asked for the locks that are held.
func (s *singleServer) handleRun(run string) {
	if run == "" {
		return
	}
	if run != s.latest.load() {
		earlier := s.latest.seen.Swap(run)
		if earlier != nil && earlier != run {
			s.renewals.addAll()
		}
	}

	known := s.known.load()
	switch {
	case run == known:
	case known == "":
		s.known.seen.Store(run)
	case s.omitsMarker(): // there is nothing to review
		s.known.seen.Store(run)
		s.watch.signalReviewed()
	default:
		s.locker.sawQuarantine(0)
	}
}

// exec is one round trip of a pipeliner, behind a check-in if that is needed.
func (s *singleServer) exec(ctx context.Context, p *pipeliner, pl *pipeline, batches []*scriptBatch) {
	refused := s.refusal.Load()
	state := s.state()
	if state == stateMarkerUnusable {
		s.retryMarker()
	}

	// A proxy can hide a restart, see guardFor.
	isInDoubt := batches[0].whole || state == stateUnchecked
	if isInDoubt || s.voter().Borrowed() {
		checkedIn := s.latest.load()
		checkIn := s.queueCheckIn(ctx, p.pipeOf(pl), state, isInDoubt)
		p.execPipe(ctx, pl, batches)
		lacksRun := checkIn.Err() == nil && checkIn.Val() == ""
		if lacksRun && (state == stateUnchecked || s.state() == stateUnchecked) {
			s.completeCheckIn(ctx, checkedIn, batches)
		} else {
			s.verifyCheckIn(checkIn, state, batches)
		}
	} else {
		p.execPlain(ctx, pl, batches)
		if latest := s.refusal.Load(); latest != refused {
			failUnchecked(batches, latest.cause) // the connection may be the one whose check-in was refused
		}
	}

	if err := batches[0].cmd.Err(); err != nil {
		s.giveWayAfter(err)
	}
}

func (s *singleServer) queueCheckIn(
	ctx context.Context, pipe redis.Pipeliner, state serverState, isInDoubt bool,
) *redis.Cmd {
	l := s.locker
	switch {
	case state.omitsMarker():
		return pipe.Eval(ctx, routineSource(), nil)
	case isInDoubt:
		return pipe.Eval(ctx, suspendSource(), []string{l.marker}, s.suspendArgs("")...)
	}
	return pipe.Eval(ctx, routineSource(), []string{l.marker}, l.cfg.trustRestarts)
}

// verifyCheckIn fails the grants that follow a failed check-in. sentIn is the state in which that was sent.
func (s *singleServer) verifyCheckIn(checkIn *redis.Cmd, sentIn serverState, batches []*scriptBatch) {
	run, err := checkIn.Text()
	switch {
	case err == nil && sentIn.omitsMarker():
		// A proxy sends a script without keys to any of its shards, so another run ID shows no change.
	case err == nil:
		s.become(stateMarkerInUse)
		s.handleRun(run)
	case rejectsMarker(err):
		s.rejectMarker()
	case mayPass(err):
		s.become(stateUnchecked)
		_ = s.handleFailedCheckIn(err) // the pool decides on the connection
		failUnchecked(batches, err)
	case node.Classify(err) == node.Forbidden:
		s.become(stateCheckInDenied)
	case sentIn == stateUnchecked:
		s.become(stateMarkerInUse) // a server that never runs the check-in is used without it
	}
}

// completeCheckIn is verifyCheckIn after a refused check-in, if the pipeline's own has found no run ID: the server may
// tell that only outside of scripts. checkedIn is the run that had checked in when the pipeline was sent.
func (s *singleServer) completeCheckIn(ctx context.Context, checkedIn string, batches []*scriptBatch) {
	err := s.checkIn(clientConn{ctx, s.voter().Client()})
	if err != nil || s.state() == stateUnchecked || s.latest.load() != checkedIn {
		failUnchecked(batches, cmp.Or(err, errLateCheckIn))
	}
}

// doubtsHandovers reports whether a waiter must ask the server before it counts a handover. A release may have
// handed the lock over while the marker was outdated, and the message may arrive after the next check-in. s may be nil.
func (s *singleServer) doubtsHandovers() bool {
	if s == nil {
		return false
	}
	last := s.refusal.Load()
	return last != nil && (s.state() == stateUnchecked || time.Since(last.at) < singleLimit)
}

// rejectMarker has the scripts sent without the marker.
func (s *singleServer) rejectMarker() {
	s.markerTried.Store(new(time.Now()))
	s.become(stateMarkerUnusable)
}

// retryMarker finds out whether an ACL has been corrected, without delaying the caller.
func (s *singleServer) retryMarker() {
	tried := s.markerTried.Load()
	if time.Since(*tried) < markerRetryPause || !s.markerTried.CompareAndSwap(tried, new(time.Now())) {
		return
	}
	s.locker.background.Go(func() {
		v := s.voter()
		ctx, cancel := context.WithTimeout(context.Background(), v.DialTimeout()+setupCommands*v.Timeout())
		defer cancel()
		_ = s.checkIn(clientConn{ctx, v.Client()}) // the next try follows anyway
	})
}

// rejectsMarker reports whether a check-in has failed because of the marker's key: an ACL denies it,
// it has another value, or another shard has it.
func rejectsMarker(err error) bool {
	switch node.Classify(err) {
	case node.Forbidden:
		return isKeyDenial(err.Error())
	case node.WrongType, node.Moved:
		return true
	}
	return false
}

// hasFailedForMarker reports whether a batch is to be sent again, since the marker may have failed it. s may be nil.
func (s *singleServer) hasFailedForMarker(b *scriptBatch) bool {
	if s == nil || b.cmd.Err() == nil || !b.hasMarker() {
		return false
	}
	rejection, isReply := errors.AsType[redis.Error](b.cmd.Err())
	if !isReply {
		return false
	}

	// A cluster behind one address accepts the marker's key alone, but not beside a lock's.
	isInOtherSlot := strings.HasPrefix(rejection.Error(), "CROSSSLOT") || strings.Contains(rejection.Error(), "same slot")
	if isInOtherSlot && len(b.calls) == 1 {
		s.become(stateMarkerInOtherSlot)
	}

	// A batch is sent again behind a check-in, which shows whether the key was the marker's.
	// Several calls are sent again one by one anyway.
	isHolders := len(b.calls) == 1 && b.calls[0].script != acquireScript
	return s.omitsMarker() || isHolders && !b.whole && rejectsMarker(rejection)
}
