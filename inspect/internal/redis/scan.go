package redis

import (
	"context"
	"errors"
	"slices"
	"time"

	"dlock/inspect/evidence"
	"dlock/inspect/internal/stall"
	"dlock/inspect/store"
)

const (
	// A poll takes no more pages from its background reader once it has maxFound locks to read. On a slow link the
	// limit is maxFoundOnSlowLink.
	maxFound, maxFoundOnSlowLink = 50_000, 2000
	// readCost is the most server time that one small read is assumed to take. Any further time in its round trip is
	// attributed to the network or this machine.
	readCost = 10 * time.Microsecond
)

// search continues a scan, and returns the locks and companions that it found. With an error it
// returns the locks found until then.
func (srv *server) search(
	ctx context.Context, c *cost, s *scanState, limit store.Limit,
) ([]string, []evidence.Sighting, error) {
	early, err := srv.takeMatched(ctx, c, s)
	if err != nil {
		return early, nil, err
	}
	names, err := srv.scan(ctx, c, s, limit)
	names = union(names, early)
	if err != nil {
		return names, nil, err
	}

	s.sightings = slices.DeleteFunc(s.sightings, func(one evidence.Sighting) bool {
		// If a lock is left to the Stream, its companions are dropped too. Otherwise they would be reported as having
		// no lock.
		return s.isLeftToStream(one.Key) || s.isLeftToStream(one.Of)
	})
	locks, companions, err := srv.splitCompanions(ctx, c, s.sightings)
	if err != nil {
		return names, nil, err
	}
	s.sightings = nil
	if s.shared {
		locks = slices.DeleteFunc(locks, func(name string) bool { return !s.seen.Add(name) })
	}
	return append(names, locks...), companions, nil
}

// scan continues the main pass, and returns the names that are new in this pass. The slice is valid until the
// next call.
func (srv *server) scan(ctx context.Context, c *cost, s *scanState, limit store.Limit) ([]string, error) {
	s.found = s.found[:0]
	if !s.running {
		srv.beginPass(s)
	}
	if s.suspendsMainPass() {
		s.reader.stop()
		return s.found, nil
	}
	if s.reader.isRunning() {
		if err := srv.takePages(ctx, c, s, limit); err != nil {
			return s.found, err
		}
	}
	var err error
	if s.running && !s.reader.isRunning() {
		err = srv.fetchPages(ctx, c, s, limit)
	}
	return s.found, err
}

func (srv *server) beginPass(s *scanState) {
	s.begin(srv.Now(), srv.Isolated)
	s.others.beginPass()
	isShortList := s.forms.isEnabled && srv.ForReader && !s.isRepeated
	if isShortList {
		s.filter.reads = make(map[string]int)
	}
	srv.of.possible.dropMissing(srv, s.filter.before)
	for _, name := range s.exact {
		if !srv.collectCompanion(s, name) && s.seen.Add(name) {
			s.found = append(s.found, name)
		}
	}
	if len(s.patterns) == 0 {
		s.finish(0)
	}
}

// takePages processes what the reader has fetched since the last poll.
func (srv *server) takePages(ctx context.Context, c *cost, s *scanState, limit store.Limit) error {
	same, err := srv.isSameServer(ctx, c, s)
	if err != nil {
		return err
	}
	if !same {
		srv.restartPass(s)
		return nil
	}
	enough := int(min(maxFound, s.pacer.link().scale(maxFoundOnSlowLink)))

	// Processing fetched pages is mostly dlock's own work and not the server's, so it gets twice the poll's time limit.
	deadline := srv.Now().Add(2 * limit.Wall)
	for s.running && len(s.found) < enough && !srv.Now().After(deadline) {
		pages, names := s.reader.take(srv.Now())
		if len(pages) == 0 {
			return nil
		}
		before := *c
		if err := srv.keepLocks(ctx, c, s, names, pages[len(pages)-1].cursor == 0); err != nil {
			s.reader.stop()
			return err
		}
		reads := c.readTime(before)
		s.spent += reads
		s.pacer.charge(reads, srv.Now())
		srv.advance(s, pages...)
	}
	return nil
}

// restartPass begins the pass again after a restart or failover, which makes the cursor invalid.
func (srv *server) restartPass(s *scanState) {
	s.restarts++
	if s.restarts > maxRestarts && !s.isRepeated {
		s.Cut = true
		s.finish(0)
		return
	}
	s.abandon()
	s.found = s.found[:0]
	srv.beginPass(s)
}

