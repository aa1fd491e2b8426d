package poll

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"dlock/inspect/dialect"
	"dlock/inspect/evidence"
	"dlock/inspect/judge"
	"dlock/inspect/store"
)

// scripted is a server that has the locks which a test gives it.
type scripted struct {
	store.Server // it releases nothing
	name         string
	locks        map[string]evidence.Sample
	err          error
	last         store.Request
}

func (s *scripted) Describe() store.Description {
	return store.Description{Name: s.name, Timeout: time.Minute}
}

func (s *scripted) Look(_ context.Context, q store.Request) store.Report {
	s.last = q
	if s.err != nil {
		return store.Report{Err: s.err}
	}
	return q.AnswerFrom(s.locks, when(time.Now()))
}

// inspectorOf returns an inspector of the given number of scripted servers.
func inspectorOf(servers int, c Config) *Inspector {
	l := &store.Layout{Topology: evidence.Redlock}
	for n := range servers {
		l.Servers = append(l.Servers, &scripted{name: fmt.Sprint("n", n+1)})
	}
	return New(l, c, time.Now)
}

// schedulerOf returns the scheduler and inspection of a Watch, without running it.
func schedulerOf(i *Inspector) *watchScheduler {
	t := newWatchScheduler(newInspection(i, forWatch))
	t.scheduler = t
	return t
}

// sendReport applies a report as if a member had sent it.
func sendReport(in *inspection, member int, r store.Report) {
	in.members[member].launched = in.inspector.now()
	in.applyReply(context.Background(), reply{Report: r, from: in.members[member]})
}

func showTo(t *watchScheduler, emit func(judge.Snapshot)) {
	(&watch{inspection: t.inspection, emit: emit}).show(context.Background())
}

func heldFor(ttl time.Duration) evidence.Sample {
	return evidence.Sample{Presence: evidence.Present, Reading: text("token"), Life: ttl}
}

func TestNoBudgetIsMoreThanAllTime(t *testing.T) {
	if c := WithDefaults(Config{ScanBudget: 7}); c.ScanBudget != 1 {
		t.Errorf("a budget of %v", c.ScanBudget)
	}
}

// Permissions may have changed while a server was down, and its scan cursor may be invalid.
func TestAServerThatWasAwayIsAskedAnew(t *testing.T) {
	in := newInspection(inspectorOf(1, Config{}), forLook)
	server := in.members[0].server.(*scripted)
	for n, step := range []struct {
		err      error
		restarts bool
	}{{nil, false}, {errors.New("gone"), false}, {nil, true}, {nil, false}} {
		server.err = step.err
		in.launch(t.Context(), in.members[0], job{find: &store.Find{}})
		in.awaitReplies(t.Context())
		if server.last.Retry != step.restarts || server.last.Find.Anew != step.restarts {
			t.Errorf("request %d: %+v", n, server.last)
		}
	}
}

// A Watch needs none of the code for very many locks.
func TestWatchWithThePlainAgenda(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		in := newInspection(inspectorOf(1, Config{}), forWatch)
		server := in.members[0].server.(*scripted)
		ctx, stop := context.WithCancel(t.Context())
		defer stop()
		var got []string
		w := &watch{inspection: in, emit: func(s judge.Snapshot) {
			state := "none"
			if len(s.Locks) > 0 {
				state = fmt.Sprint(s.Locks[0].State, " ", s.Events[len(s.Events)-1].Kind)
			}
			got, server.locks = append(got, state), nil
			switch s.Seq {
			case 1:
				server.locks = map[string]evidence.Sample{"lock:a": heldFor(time.Hour)}
			case 20:
				stop()
			}
		}}
		err := w.run(ctx)
		got = slices.Compact(got)
		if !errors.Is(err, context.Canceled) || !slices.Equal(got, []string{"none", "held taken", "expired released", "none"}) || len(in.known) > 0 {
			t.Errorf("%q, %v; %d keys are left", got, err, len(in.known))
		}
	})
}

// A companion is dropped once the scans of all nodes have ended without finding it.
func TestSweep(t *testing.T) {
	base := time.Now()
	s, _ := crew(2, 0)
	one := func(key string) evidence.Sighting {
		return evidence.Sighting{Companion: evidence.Companion{Key: key, Of: "l", Role: dialect.RoleFence, Type: "string"}, Place: dialect.Place{}}
	}
	s.addRelated([]evidence.Sighting{one("f1"), one("f2")}, base)
	s.addRelated([]evidence.Sighting{one("f2")}, base.Add(time.Minute))
	s.members[0].scanned.Began = base.Add(time.Second)
	s.dropMissingCompanions()
	if len(s.related.companionsOf("l")) != 2 {
		t.Error("forgotten before all nodes were scanned")
	}
	s.members[1].scanned.Began = base.Add(2 * time.Second)
	s.dropMissingCompanions()
	if got := s.related.companionsOf("l"); len(got) != 1 || got[0].Key != "f2" || s.related.count != 1 {
		t.Errorf("%+v, %d", got, s.related.count)
	}
	s.members[0].scanned.Began, s.members[1].scanned.Began = base.Add(time.Hour), base.Add(time.Hour)
	s.dropMissingCompanions()
	if len(s.related.companions) != 0 || s.related.count != 0 {
		t.Errorf("%+v", s.related.companions)
	}
}

