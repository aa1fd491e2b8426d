package redis

import (
	"context"
	"math"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"dlock/inspect/dialect"
	"dlock/inspect/evidence"
	"dlock/inspect/store"
)

const (
	// scanCost is the server time that SCAN is assumed to take per key.
	scanCost = time.Microsecond
	// If dlock stalls, the server buffers the notifications for it, and that buffer must not cause evictions or
	// rejected writes. So the server sends them only for a limited time (a lease, at most longestLease), which dlock
	// keeps renewing.
	// A lease is made so short that floodRate bytes a second cannot fill the free memory below maxmemory. With less
	// than memoryReserve free, a lease would end before dlock could renew it, so tracking stays off.
	floodRate, memoryReserve, longestLease = 250 << 20, 64 << 20, 2 * time.Second
	// trackingPause is the first pause after tracking has ended. It doubles, up to
	// maxTrackingPause, until a connection has lasted for trackingStable.
	trackingPause, maxTrackingPause, trackingStable = 2 * time.Second, 5 * time.Minute, time.Minute
	// confirmWait is how long a poll waits for the server to confirm a new tracker. The scan should begin only after
	// that, so that tracking reports each key that the scan misses.
	confirmWait = 100 * time.Millisecond
	// drainGrace is how late a poll may be before its tracker ends.
	drainGrace = 10 * time.Second
)

// trackingPolicy decides when a server's writes are tracked. A write that tracking reports only makes dlock read the
// key before the scan reaches it. The scan still decides which keys exist.
type trackingPolicy struct {
	tracker atomic.Pointer[tracker] // the latest, which may have ended; nil for none

	mu    sync.Mutex
	pause time.Duration
	// After tracking of all keys has reported too many writes, only the known prefixes are tracked until narrowUntil.
	narrowUntil time.Time
}

// Suspend closes the tracking connection. A later poll opens a new one.
func (srv *server) Suspend() {
	if t := srv.tracking.tracker.Load(); t != nil {
		t.stop(trackingSuspended)
	}
}

// slow reports whether a pass takes longer than one poll. A faster scan needs no tracking.
func (srv *server) slow(s *scanState, f *store.Find) bool {
	expected := expectedPassInterval(srv.keyCount(), f.Budget)
	// The measured duration counts only for a pass of several pages. For a single page it is mostly the delay of this
	// machine and the network.
	measuredSlow := s.pages > 1 && s.Every > f.Interval
	// A pass that was stopped only to show the first locks early (a preview) resumes in the same poll, so it is not
	// slow.
	outlastsPoll := s.running && !s.IsPreview
	isSlow := outlastsPoll || expected > f.Interval || measuredSlow
	return len(s.patterns) > 0 && isSlow
}

// expectedPassInterval estimates the time between the starts of two passes over this many keys, if scanning may use the
// share budget of the server's time. It needs no measurement.
func expectedPassInterval(keys int64, budget float64) time.Duration {
	return time.Duration(float64(keys) * float64(scanCost) / budget)
}

// track starts or stops tracking as needed, records the result in the scan's progress, and returns the names that were
// written since the last poll.
func (srv *server) track(ctx context.Context, s *scanState, f *store.Find, retry bool) []string {
	match := slices.Concat(f.Match, f.Followed)
	prefixes, all := trackedPrefixes(match)
	patterns := noticePatterns(srv.known().NotifyFlags, srv.node.DB(), prefixes, all)
	if searches := f.Discover || !all; searches && srv.mayTrackAll() {
		prefixes = []string{""}
	} else if f.Discover {
		// Only the known prefixes are tracked, so a lock under a new prefix is found only by the scan.
		all = false
	}

	why := whyNotListen(srv.known())
	if last := srv.tracking.tracker.Load(); why != "" {
		prefixes = nil
		patterns = nil
	} else if len(prefixes) == 0 {
		why = trackingNoPrefix
	} else if !srv.slow(s, f) && (last == nil || len(last.prefixes) == 0) {
		prefixes = nil
	}

	s.Tracked = time.Time{}
	s.Untracked = why
	s.coverage = coverage{}

	var names []string
	// The last tracker is drained first, since srv.tracker replaces it if the prefixes have changed, and its names
	// would be lost.
	if last := srv.tracking.tracker.Load(); last != nil {
		names = last.drain(2*f.Interval + drainGrace)
	}
	t := srv.tracker(ctx, f, match, prefixes, patterns, retry)
	if t == nil {
		return names
	}

	drained := srv.Now()
	names = append(names, t.drain(2*f.Interval+drainGrace)...)
	s.coverage = t.coverage(drained)
	switch since, why := t.tracking(); {
	case len(prefixes) == 0:
	case why != "":
		s.Untracked = why
	case all:
		s.Tracked = since
	default:
		s.Tracked = since
		s.Untracked = trackingNoPrefix
	}
	return names
}

