package redis

import (
	"cmp"
	"context"
	"slices"
	"time"

	"dlock/inspect/evidence"
	"dlock/inspect/store"
	"dlock/lockcore"
)

func (p *probe) Describe() store.Description {
	return store.Description{
		Name:      p.name,
		Addr:      p.node.Addr(),
		Timeout:   p.node.Timeout(),
		RepliedAt: p.lastReply(),
		Missing:   p.broken != nil || p.of.superseded.Load(),
	}
}

// report is a [store.Report] under construction.
type report struct {
	store.Report
	cost      cost
	at        time.Time      // when a feed read its keys
	unchanged *unchangedKeys // nil without a search

	unlistedReads []store.Question // see [probe.reportUnlisted]
}

func (p *probe) Look(ctx context.Context, q store.Request) store.Report {
	isFirstPoll := q.Find != nil && !q.Answered && !q.Retry // a command gives up if that one fails
	r := report{cost: cost{answered: q.Answered, awaitsReconnect: q.Once || isFirstPoll}}
	r.Err = p.poll(ctx, q, &r)
	return p.finish(&r)
}

// finish adds the server's facts, its rejected commands and the cost to a report.
func (p *probe) finish(r *report) store.Report {
	if r.Err != nil {
		p.of.markStale()
	}
	r.Facts = p.known()
	r.Unlisted = p.refusal("SCAN")
	if r.Facts.Saving { // only known here, since the first request reads the facts after the keys
		dropFrozenIdleTimes(r.Answers, r.Facts.NotSavingAt)
	}
	p.reportUnlisted(r)
	r.Denied, r.Removed = p.denied()
	r.Facts.NoConfig = slices.Contains(r.Removed, "CONFIG")
	r.Facts.NoMonitor = r.Facts.NoMonitor || p.node.MonitorRejected()
	r.Commands = r.cost.commands
	r.Wire = r.cost.wire
	r.RTT = r.cost.rtt
	return r.Report
}

// poll serves one request: it scans, reads the keys, and then reads the server's facts.
func (p *probe) poll(ctx context.Context, q store.Request, r *report) error {
	if p.broken != nil {
		return failure(p.broken)
	}
	if err := p.unreached.Swap(nil); err != nil {
		return failure(*err)
	}
	if q.Retry {
		p.resetRejections()
	}

	c := &r.cost
	r.Answers = q.About
	if q.Find != nil {
		if err := p.find(ctx, q, r); err != nil {
			return err
		}
	}
	p.attachFirstReads(r.Answers, p.of.libraries.IsIsolated)
	p.presumeAbsent(r.Answers, q, r.unchanged)

	start := *c
	full := len(r.Answers) - q.InTurn
	how := sampleOptions{plain: q.Plain, once: q.Once, unchanged: r.unchanged}
	if err := p.sample(ctx, c, r.Answers[:full], how); err != nil {
		return err
	}
	r.Spent = c.since(start, full)

	start = *c
	if err := p.sample(ctx, c, r.Answers[full:], sampleOptions{keys: q.Total, quiet: true}); err != nil {
		return err
	}
	r.SpentInTurn = c.since(start, q.InTurn)

	if c.commands == 0 {
		if err := p.ping(ctx, c); err != nil {
			return err
		}
	}
	if p.mayHaveLost(r.Answers, q.Find != nil) || p.mayHaveExpired(r.Answers) {
		return p.readFacts(ctx, c)
	}
	if q.Facts || p.reconnected() {
		// Last, because the first command may have to connect, and a long round trip makes the clock reading
		// inexact.
		return p.refreshFacts(ctx, c)
	}
	return nil
}

// ping is a round trip that takes almost none of the server's time. PING would need one
// more permission, and PTTL counts as a miss, so it is used only where TIME is not known to work.
func (p *probe) ping(ctx context.Context, c *cost) error {
	b := p.batch()
	if p.known().Clock.Known {
		b.ask(ctx, "time")
	} else {
		b.ask(ctx, "pttl", lockcore.NodeKey(p.Prefix))
	}
	_, _, err := p.send(ctx, c, b)
	return err
}