// fetchPages scans until the pass ends or a limit is reached.
func (srv *server) fetchPages(ctx context.Context, c *cost, s *scanState, limit store.Limit) error {
	stalls := stall.StartMeter(srv.Now)
	defer stalls.Stop()
	start := srv.Now()
	spentBefore := s.spent
	for n := 0; s.running; n++ {
		s.match(srv.mainPattern(s))
		s.survey.recordPattern(s.pattern)
		request := s.pacer.request(&s.pass)

		// Without TIME, the server's time for a page is estimated as its round trip minus the poll's shortest round
		// trip. If that shortest trip were itself a SCAN, the estimate would be near zero, so a ping is sent before the
		// first page.
		// The second page gets a ping too, since the first ping may be slow from connecting or from waking an idle
		// server.
		needsRTT := !request.timed && c.answered && s.budget < 1
		if needsRTT && n < 2 {
			before := srv.Now()
			if err := srv.ping(ctx, c); err != nil {
				return err
			}
			start = start.Add(srv.Now().Sub(before))
		}
		stalls.Take() // resets the meter, so that only pauses of this process during this page count
		if err := srv.fetchPage(ctx, c, s, request, stalls); err != nil {
			return err
		}
		if err := s.pause(ctx); err != nil {
			return failure(err)
		}

		s.IsPreview = limit.MayPreview && srv.isWorthPreviewing(s)
		hasEnough := s.IsPreview || s.givesUp(s.found) || reached(len(s.found), limit.Names)
		if hasEnough || reached(srv.Now().Sub(start), limit.Wall) || reached(s.spent-spentBefore, limit.Server) {
			break
		}
	}
	return nil
}

// reached reports whether used has reached a limit, of which 0 means none.
func reached[T int | time.Duration](used, limit T) bool { return limit > 0 && used >= limit }

// fetchPage gets and processes one page. If the server rejects SCAN, the pass stops without an error.
func (srv *server) fetchPage(ctx context.Context, c *cost, s *scanState, request pageRequest, stalls *stall.Meter) error {
	sent := srv.Now()
	replies, roundTrip, err := srv.sendAll(ctx, c, request.commands())
	if err != nil {
		return err
	}
	one, err := request.read(replies, roundTrip, srv.networkTime(c, request))
	if errors.Is(err, errBadPage) {
		return failure(err)
	}
	if err != nil {
		srv.recordRejection("SCAN", err)
		s.stopReaders()
		s.running = false
		s.forms.counter = nil
		s.nextDue = srv.Now().Add(factsAge)
		return nil
	}
	srv.permit("SCAN")

	same, err := srv.isSameServer(ctx, c, s)
	if err != nil {
		return err
	}
	if !same {
		srv.restartPass(s)
		return nil
	}
	if s.pages == 0 && one.cursor != 0 {
		if err := srv.recordOrigin(ctx, c, s); err != nil {
			return err
		}
	}

	before := *c
	if err := srv.keepLocks(ctx, c, s, one.names, one.cursor == 0); err != nil {
		return err
	}
	reads := c.since(before, 0).Server
	if one.timed {
		reads = c.readTime(before)
	}
	s.pacer.measure(one)
	s.account(one, reads, stalls.Take(), sent)
	srv.advance(s, one)
	return nil
}

// networkTime is the duration of a round trip in which the server does no work. Usually that is the shortest round trip
// of this poll. No ping precedes a SCAN that is sent between two TIME commands (request.timed), so for such a SCAN it
// is the shortest round trip of all polls.
func (srv *server) networkTime(c *cost, request pageRequest) time.Duration {
	if request.timed {
		return srv.shortestRTT()
	}
	return c.rtt.Value
}

// keepLocks adds the locks among some names of the main pass to s.found. areLast says that the pass ends with them.
func (srv *server) keepLocks(ctx context.Context, c *cost, s *scanState, names []string, areLast bool) error {
	if s.shared {
		names = s.seen.Missing(names) // drops the names that the scans of other nodes have already found
	}
	locks, err := srv.selectLocks(ctx, c, s, names)
	if err != nil {
		return err
	}
	if areLast && s.siblings != nil {
		isolated, err := srv.findIsolated(ctx, c, s)
		if err != nil {
			return err
		}
		locks = append(locks, isolated...)
	}

	locks, full := s.seen.Sift(locks, srv.maxNames(s))
	s.found = append(s.found, locks...)
	s.Cut = s.Cut || full
	if s.discover && !s.leavesMatches && s.exceeds(s.found) {
		s.leaveMatches()
	}
	if s.Passes == 0 && !s.shared {
		s.Names = s.seen.Len()
	}
	return nil
}

// advance moves the main pass past pages that were processed, and reports its progress.
func (srv *server) advance(s *scanState, pages ...*page) {
	for _, one := range pages {
		s.advance(one)
	}
	percent := 100
	if s.running && !s.Cut {
		percent = s.percent(srv.keyCount())
		s.Percent = percent
	} else {
		s.finish(srv.keyCount())
	}
	if srv.ScanProgress != nil {
		srv.ScanProgress(srv.name, percent)
	}
}