// Nodes may be scanned for very different times. What one reported long before the
// others were ready may have ended by then.
func TestLookAsksAnewAboutWhatWasToldLongAgo(t *testing.T) {
	s := newInspection(inspectorOf(1, Config{}), forLook)
	server := s.members[0].server.(*scripted)
	server.locks = map[string]evidence.Sample{"lock:stays": heldFor(time.Hour), "lock:ends": heldFor(time.Hour)}
	s.launch(t.Context(), s.members[0], job{find: &store.Find{}})
	s.awaitReplies(t.Context())
	delete(server.locks, "lock:ends")
	listed := func() (keys []string) {
		s.rereadStale(t.Context())
		for _, l := range s.compose().Locks {
			if l.State == judge.Held {
				keys = append(keys, l.ID.Key)
			}
		}
		return keys
	}
	if keys := listed(); len(keys) != 2 {
		t.Errorf("asked anew at once: %q", keys)
	}
	s.inspector.now = func() time.Time { return time.Now().Add(2 * store.StaleAfter) }
	if keys := listed(); !slices.Equal(keys, []string{"lock:stays"}) {
		t.Errorf("held: %q", keys)
	}
}

// A Watch adopts the samples of a Get unless its own are newer. A job that was already running does not overwrite
// them.
func TestCorrectionsOfAWatch(t *testing.T) {
	i := inspectorOf(1, Config{})
	base := time.Now()
	at := func(value string, sent, read int) evidence.Sample {
		return evidence.Sample{Presence: evidence.Present, Reading: text(value), Never: true,
			Asked: when(base.Add(time.Duration(sent) * time.Second)), Read: when(base.Add(time.Duration(read) * time.Second))}
	}
	live, get := newInspection(i, forWatch), newInspection(i, forWatch)
	m := live.members[0]
	sendReport(live, 0, store.Report{Answers: sampled(map[string]evidence.Sample{"lock:a": at("old", 1, 1)})})
	sendReport(get, 0, store.Report{Answers: sampled(map[string]evidence.Sample{"lock:a": at("new", 2, 2), "lock:other": at("x", 2, 2)})})
	value := func() string { return live.known["lock:a"].samples[0].Reading.Entry().Value }
	m.busy = true
	if !get.queueForWatch(live, []string{"lock:a", "lock:other", "lock:none"}) {
		t.Error("a new value is no news")
	}
	live.applyAllQueued()
	if value() != "old" {
		t.Error("changed under a job")
	}
	sendReport(live, 0, store.Report{Answers: sampled(map[string]evidence.Sample{"lock:a": at("old", 3, 1)})})
	if value() != "new" || len(live.known) != 1 || len(m.inbox) != 0 {
		t.Errorf("%+v", live.known)
	}
	if get.queueForWatch(live, []string{"lock:a"}) {
		t.Error("what is known is news")
	}
	sendReport(live, 0, store.Report{Answers: sampled(map[string]evidence.Sample{"lock:a": at("newest", 4, 4)})})
	if value() != "newest" {
		t.Error("an older reading undid a newer one")
	}
}

// If a server kept running while it was unreachable, a lock that is missing afterwards was released, and not lost.
func TestAServerThatRanOnHasForgottenNothing(t *testing.T) {
	for run, forgets := range map[string]bool{"one": false, "another": true, "": true} {
		in := newInspection(inspectorOf(1, Config{}), forWatch)
		one := heldFor(time.Hour)
		one.Asked = when(time.Now().Add(-time.Millisecond))
		sendReport(in, 0, store.Report{Facts: evidence.Facts{RunID: "one"}, Answers: sampled(map[string]evidence.Sample{"lock:a": one})})
		in.compose()
		sendReport(in, 0, store.Report{Err: errors.New("gone")})
		sendReport(in, 0, store.Report{Facts: evidence.Facts{RunID: run}, Answers: sampled(map[string]evidence.Sample{"lock:a": {Asked: when(time.Now())}})})
		events := in.compose().Events
		if end := events[len(events)-1]; end.Kind != judge.Released || end.Forgotten() != forgets {
			t.Errorf("run %q: %+v", run, events)
		}
	}
}

// A refresh during a request must not be lost when that request fails: the node may have come back just after it was
// sent.
func TestRefreshWhileANodeIsAskedIsNotLost(t *testing.T) {
	i := inspectorOf(1, Config{})
	s := newInspection(i, forWatch)
	m := s.members[0]
	m.failures, m.busy = 4, true
	(&watch{inspection: s}).skipBackoffs()
	sendReport(s, 0, store.Report{Err: errors.New("no answer in time")})
	if next := m.status.NextTry; next.After(i.now()) {
		t.Errorf("asked again only in %v", next.Sub(i.now()))
	}
	m.busy = true
	sendReport(s, 0, store.Report{Err: errors.New("no answer in time")})
	if next := m.status.NextTry; !next.After(i.now()) {
		t.Error("a node that is down is asked without a pause")
	}
}

func TestFailedNodeHasNoMeasurements(t *testing.T) {
	in := newInspection(inspectorOf(1, Config{}), forWatch)
	facts := evidence.Facts{Lag: evidence.Known(time.Second)}
	sendReport(in, 0, store.Report{Facts: facts, Commands: 7, Wire: time.Millisecond})
	if n := in.compose().Target.Nodes[0]; n.Commands != 7 || n.LookTime != time.Millisecond || !n.ReplicaLag.Known {
		t.Fatalf("while up: %+v", n)
	}
	sendReport(in, 0, store.Report{Facts: facts, Err: errors.New("gone")})
	if n := in.compose().Target.Nodes[0]; n.Commands != 0 || n.LookTime != 0 || n.ReplicaLag.Known {
		t.Errorf("while down: %d commands in %v, lag %v", n.Commands, n.LookTime, n.ReplicaLag)
	}
}
