package poll

import (
	"maps"
	"slices"

	"dlock/inspect/evidence"
	"dlock/inspect/judge"
)

// draft is a snapshot under construction.
type draft struct {
	judge.Snapshot
	over  []string // keys of ended locks, to be dropped from the table after this snapshot
	again bool     // the scheduler has deferred work to another snapshot, which must follow at once
}

// compose classifies the keys that the scheduler selects (see [scheduler.due]), and builds the next snapshot.
func (in *inspection) compose() draft {
	in.mu.Lock()
	defer in.mu.Unlock()
	i := in.inspector
	p := draft{Snapshot: judge.Snapshot{
		Seq: i.seq.Add(1), At: i.now(), Interval: i.currentInterval(),
		Target: judge.Target{Topology: in.layout.Topology, Quorum: i.quorum, Store: in.layout.Store},
	}}
	if in.purpose != forGet {
		p.Scan = in.progress()
	}
	if in.purpose == forWatch {
		in.addScanStatus(&p.Scan)
	}
	p.Target.DB = in.layout.DB
	p.Target.Databases = in.databases()
	for _, m := range in.members {
		m.master = in.masterOf(m)
	}
	in.dropMissingCompanions()
	maps.DeleteFunc(in.doubts, func(k *knownKey, _ doubt) bool { return k.dropped })

	if in.purpose != forStream {
		in.leaders.Reset()
	}
	if in.purpose != forGet && in.inspector.config.Discover && !slices.Contains(in.match, "*") {
		p.Scan.Chosen = in.match
	}
	in.classifyDue(&p)
	if p.Scan.Chosen != nil {
		p.Scan.Match = slices.Concat(in.match, in.followed)
	}

	nodes := in.addNodes(&p)
	// A Stream calls showMigrations itself, only once, when all its scans have ended.
	if in.purpose != forStream {
		in.showMigrations(&p.Snapshot)
	}
	in.scheduler.finish(&p)
	decisive := p.Locks
	if in.purpose == forWatch {
		decisive = in.nodeLocks.pick(p.Locks, nodes.Servers)
	}

	p.Findings = in.history.WithFailovers(nodes.Findings(decisive, p.At))
	in.shown = p.Locks
	in.history.FollowQuorum(&p.Snapshot)
	in.history.ShowGroups(&p.Snapshot)
	p.Statements = i.config.Statements
	p.MaskedScopes = i.maskedScopes
	if in.purpose != forGet {
		in.history.ShowEvents(&p.Snapshot)
		in.leaders.Show(&p.Snapshot)
	}
	return p
}

// classifyDue classifies the keys that the scheduler selects, and adds the resulting locks to the snapshot. It does so
// between Begin and End of [judge.History], which records how the locks change from one snapshot to the next.
func (in *inspection) classifyDue(p *draft) {
	work := in.scheduler.due(p)
	p.Locks = make([]*judge.Lock, 0, len(work))
	in.history.ManyKeys = len(in.known) > manyKeys
	if in.purpose == forLook || in.purpose == forWatch { // a Get or a Stream never has all keys of a group
		in.countLongLived(work, p.Scan.Chosen)
	}
	in.history.Begin(p.At, p.Interval)
	for _, k := range work {
		before := k.lock
		// k may have been dropped earlier in this loop, as a part of a lock that was dropped. If the last snapshot
		// listed k, the scheduler must still get the empty ruling, to remove that row.
		var r judge.Ruling
		if !k.dropped {
			r = in.classify(p, k)
		}
		if r.Lock != nil {
			r.Lock = in.withOrigin(p.Scan, r.Lock, before)
			p.Locks = append(p.Locks, r.Lock)
		}
		k.lock = r.Lock
		in.scheduler.classified(k, before, r)
	}
	for _, key := range in.history.End() {
		// End has added events or an alarm to this key's history. The key must be classified again to show them.
		in.mark(in.known[key])
	}
	judge.Settle(p.Locks)
}

