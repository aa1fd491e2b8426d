package judge

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"dlock/inspect/dialect"
	"dlock/inspect/evidence"
)

func severityOf(l Lock, id string) Severity {
	if i := slices.IndexFunc(l.Findings, func(f Finding) bool { return f.ID == id }); i >= 0 {
		return l.Findings[i].Severity
	}
	return ""
}

func TestHoldLostInARestart(t *testing.T) {
	const ttl = 15 * time.Minute
	a, b := has("7613aaaa-6d7e-4a07-9a5e-1f6b0c2d3c0d", ttl), has("77bebbbb-93aa-4c1e-8e0b-55d1c02f0142", ttl)
	down, empty, taken := []says{nil, nil, nil, a, a}, []says{free, free, free, a, a}, []says{b, b, b, a, a}
	for name, c := range map[string]struct {
		reads         [][]says
		lost, retaken Severity
	}{
		"on a minority":           {[][]says{down, empty}, High, ""},
		"then taken":              {[][]says{down, empty, taken}, "", High},
		"taken between two reads": {[][]says{down, taken}, "", High},
		"taken after an outage":   {[][]says{down, down, down, down, down, down, taken}, "", High},
		"taken node by node":      {[][]says{down, empty, {b, free, free, a, a}, {b, b, free, a, a}, taken}, "", High},
		"restored by its holder":  {[][]says{down, empty, all(5, a)}, "", ""},
		"released meanwhile":      {[][]says{{nil, nil, a, a, a}, all(5, free), all(5, b)}, "", ""},
	} {
		s := newStage(t, 5, Rules{})
		l, _ := s.step(all(5, a)...)
		for _, read := range c.reads {
			for n, answer := range read {
				if answer == nil {
					s.track.Away(s.nodes[n].Name, s.now.Add(time.Second))
				}
			}
			l, _ = s.step(read...)
		}
		events := s.track.eventLog.events
		if severityOf(l, evidence.FindingLost) != c.lost || severityOf(l, evidence.FindingRetaken) != c.retaken ||
			events[len(events)-1].Retaken() != (c.retaken != "") {
			t.Errorf("%s: findings %v, events %v", name, l.Findings, events)
		}
		last := c.reads[len(c.reads)-1]
		l, _ = s.after(ttl-time.Minute, last...)
		if severityOf(l, evidence.FindingLost) != c.lost || severityOf(l, evidence.FindingRetaken) != c.retaken {
			t.Errorf("%s, before the lost TTL is over: %v", name, l.Findings)
		}
		l, _ = s.after(2*time.Minute, last...)
		if l.Retaken() || l.hasFinding(evidence.FindingLost) {
			t.Errorf("%s, after the lost TTL: %v", name, l.Findings)
		}
	}
}

