package redis

import (
	"errors"
	"time"

	"github.com/redis/go-redis/v9"
)

// pass is one iteration of SCAN over a database. A SCAN cursor stays valid with any MATCH pattern, so a pass may change
// its pattern midway, and a copy of a pass may continue with a different pattern.
type pass struct {
	pattern string
	cursor  uint64
	running bool
	started time.Time
	pages   int64
	visited int64         // about how many keys the server has examined for this pass so far
	spent   time.Duration // the server time that this pass has used so far
	recent  recentPages
}

// start begins the pass again at cursor 0. It keeps the measured cost of recent pages.
func (p *pass) start(now time.Time) {
	*p = pass{pattern: p.pattern, recent: p.recent, running: true, started: now}
}

// match sets the pattern of the following pages. A new pattern drops the measured cost of pages, which depends on it.
func (p *pass) match(pattern string) {
	if pattern != p.pattern {
		p.pattern = pattern
		p.recent = recentPages{}
	}
}

// advance moves past a page. Only cursor 0 ends a pass; an empty page does not.
func (p *pass) advance(one *page) {
	p.cursor = one.cursor
	p.running = one.cursor != 0
	p.pages++
	p.visited += one.count
	p.spent += one.server
	if p.running { // the last page has fewer keys than its COUNT
		p.recent.add(one)
	}
}

// percent estimates the progress of a running pass. keys is the size of the database. If keys is 0, which means
// unknown, the result is 0.
func (p *pass) percent(keys int64) int {
	if keys == 0 {
		return 0
	}
	return int(min(99, max(1, 100*p.visited/keys)))
}

// pageRequest is one SCAN, with the commands that measure it.
type pageRequest struct {
	cursor  uint64
	pattern string
	count   int64
	// timed sends TIME before and after the SCAN, to measure how long the server works on it. On a slow link the
	// duration of the round trip does not show that.
	timed   bool
	withCPU bool
}

func (r pageRequest) commands() [][]any {
	scan := []any{"scan", r.cursor, "match", r.pattern, "count", r.count}
	if !r.timed {
		return [][]any{scan}
	}
	commands := [][]any{{"time"}, scan, {"time"}}
	if r.withCPU {
		commands = append(commands, []any{"info", "cpu"})
	}
	return commands
}

// page is the reply to a [pageRequest].
type page struct {
	cursor    uint64
	names     []string
	count     int64
	bytes     int64
	roundTrip time.Duration
	// server is how long the server worked on the page. If timed is false, it is estimated from the round trip, and so
	// includes random network delays.
	server time.Duration
	timed  bool
	cpu    cpuReading
}

var errBadPage = errors.New("invalid reply to SCAN")

const (
	// pageFloor is the least server time charged for a page, since a round trip minus the latency can come out as zero.
	pageFloor = 50 * time.Microsecond
	// nameFraming is about how many bytes the protocol adds to a name.
	nameFraming = 7
)

// read parses the replies to the request's commands. network is the time of a round trip without work. The error is
// the server's, or errBadPage.
func (r pageRequest) read(replies []*redis.Cmd, roundTrip, network time.Duration) (*page, error) {
	scan := replies[0]
	if r.timed {
		scan = replies[1]
	}
	if err := scan.Err(); err != nil {
		return nil, err
	}
	cursor, names, ok := readPage(scan.Val())
	if !ok {
		return nil, errBadPage
	}

	one := &page{cursor: cursor, names: names, count: r.count, roundTrip: roundTrip}
	one.server = max(pageFloor, roundTrip-network)
	for _, name := range names {
		one.bytes += int64(len(name)) + nameFraming
	}
	if network > maxUntimed {
		// On a slow link, transferring many names takes time that would be mistaken for the server's work. The
		// estimated transfer time is therefore subtracted, but not below the usual cost of a page with this COUNT.
		usual := min(one.server, time.Duration(r.count)*scanCost)
		one.server = max(usual, one.server-assumedLink(network).transferTime(one.bytes))
	}
	if r.timed {
		r.readTiming(one, replies)
	}
	return one, nil
}

// readTiming takes the page's server time from the replies to TIME. It ignores impossible times, since a proxy may
// reply to TIME itself, and a clock may be stepped.
func (r pageRequest) readTiming(one *page, replies []*redis.Cmd) {
	const leastPerKey = 20 * time.Nanosecond
	before, hasBefore := readTime(replies[0].Val())
	after, hasAfter := readTime(replies[2].Val())
	if !hasBefore || !hasAfter {
		return
	}
	least := time.Duration(r.count) * leastPerKey
	if one.cursor == 0 {
		least = 0
	}
	if took := after.Sub(before); took >= least && took <= one.roundTrip {
		one.server = max(pageFloor, took)
		one.timed = true
	}
	if r.withCPU {
		info, _ := replies[3].Val().(string)
		one.cpu = readCPU(info, after)
	}
}

func readPage(reply any) (cursor uint64, names []string, ok bool) {
	cursor, items, ok := readCursorPage(reply)
	list, isList := items.([]any)
	if !ok || !isList {
		return 0, nil, false
	}
	names = make([]string, 0, len(list))
	for _, item := range list {
		name, isString := item.(string)
		if !isString {
			return 0, nil, false
		}
		names = append(names, name)
	}
	return cursor, names, true
}
