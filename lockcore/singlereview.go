package lockcore

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"strconv"
	"strings"
	"time"

	"dlock/lockcore/node"
)

// A review reads a single node's INFO and marker, and replaces the marker if it is outdated. It thereby
// begins a quarantine, waives it, lengthens it or ends it. Any client may review at any time, since the
// marker is replaced only if neither it nor the server has changed.

var (
	infoScript = luaFile("info")
	swapScript = luaFile("swap")
)

var errNoMarkerKey = errors.New("the marker's key cannot be used")

const (
	// holderGrace is how long a server that has just started stays without a marker. Holders reconnect
	// every resubscribePause, and only they can tell an emptied server from a new one.
	holderGrace = 300 * time.Millisecond
	// suspendedBirth is that of a marker which suspend.lua has taken out of use.
	suspendedBirth = 1
	// reviewAgain stands for the rest of a quarantine if the marker or the server has changed during a review.
	reviewAgain = -time.Millisecond
)

// sighting is what a review has read.
type sighting struct {
	info   string
	run    string // "" without INFO
	marker storedMarker
	route  string // the key by which a proxy selects the server
}

// now is the server's clock, in ms.
func (s sighting) now() int64 { return s.marker.birth() + s.marker.age.Milliseconds() }

// uptime is a lower bound: INFO counts the starts of seconds.
func (s sighting) uptime() time.Duration {
	seconds, _ := strconv.ParseInt(infoField(s.info, "uptime_in_seconds"), 10, 32)
	return time.Duration(max(0, seconds-1)) * time.Second
}

// wasPromoted reports whether the server has continued another history. It does not tell when.
func (s sighting) wasPromoted() bool {
	offset := infoField(s.info, "second_repl_offset")
	return offset != "" && offset != "-1"
}

// evictsMarkers reports whether the server has evicted keys, and does not spare those without a TTL.
func (s sighting) evictsMarkers() bool {
	hasEvicted := cmp.Or(infoField(s.info, "evicted_keys"), "0") != "0"
	return hasEvicted && strings.HasPrefix(infoField(s.info, "maxmemory_policy"), "allkeys")
}

// followAlone is followQuarantine for a single node.
func (l *Locker) followAlone(began time.Time) (again bool) {
	left, err := l.review()
	pause := min(max(left, shortestPause), admissionPause)
	if err != nil {
		pause = min(shortestPause+time.Since(began)/2, admissionPause)
	} else if left == 0 {
		return false
	}
	return l.sleep(context.Background(), pause) == nil && (err == nil || mayPass(err))
}

// review returns how long the quarantine still lasts. It leaves a new server without a marker.
func (l *Locker) review() (left time.Duration, err error) {
	s, err := l.sight(l.marker)
	if errors.Is(err, errNoMarkerKey) {
		return 0, nil
	}
	if err != nil {
		return 0, err
	}

	switch {
	case s.marker.valid:
		left, err = l.replaceMarker(s, l.birthAfter(s))
	case l.wasEmptied(s):
		left, err = l.replaceMarker(s, s.now())
	}
	if err == nil && left != reviewAgain {
		l.single.known.seen.Store(s.run)
		l.single.watch.noteReview()
	}
	return left, err
}

// birthAfter returns when the quarantine of a node with a marker has begun, or 0 if it has none.
func (l *Locker) birthAfter(s sighting) int64 {
	birth := s.marker.birth()
	isSuspended := birth == suspendedBirth
	isSameRun := s.run == s.marker.Run || s.run == "" || s.marker.Run == ""
	// A suspended marker shows that the first client after the restart did not trust it.
	if !isSuspended && (isSameRun || l.cfg.trustRestarts) {
		return birth
	}

	if s.wasPromoted() && l.provesLossless(s) {
		if isSuspended {
			return 0
		}
		return birth
	}

	// The uptime counts, unless another server may have granted locks until now.
	if s.wasPromoted() || l.knewAnotherRun(s) {
		return s.now()
	}
	return s.now() - min(s.uptime(), 2*singleLimit).Milliseconds()
}

func (l *Locker) knewAnotherRun(s sighting) bool {
	known := l.single.known.load()
	return known != "" && s.run != "" && known != s.run
}

// knewThisRun reports whether this run of the server has had a marker. If that is gone, it was flushed or evicted.
func (l *Locker) knewThisRun(s sighting) bool {
	return s.run != "" && s.run == l.single.known.load() && l.longest.Load() > 0
}

// wasEmptied reports whether there is evidence that a server without a marker has lost locks.
func (l *Locker) wasEmptied(s sighting) bool {
	// Without INFO, a broken connection is the only sign of a restart.
	hasRestarted := l.knewAnotherRun(s) || s.run == "" && l.single.watch.interrupted.Load()
	if hasRestarted && l.longest.Load() > 0 {
		return true
	}

	// The replica may not have received the marker. But a cache would pay that after each eviction of it.
	isExplained := l.knewThisRun(s) || s.evictsMarkers()
	return s.wasPromoted() && !isExplained && !l.cfg.trustRestarts
}

