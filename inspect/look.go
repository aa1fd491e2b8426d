package inspect

import (
	"context"
	"slices"
	"time"

	"dlock/inspect/dialect"
	"dlock/lockcore"
)

// spending is what asking about some keys took: of our time, and of the server's
// as far as we can tell.
type spending struct {
	keys         int
	wall, server time.Duration
}

func (p *probe) Describe() Description {
	return Description{Name: p.name, Addr: p.node.Addr(), Timeout: p.node.Timeout(), Missing: p.broken != nil}
}

// report is a report while it is made.
type report struct {
	Report
	cost cost
	at   time.Time // when a feed has asked
}

func (p *probe) Look(ctx context.Context, q Request) Report {
	r := report{cost: cost{answered: q.Answered}}
	r.err = p.look(ctx, q, &r)
	return p.finish(&r)
}

// finish adds what each report tells of the server.
func (p *probe) finish(r *report) Report {
	if r.err != nil {
		p.of.doubt()
	}
	r.Facts, r.Denied, r.Unlisted = p.known(), p.denied(), p.refusal("SCAN")
	r.Commands, r.Wire, r.RTT = r.cost.commands, r.cost.wire, r.cost.rtt
	return r.Report
}

// look finds keys, asks about them, and asks the server about itself.
func (p *probe) look(ctx context.Context, q Request, r *report) error {
	if p.broken != nil {
		return failure(p.broken)
	}
	if q.Retry {
		p.forget()
	}
	c := &r.cost
	r.asked = q.About
	if q.Find != nil {
		if err := p.find(ctx, q, r); err != nil {
			return err
		}
	}
	if !q.Passed.IsZero() {
		p.presume(r.asked, q.Passed)
	}
	start, full := *c, len(r.asked)-q.InTurn
	if err := p.sample(ctx, c, r.asked[:full], manner{plain: q.Plain}); err != nil {
		return err
	}
	r.keys, start = c.since(start, full), *c
	if err := p.sample(ctx, c, r.asked[full:], manner{keys: q.Total, quiet: true}); err != nil {
		return err
	}
	r.rest = c.since(start, q.InTurn)
	if c.commands == 0 {
		b := p.batch()
		b.ask(ctx, "pttl", lockcore.NodeKey(p.Prefix))
		if _, _, err := p.send(ctx, c, b); err != nil {
			return err
		}
	}
	if q.Facts || p.relinked() {
		// Last, because the first command may have to connect, and the
		// clock is only as exact as its round trip is short.
		return p.learn(ctx, c)
	}
	return nil
}

// find carries on with the scan if that is due, and adds questions about what it finds.
func (p *probe) find(ctx context.Context, q Request, r *report) error {
	f := q.Find
	s, ok := f.Last.Cursor.(*scanState)
	if !ok {
		s = new(newScan(p, f.Match, f.Budget))
		s.Cursor = s
	}
	if s.budget = f.Budget; f.Anew {
		s.abandon()
	}
	if !q.Retry && !s.due(p.Now()) {
		return nil
	}
	names, companions, err := p.search(ctx, &r.cost, s, f.Limit)
	if r.scanned, r.sights = new(s.scanned), companions; err != nil {
		return err
	}
	found, others := f.Sort(names)
	if r.others = others; len(r.asked) == 0 {
		r.asked = found // there may be a million, which are not to be copied
		return nil
	}
	full := len(r.asked) - q.InTurn
	r.asked = slices.Insert(r.asked, full, without(found, r.asked[:full])...)
	return nil
}

// without drops the questions that are among the others.
func without(found, others []asked) []asked {
	if !slices.ContainsFunc(found, func(a asked) bool { return a.from != nil }) {
		return found
	}
	twice := make(map[any]bool, len(others))
	for n := range others {
		twice[others[n].from] = true
	}
	return slices.DeleteFunc(found, func(a asked) bool { return twice[a.from] })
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
		if _, beside := p.of.libraries.Place(a.key); !beside {
			a.before, a.known = sample{presence: absent, asked: pass}, true
		}
	}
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

func (p *probe) Release(ctx context.Context, a action) (dialect.Effect, error) {
	if a.Script == nil {
		return 0, &Failure{Cause: OtherCause, Text: "the plan was made for another kind of store"}
	}
	client := p.node.Client()
	if p.of.topology == Cluster {
		client = p.of.nodes[0].Client() // which goes where the slot is by then
	}
	effect, err := a.Script.Run(ctx, client)
	if err != nil {
		return 0, failure(err)
	}
	return effect, nil
}
