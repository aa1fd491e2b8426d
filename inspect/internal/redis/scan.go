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
	// A scan that is not repeated needs no pause until it has used shortScan of the server's time. Later it pauses
	// for at least shortestPause, since timers are not exact.
	shortScan, shortestPause = 50 * time.Millisecond, 10 * time.Millisecond
	// A poll takes no more pages from its reader once it has this many locks to read, on any link and on a slow one.
	maxFound, maxFoundOnSlowLink = 50_000, 2000
	// readCost bounds the server time of one small read. The rest of its round trip is a delay elsewhere.
	readCost = 10 * time.Microsecond
)

// search continues a scan, and returns the locks and companions that it found. With an error it
// returns the locks found until then.
func (p *probe) search(
	ctx context.Context, c *cost, s *scanState, limit store.Limit,
) ([]string, []evidence.Sighting, error) {
	early, err := p.takeMatched(ctx, c, s)
	if err != nil {
		return early, nil, err
	}
	names, err := p.scan(ctx, c, s, limit)
	names = union(names, early)
	if err != nil {
		return names, nil, err
	}

	s.sightings = slices.DeleteFunc(s.sightings, func(one evidence.Sighting) bool {
		return s.isLeftToStream(one.Key) || s.isLeftToStream(one.Of) // without its lock it would seem orphaned
	})
	locks, companions, err := p.splitCompanions(ctx, c, s.sightings)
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
func (p *probe) scan(ctx context.Context, c *cost, s *scanState, limit store.Limit) ([]string, error) {
	s.found = s.found[:0]
	if !s.running {
		p.beginPass(s)
	}
	if s.suspendsMainPass() {
		s.reader.stop()
		return s.found, nil
	}
	if s.reader.isRunning() {
		if err := p.takePages(ctx, c, s, limit); err != nil {
			return s.found, err
		}
	}
	var err error
	if s.running && !s.reader.isRunning() {
		err = p.fetchPages(ctx, c, s, limit)
	}
	return s.found, err
}

func (p *probe) beginPass(s *scanState) {
	s.begin(p.Now(), p.Isolated)
	s.others.beginPass()
	isShortList := s.forms.isEnabled && p.ForReader && !s.isRepeated
	if isShortList {
		s.filter.reads = make(map[string]int)
	}
	p.of.possible.dropMissing(p, s.filter.before)
	for _, name := range s.exact {
		if !p.noteCompanion(s, name) && s.seen.Add(name) {
			s.found = append(s.found, name)
		}
	}
	if len(s.patterns) == 0 {
		s.finish(0)
	}
}

// takePages processes what the reader has fetched since the last poll.
func (p *probe) takePages(ctx context.Context, c *cost, s *scanState, limit store.Limit) error {
	same, err := p.isSameServer(ctx, c, s)
	if err != nil {
		return err
	}
	if !same {
		p.restartPass(s)
		return nil
	}
	enough := int(min(maxFound, s.pacer.link().scale(maxFoundOnSlowLink)))

	// This is mostly dlock's own work, so it may take longer than requests to the server would.
	deadline := p.Now().Add(2 * limit.Wall)
	for s.running && len(s.found) < enough && !p.Now().After(deadline) {
		pages, names := s.reader.take(p.Now())
		if len(pages) == 0 {
			return nil
		}
		before := *c
		if err := p.keepLocks(ctx, c, s, names, pages[len(pages)-1].cursor == 0); err != nil {
			s.reader.stop()
			return err
		}
		reads := c.readTime(before)
		s.spent += reads
		s.pacer.charge(reads, p.Now())
		p.advance(s, pages...)
	}
	return nil
}

// restartPass starts again on a server that has replaced another.
func (p *probe) restartPass(s *scanState) {
	s.restarts++
	if s.restarts > maxRestarts && !s.isRepeated {
		s.Cut = true
		s.finish(0)
		return
	}
	s.abandon()
	s.found = s.found[:0]
	p.beginPass(s)
}

// fetchPages scans until the pass ends or a limit is reached.
func (p *probe) fetchPages(ctx context.Context, c *cost, s *scanState, limit store.Limit) error {
	stalls := stall.StartMeter(p.Now)
	defer stalls.Stop()
	start := p.Now()
	spentBefore := s.spent
	for n := 0; s.running; n++ {
		s.match(p.mainPattern(s))
		s.survey.notePattern(s.pattern)
		request := s.pacer.request(&s.pass)

		// Without the server's own timing, the shortest round trip counts as the network's time. If that were a
		// page, the work that all pages have in common would be free. A poll's first round trip may have to
		// connect or wake an idle server, so the second page gets a measurement too.
		needsRTT := !request.timed && c.answered && s.budget < 1
		if needsRTT && n < 2 {
			before := p.Now()
			if err := p.ping(ctx, c); err != nil {
				return err
			}
			start = start.Add(p.Now().Sub(before))
		}
		stalls.Take() // discards stalls before the page
		if err := p.fetchPage(ctx, c, s, request, stalls); err != nil {
			return err
		}
		if err := s.pause(ctx); err != nil {
			return failure(err)
		}

		s.IsPreview = limit.MayPreview && p.isWorthPreviewing(s)
		hasEnough := s.IsPreview || s.givesUp(s.found) || reached(len(s.found), limit.Names)
		if hasEnough || reached(p.Now().Sub(start), limit.Wall) || reached(s.spent-spentBefore, limit.Server) {
			break
		}
	}
	return nil
}

// reached reports whether used has reached a limit, of which 0 means none.
func reached[T int | time.Duration](used, limit T) bool { return limit > 0 && used >= limit }

// fetchPage gets and processes one page. If the server rejects SCAN, the pass stops without an error.
func (p *probe) fetchPage(ctx context.Context, c *cost, s *scanState, request pageRequest, stalls *stall.Meter) error {
	sent := p.Now()
	replies, roundTrip, err := p.sendAll(ctx, c, request.commands())
	if err != nil {
		return err
	}
	one, err := request.read(replies, roundTrip, p.networkTime(c, request))
	if errors.Is(err, errBadPage) {
		return failure(err)
	}
	if err != nil {
		p.note("SCAN", err)
		s.stopReaders()
		s.running = false
		s.forms.counter = nil
		s.nextDue = p.Now().Add(factsAge)
		return nil
	}
	p.permit("SCAN")

	same, err := p.isSameServer(ctx, c, s)
	if err != nil {
		return err
	}
	if !same {
		p.restartPass(s)
		return nil
	}
	if s.pages == 0 && one.cursor != 0 {
		if err := p.noteOrigin(ctx, c, s); err != nil {
			return err
		}
	}

	before := *c
	if err := p.keepLocks(ctx, c, s, one.names, one.cursor == 0); err != nil {
		return err
	}
	reads := c.since(before, 0).Server
	if one.timed {
		reads = c.readTime(before)
	}
	s.pacer.measure(one)
	s.account(one, reads, stalls.Take(), sent)
	p.advance(s, one)
	return nil
}

// networkTime is the round trip of a request without work. No ping precedes a timed page.
func (p *probe) networkTime(c *cost, request pageRequest) time.Duration {
	if request.timed {
		return p.shortestRTT()
	}
	return c.rtt.Value
}

// account charges a page that a poll has fetched, and the reads that filtered its names, without dlock's own stalls.
func (s *scanState) account(one *page, reads, stalled time.Duration, sent time.Time) {
	used := one.server + reads
	if !one.timed {
		used = max(pageFloor, s.costs.Charge(used, stalled))
		one.server = min(one.server, used)
	}
	one.roundTrip = max(one.server, one.roundTrip-stalled)
	s.spent += used - one.server
	if s.isPaced() {
		s.pacer.charge(used, sent)
		s.pacer.slowDown(one)
	}
}

// isPaced reports whether some pass waits for the pacer. The limits of its polls pace the rest of a Watch.
func (s *scanState) isPaced() bool {
	if s.isRepeated {
		isReading := func(m *matchedPass) bool { return m.reader.isRunning() }
		return s.reader.isRunning() || slices.ContainsFunc(s.matched, isReading)
	}
	return !s.unthrottled && s.spent >= shortScan
}

// pause keeps a scan that is not repeated within its share of the server's time.
func (s *scanState) pause(ctx context.Context) error {
	debt := s.pacer.debt()
	if s.isRepeated || !s.running || debt < shortestPause {
		return nil
	}
	return store.Sleep(ctx, debt)
}

// keepLocks adds the locks among some names of the main pass to s.found. areLast says that the pass ends with them.
func (p *probe) keepLocks(ctx context.Context, c *cost, s *scanState, names []string, areLast bool) error {
	if s.shared {
		names = s.seen.Missing(names) // skips what other nodes have found
	}
	locks, err := p.pick(ctx, c, s, names)
	if err != nil {
		return err
	}
	if areLast && s.siblings != nil {
		isolated, err := p.findIsolated(ctx, c, s)
		if err != nil {
			return err
		}
		locks = append(locks, isolated...)
	}

	locks, full := s.seen.Sift(locks, p.maxNames(s))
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
func (p *probe) advance(s *scanState, pages ...*page) {
	for _, one := range pages {
		s.advance(one)
	}
	percent := 100
	if s.running && !s.Cut {
		percent = s.percent(p.keyCount())
		s.Percent = percent
	} else {
		s.finish(p.keyCount())
	}
	if p.ScanProgress != nil {
		p.ScanProgress(p.name, percent)
	}
}
