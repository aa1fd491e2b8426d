package lockcore

import (
	"context"
	"errors"
	"sync"
	"sync/atomic"
	"time"

	"dlock/lockcore/node"
)

// A node cannot end its own quarantine: the longest TTL in its marker may come from an
// old snapshot, or from a client that did not know the longest lease. So a client
// that finds a node in quarantine reads the other nodes' markers, and admits the node
// when the longest TTL of all is over. Once the marker says that they were read, any
// client admits the node on time without them. The rules are under "Nodes that lose data" in
// docs/internals/protocol.md, and model/quarantine.pml checks them.

var (
	markerScript = luaFile("marker")
	admitScript  = luaFile("admit")
)

const (
	// roundLimit is how long votes may be in flight if the other nodes must learn something
	// from them, see tooSlow. It allows Open's timeout for both a grant and a raise.
	roundLimit = 2 * openTimeout
	// admissionDue is what a node reports as the rest of a quarantine that only awaits admission.
	admissionDue = time.Millisecond
	// admissionPause is the longest time between two tries to admit a node.
	admissionPause = time.Second
)

var errFewWitnesses = errors.New("too few other nodes reply")

// recordedTTL is the longest TTL that a quorum has confirmed to a Locker, and when.
type recordedTTL struct {
	ttl time.Duration
	at  time.Time
}

// sawQuorum notes that a quorum has stored the TTL in its markers.
func (l *Locker) sawQuorum(cfg *config) {
	if known := l.recorded.Load(); known == nil || known.ttl < cfg.ttl {
		l.recorded.CompareAndSwap(known, &recordedTTL{cfg.ttl, cfg.now()})
	}
}

// tooSlow reports whether a node may have lost a vote that was requested at since, and vote
// again. Other nodes are read roundLimit after a loss at the earliest. A slower round counts
// only if they need to show nothing new by then: no long lease, and no longer TTL.
func (l *Locker) tooSlow(cfg *config, since, now time.Time) bool {
	if !l.hasWitnesses() || elapsed(since, now) <= cfg.roundLimit {
		return false
	}
	if cfg.ttl > cfg.brief {
		return true
	}

	known := l.recorded.Load()
	recordedInTime := known != nil && known.ttl >= cfg.ttl && elapsed(since, known.at) <= cfg.roundLimit
	return !recordedInTime
}

// hasWitnesses reports whether other nodes can show what a node in quarantine has lost.
func (l *Locker) hasWitnesses() bool { return l.marker != "" && len(l.voters) > 1 }

// withDrift lengthens a time by a hundredth, for clocks that run at different rates.
func withDrift(d time.Duration) time.Duration { return d + d/100 }

// admission is what a Locker does about one node's quarantine.
type admission struct {
	running   atomic.Bool
	obstacle  atomic.Pointer[Obstacle]
	witnessed atomic.Bool // see Marker.Witnessed
}

// awaitsAdmission reports whether err is for want of nodes whose quarantine is over. The
// request that failed has started their admission, so the next one may succeed.
func awaitsAdmission(err error) bool {
	left, ok := quarantineLeft(err)
	return ok && left == admissionDue
}

// sawQuarantine starts the admission of node i, unless that is running.
func (l *Locker) sawQuarantine(i int) {
	a := &l.admissions[i]
	// Without a marker, as on a cluster, a quarantine ends by itself.
	if l.marker == "" || !a.running.CompareAndSwap(false, true) {
		return
	}

	l.background.Go(func() {
		defer a.running.Store(false)
		defer a.obstacle.Store(nil)
		defer a.witnessed.Store(false)
		for began := time.Now(); l.followQuarantine(i, began); {
		}
	})
}

// isLong reports whether a recovery can shorten what is left of a quarantine.
func (l *Locker) isLong(left time.Duration) bool { return left > l.briefQuarantine() }

// briefQuarantine is the most that a recovery leaves of a quarantine.
func (l *Locker) briefQuarantine() time.Duration { return withDrift(l.cfg.brief) + time.Millisecond }

// followQuarantine tries once to admit node i, and reports whether to try again. The next
// request may be a renewal in an hour, so nothing that can succeed later is left to it.
//
// Close cuts only the pause short: programs that take one lock and exit may be the only clients.
func (l *Locker) followQuarantine(i int, began time.Time) (again bool) {
	if l.single != nil {
		return l.single.follow(began)
	}

	q, err := l.admit(i)
	pause := min(retryPause+time.Since(began)/10, admissionPause)
	switch {
	case err != nil:
	case q.left == 0:
		return false
	case q.left < 0:
		pause = shortestPause
	case q.witnessed:
		pause = min(q.left, admissionPause)
	case l.consultWitnesses(i, q, time.Since(began)) == nil:
		pause = shortestPause
	}

	if l.sleep(context.Background(), pause) != nil {
		return false
	}
	return err == nil || mayPass(err)
}

