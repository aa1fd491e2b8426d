package node

import (
	"cmp"
	"context"
	"slices"
	"time"
)

// The server buffers what a stalled listener does not read, and that buffer can grow until keys are evicted. A listener
// therefore subscribes only for short periods, which this file calls leases; they are unrelated to the leases of locks.
// Each lease is a pipeline in which WAIT serves as a timer, so the server ends the subscriptions on its own:
//
//	HELLO 3, SUBSCRIBE, PSUBSCRIBE, WAIT, PUNSUBSCRIBE, UNSUBSCRIBE, HELLO 2
//
// HELLO 2 pauses tracking, since a server sends no invalidations over RESP2. CLIENT TRACKING OFF would pause it too,
// but would discard the invalidations for keys written in the same cycle of the server's event loop. On a quiet server,
// that loses a tenth of all writes.

const (
	// leasesAhead is how many leases are queued on the server, so that a late renewal leaves no gap.
	leasesAhead = 3
	// timerTick is how long after its timeout an idle server may reply to a WAIT. With the default setting hz 10, the
	// server looks for expired timeouts ten times a second.
	timerTick = 100 * time.Millisecond
	// listenPatience is added to the node's timeout to get the longest wait for a reply. The server may send nothing
	// during a whole lease, so a lease must be shorter than listenPatience.
	listenPatience = 3 * time.Second
)

// invalidations is the command that subscribes to the channel of CLIENT TRACKING. Its purpose is to make the listener a
// pub/sub client, whose output buffer the server limits.
var invalidations = []string{"SUBSCRIBE", "__redis__:invalidate"}

// Interest says what [Node.Listen] listens for.
type Interest struct {
	// Prefixes are the key prefixes for which CLIENT TRACKING is to report writes. Patterns are the channel patterns
	// for PSUBSCRIBE.
	Prefixes, Patterns []string
	// Terms is called each time the listener renews its subscriptions. It returns how long the server may go on sending
	// if this process stalls, and the subset of Patterns to subscribe to this time.
	Terms func() (time.Duration, []string)
}

// Notice is one message that a [Listener] has received. The zero value only shows that the server is
// up.
type Notice struct {
	// Written are keys that tracking has reported.
	Written []string
	// Channel and Message are set for a message that was published on a channel which matches a pattern.
	Channel, Message string
	// Gap says that the listener renewed its subscriptions too late, so it may have missed writes or messages.
	Gap bool
}

// Listener is a connection on which one server reports writes. It is for one goroutine.
type Listener struct {
	// Tracks is true if the server has accepted CLIENT TRACKING for Interest.Prefixes, and so reports writes to those
	// keys. Patterns is the subset of Interest.Patterns for which the server allows PSUBSCRIBE.
	Tracks   bool
	Patterns []string

	m                  *monitor
	interest           Interest
	subscribes         bool
	patience, rtt      time.Duration
	lease              time.Duration // the length of the period of listening that was sent last
	renewed, paidUntil time.Time     // when the last period was sent, and the earliest time at which it can end
}

var errNoTimer = &StageError{"WAIT", errorReply("ERR it is rejected, or returns before its timeout")}

// Listen connects to one server, and listens until ctx ends. It writes nothing to the server, and it never reconnects.
// A server that rejects WAIT, as a replica does, causes a [StageError] with the stage WAIT.
func (n *Node) Listen(ctx context.Context, i Interest) (*Listener, error) {
	l := &Listener{interest: i, patience: n.timeout + listenPatience, renewed: time.Now(), paidUntil: time.Now()}
	if _, err := n.openMonitor(ctx, l.start); err != nil {
		return nil, err
	}
	return l, nil
}