func TestALossIsReportedWhileItsHolderMayRelyOnTheLock(t *testing.T) {
	const first, second = "7613aaaa-6d7e-4a07-9a5e-1f6b0c2d3c0d", "77bebbbb-93aa-4c1e-8e0b-55d1c02f0142"
	const ttl = 10 * time.Second
	a, b := has(first, ttl), has(second, time.Hour)
	down, empty, taken := []says{nil, nil, nil, a, a}, []says{free, free, free, a, a}, []says{b, b, b, a, a}
	released := []says{nil, nil, nil, free, free}
	for name, c := range map[string]struct {
		reads   [][]says
		pause   time.Duration // before the last read
		last    []says
		retaken Severity
		noLoss  bool
	}{
		"released during the outage":       {reads: [][]says{down, released, all(5, free)}, last: all(5, b), noLoss: true},
		"released, and taken at once":      {reads: [][]says{down, released}, last: all(5, b), noLoss: true},
		"released, waiters on a minority":  {reads: [][]says{down, {nil, nil, nil, b, b}, released}, last: all(5, b), noLoss: true},
		"released as the nodes return":     {reads: [][]says{down, all(5, free)}, last: all(5, b), noLoss: true},
		"released after the loss":          {reads: [][]says{down, empty, all(5, free)}, last: all(5, b)},
		"released after the next acquire":  {reads: [][]says{down, taken}, last: []says{b, b, b, free, free}, retaken: Medium},
		"released and taken, in any order": {reads: [][]says{down}, last: all(5, b), retaken: Medium},
		"deleted on one of two nodes":      {reads: [][]says{down, {nil, nil, nil, free, a}}, last: []says{b, b, b, b, a}, retaken: High},
		"deleted, then restored":           {reads: [][]says{down, released, down}, last: taken, retaken: High},
		"all nodes restarted":              {reads: [][]says{down, {nil, nil, nil, nil, nil}}, last: all(5, b), retaken: Medium},
		"taken after the TTL":              {reads: [][]says{down, empty}, pause: 2 * ttl, last: all(5, b)},
		"taken within a TTL that is over":  {reads: [][]says{down, taken}, pause: 2 * ttl, last: all(5, b), retaken: Medium},
		"still renewed on a minority":      {reads: [][]says{down, taken}, pause: 2 * ttl, last: taken, retaken: High},
	} {
		s := newStage(t, 5, Rules{})
		s.step(all(5, a)...)
		for _, read := range c.reads {
			for n, answer := range read {
				if answer == nil {
					s.track.Away(s.nodes[n].Name, s.now.Add(time.Second))
				}
			}
			s.step(read...)
		}
		l, _ := s.after(max(c.pause, time.Second), c.last...)
		forgotten := slices.ContainsFunc(s.track.eventLog.events, func(e Event) bool { return e.Forgotten() })
		if l.hasFinding(evidence.FindingLost) || severityOf(l, evidence.FindingRetaken) != c.retaken || forgotten == c.noLoss {
			t.Errorf("%s: findings %v, events %v", name, l.Findings, s.track.eventLog.events)
		}
	}
}

func TestAWaiterWithTheSameValueIsNotTakenForTheHolder(t *testing.T) {
	s, one := newStage(t, 5, Rules{}), has("locked", time.Minute)
	s.step(one, one, one, free, free)
	for _, rest := range []says{one, free} {
		for _, n := range s.nodes[:3] {
			s.track.Away(n.Name, s.now.Add(time.Second))
		}
		s.step(nil, nil, nil, rest, rest)
	}
	s.step(all(5, free)...)
	if events := s.track.eventLog.events; !events[len(events)-1].Forgotten() {
		t.Errorf("events %v", events)
	}
}

func TestMinorityTokenMayBeAHolder(t *testing.T) {
	a, b := has("aaaa", time.Minute), has("bbbb", time.Minute)
	for id, read := range map[string][]says{"partial": {free, free, free, a, a}, "leftover": {b, b, b, a, a}} {
		l, _ := newStage(t, 5, Rules{}).step(read...)
		if !slices.ContainsFunc(l.Findings, func(f Finding) bool { return f.ID == id && strings.Contains(f.Text+f.Advice, "may still be running") }) {
			t.Errorf("%s: %v", id, l.Findings)
		}
	}
}

func TestPossiblyEvicted(t *testing.T) {
	a, b := has("aaaa", time.Minute), has("bbbb", time.Minute)
	for name, c := range map[string]struct {
		before, after says
		evictedAt     time.Duration // from the last read of the hold
		want, retaken bool
	}{
		"gone during evictions":   {a, free, time.Second, true, false},
		"taken during evictions":  {a, b, time.Second, true, true},
		"gone after evictions":    {a, free, -time.Second, false, false},
		"taken after evictions":   {a, b, -time.Second, false, false},
		"expired during eviction": {has("aaaa", time.Second/2), free, time.Second, false, false},
	} {
		s := newStage(t, 1, Rules{})
		s.step(c.before)
		s.track.Evicted("n1", s.now.Add(c.evictedAt))
		l, _ := s.step(c.after)
		if e := s.track.eventLog.events[0]; e.PossiblyEvicted() != c.want || e.Forgotten() || e.Retaken() != c.retaken || l.Retaken() != c.retaken {
			t.Errorf("%s: %+v, findings %v", name, e, l.Findings)
		}
	}
}

