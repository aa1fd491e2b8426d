package who

import (
	"cmp"
	"context"
	"errors"
	"maps"
	"net"
	"os"
	"slices"
	"strings"
	"time"

	"dlock/inspect/trace"
	"dlock/lockcore/node"
)

// takeSample replays the samples of the running stream, or the first of a new one, which lasts at most d. It returns
// their start by the server's clock, which is zero if there is nothing to evaluate.
func (s *server) takeSample(ctx context.Context, r Request, d time.Duration) (began time.Time, err error) {
	asked := time.Now()
	isFirst := s.next == nil
	if isFirst {
		s.next, err = s.open(ctx, r, d)
		if s.next == nil {
			return began, err
		}
		// Read within the sample, an expiry is known to hold until the next command that is seen.
		s.readings = s.expiries(ctx, s.active[:min(len(s.active), maxActive)])
	}
	s.stream.settings.Store(s.streamSettings(r))

	for more := true; more; isFirst = false {
		m := s.awaitSample()
		if refusal := m.endedEarly(m.planned); refusal != nil {
			return began, refusal
		}
		if m.bytes > 0 {
			start := s.replaySample(m, isFirst)
			began = cmp.Or(began, start)
		}
		if m.reply == '-' && ctx.Err() == nil { // it has rejected the WAIT that was to end the sample
			return time.Time{}, errors.New("the server ended the sample early; it may have become a replica")
		}
		err = s.checkEnding(ctx, r, m)

		// The next evaluation would replace the readings. The time limit is for a server clock that was set back.
		hasReadings := len(s.readings) > 0 && time.Since(asked) < 2*sampleTime
		more = s.next != nil && (s.next.isDone() || hasReadings || ctx.Err() != nil)
	}
	s.index()
	return began, err
}

// awaitSample takes the next sample from the stream, once it has ended.
func (s *server) awaitSample() *sample {
	m := s.next
	s.awaitEnd(m)
	s.stream.backlog.Add(-1)
	s.next = m.next
	m.next = nil // a reference to one sample must not keep all later ones in memory
	if s.next == nil {
		s.endStream(m)
	}
	return m
}

// awaitEnd brings a sample's timeout forward if its node is down.
func (s *server) awaitEnd(m *sample) {
	for !s.isAbandoned() {
		select {
		case <-m.done:
			return
		case <-time.After(pollInterval):
		}
	}
	_ = s.conn.Close()
	<-m.done
	if errors.Is(m.err, net.ErrClosed) { // the sample may be why the node hangs, so this counts as a stall
		m.err = os.ErrDeadlineExceeded
	}
}

// replaySample adds a sample to the replay and to the server's totals, and returns its start by the server's clock.
func (s *server) replaySample(m *sample, isFirst bool) (start time.Time) {
	s.replay.Continued = !isFirst && m.continues(s.sampled)
	if !isFirst && !s.replay.Continued { // a write in the gap may have outdated them
		s.readings = nil
	}
	if s.onSample != nil {
		s.onSample(m.text())
	}
	if s.tokens != nil && !m.first.IsZero() {
		s.tokens.addSample(s.voter, m)
	}
	s.replay.SetInspectors(s.isDlock)
	stats, _, _ := s.replay.ReadSample(strings.NewReader(m.text()))
	start = m.first
	if start.IsZero() {
		start = m.observed.Add(s.offset)
	} else if !s.timed {
		s.setOffset(start.Sub(m.observed))
	}
	if !s.replay.Continued {
		s.tracedSince = start
	}
	s.sampled = start.Add(m.length())
	s.stats = s.replay.EndSample(start, s.sampled, slices.Collect(maps.Values(s.readings)))
	maps.DeleteFunc(s.readings, func(_ string, r trace.Reading) bool { return !r.To.After(s.sampled) })
	s.gapRead = m.closed

	s.Samples++
	s.TracedFor += min(m.length(), m.planned+timerSlack)
	s.Commands += stats.Commands
	s.Bytes += m.bytes
	wasShortened := m.planned < sampleTime && m.rate()*sampleTime.Seconds() > float64(m.allowed)
	s.Throttled = s.Throttled || wasShortened
	return start
}

// checkEnding returns why a sample has failed, and pauses or stops the sampling of a server that it may have harmed.
func (s *server) checkEnding(ctx context.Context, r Request, m *sample) error {
	s.lastEnding = endingOf(m)
	if m.oversized() {
		s.Stall = s.lastEnding
	}
	switch {
	case m.refusal != nil:
		s.pauseIfRisky(r, m.refusal)
		s.refused = &refusedSample{before: m.before}
		return m.refusal
	case m.oversized() && !r.Force:
		return s.stop("one command produced over 1 MB of MONITOR output during a sample")
	case m.hasStalled() && !r.Force:
		s.replay.RecordInterruption(s.db)
		return s.pauseAfterStall(m)
	case m.cut:
		s.Throttled = true
	case m.err != nil && ctx.Err() == nil:
		s.replay.RecordInterruption(s.db)
		s.broken = true
		return errors.New("the sample was interrupted: " + node.Explain(m.err))
	}
	return nil
}
