package redis

import (
	"cmp"
	"context"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"dlock/inspect/internal/stall"
	"dlock/inspect/store"
)

const (
	// If a round trip takes at most maxUntimed, its duration is a good estimate of the server's time for a page. In a
	// longer round trip, network delays hide the server's time. SCAN is then sent between two TIME commands.
	maxUntimed = 2 * time.Millisecond
	// A page (one SCAN) blocks the server, and should take at most 10 ms. pageTime is the target for sizing pages. It
	// is below 10 ms, since the size is computed from the fastest recent page, and a typical page is slower.
	pageTime = 8 * time.Millisecond
	// These bound the COUNT of a page, and how much larger it is than the one before.
	minPageKeys, maxPageKeys, pageGrowth = 100, 25_000, 5
	// These bound the bytes of a page's reply on a slow link, so that pages do not delay the reads of locks for long.
	// While a user waits for the scan, the pages of all nodes together may have urgentPageBytes. Otherwise each page
	// may have backgroundPageBytes. Pages also shrink if their transfer takes longer than maxTransfer.
	urgentPageBytes, backgroundPageBytes = 128 << 10, 32 << 10
	maxTransfer                          = 250 * time.Millisecond
	// In a database of more than largeKeyspace keys, the first pass of a Watch multiplies the usual COUNT by
	// firstPages. By default that gives 2,000 keys per page, or about 2 ms of the server's time.
	largeKeyspace, firstPages = 100_000, 4
	// singleScanShare is the share of the server's time for a scan that is not repeated.
	singleScanShare = 0.5
	// A scan that is not repeated needs no pause until it has used shortScan of the server's time. Later it pauses
	// for at least shortestPause, since timers are not exact.
	shortScan, shortestPause = 50 * time.Millisecond, 10 * time.Millisecond
	// On a saturated server, a scan's share is divided by saturatedDivisor. The server's CPU use is read every
	// cpuInterval.
	saturatedDivisor, cpuInterval = 3, 500 * time.Millisecond
)

// urgentBytes is the most bytes that one server's page may have on a slow link, while a user waits for the scan. All
// servers divide a total among them. The total is urgentPageBytes, or the bytes that the link can transfer during one
// round trip if that is more, since smaller pages would leave the link to a distant server idle.
func (srv *server) urgentBytes() int64 {
	together := max(urgentPageBytes, int64(srv.shortestRTT()/slowLinkPerByte))
	return min(urgentPageBytes, together/srv.of.serverCount())
}

// recentPages is what the last pages of a pass have cost.
type recentPages struct {
	perKey [4]time.Duration // server time, the newest first

	// These describe the newest page.
	count, bytes int64
	roundTrip    time.Duration
	outside      time.Duration // the part of its round trip that was not the server's work
	timed        bool
}

func (r *recentPages) add(one *page) {
	copy(r.perKey[1:], r.perKey[:])
	r.perKey[0] = max(1, one.server/time.Duration(max(1, one.count)))
	r.count = one.count
	r.bytes = one.bytes
	r.roundTrip = one.roundTrip
	r.outside = one.roundTrip - one.server
	r.timed = one.timed
}

// costPerKey returns the server time per key of the fastest recent page, since a busy machine can only lengthen a
// measurement.
func (r *recentPages) costPerKey() time.Duration {
	least := r.perKey[0]
	for _, cost := range r.perKey {
		if cost > 0 {
			least = min(least, cost)
		}
	}
	if !r.timed {
		return max(least, scanCost)
	}
	return least
}

// allowance has the current limits on the load that a scan's passes put on the server and the network.
type allowance struct {
	share     float64       // the fraction of the server's time that all passes together may use
	perPoll   time.Duration // the server time of one poll, 0 without polls
	count     int64         // the COUNT of a page before any page's cost has been measured
	pageBytes int64
}