func TestPolledLockStaysPolledWithoutAQuorum(t *testing.T) {
	s := newStage(t, 5, Rules{})
	end := s.now.Add(time.Hour)
	polled := func(now time.Time) evidence.Sample {
		one := has("7613aaaa-6d7e-4a07-9a5e-1f6b0c2d3c0d", end.Sub(now))(now)
		one.IdleAsked, one.Touched = true, one.Asked
		return one
	}
	for range 10 {
		s.after(2*time.Second, all(5, polled)...)
	}
	for _, read := range [][]says{all(5, polled), {nil, free, polled, polled, free}, {free, free, polled, polled, free}} {
		if l, _ := s.after(2*time.Second, read...); !l.LikelyAwaited() {
			t.Errorf("%s: %v", l.State, l.Findings)
		}
	}
}

// Nodes that fail one by one miss renewals, so their copies expire before the lock does.
func TestACopyThatExpiredDuringAnOutageIsNotLost(t *testing.T) {
	const token = "7613aaaa-6d7e-4a07-9a5e-1f6b0c2d3c0d"
	a, later := has(token, 6*time.Second), has(token, 3*time.Second)
	for name, c := range map[string]struct {
		outage, back []says
		lost         string
	}{
		"released during the outage": {[]says{nil, nil, nil, free, free}, []says{free, free, later, free, free}, ""},
		"the third node lost it":     {[]says{nil, nil, nil, a, a}, []says{free, free, free, a, a}, "; n3" + cameBack},
	} {
		s := newStage(t, 5, Rules{})
		s.step(all(5, a)...)
		for range 6 {
			s.step(nil, nil, a, a, a)
		}
		s.step(c.outage...)
		for _, n := range s.nodes[:3] {
			s.track.Away(n.Name, s.now)
		}
		s.after(2*time.Second, c.back...)
		last := s.track.eventLog.events[len(s.track.eventLog.events)-1]
		if last.Kind != Released || last.Forgotten() != (c.lost != "") || !strings.HasSuffix(last.Text, c.lost) {
			t.Errorf("%s: %+v", name, last)
		}
	}
}

func TestRetakenFindingIsNotAboutALaterHolder(t *testing.T) {
	token := func(n int) string { return fmt.Sprintf("acc070dc-bafa-4fb4-9444-7be2c0a1d53%d", n) }
	s := newStage(t, 1, Rules{})
	for left := 3500 * time.Millisecond; left > 0; left -= time.Second {
		s.step(has(token(1), left))
	}
	s.step(has(token(2), time.Hour))
	l, _ := s.step(has(token(3), time.Hour))
	i := slices.IndexFunc(l.Findings, func(f Finding) bool { return f.ID == evidence.FindingRetaken })
	if i < 0 || strings.Contains(l.Findings[i].Text+l.Findings[i].Advice, "previous holder") {
		t.Errorf("the previous holder released the lock in time: %+v", l.Findings)
	}
}

