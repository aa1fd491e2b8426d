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

func (srv *server) Describe() store.Description {
	return store.Description{
		Name:      srv.name,
		Addr:      srv.node.Addr(),
		Timeout:   srv.node.Timeout(),
		RepliedAt: srv.lastReply(),
		Missing:   srv.broken != nil || srv.of.superseded.Load(),
	}
}

// report is a [store.Report] under construction.
type report struct {
	store.Report
	cost      cost
	at        time.Time      // in a Stream, when the keys of this batch were read
	unchanged *unchangedKeys // nil without a search

	// unlistedReads has the samples of keys that were read for spot checks but not listed. [server.reportUnlisted]
	// passes them to the caller, which saves the keys' ages.
	unlistedReads []store.Question
}

func (srv *server) Look(ctx context.Context, q store.Request) store.Report {
	// The first poll waits for a lost connection to come back, since a dlock command exits if its first poll fails.
	isFirstPoll := q.Find != nil && !q.Answered && !q.Retry
	r := report{cost: cost{answered: q.Answered, awaitsReconnect: q.Once || isFirstPoll}}
	r.Err = srv.poll(ctx, q, &r)
	return srv.finish(&r)
}

// finish adds the server's facts, its rejected commands and the cost to a report.
func (srv *server) finish(r *report) store.Report {
	if r.Err != nil {
		srv.of.markStale()
	}
	r.Facts = srv.known()
	r.Unlisted = srv.refusal("SCAN")
	// This is checked only now, since the first request learns of a background save after it has read the keys.
	if r.Facts.Saving {
		dropFrozenIdleTimes(r.Answers, r.Facts.NotSavingAt)
	}
	srv.reportUnlisted(r)
	r.Denied, r.Removed = srv.denied()
	r.Facts.NoConfig = slices.Contains(r.Removed, "CONFIG")
	r.Facts.NoMonitor = r.Facts.NoMonitor || srv.node.MonitorRejected()
	r.Commands = r.cost.commands
	r.Wire = r.cost.wire
	r.RTT = r.cost.rtt
	return r.Report
}

// poll serves one request: it scans, reads the keys, and then reads the server's facts.
func (srv *server) poll(ctx context.Context, q store.Request, r *report) error {
	if srv.broken != nil {
		return failure(srv.broken)
	}
	if err := srv.unreached.Swap(nil); err != nil {
		return failure(*err)
	}
	if q.Retry {
		srv.resetRejections()
	}

	c := &r.cost
	r.Answers = q.About
	if q.Find != nil {
		if err := srv.find(ctx, q, r); err != nil {
			return err
		}
	}
	srv.attachFirstReads(r.Answers, srv.of.libraries.IsIsolated)
	srv.presumeAbsent(r.Answers, q, r.unchanged)

	start := *c
	full := len(r.Answers) - q.InTurn
	how := sampleOptions{plain: q.Plain, once: q.Once, unchanged: r.unchanged}
	if err := srv.sample(ctx, c, r.Answers[:full], how); err != nil {
		return err
	}
	r.Spent = c.since(start, full)

	start = *c
	if err := srv.sample(ctx, c, r.Answers[full:], sampleOptions{keys: q.Total, quiet: true}); err != nil {
		return err
	}
	r.SpentInTurn = c.since(start, q.InTurn)

	if c.commands == 0 {
		if err := srv.ping(ctx, c); err != nil {
			return err
		}
	}
	if srv.mayHaveLost(r.Answers, q.Find != nil) || srv.mayHaveExpired(r.Answers) {
		return srv.readFacts(ctx, c)
	}
	if q.Facts || srv.reconnected() {
		// The facts are read last. The first command may have to connect, and such a long round trip would make the
		// reading of the server's clock inexact.
		return srv.refreshFacts(ctx, c)
	}
	return nil
}

// ping makes a round trip that takes almost none of the server's time. It sends TIME, since PING would need one more
// permission. Where TIME is not known to work it sends PTTL, although the server counts that as a cache miss.
func (srv *server) ping(ctx context.Context, c *cost) error {
	b := srv.batch()
	if srv.known().Clock.Known {
		b.ask(ctx, "time")
	} else {
		b.ask(ctx, "pttl", lockcore.NodeKey(srv.Prefix))
	}
	_, _, err := srv.send(ctx, c, b)
	return err
}