// pacer sizes the pages of all passes of one scan, and spaces them. It is safe for concurrent use.
type pacer struct {
	server *server
	// replaced says that the Watch has begun a newer scan, with another pacer. The goroutines that fetch pages for this
	// pacer's scan then stop.
	replaced atomic.Bool

	mu sync.Mutex
	allowance
	meter     linkMeter
	free      time.Time // when the next page may be sent without exceeding the scan's share of the server's time
	cpu       cpuReading
	cpuAsked  time.Time
	saturated bool
}

func (p *pacer) allow(a allowance) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.allowance = a
}

// request returns the SCAN for the next page of a pass.
func (p *pacer) request(of *pass) pageRequest {
	facts := p.server.known()
	p.mu.Lock()
	defer p.mu.Unlock()
	r := pageRequest{cursor: of.cursor, pattern: of.pattern, count: p.count}
	if p.server.SizePages && of.recent.count > 0 {
		r.count = p.size(&of.recent)
	}

	isWorthTiming := p.count > p.server.ScanCount || max(p.server.shortestRTT(), of.recent.roundTrip) > maxUntimed
	r.timed = isWorthTiming && facts.Clock.Known
	now := p.server.Now()
	isCPUDue := of.pages > 0 && now.Sub(p.cpuAsked) >= cpuInterval
	if r.timed && isCPUDue && p.server.allowed("INFO") {
		r.withCPU = true
		p.cpuAsked = now
	}
	return r
}

// size returns the COUNT of the next page, from what the last pages have cost.
func (p *pacer) size(last *recentPages) int64 {
	perKey := last.costPerKey()
	count := min(int64(p.timePerPage()/perKey), pageGrowth*last.count, maxPageKeys)
	// The starting COUNT, p.count, is a lower bound here. If a page was not measured with TIME, a network delay looks
	// like a slow server, and would shrink the pages needlessly.
	count = max(count, p.count)
	count = min(count, last.count*p.bytesPerPage(last)/max(1, last.bytes))
	count = max(count, p.server.ScanCount)
	if last.timed {
		count = min(count, max(minPageKeys, int64(pageTime/perKey)))
	}
	return count
}

// timePerPage is the server time that one page should take; COUNT is raised until a page takes that long. It grows with
// the round-trip time, since fewer and larger pages save more time when the server is far away.
func (p *pacer) timePerPage() time.Duration {
	return min(pageTime, p.server.shortestRTT()/4, cmp.Or(p.perPoll, pageTime))
}

func (p *pacer) bytesPerPage(last *recentPages) int64 {
	l := p.meter.link(p.server.shortestRTT())
	allowed := l.scale(p.pageBytes)
	took := last.outside - l.rtt
	if took <= 0 || last.bytes < measurableBytes {
		return allowed
	}
	return min(allowed, last.bytes*int64(maxTransfer)/int64(took))
}

// measure updates the estimate of the link's speed from the time that a page took to arrive.
func (p *pacer) measure(one *page) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.meter.add(one, p.server.shortestRTT())
}

func (p *pacer) link() link {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.meter.link(p.server.shortestRTT())
}

// charge accounts for work that takes the given time on the server, by postponing p.free so that the scan stays within
// its share of the server's time. It returns how long after began this work must wait because of earlier work. A
// negative server time corrects an earlier estimate that was too high.
func (p *pacer) charge(server time.Duration, began time.Time) (wait time.Duration) {
	p.mu.Lock()
	defer p.mu.Unlock()
	share := p.share
	if p.saturated {
		share /= saturatedDivisor
	}
	if p.free.Before(began) {
		p.free = began
	}
	wait = p.free.Sub(began)
	p.free = p.free.Add(time.Duration(float64(server) / share))
	return wait
}

// slowDown records whether the server is saturated. If a page's reply was late, it also postpones all passes by that
// delay, since the server or the link is then busy with other work.
func (p *pacer) slowDown(one *page) {
	rtt := p.server.shortestRTT()
	late := one.roundTrip - one.server - rtt
	usualJitter := rtt / 2
	p.mu.Lock()
	defer p.mu.Unlock()
	if one.cpu.seconds > 0 {
		p.saturated = one.cpu.isSaturatedSince(p.cpu)
		p.cpu = one.cpu
	}
	// The time that a slow link needs to transfer the reply does not count as a delay.
	excess := late - usualJitter - time.Duration(one.bytes)*slowLinkPerByte
	if excess <= 0 {
		return
	}
	if now := p.server.Now(); p.free.Before(now) {
		p.free = now
	}
	p.free = p.free.Add(excess)
}