// consultWitnesses does all that the quarantine of node i needs the other nodes for, so that
// the node votes on time even if this client exits and another node fails.
func (l *Locker) consultWitnesses(i int, q quarantine, following time.Duration) error {
	wait := time.Until(q.landed)
	if wait > 0 && l.sleep(context.Background(), wait) != nil {
		if l.leavesLocks {
			return ErrClosed // the wait would use up the TTL of a lock that is handed on
		}
		time.Sleep(time.Until(q.landed)) // otherwise Close waits, see followQuarantine
	}

	if l.isLong(q.left) {
		failure := l.recoverLeases(i, q, following)
		l.syncObstacle(i, failure)
		if failure != nil {
			return failure
		}
	}
	_, err := l.admit(i)
	return err
}

// quarantine is the state of a node after an attempt to admit it.
type quarantine struct {
	marker    string
	left      time.Duration // 0 if the node votes, negative if its marker changed meanwhile
	landed    time.Time     // when the votes that were in flight at the loss have arrived or lapsed
	witnessed bool          // see Marker.Witnessed
}

// admit gives node i the longest TTL of the other nodes, which ends its quarantine if that
// TTL is over.
func (l *Locker) admit(i int) (quarantine, error) {
	own, err := l.voters[i].readMarker(l.marker)
	if err != nil || !own.valid || own.votes() {
		return quarantine{}, err
	}

	inFlight := withDrift(l.cfg.roundLimit) - own.age
	q := quarantine{landed: time.Now().Add(inFlight)}
	longest := own.Longest
	mayEnd := true
	if !own.Witnessed {
		l.admissions[i].witnessed.Store(false)
		if !l.suffice(l.readMarkers(i)) {
			return quarantine{}, errFewWitnesses
		}
		longest = max(time.Duration(l.longest.Load()), l.cfg.roundLimit)
		mayEnd = inFlight <= 0
	}

	reply, err := l.voters[i].eval(admitScript, l.marker,
		own.text, longest.Milliseconds(), mayEnd, l.briefQuarantine().Milliseconds())
	if err != nil {
		return quarantine{}, err
	}

	r := replyReader{rest: reply}
	q.left = r.ms()
	q.marker = r.rest
	updated, _ := ParseMarker(q.marker)
	q.witnessed = updated.Witnessed
	l.admissions[i].witnessed.Store(q.witnessed)
	return q, r.err
}

// witnesses has the markers of the nodes that replied, other than one in quarantine.
type witnesses map[int]storedMarker

// suffice reports whether the witnesses show what a quorum stored: each quorum includes one
// of the voting nodes, or there is no other node to read.
func (l *Locker) suffice(w witnesses) bool {
	voting := 0
	for _, m := range w {
		if m.votes() {
			voting++
		}
	}
	return voting > len(l.voters)-l.quorum || len(w) == len(l.voters)-1
}

// readMarkers takes note of the longest TTL of the nodes other than i.
func (l *Locker) readMarkers(i int) witnesses {
	w := make(witnesses)
	var mu sync.Mutex
	var reads sync.WaitGroup
	for j, v := range l.voters {
		if j == i {
			continue
		}
		reads.Go(func() {
			m, err := v.readMarker(l.marker)
			if err != nil {
				return
			}
			l.sawMarker(m.Longest)
			mu.Lock()
			defer mu.Unlock()
			w[j] = m
		})
	}
	reads.Wait()
	return w
}

// storedMarker is the reply of marker.lua.
type storedMarker struct {
	Marker
	text  string
	valid bool
	state markerState
	age   time.Duration // of the quarantine
	clock int64         // of the server, ms
}

func (m storedMarker) votes() bool { return m.valid && m.state.phase == phaseVoting }

// follows reports whether the node has neither restarted nor lost its data since it had an
// earlier marker. A node that had none had nothing to lose.
func (m storedMarker) follows(earlier storedMarker) bool {
	return !earlier.valid || m.valid && m.Run == earlier.Run && m.state.since <= earlier.state.since
}

func (v voter) readMarker(key string) (storedMarker, error) {
	return parseMarkerReply(v.eval(markerScript, key))
}

func parseMarkerReply(reply string, err error) (storedMarker, error) {
	if err != nil {
		return storedMarker{}, err
	}
	r := replyReader{rest: reply}
	clock := min(max(r.int(), 0), maxMillis)
	m := storedMarker{text: r.rest, clock: clock}
	m.Marker, m.state, m.valid = parseMarker(m.text)
	m.age = time.Duration(min(max(clock-m.state.since, 0), 4*longestTTL.Milliseconds())) * time.Millisecond
	return m, r.err
}

// eval runs an idempotent script on one key and waits for the reply. A connection that
// breaks is tried once more, see acquire.
func (v voter) eval(script *luaScript, key string, args ...any) (reply string, err error) {
	return v.evalOn(script, []string{key}, args...)
}

// evalOn is eval with several keys.
func (v voter) evalOn(script *luaScript, keys []string, args ...any) (reply string, err error) {
	all := []any{len(keys)}
	for _, key := range keys {
		all = append(all, key)
	}
	all = append(all, args...)

	for range 2 {
		done := make(chan struct{})
		v.pipeliner.send(&call{
			script: script, args: all,
			done: func(text string, _ bool, failure error) {
				reply = text
				err = failure
				close(done)
			},
		})
		<-done
		if node.Classify(err) != node.Unreachable {
			break
		}
	}
	return reply, err
}