// A holder that finds its lock lost deletes the rest, often before dlock has reconnected.
func TestAReleaseAfterARestartDoesNotHideTheLoss(t *testing.T) {
	a := has("7613aaaa-6d7e-4a07-9a5e-1f6b0c2d3c0d", time.Minute)
	down, released, empty := []says{a, nil, nil}, []says{free, nil, nil}, all(3, free)
	for name, c := range map[string]struct {
		before, after [][]says // the restart
		lost          bool
	}{
		"seen with the nodes":        {[][]says{down}, [][]says{empty}, true},
		"seen before the nodes":      {[][]says{down}, [][]says{released, released, empty}, true},
		"seen between the nodes":     {[][]says{down}, [][]says{{a, nil, free}, {free, nil, free}, empty}, true},
		"released during the outage": {[][]says{down, released}, [][]says{released, empty}, false},
		"a minority restarted":       {[][]says{{a, a, nil}}, [][]says{empty}, false},
	} {
		s := newStage(t, 3, Rules{})
		s.step(all(3, a)...)
		away := map[string]bool{}
		for _, read := range c.before {
			for n, answer := range read {
				if node := s.nodes[n].Name; answer == nil && !away[node] {
					away[node] = true
					s.track.Add(Event{At: s.now.Add(time.Millisecond), Kind: NodeFell, Node: node})
				}
			}
			s.step(read...)
		}
		started := s.now.Add(time.Second / 2)
		for _, read := range c.after {
			for n, answer := range read {
				if node := s.nodes[n].Name; answer != nil && away[node] {
					delete(away, node)
					s.track.Away(node, started)
					s.track.Add(NodeBack(node, "reachable again", true, s.now))
				}
			}
			s.step(read...)
		}
		if lost := slices.ContainsFunc(s.track.eventLog.events, func(e Event) bool { return e.Forgotten() }); lost != c.lost {
			t.Errorf("%s: events %v", name, s.track.eventLog.events)
		}
		if l, _ := s.step(all(3, has("77bebbbb-93aa-4c1e-8e0b-55d1c02f0142", time.Minute))...); l.Retaken() {
			t.Errorf("%s: the next holder came after the release: %v", name, l.Findings)
		}
	}
}

func TestALostLockHasOneExplanationWithOrWithoutCopies(t *testing.T) {
	a, b := has("7613aaaa-6d7e-4a07-9a5e-1f6b0c2d3c0d", time.Minute), has("77bebbbb-93aa-4c1e-8e0b-55d1c02f0142", time.Minute)
	down, minority, empty := []says{a, nil, nil}, []says{a, free, free}, all(3, free)
	for name, c := range map[string]struct {
		reads   [][]says
		lost    Severity
		guesses bool // at the cause of a minority
	}{
		"one copy left":           {[][]says{down, minority}, High, false},
		"all nodes restarted":     {[][]says{{nil, nil, nil}, empty}, Medium, false},
		"the last copy deleted":   {[][]says{down, minority, empty}, Medium, false},
		"another client's copy":   {[][]says{{nil, nil, nil}, empty, {b, free, free}}, Medium, true},
		"a later hold has ended":  {[][]says{down, minority, empty, all(3, b), empty}, "", false},
		"released without a loss": {[][]says{empty}, "", false},
	} {
		s := newStage(t, 3, Rules{})
		l, _ := s.step(all(3, a)...)
		for _, read := range c.reads {
			for n, answer := range read {
				if answer == nil {
					s.track.Away(s.nodes[n].Name, s.now.Add(time.Second))
				}
			}
			l, _ = s.step(read...)
		}
		l, _ = s.step(c.reads[len(c.reads)-1]...) // a lock is classified again after its events
		guesses := slices.ContainsFunc(l.Findings, func(f Finding) bool { return strings.Contains(f.Text, "did not finish") })
		if severityOf(l, evidence.FindingLost) != c.lost || guesses != c.guesses {
			t.Errorf("%s: findings %v, history %v", name, l.Findings, l.History)
		}
	}
}

func TestHoldLostInAFlush(t *testing.T) {
	a, b := has("7613aaaa-6d7e-4a07-9a5e-1f6b0c2d3c0d", time.Minute), has("77bebbbb-93aa-4c1e-8e0b-55d1c02f0142", time.Minute)
	for name, c := range map[string]struct {
		reads   []says
		noticed int // the read after which the flush was counted
		lost    bool
	}{
		"gone":                    {[]says{a, a, free}, 2, true},
		"taken between two reads": {[]says{a, a, b}, 2, true},
		"just after a read":       {[]says{a, a, a, a, free}, 3, true},
		"acquired after it":       {[]says{free, a, free}, 1, false},
		"released before it":      {[]says{a, free, free}, 2, false},
		"the key outlived it":     {[]says{a, a, a, free}, 1, false},
	} {
		s := newStage(t, 1, Rules{})
		for i, read := range c.reads {
			if i == c.noticed {
				s.track.Counted("n1", &evidence.Facts{FlushedAfter: s.now, FlushedBy: s.now.Add(time.Second + time.Millisecond)})
			}
			s.step(read)
		}
		events := s.track.eventLog.events
		lost := slices.ContainsFunc(events, func(e Event) bool { return e.Forgotten() && e.Why().Loss() == "possibly lost in a flush" })
		if lost != c.lost || slices.ContainsFunc(events, func(e Event) bool { return e.Forgotten() }) != c.lost {
			t.Errorf("%s: %v", name, events)
		}
	}
}

