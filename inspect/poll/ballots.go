package poll

import (
	"dlock/inspect/evidence"
	"dlock/inspect/judge"
)

// ballots lists what each node says about a key. It is good until the next call.
func (t *table) ballots(k *knownKey) judge.Ballots {
	base, voters := t.voters(k.key)
	for len(t.told) < len(voters) {
		t.told = append(t.told, new(judge.Ballot))
	}
	out := t.told[:len(voters)]
	others := t.folds.parts[k.key]
	for n, m := range voters {
		b := out[n]
		*b = judge.Ballot{Node: &m.status, Answers: m.answers() && m.master == "", Master: m.master}
		if base >= 0 {
			b.Sample, b.Sampled = k.sample(n)
		}
		b.Answers = b.Answers && (!b.Sampled || !m.outdated(b.Sample))
		if len(others) > 0 && b.Sampled {
			keys := append([]string{k.key}, others...)
			samples := make([]evidence.Sample, len(keys))
			for i, key := range keys {
				// In a cluster another server may have it.
				_, at := t.voters(key)
				var ok bool
				if part := t.known[key]; part != nil {
					samples[i], ok = part.sample(n)
				}
				if there := at[n]; there.answers() && !there.outdated(samples[i]) {
					b.Sampled = b.Sampled && ok
				} else {
					samples[i] = evidence.Sample{Presence: evidence.Forbidden, Asked: b.Sample.Asked, Reading: &evidence.Reading{Err: "its key " + key + " is on " + there.status.Name + ", which is unreachable"}}
				}
			}
			b.Sample, b.Parts = judge.SumParts(keys, samples)
		}
	}
	return out
}

// masterOf names the member of which another one is a replica, "" if it is none of
// these: then what it has stands for a server that nobody else speaks for.
func (r *roster) masterOf(m *member) string {
	if r.layout.Topology != evidence.Redlock || m.status.State != judge.NodeReplica {
		return ""
	}
	f := m.facts
	for _, other := range r.members {
		// One that is down has not told that it is a master.
		of := other.facts
		if other != m && of.Role != "replica" && f.Copies(of, other.status.Addr) {
			return other.status.Name
		}
	}
	return ""
}

// outdated reports whether a node told this before it was away, so that it says
// nothing about the present. A refusal is believed for a while.
func (m *member) outdated(one evidence.Sample) bool {
	return one.Presence != evidence.Forbidden && one.Sent().Before(m.back)
}

// early reports whether a lock that was not shown before cannot be judged yet
// because a node that answers, or is about to for the first time, was not asked
// about it. Such a node is asked with its next job at the latest.
func (in *inspection) early(k *knownKey, ballots judge.Ballots) bool {
	if k.track != nil {
		return false
	}
	starting := false
	_, voters := in.voters(k.key)
	for n, b := range ballots {
		if b.Answers && !b.Sampled {
			return true
		}
		starting = starting || b.Node.State == judge.NodePending && voters[n].busy
	}
	return starting && ballots.State(in.inspector.quorum) != judge.Held
}

// lacking reports whether a node was not asked about a key yet and is about to be.
func (t *table) lacking(key string, ballots judge.Ballots) bool {
	_, voters := t.voters(key)
	for n, b := range ballots {
		if !b.Sampled && (b.Answers || voters[n].busy) {
			return true
		}
	}
	return false
}