// debt is how long the next page has to wait.
func (p *pacer) debt() time.Duration {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.free.Sub(p.server.Now())
}

// passTime has two estimates of how long a pass takes. byShare assumes that only its share of the server's time limits
// it, and byLink that only the network does.
type passTime struct{ byShare, byLink time.Duration }

func (t passTime) total() time.Duration { return max(t.byShare, t.byLink) }

// estimate returns how long a pass with a pattern takes over the given number of keys.
func (p *pacer) estimate(pattern string, keys int64) passTime {
	l := p.link()
	p.mu.Lock()
	defer p.mu.Unlock()
	perKey := scanCost
	if pattern != allNames && pattern[0] == '*' {
		perKey *= 2 // a pattern that begins with * is tried at each position of a name
	}
	work := time.Duration(keys) * perKey
	pages := keys / max(1, p.count, int64(p.timePerPage()/perKey))
	var bytes int64
	if pattern == allNames {
		bytes = keys * bytesPerName
		pages = max(pages, bytes/l.scale(p.pageBytes))
	}
	return passTime{
		byShare: time.Duration(float64(work) / p.share),
		byLink:  work + l.transferTime(bytes*p.server.of.serverCount()) + time.Duration(pages)*l.rtt,
	}
}

// allowanceOf returns what the passes of a Watch may use until the next poll.
func (srv *server) allowanceOf(s *scanState, f *store.Find) allowance {
	perPoll := max(1, f.Limit.Server)
	a := allowance{
		share:     float64(perPoll) / float64(f.Interval),
		perPoll:   perPoll,
		count:     srv.ScanCount,
		pageBytes: backgroundPageBytes,
	}
	if s.Passes > 0 {
		return a
	}
	if s.wantsOnlyLocks {
		a.share = max(a.share, singleScanShare)
	}
	a.pageBytes = srv.urgentBytes()
	if srv.keyCount() > largeKeyspace {
		a.count *= firstPages
	}
	return a
}

// account adds up the server time of a page that a poll has fetched, and of the reads that filtered its names, and
// charges it to the scan. stalled is how long this process was paused meanwhile, which does not count as server time.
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

// isPaced reports whether the server time of pages is charged to the pacer, which delays later pages. In a Watch that
// is needed only while a [pageReader] runs in the background, since each poll has its own time limit. A one-time scan
// is paced once it has used shortScan, unless it is unthrottled.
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

// fetchPaced fetches the next page of a pass, after waiting long enough to keep the scan within its share of the
// server's time. Before it waits, it reserves the page's expected server time with the pacer, so that the pages of
// concurrent passes queue up behind this page.
func fetchPaced(ctx context.Context, from *server, pace *pacer, of *pass) (*page, error) {
	request := pace.request(of)
	expected := time.Duration(request.count) * of.recent.costPerKey()
	reserved := from.Now()
	if err := store.Sleep(ctx, pace.charge(expected, reserved)); err != nil {
		return nil, err
	}

	stalls := stall.StartMeter(from.Now)
	defer stalls.Stop()
	replies, roundTrip, err := from.sendAll(ctx, new(cost), request.commands())
	if err != nil {
		return nil, err
	}
	stalled := stalls.Take()
	one, err := request.read(replies, max(0, roundTrip-stalled), pace.server.shortestRTT())
	if err != nil {
		return nil, err
	}
	// If dlock's own process was paused during the round trip, the page is not used to measure the network's speed. The
	// pause was subtracted from the round trip although data kept arriving, so the network would seem too fast.
	if stalled == 0 {
		pace.measure(one)
	}
	pace.charge(one.server-expected, reserved)
	pace.slowDown(one)
	return one, nil
}