func TestAPossibleOverlapOutlastsTheSecondHold(t *testing.T) {
	a, b := has("7613aaaa-6d7e-4a07-9a5e-1f6b0c2d3c0d", time.Minute), has("77bebbbb-93aa-4c1e-8e0b-55d1c02f0142", time.Minute)
	for name, c := range map[string]struct {
		pause time.Duration // between the loss and the next acquisition
		want  bool
	}{
		"acquired within the lost TTL": {time.Second, true},
		"acquired after the lost TTL":  {2 * time.Minute, false},
	} {
		s := newStage(t, 1, Rules{})
		s.step(a)
		s.track.Away("n1", s.now.Add(time.Second))
		s.step(nil)
		s.step(free)
		s.after(c.pause, b)
		s.step(free)
		track := s.lock // the stage replaces it when the lock's row ends
		for _, pause := range []time.Duration{time.Second, 2 * time.Minute} {
			l, _ := s.after(pause, free)
			listed := s.lock == track
			if got := listed && l.Status() == (Status{StatusTwoHolders, true}); got != c.want {
				t.Errorf("%s, %v later: listed %v, status %v", name, pause, listed, l.Status())
			}
		}
		l, _ := s.after(retakenFor, free)
		if s.lock == track {
			t.Errorf("%s: still listed as %v", name, l.Status())
		}
	}
}

// Nodes that disagree are read again, so the samples that lack the token are newer than the count of flushes.
func TestYoungHoldLostInAFlushOfTwoNodes(t *testing.T) {
	a := has("7613aaaa-6d7e-4a07-9a5e-1f6b0c2d3c0d", time.Hour)
	b := has("77bebbbb-93aa-4c1e-8e0b-55d1c02f0142", time.Hour)
	held, flushed, gone := all(3, a), []says{free, free, a}, all(3, free)
	for name, c := range map[string]struct {
		before, after [][]says // the reads before and after the flush was counted
		want          string
	}{
		"lost":                    {[][]says{held}, [][]says{flushed}, "lost"},
		"reacquired":              {[][]says{held}, [][]says{flushed, {b, b, a}}, "two-holders?"},
		"released on every node":  {[][]says{held}, [][]says{gone}, "released"},
		"acquired after it":       {[][]says{gone}, [][]says{held, gone}, "released"},
		"a later partial release": {[][]says{gone}, [][]says{held, flushed}, "partial"},
	} {
		s := newStage(t, 3, Rules{})
		facts := &evidence.Facts{FlushedAfter: s.now}
		var l Lock
		for _, read := range c.before {
			s.step(read...)
		}
		facts.FlushedBy = s.now.Add(900 * time.Millisecond)
		for _, read := range append(c.after, c.after[len(c.after)-1]) { // a lock is classified again after its events
			s.track.Counted("n1", facts)
			s.track.Counted("n2", facts)
			l, _ = s.step(read...)
		}
		if got := l.Status().String(); got != c.want {
			t.Errorf("%s: status %s, want %s; history %v", name, got, c.want, l.History)
		}
	}
}