// find continues the scan if that is due, and adds the keys that it finds to those to read.
func (p *probe) find(ctx context.Context, q store.Request, r *report) error {
	f := q.Find
	s := p.scanFor(f)
	var lost undelivered
	if f.Anew {
		s.Began = f.Last.Began // the caller does not count a pass that has ended in a failed poll
		if err := p.resume(ctx, &r.cost, s, f); err != nil {
			return err
		}
		lost.names = s.undelivered.names
		if s.running { // companions are not read again, so they must be of this server
			lost.companions = s.undelivered.companions
		}
	}

	began := p.Now()
	lastDrained := s.coverage.drained
	names, companions, err := p.discover(ctx, r, s, f, q.Retry)
	names = union(names, lost.names)
	r.Companions = append(companions, lost.companions...)
	r.Progress = new(s.Progress)
	r.unlistedReads = s.forms.keys.takeUnsaved(s.filter.locks)
	if s.isRepeated {
		s.undelivered = undelivered{slices.Clone(names), slices.Clone(r.Companions)}
	}
	if err != nil {
		return err
	}
	if s.givesUp(names) {
		r.GaveUp = true
		r.Companions = nil
		return nil
	}
	r.GaveUp = s.leavesMatches

	r.unchanged = p.newUnchangedKeys(s, f, began, lastDrained, r.Written)
	found, others := f.Sort(names)
	s.filter.attachSamples(found)
	r.Others = others
	if len(r.Answers) == 0 {
		r.Answers = found // avoids copying up to a million
		return nil
	}
	full := len(r.Answers) - q.InTurn
	r.Answers = slices.Insert(r.Answers, full, without(found, r.Answers[:full])...)
	return nil
}

// without removes from found the keys that are also in others, which then no longer count as ended.
func without(found, others []store.Question) []store.Question {
	if !slices.ContainsFunc(found, func(a store.Question) bool { return a.From != nil }) {
		return found
	}
	asked := make(map[any]*store.Question, len(others))
	for n := range others {
		asked[others[n].From] = &others[n]
	}
	return slices.DeleteFunc(found, func(a store.Question) bool {
		same := asked[a.From]
		if same != nil {
			same.Ended = false
		}
		return same != nil
	})
}

// presumeAbsent records that keys which were never read on this node were absent when its last
// complete scan began: SCAN returns every key that exists throughout. It leaves out companions, which
// are not read in the pass that finds them. Unless that scan read all keys, it also leaves out names
// that do not suggest a lock, which may have been skipped. Until the first scan is complete, a matched
// pass shows the same of its names.
func (p *probe) presumeAbsent(about []store.Question, q store.Request, unchanged *unchangedKeys) {
	passed := cmp.Or(q.Passed, q.Matched)
	if passed.IsZero() {
		return
	}
	// A single read asks for a key that only other nodes have reported. This node's filter may have left it out, whatever its name.
	mayOmitAny := q.Once && (q.Discovered || !q.PassedAll)
	pass := &evidence.Trip{Sent: passed, Received: passed}
	for n := range about {
		a := &about[n]
		if a.Known || p.of.withoutTTL.has(a.Key) || p.of.possible.has(a.Key) || p.of.libraries.IsIsolated(a.Key) {
			continue
		}
		isUnscanned := q.Passed.IsZero() && !p.isMatched(a.Key, q.Match)
		if isUnscanned || p.others.Load().mayHaveSkipped(a.Key) {
			continue
		}
		// That scan may have taken a key for data whose use has made it a lock since.
		mayBeSkipped := !q.PassedAll && !p.of.libraries.Hints(a.Key) || p.of.libraries.IsUsed(a.Key)
		outOfScope := q.Discovered && !p.discovers(a.Key) // a trace has found it
		if (mayOmitAny || mayBeSkipped || outOfScope) && !p.of.libraries.Expects(a.Key) {
			continue
		}
		if _, beside := p.of.libraries.Place(a.Key); !beside {
			a.Before = evidence.Sample{Presence: evidence.Absent, Asked: pass}
			a.Known = true
			if at := unchanged.absentUntil(a.Key, passed); at.After(passed) {
				a.Before.Asked = &evidence.Trip{Sent: at, Received: at}
			}
		}
	}
}