// classify returns the ruling on a key. The ruling's Lock is nil if the key is not to be listed.
func (in *inspection) classify(p *draft, k *knownKey) judge.Ruling {
	id := judge.ID{DB: in.layout.DB, Key: k.key}
	named := in.purpose == forGet
	in.keyCounts.remove(k)
	if _, part := in.related.partOf[k.key]; part && !named {
		return judge.Ruling{}
	}
	if in.narrowed && !in.inScope(k.key) {
		in.history.Forget(k.key)
		in.drop(k.key)
		return judge.Ruling{}
	}
	if k.over && !named {
		return judge.Ruling{}
	}

	ballots := in.ballots(k)
	if o := in.related.orphans[k.key]; o != nil {
		switch row, isLock, gone := in.history.Orphaned(id, o, ballots, in.known[o.Of].there()); {
		case isLock:
			delete(in.related.orphans, k.key)
		case !gone:
			return judge.Ruling{Lock: row}
		case !named:
			in.drop(k.key)
			return judge.Ruling{}
		}
	}
	if in.awaitsSample(k.key, ballots) {
		in.mark(k)
	}
	if !named && in.awaitsFirstReplies(k, ballots) {
		in.mark(k)
		p.Scan.Pending++
		in.leaders.CountPending(k.key)
		return judge.Ruling{}
	}

	base, _ := in.voters(k.key)
	in.keyCounts.add(k, base, ballots, in.isOptional(k.key))
	if k.track == nil {
		k.track = in.allocators.tracks.One()
	}
	read, hasSlept := in.readBeforeSleep(k, ballots, p.At)
	if hasSlept {
		kept := in.keepVerdict(p, k)
		kept.Lock.KeepAsOf(read)
		return kept
	}
	if in.postpones(k, ballots, p.At) {
		return in.keepVerdict(p, k)
	}
	r := in.history.Step(k.track, id, ballots)
	onlyAttempted := r.OnlyAttempted && in.purpose == forWatch && !named
	if r.Unwanted || onlyAttempted {
		in.drop(k.key)
		return judge.Ruling{}
	}
	isNewlyFound := k.lock == nil && !named && r.Lock.State != judge.Expired
	if isNewlyFound && r.Lock.IsCertain() && in.searches() {
		in.follow(k.key)
	}

	r.Lock.Companions = in.related.companionsOf(k.key)
	if in.purpose == forWatch && overdue(r.Lock, p.At) {
		in.keyCounts.remove(k)
	}
	if r.Over {
		k.track = nil
		k.over = true
		p.over = append(p.over, k.key)
	}
	tombstone := in.purpose == forWatch && !r.Passed
	if r.Lock.Has(judge.Data) && !named && !in.layout.Libraries.Lists(k.key) {
		in.keyCounts.remove(k)
		r.Lock = nil
	} else if r.Lock.State == judge.Expired && !tombstone && !named {
		r.Lock = nil
	}
	return r
}

// addNodes adds each node's status to the snapshot, and sets the snapshot's Complete field. It returns the data from
// which package judge derives its findings about nodes, such as a warning that a node has restarted.
func (in *inspection) addNodes(p *draft) judge.DeploymentFacts {
	d := judge.DeploymentFacts{
		Store:     p.Target.Store,
		Topology:  p.Target.Topology,
		Quorum:    p.Target.Quorum,
		Uncovered: in.layout.Slots(-1),
	}
	d.Lost, d.Why = in.inspector.deployment.Trouble()
	scanFinished := !p.Scan.Cut && p.Scan.Pending == 0
	p.Complete = scanFinished && d.Uncovered == 0 && in.keyCounts.elsewhere == 0
	for n, m := range in.members {
		st := m.status
		if m.notices != nil {
			st.Notices = m.notices.Count()
		}
		if st.Up() {
			st.Locks = evidence.Known(in.keyCounts.locks[n])
		}
		if !m.back.IsZero() && st.Partial == "" {
			st.Partial = "is back, and its locks are still being rescanned"
		}
		if st.Up() && m.isStalled(p.At) && in.stallHidesLocks(p.At) {
			st.Partial = "has stopped replying"
		}
		unscanned := in.purpose != forGet && m.scanned.Passes == 0
		mayLackLocks := st.Partial != "" || unscanned || in.keyCounts.denied[n] > 0
		if !st.Up() || mayLackLocks {
			p.Complete = false
		}
		st.RunID = m.facts.RunID
		st.ReplID = m.facts.ReplID
		p.Target.Nodes = append(p.Target.Nodes, st)
		d.Servers = append(d.Servers, judge.ServerFacts{
			Name:    st.Name,
			Addr:    st.Addr,
			Answers: m.answers(),
			Down:    st.State == judge.NodeDown,
			Refusal: m.refusal,
			Facts:   m.facts,
			Slots:   in.layout.Slots(n),
			Barred:  in.keyCounts.denied[n],
			Lost:    m.lost,
			Earlier: &m.earlier,
			Forgot:  m.restart.lostLocks(&m.facts),
		})
		p.Target.Nodes[n].QuarantineEnds = d.Servers[n].Resting(p.At)
	}
	p.Target.SlotsWithoutPrimary = slotsWithoutPrimary(in.layout.Owners, p.Target.Nodes)
	return d
}

// slotsWithoutPrimary takes the index of each slot's node, or -1.
func slotsWithoutPrimary(owners []int16, nodes []judge.NodeStatus) (ranges []evidence.SlotRange) {
	for slot, owner := range owners {
		last := len(ranges) - 1
		switch {
		case owner >= 0 && nodes[owner].State != judge.NodeDown:
		case last >= 0 && ranges[last].To == slot-1:
			ranges[last].To = slot
		default:
			ranges = append(ranges, evidence.SlotRange{From: slot, To: slot})
		}
	}
	return ranges
}

// manyKeys is the number of known keys above which [judge.Rules.ManyKeys] is set. That field tells package judge to
// expect that, among so many keys, even a rare coincidence will occur on some key.
const manyKeys = 50