// Alerts and scripts match these statuses.
func TestALossComesBeforeTheStatusOfItsRemainingCopies(t *testing.T) {
	for name, c := range map[string]struct {
		stored      says
		want, muted string
	}{
		"a token":            {has("7613aaaa-6d7e-4a07-9a5e-1f6b0c2d3c0d", time.Hour), "lost", "lost"},
		"a name":             {has("worker-1", time.Hour), "lost?", "partial"},
		"a name with no TTL": {hasForever("worker-2"), "lost?", "no-expiry"},
	} {
		s := newStage(t, 3, Rules{})
		s.step(all(3, c.stored)...)
		s.step(c.stored, nil, nil)
		s.track.Away("n2", s.now)
		s.track.Away("n3", s.now)
		l, _ := s.step(c.stored, free, free)
		if l.State != Partial || l.Status().String() != c.want || l.Mute().Status().String() != c.muted {
			t.Errorf("%s: state %s, status %s, muted %s", name, l.State, l.Status(), l.Mute().Status())
		}
		if !l.hasFinding("lost") {
			t.Errorf("%s: no loss among %+v", name, l.Findings)
		}
	}
}

func TestALossIsReportedForAsLongAsItsGroupsWorkCanLast(t *testing.T) {
	const token = "7613aaaa-6d7e-4a07-9a5e-1f6b0c2d3c0d"
	const day = 24 * time.Hour
	queuedJob := func(now time.Time) evidence.Sample {
		sample := has(token, day)(now)
		sample.Reading = evidence.Decode(dialect.Text("asynq:{default}:unique:mail:", token), dialect.Libraries{})
		return sample
	}
	for name, c := range map[string]struct {
		// longest is that of the group's released holds, or zero without history.
		longest time.Duration
		hold    says
		lasts   time.Duration
	}{
		"short jobs":                  {5 * time.Second, has(token, day), 5 * time.Minute},
		"long jobs":                   {20 * time.Minute, has(token, day), time.Hour},
		"a TTL below the limit":       {20 * time.Minute, has(token, 30*time.Minute), 30 * time.Minute},
		"short jobs without a TTL":    {5 * time.Second, hasForever(token), 5 * time.Minute},
		"a job that may be queued":    {5 * time.Second, queuedJob, day},
		"no history":                  {0, has(token, day), day},
		"no history, and with no TTL": {0, hasForever(token), time.Hour},
	} {
		var groups Groups
		if c.longest > 0 {
			history := GroupEvidence{Longest: c.longest, LongestAt: time.Now()}
			groups = Groups{{Pattern: "lock:x", Endings: Endings{Released: 5}, Evidence: history}}
		}
		s := newStage(t, 1, Rules{Memory: &fakeMemory{groups: groups}})
		s.step(c.hold)
		s.track.Away("n1", s.now.Add(time.Second))
		s.step(nil)
		s.step(free)

		l, _ := s.after(c.lasts-10*time.Second, free)
		if !l.Status().Problem() || s.ruling.Over || !strings.Contains(fmt.Sprint(l.Findings), token[:8]) {
			t.Errorf("%s, just before %v: %v, %v", name, c.lasts, l.Status(), l.Findings)
		}
		s.after(20*time.Second, free)
		if !s.ruling.Over {
			t.Errorf("%s: it is still listed after %v", name, c.lasts)
		}
	}
}

func TestTheTermsOfADeployDoNotShortenTheAlarmForALostLeader(t *testing.T) {
	const ttl = 30 * time.Minute
	leader := has("7613aaaa-6d7e-4a07-9a5e-1f6b0c2d3c0d", ttl)
	deployed := &Group{Pattern: "lock:x", Endings: Endings{Released: 5}}
	deployed.Election.HandoversLeft = 40
	s := newStage(t, 1, Rules{Memory: &fakeMemory{groups: Groups{deployed}}})
	s.step(leader)
	s.after(ttl/3, leader)
	s.track.Away("n1", s.now.Add(time.Second))
	s.step(nil)
	s.step(free)
	if l, _ := s.after(ttl-time.Minute, free); !l.Status().Problem() || s.ruling.Over {
		t.Errorf("%v, %v", l.Status(), l.Findings)
	}
}
