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
	// The buffer of a stalled listener counts as used memory, and must not cause evictions or rejected
	// writes. So the server stops sending before floodRate bytes a second could fill the room below
	// maxmemory. With less room than memoryReserve, the leases would be too short to renew.
	floodRate, memoryReserve, longestLease = 250 << 20, 64 << 20, 2 * time.Second
	// trackingPause is the first pause after tracking has ended. It doubles, up to
	// maxTrackingPause, until a connection has lasted for trackingStable.
	trackingPause, maxTrackingPause, trackingStable = 2 * time.Second, 5 * time.Minute, time.Minute
	// confirmWait is how long a poll waits for a new tracker, so that the scan begins after it.
	confirmWait = 100 * time.Millisecond
	// drainGrace is how late a poll may be before its tracker ends.
	drainGrace = 10 * time.Second
)

// hints decides when a server's writes are tracked. Tracked names only say which keys to
// read before the scan reaches them. The scan remains the authority.
type hints struct {
	tracker atomic.Pointer[tracker] // the latest, which may have ended; nil for none

	mu    sync.Mutex
	pause time.Duration
	// narrowUntil is when to try again to track all writes, after there were too many.
	narrowUntil time.Time
}

// Suspend closes the tracking connection. A later poll opens a new one.
func (p *probe) Suspend() {
	if t := p.hints.tracker.Load(); t != nil {
		t.stop(trackingSuspended)
	}
}

// slow reports whether a pass takes longer than one poll. A faster scan needs no tracking.
func (p *probe) slow(s *scanState, f *store.Find) bool {
	expected := expectedPassInterval(p.keyCount(), f.Budget)
	// The time of a single page is mostly that of this machine and the network.
	measuredSlow := s.pages > 1 && s.Every > f.Interval
	outlastsPoll := s.running && !s.IsPreview // a preview is continued within its poll
	isSlow := outlastsPoll || expected > f.Interval || measuredSlow
	return len(s.patterns) > 0 && isSlow
}

// expectedPassInterval is how far apart passes over so many keys are, before any was measured.
func expectedPassInterval(keys int64, budget float64) time.Duration {
	return time.Duration(float64(keys) * float64(scanCost) / budget)
}

// track starts or stops tracking as needed, notes the result in the scan's progress, and
// returns the names that were written since the last poll.
func (p *probe) track(ctx context.Context, s *scanState, f *store.Find, retry bool) []string {
	match := slices.Concat(f.Match, f.Followed)
	prefixes, all := trackedPrefixes(match)
	patterns := noticePatterns(p.known().NotifyFlags, p.node.DB(), prefixes, all)
	if searches := f.Discover || !all; searches && p.mayTrackAll() {
		prefixes = []string{""}
	} else if f.Discover {
		all = false // a new group is found only by the scan
	}

	why := whyNotListen(p.known())
	if last := p.hints.tracker.Load(); why != "" {
		prefixes = nil
		patterns = nil
	} else if len(prefixes) == 0 {
		why = trackingNoPrefix
	} else if !p.slow(s, f) && (last == nil || len(last.prefixes) == 0) {
		prefixes = nil
	}

	s.Tracked = time.Time{}
	s.Untracked = why
	s.coverage = coverage{}

	var names []string
	if last := p.hints.tracker.Load(); last != nil { // before a new group replaces it
		names = last.drain(2*f.Interval + drainGrace)
	}
	t := p.tracker(ctx, f, match, prefixes, patterns, retry)
	if t == nil {
		return names
	}

	drained := p.Now()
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

// mayTrackAll reports whether a search may have the server report all writes. That finds a short hold of a
// new group, which a slow scan would miss. Where it exceeds the budget, only known prefixes are tracked.
func (p *probe) mayTrackAll() bool {
	h := &p.hints
	h.mu.Lock()
	defer h.mu.Unlock()
	if t := h.tracker.Load(); t != nil && slices.Equal(t.prefixes, []string{""}) {
		if ended, _, why := t.end(); why == trackingOverrun {
			h.narrowUntil = ended.Add(maxTrackingPause)
		}
	}
	return !p.Now().Before(h.narrowUntil)
}

// tracker returns the tracker for these prefixes and patterns, nil if there are none.
func (p *probe) tracker(ctx context.Context, f *store.Find, match, prefixes, patterns []string, retry bool) *tracker {
	h := &p.hints
	h.mu.Lock()
	defer h.mu.Unlock()
	t := h.tracker.Load()
	if t != nil && t.listensFor(match, prefixes, patterns) {
		ended, lasted, why := t.end()
		// A demoted primary rejects WAIT, which says nothing about its successor.
		isNewServer := why != "" && p.failedOverSince(ended)
		if lasted >= trackingStable || isNewServer {
			h.pause = trackingPause
		}
		rejected := why == trackingRefused || why == trackingNoWait
		staysOff := func() bool { return rejected || p.Now().Sub(ended) < h.pause }
		if why == "" || !retry && !isNewServer && staysOff() {
			return t
		}
	}

	p.Suspend()
	if len(prefixes)+len(patterns) == 0 {
		h.tracker.Store(nil)
		return nil
	}
	h.pause = min(max(trackingPause, 2*h.pause), maxTrackingPause)
	t = p.startTracker(ctx, match, prefixes, patterns, f.Budget)
	h.tracker.Store(t)
	select {
	case <-t.settled:
	case <-time.After(confirmWait):
	}
	return t
}

func (t *tracker) listensFor(match, prefixes, patterns []string) bool {
	// The globs only filter notifications.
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

// whyNotListen says why a listener could harm the server, "" if it cannot.
func whyNotListen(f evidence.Facts) string {
	switch {
	case !f.MaxMemory.Known || !f.UsedMemory.Known:
		return trackingNoInfo
	case freeMemory(f) < memoryReserve:
		return trackingNoMemory
	}
	return ""
}

// leaseFor is how long a server may go on sending to a listener that has stalled.
func leaseFor(f evidence.Facts) time.Duration {
	seconds := float64(max(freeMemory(f), memoryReserve)) / floodRate
	return time.Duration(min(seconds, longestLease.Seconds()) * float64(time.Second))
}

// readsWhenWritten reports whether a key is read as soon as tracking reports it. Other names wait for the
// scan, which limits its reads of data.
func (p *probe) readsWhenWritten(f *store.Find, name string) bool {
	matches := dialect.MatchesAny(f.Match, name)
	l := &p.of.libraries
	if matches && l.Expects(name) {
		return true
	}
	return (matches || f.Discover) && l.Announces(name)
}

// hinted splits written names into locks to read and companions. A name may be that of a deleted key,
// or of a key in another database.
func (p *probe) hinted(
	ctx context.Context, c *cost, f *store.Find, names []string,
) (locks []string, companions []evidence.Sighting, err error) {
	var sightings []evidence.Sighting
	for _, name := range names {
		if !p.readsWhenWritten(f, name) {
			continue
		}
		if one, ok := evidence.Sight(p.of.libraries, name); ok {
			sightings = append(sightings, one)
		} else {
			locks = append(locks, name)
		}
	}
	more, companions, err := p.checkCompanions(ctx, c, sightings)
	return append(locks, more...), companions, err
}