// mayTrackAll reports whether tracking may cover all keys instead of only known prefixes. That finds a briefly held
// lock under an unknown prefix, which a slow scan would miss. After such tracking has exceeded the budget, the result
// is false for maxTrackingPause.
func (srv *server) mayTrackAll() bool {
	h := &srv.tracking
	h.mu.Lock()
	defer h.mu.Unlock()
	if t := h.tracker.Load(); t != nil && slices.Equal(t.prefixes, []string{""}) {
		if ended, _, why := t.end(); why == trackingOverrun {
			h.narrowUntil = ended.Add(maxTrackingPause)
		}
	}
	return !srv.Now().Before(h.narrowUntil)
}

// tracker returns the tracker for these prefixes and patterns, nil if there are none.
func (srv *server) tracker(ctx context.Context, f *store.Find, match, prefixes, patterns []string, retry bool) *tracker {
	h := &srv.tracking
	h.mu.Lock()
	defer h.mu.Unlock()
	t := h.tracker.Load()
	if t != nil && t.listensFor(match, prefixes, patterns) {
		ended, lasted, why := t.end()
		// After a failover, tracking is tried again at once. The last tracker may have ended only because the demoted
		// primary rejected WAIT, which the new primary may accept.
		isNewServer := why != "" && srv.failedOverSince(ended)
		if lasted >= trackingStable || isNewServer {
			h.pause = trackingPause
		}
		rejected := why == trackingRefused || why == trackingNoWait
		staysOff := func() bool { return rejected || srv.Now().Sub(ended) < h.pause }
		if why == "" || !retry && !isNewServer && staysOff() {
			return t
		}
	}

	srv.Suspend()
	if len(prefixes)+len(patterns) == 0 {
		h.tracker.Store(nil)
		return nil
	}
	h.pause = min(max(trackingPause, 2*h.pause), maxTrackingPause)
	t = srv.startTracker(ctx, match, prefixes, patterns, f.Budget)
	h.tracker.Store(t)
	select {
	case <-t.settled:
	case <-time.After(confirmWait):
	}
	return t
}

func (t *tracker) listensFor(match, prefixes, patterns []string) bool {
	// The globs in match are used only to filter keyspace notifications, so they may differ if there are no channel
	// patterns.
	filtersAlike := len(patterns) == 0 || slices.Equal(t.match, match)
	return filtersAlike && slices.Equal(t.prefixes, prefixes) && slices.Equal(t.patterns, patterns)
}

// freeMemory is the room below maxmemory in bytes, or plenty where there is no limit.
func freeMemory(f evidence.Facts) int64 {
	if f.MaxMemory.Value == 0 {
		return math.MaxInt64
	}
	return f.MaxMemory.Value - f.UsedMemory.Value
}

// whyNotListen returns why tracking must stay off: the notifications that the server buffers could push it past
// maxmemory. It returns "" if the server is known to have enough free memory.
func whyNotListen(f evidence.Facts) string {
	switch {
	case !f.MaxMemory.Known || !f.UsedMemory.Known:
		return trackingNoInfo
	case freeMemory(f) < memoryReserve:
		return trackingNoMemory
	}
	return ""
}

// leaseFor returns the length of tracking's lease: how long the server goes on sending notifications if dlock stalls
// and stops renewing it. It is short enough that the buffered notifications cannot fill the server's free memory.
func leaseFor(f evidence.Facts) time.Duration {
	seconds := float64(max(freeMemory(f), memoryReserve)) / floodRate
	return time.Duration(min(seconds, longestLease.Seconds()) * float64(time.Second))
}

// readsWhenWritten reports whether a key is read as soon as tracking reports a write to it. Any other key is left to
// the scan, which limits how many keys of application data it reads.
func (srv *server) readsWhenWritten(f *store.Find, name string) bool {
	matches := dialect.MatchesAny(f.Match, name)
	l := &srv.of.libraries
	if matches && l.Expects(name) {
		return true
	}
	return (matches || f.Discover) && l.Announces(name)
}

// splitWritten splits written names into locks to read and companions. A name may be that of a deleted key,
// or of a key in another database.
func (srv *server) splitWritten(
	ctx context.Context, c *cost, f *store.Find, names []string,
) (locks []string, companions []evidence.Sighting, err error) {
	var sightings []evidence.Sighting
	for _, name := range names {
		if !srv.readsWhenWritten(f, name) {
			continue
		}
		if one, ok := evidence.Sight(srv.of.libraries, name); ok {
			sightings = append(sightings, one)
		} else {
			locks = append(locks, name)
		}
	}
	more, companions, err := srv.checkCompanions(ctx, c, sightings)
	return append(locks, more...), companions, err
}