// start tests which commands for tracking and subscribing the server accepts. It then sends the pipelines for the first
// periods of listening, which this file calls leases.
func (l *Listener) start(m *monitor) (broken error) {
	l.m = m
	accepts := func(commands ...[]string) bool {
		broken = cmp.Or(broken, m.conn.SetDeadline(time.Now().Add(l.patience)), m.write(commands))
		accepted := true
		for replies := 0; replies < len(commands) && broken == nil; {
			kind, words, err := m.readReply()
			accepted = accepted && err == nil
			if !isRejection(err) {
				broken = err
			}
			if notice := noticeOf(kind, words); notice.Channel == "" && notice.Written == nil {
				replies++
			}
		}
		return accepted && broken == nil
	}

	l.rtt = time.Since(m.sent) // the round trip of the login
	accepts([]string{"CLIENT", "SETNAME", ClientName})
	if !accepts([]string{"WAIT", "0", "1"}, []string{"HELLO", "2"}, []string{"HELLO", "3"}) {
		return cmp.Or(broken, error(errNoTimer))
	}
	l.subscribes = accepts([]string{"UNSUBSCRIBE"}) && accepts(invalidations)
	if len(l.interest.Patterns) > 0 && accepts([]string{"PUNSUBSCRIBE"}) {
		l.Patterns = slices.DeleteFunc(slices.Clone(l.interest.Patterns), func(pattern string) bool {
			return !accepts([]string{"PSUBSCRIBE", pattern}, []string{"PUNSUBSCRIBE", pattern})
		})
	}
	if broken != nil {
		return broken
	}
	return l.sendFirstLeases()
}

// sendFirstLeases sends the pipelines for the first leasesAhead periods of listening. If the listener has key prefixes
// to track, it sends CLIENT TRACKING ON before them.
func (l *Listener) sendFirstLeases() error {
	var leases [][]string
	for range leasesAhead {
		leases = append(leases, l.nextLease()...)
	}
	if len(l.interest.Prefixes) == 0 {
		return l.m.write(leases)
	}

	track := []string{"CLIENT", "TRACKING", "ON", "BCAST"}
	for _, prefix := range l.interest.Prefixes {
		track = append(track, "PREFIX", prefix)
	}
	// Send all commands in one write. If this process stalled after CLIENT TRACKING ON alone, the server would lack the
	// HELLO 2 that pauses tracking, and would buffer invalidations without end.
	err := l.m.call(l.patience, append([][]string{track}, leases...)...)
	l.Tracks = err == nil
	if isRejection(err) {
		return nil
	}
	return err
}

// nextLease returns the pipeline for one period of listening: it subscribes, blocks in WAIT, and unsubscribes.
func (l *Listener) nextLease() [][]string {
	limit, wanted := l.interest.Terms()
	l.lease = limit / leasesAhead
	l.renewed = time.Now()
	l.paidUntil = l.paidUntil.Add(l.lease)

	begin := [][]string{{"HELLO", "3"}}
	end := [][]string{wait(l.lease)}
	if l.subscribes {
		begin = append(begin, invalidations)
		end = append(end, []string{"UNSUBSCRIBE"})
	}
	for _, pattern := range l.Patterns {
		if slices.Contains(wanted, pattern) {
			begin = append(begin, []string{"PSUBSCRIBE", pattern})
			end = append(end, []string{"PUNSUBSCRIBE", pattern})
		}
	}
	return append(append(begin, end...), []string{"HELLO", "2"})
}

// Next waits for a notice, and fails if the server is silent for a few seconds. Only Next renews the subscriptions, so
// call it in a loop. After an error the listener cannot be used again, and the caller should cancel the context that it
// gave to [Node.Listen].
func (l *Listener) Next() (Notice, error) {
	_ = l.m.conn.SetDeadline(time.Now().Add(l.patience)) // if this fails, so does the read below
	kind, words, err := l.m.readReply()
	if kind != ':' || err != nil {
		return noticeOf(kind, words), err
	}
	if time.Until(l.paidUntil) > l.patience {
		return Notice{}, errNoTimer
	}
	late := time.Since(l.renewed)+l.rtt > (leasesAhead-1)*l.lease+timerTick
	return Notice{Gap: late}, l.m.write(l.nextLease())
}

func noticeOf(kind byte, words []string) Notice {
	switch {
	case kind == '>' && len(words) > 0 && words[0] == "invalidate":
		return Notice{Written: words[1:]}
	case kind == '>' && len(words) == 4 && words[0] == "pmessage":
		return Notice{Channel: words[2], Message: words[3]}
	}
	return Notice{}
}
