package inspect

import (
	"context"
	"slices"
	"time"

	"dlock/lockcore"
)

// job is one look at one node.
type job struct {
	scan  *scanState // nil: names are not looked for
	limit slice
	keys  []*knownKey
	// rest are keys that are asked about in turn: only for what changes fast,
	// and of all known ones, which are total.
	rest   []*knownKey
	total  int
	passed time.Time            // when the node's last whole scan began, zero if none was
	fresh  func(*knownKey) bool // whose values are to be read in any case; nil is none
	asks   func(*knownKey) bool // whose companions are asked in any case; nil is all
	learn  bool                 // ask the server about itself if that was long ago
	plain  bool                 // ask for nothing but remaining lives and values
	feed   *feed                // what it has found is the report; nil for none
	extra  bool                 // it is none of the looks that come in turn

	// What follows is set by launch. answered says that the node did so in the look
	// before.
	answered bool
	// about and turn are what keys and rest come to for this node.
	about, turn []asked
	// recall turns names that the scan finds into what is to be asked about them;
	// nil has all asked about that are new to the scan.
	recall func(names []string) []asked
	// mine tells which names that the scan finds are to be asked about here;
	// nil is all.
	mine func(key string) bool
}

// report is what came of a job.
type report struct {
	member int
	asked  []asked
	turn   []asked    // those of job.rest
	sights []sighting // companions that a scan has found
	others []string   // names that were found and are to be asked about elsewhere
	cost   cost
	keys   spending // on job.keys
	rest   spending // on job.rest
	extra  bool     // that of the job
	err    error

	scanned *scanned  // how far the scan is, nil if there was none
	at      time.Time // when a feed has asked
	plain   bool      // a feed has asked for nothing but remaining lives and values
}

// spending is what asking about some keys took: of our time, and of the server's
// as far as we can tell.
type spending struct {
	keys         int
	wall, server time.Duration
}

// since is what was spent since the cost was another one.
func (c *cost) since(before cost, keys int) spending {
	trips, wire := c.trips-before.trips, c.wire-before.wire
	if trips == 0 {
		return spending{}
	}
	server := wire - time.Duration(trips)*c.rtt.Value
	return spending{keys: keys, wall: wire, server: max(server, time.Duration(trips)*pageFloor)}
}

// look carries out a job. It always sends at least one command, so that its
// error also tells whether the node is there.
func (p *probe) look(ctx context.Context, j job) report {
	r := report{extra: j.extra, cost: cost{answered: j.answered}}
	if p.broken != nil {
		r.err = &nodeError{p.broken}
		return r
	}
	if j.feed != nil {
		if r = j.feed.next(ctx); r.err == nil && p.relinked() {
			r.err = p.learn(ctx, &r.cost)
		}
		if r.err != nil {
			r.others = r.names()
		}
		return r
	}
	r.asked, r.err = p.doLook(ctx, j, &r)
	if j.scan != nil {
		r.scanned = new(j.scan.scanned())
	}
	return r
}

// search carries on with a scan, and returns the locks and the companions that it
// found; with an error the locks that it had found before.
func (p *probe) search(ctx context.Context, c *cost, s *scanState, limit slice) (names []string, companions []sighting, err error) {
	names, err = p.scan(ctx, c, s, limit)
	if err != nil {
		return names, nil, err
	}
	locks, companions, err := p.sift(ctx, c, s.sights)
	if err != nil {
		return names, nil, err
	}
	s.sights = nil
	if s.shared {
		locks = slices.DeleteFunc(locks, func(name string) bool { return !s.seen.add(name) })
	}
	return append(names, locks...), companions, nil
}

func (p *probe) doLook(ctx context.Context, j job, r *report) ([]asked, error) {
	c := &r.cost
	about := j.about
	if j.scan != nil && j.scan.due(p.now()) {
		j.passed = j.scan.began
		names, companions, err := p.search(ctx, c, j.scan, j.limit)
		if err != nil {
			return nil, err
		}
		r.sights = companions
		about = join(about, j.found(names, r))
	}
	if !j.passed.IsZero() {
		p.presume(about, j.passed)
		p.presume(j.turn, j.passed)
	}
	start := *c
	if err := p.sample(ctx, c, about, manner{plain: j.plain}); err != nil {
		return nil, err
	}
	r.keys = c.since(start, len(about))
	if len(j.turn) > 0 {
		start = *c
		if err := p.sample(ctx, c, j.turn, manner{keys: j.total, quiet: true}); err != nil {
			return nil, err
		}
		r.rest, r.turn = c.since(start, len(j.turn)), j.turn
	}
	if c.commands == 0 {
		b := p.batch()
		b.ask(ctx, "pttl", lockcore.NodeKey(p.prefix))
		if _, _, err := p.send(ctx, c, b); err != nil {
			return nil, err
		}
	}
	if j.learn || p.relinked() {
		// Last, because the first command may have to connect, and the
		// clock is only as exact as its round trip is short.
		if err := p.learn(ctx, c); err != nil {
			return nil, err
		}
	}
	return about, nil
}

// found turns names that a scan has found into questions, and leaves those that are
// for others in the report.
func (j *job) found(names []string, r *report) []asked {
	if j.mine != nil {
		names = slices.DeleteFunc(names, func(name string) bool {
			mine := j.mine(name)
			if !mine {
				r.others = append(r.others, name)
			}
			return !mine
		})
	}
	if j.recall != nil {
		return j.recall(names)
	}
	out := make([]asked, len(names))
	for n, name := range names {
		out[n] = asked{key: name, asks: true}
	}
	return out
}

// presume fills in what a whole scan tells of keys that the node was never asked
// about. SCAN returns everything that is there all the time, so what the last pass
// did not return was not there yet when it began. What stands beside a lock is
// not asked about in the pass that finds it.
func (p *probe) presume(about []asked, passed time.Time) {
	pass := &trip{passed, passed}
	for n := range about {
		a := &about[n]
		if a.known {
			continue
		}
		if _, beside := p.libraries.Place(a.key); !beside {
			a.before, a.known = sample{presence: absent, asked: pass}, true
		}
	}
}

// join adds to questions those about keys that are not among them.
func join(about, more []asked) []asked {
	if len(about) == 0 {
		return more
	}
	twice := make(map[*knownKey]struct{})
	for _, a := range more {
		if a.from != nil {
			twice[a.from] = struct{}{}
		}
	}
	if len(twice) > 0 {
		for n := range about {
			delete(twice, about[n].from)
		}
		more = slices.DeleteFunc(more, func(a asked) bool {
			_, once := twice[a.from]
			return a.from != nil && !once
		})
	}
	return append(about, more...)
}
