package inspect

// picture is a Snapshot that is being put together.
type picture struct {
	Snapshot
	over  []string // keys to be forgotten; they still count in this snapshot
	again bool     // the agenda has left work for another picture, which is to follow at once
}

// compose has the keys judged that are due, and puts the picture together.
func (in *inspection) compose() picture {
	in.mu.Lock()
	defer in.mu.Unlock()
	i := in.inspector
	p := picture{Snapshot: Snapshot{
		Seq: i.seq.Add(1), At: i.now(), Interval: i.currentInterval(),
		Target: Target{Topology: in.layout.Topology, Quorum: i.quorum},
	}}
	if in.purpose != forGet {
		p.Scan = in.progress()
	}
	for _, m := range in.members {
		m.master = in.masterOf(m)
	}
	in.sweep()

	work := in.agenda.due(&p)
	p.Locks = make([]*Lock, 0, len(work))
	in.history.begin(p.At, p.Interval)
	for _, k := range work {
		if k.dropped {
			continue
		}
		before, r := k.lock, in.rule(&p, k)
		if k.lock = r.Lock; r.Lock != nil {
			p.Locks = append(p.Locks, r.Lock)
		}
		in.agenda.judged(k, before, r)
	}
	for _, key := range in.history.end() {
		in.mark(in.known[key]) // its history is to be shown
	}

	nodes := in.drawNodes(&p)
	in.agenda.finish(&p)
	p.Findings, in.shown = nodes.findings(p.Locks, p.At), p.Locks
	if in.purpose != forGet {
		in.history.showEvents(&p.Snapshot)
	}
	return p
}

// rule has a key judged anew. The ruling has no Lock where there is nothing to show.
func (in *inspection) rule(p *picture, k *knownKey) Ruling {
	id, named := ID{DB: in.layout.DB, Key: k.key}, in.purpose == forGet
	in.census.remove(k)
	if _, part := in.folds.partOf[k.key]; part && !named {
		return Ruling{}
	}
	ballots := in.ballots(k)
	if o := in.folds.orphans[k.key]; o != nil {
		switch row, isLock, gone := in.history.orphaned(id, o, ballots, in.known[o.Of].there()); {
		case isLock:
			delete(in.folds.orphans, k.key)
		case !gone:
			return Ruling{Lock: row}
		case !named:
			in.drop(k.key)
			return Ruling{}
		}
	}
	if in.lacking(k.key, ballots) {
		in.mark(k)
	}
	if !named && in.early(k, ballots) {
		in.mark(k)
		p.Scan.Pending++
		return Ruling{}
	}
	base, _ := in.voters(k.key)
	in.census.add(k, base, ballots)
	if k.track == nil {
		k.track = in.room.tracks.one()
	}
	r := in.history.step(k.track, id, ballots)
	r.Lock.Companions = in.companionsOf(k.key)
	if r.Over {
		k.track, p.over = nil, append(p.over, k.key)
	}
	if tombstone := in.purpose == forWatch && !r.Passed; r.Lock.State == Expired && !tombstone && !named {
		r.Lock = nil
	}
	return r
}

// drawNodes puts the nodes into the picture, says whether the picture is complete, and
// returns what findings about the nodes are made of.
func (in *inspection) drawNodes(p *picture) deploymentFacts {
	d := deploymentFacts{topology: p.Target.Topology, quorum: p.Target.Quorum, uncovered: in.layout.Slots(-1)}
	d.lost, d.why = in.inspector.deployment.Trouble()
	p.Complete = !p.Scan.Cut && p.Scan.Pending == 0 && d.uncovered == 0 && in.census.elsewhere == 0
	for n, m := range in.members {
		st := m.status
		if m.notices != nil {
			st.Notices = m.notices.Count()
		}
		if st.Up() {
			st.Locks = Known(in.census.locks[n])
		}
		if !m.back.IsZero() && st.Partial == "" {
			st.Partial = "is back, and is still being asked about all locks again"
		}
		if !st.Up() || st.Partial != "" || in.purpose != forGet && m.scanned.passes == 0 || in.census.barred[n] > 0 {
			p.Complete = false
		}
		p.Target.Nodes = append(p.Target.Nodes, st)
		d.servers = append(d.servers, serverFacts{
			name: st.Name, addr: st.Addr, answers: m.answers(), down: st.State == NodeDown, refusal: m.refusal,
			facts: m.facts, slots: in.layout.Slots(n), barred: in.census.barred[n], lost: m.lost, earlier: &m.earlier,
		})
	}
	return d
}