// markAsNew gives the node a voting marker, unless a review or a holder finds that it was emptied.
func (l *Locker) markAsNew(lock string, ttl time.Duration) error {
	s, err := l.sight(lock)
	if errors.Is(err, errNoMarkerKey) {
		return nil // the next round goes without it
	}
	if err != nil || s.marker.valid {
		return err
	}

	isYoung := s.uptime() < holderGrace && !l.knewThisRun(s)
	if isYoung && !l.wasEmptied(s) {
		if err := l.sleep(context.Background(), holderGrace); err != nil {
			return err
		}
	}
	if l.wasEmptied(s) {
		// A review that begins a quarantine leaves a marker, so that the swap below fails.
		if left, err := l.review(); err != nil || left != 0 {
			return err
		}
	}

	_, err = l.swapMarker(s, fmt.Sprint(0, ttl.Milliseconds(), " ", s.run))
	return err
}

// awaitMarker is awaitMarkers for a single node without a marker. It reports whether to repeat the round.
func (r *rounds) awaitMarker(ctx context.Context) bool {
	if r.markerWaits >= maxMarkerWaits {
		return false
	}
	r.markerWaits++
	a := r.attempt
	if a.locker.awaitMarking(ctx, a.entry.keys[0], a.cfg.ttl) != nil {
		r.markerWaits = maxMarkerWaits // the last round reports the cause
	}
	return true
}

// awaitMarking runs markAsNew, which goes on after ctx: each caller's deadline may be shorter than holderGrace.
func (l *Locker) awaitMarking(ctx context.Context, lock string, ttl time.Duration) error {
	done := make(chan error, 1)
	l.background.Go(func() {
		err := l.markAsNew(lock, ttl)
		l.voters[0].markerRefusal.Store(nil)
		if err != nil {
			l.voters[0].markerRefusal.Store(&err)
		}
		done <- err
	})

	select {
	case err := <-done:
		if node.Classify(err) == node.Unreachable {
			return nil // the next round finds out whether that lasts
		}
		return err
	case <-ctx.Done():
		return ctx.Err()
	}
}

// sight reads INFO first: if the swap finds the same run, then the marker and the time are that server's.
// It fails with errNoMarkerKey if that key cannot be used.
func (l *Locker) sight(route string) (sighting, error) {
	if l.single.omitsMarker() {
		return sighting{}, errNoMarkerKey
	}

	v := l.voters[0]
	keys := []string{route, l.marker}
	s := sighting{route: route}
	var err error
	s.info, err = v.readInfo(keys)
	if err == nil {
		s.marker, err = parseMarkerReply(v.evalOn(markerScript, keys))
	}
	s.run = infoField(s.info, "run_id")

	isForeign := !s.marker.valid && s.marker.text != ""
	switch {
	case rejectsMarker(err) || isForeign:
		l.single.unprotected.Store(true)
		return s, errNoMarkerKey
	case err == nil && isReplica(s.info):
		return s, errReplica
	}
	return s, err
}

// readInfo prefers the INFO of scripts, as the check-in does. It is "" if the server rejects both.
func (v voter) readInfo(keys []string) (string, error) {
	info, err := v.evalOn(infoScript, keys)
	if err != nil || infoField(info, "run_id") != "" {
		return info, err
	}

	ctx, cancel := context.WithTimeout(context.Background(), v.DialTimeout()+v.Timeout())
	defer cancel()
	info, err = v.Client().Info(ctx).Result()
	return info, passRefusal(err)
}

// replaceMarker records a birth and the present run, and ends a quarantine that is over.
func (l *Locker) replaceMarker(s sighting, birth int64) (left time.Duration, err error) {
	l.sawMarker(s.marker.Longest)
	longest := s.marker.Longest.Milliseconds()
	if birth != 0 {
		// The marker may be older than the TTLs that this Locker knows.
		longest = min(max(time.Duration(l.longest.Load()), l.cfg.ttl), singleLimit).Milliseconds()
		end := birth + longest + (longest+99)/100 // as common.lua has it
		left = time.Duration(min(max(0, end-s.now()), longestTTL.Milliseconds())) * time.Millisecond
	}
	if left == 0 {
		birth = 0
	}

	run := s.run
	if run == "" && s.marker.birth() != suspendedBirth {
		run = s.marker.Run // for the clients that may run INFO
	}
	written, err := l.swapMarker(s, fmt.Sprint(birth, longest, " ", run))
	if !written {
		return reviewAgain, err
	}
	return left, nil
}

func (l *Locker) swapMarker(s sighting, marker string) (written bool, err error) {
	if marker == s.marker.text {
		return true, nil
	}
	reply, err := l.voters[0].evalOn(swapScript, []string{s.route, l.marker}, s.marker.text, marker, s.run)
	return reply == "1", err
}