// find continues the scan if that is due, and adds the keys that it finds to those to read.
func (srv *server) find(ctx context.Context, q store.Request, r *report) error {
	f := q.Find
	s := srv.scanFor(f)
	var lost undelivered
	if f.Anew {
		// The previous poll has failed. If a pass ended in it, the caller never got that pass's result, so Began is set
		// back to the start of the last pass that the caller knows.
		s.Began = f.Last.Began
		if err := srv.resume(ctx, &r.cost, s, f); err != nil {
			return err
		}
		lost.names = s.undelivered.names
		// The locks that the failed poll has found are read again, so a key that is gone will be noticed. Its
		// companions are reported without another read. They are therefore kept only if the pass could be resumed,
		// which shows that the server has not restarted and lost them.
		if s.running {
			lost.companions = s.undelivered.companions
		}
	}

	began := srv.Now()
	lastDrained := s.coverage.drained
	names, companions, err := srv.discover(ctx, r, s, f, q.Retry)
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

	r.unchanged = srv.newUnchangedKeys(s, f, began, lastDrained, r.Written)
	found, others := f.Sort(names)
	s.filter.attachSamples(found)
	r.Others = others
	if len(r.Answers) == 0 {
		r.Answers = found // avoids copying up to a million questions
		return nil
	}
	full := len(r.Answers) - q.InTurn
	r.Answers = slices.Insert(r.Answers, full, without(found, r.Answers[:full])...)
	return nil
}

// without removes from found, the keys that the scan has just found, those that are already in others. In others it
// clears their Ended flag, which says that a key was missing and has not been found since.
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

// presumeAbsent makes up a previous sample for each key that this node has never read. That sample says that the key
// was absent when the last complete pass began, which is sound, since SCAN returns every key that exists during a whole
// pass. Until the first main pass is complete, a complete [matchedPass] proves the same for the names that match its
// pattern.
//
// It skips the keys that a pass may have seen without listing them: companions, and, if the pass has left keys unread,
// keys whose names do not suggest a lock.
func (srv *server) presumeAbsent(about []store.Question, q store.Request, unchanged *unchangedKeys) {
	passed := cmp.Or(q.Passed, q.Matched)
	if passed.IsZero() {
		return
	}
	// In a one-time request, a key without a previous sample was found only on other nodes. It may still have existed
	// on this node, whose filter may have left it out whatever its name.
	mayOmitAny := q.Once && (q.Discovered || !q.PassedAll)
	pass := &evidence.Trip{Sent: passed, Received: passed}
	for n := range about {
		a := &about[n]
		if a.Known || srv.of.withoutTTL.has(a.Key) || srv.of.possible.has(a.Key) || srv.of.libraries.IsIsolated(a.Key) {
			continue
		}
		isUnscanned := q.Passed.IsZero() && !srv.isMatched(a.Key, q.Match)
		if isUnscanned || srv.others.Load().mayHaveSkipped(a.Key) {
			continue
		}
		// The scan may have taken a key for data, before a trace showed that clients use it as a lock.
		mayBeSkipped := !q.PassedAll && !srv.of.libraries.Hints(a.Key) || srv.of.libraries.IsUsed(a.Key)
		// The scan ignores names like this one, so it cannot show that the key was absent. The key was found by a
		// trace.
		outOfScope := q.Discovered && !srv.discovers(a.Key)
		if (mayOmitAny || mayBeSkipped || outOfScope) && !srv.of.libraries.Expects(a.Key) {
			continue
		}
		if _, beside := srv.of.libraries.Place(a.Key); !beside {
			a.Before = evidence.Sample{Presence: evidence.Absent, Asked: pass}
			a.Known = true
			if at := unchanged.absentUntil(a.Key, passed); at.After(passed) {
				a.Before.Asked = &evidence.Trip{Sent: at, Received: at}
			}
		}
	}
}
