package poll

import (
	"dlock/inspect/evidence"
	"dlock/inspect/judge"
)

// ballots returns each voter's sample of a key. For a lock with several keys (parts), a voter's samples of all parts
// are combined into one by [judge.SumParts]. The result is valid until the next call.
func (t *table) ballots(k *knownKey) judge.Ballots {
	base, voters := t.voters(k.key)
	for len(t.scratch) < len(voters) {
		t.scratch = append(t.scratch, new(judge.Ballot))
	}
	out := t.scratch[:len(voters)]
	others := t.related.parts[k.key]
	for n, m := range voters {
		b := out[n]
		*b = judge.Ballot{
			Node:      &m.status,
			Answers:   m.answers() && m.master == "",
			Master:    m.master,
			InCluster: m.facts.Cluster || t.layout.Sharded(),
		}
		b.Late = m.late && m.failures == 0
		b.FoundByWrite = k.foundByWrite
		if base >= 0 {
			b.Sample, b.Sampled = k.sample(n)
		}
		b.Answers = b.Answers && (!b.Sampled || !m.outdated(b.Sample))
		if len(others) > 0 && b.Sampled {
			t.sumParts(b, n, append([]string{k.key}, others...))
		}
	}
	discountLate(voters, out, k.lock)
	return out
}

// sumParts combines voter n's samples of all keys of a lock into one sample, and stores it in that voter's ballot b.
func (t *table) sumParts(b *judge.Ballot, n int, keys []string) {
	samples := make([]evidence.Sample, len(keys))
	for i, key := range keys {
		// In a cluster the part may be on another server. If that is unreachable, the part counts
		// as unreadable, like a denied key.
		_, at := t.voters(key)
		var ok bool
		if part := t.known[key]; part != nil {
			samples[i], ok = part.sample(n)
		}
		if there := at[n]; there.answers() && !there.outdated(samples[i]) {
			b.Sampled = b.Sampled && ok
		} else {
			samples[i] = evidence.Sample{
				Presence: evidence.Forbidden, Asked: b.Sample.Asked,
				Reading: &evidence.Reading{Err: "its key " + key + " is on " + there.status.Name + ", which is unreachable"},
			}
		}
	}
	b.Sample, b.Parts = judge.SumParts(keys, samples)
}

// masterOf returns the name of the member that m replicates, or "". The result is also "" if m replicates a server that
// is not a member; m then votes in place of that server.
func (r *memberList) masterOf(m *member) string {
	if r.layout.Topology != evidence.Redlock || m.status.State != judge.NodeReplica {
		return ""
	}
	f := m.facts
	for _, other := range r.members {
		// A member that is down has no known role and may be m's primary, so only known replicas are ruled out.
		of := other.facts
		if other != m && of.Role != "replica" && f.Copies(of, other.status.Addr) {
			return other.status.Name
		}
	}
	return ""
}

// outdated reports whether a sample predates the node's return from its last outage, and so says nothing about the
// present. A denied read is never outdated, since permissions are assumed to be unchanged.
func (m *member) outdated(one evidence.Sample) bool {
	return one.Presence != evidence.Forbidden && one.Sent().Before(m.back)
}

// awaitsFirstReplies reports whether a new lock cannot be classified yet, because some node has not read it. The lock
// always waits for a reachable node. For a node that is connecting or late, the lock waits only if the other nodes do
// not give it a quorum. The node's next job includes the key.
func (in *inspection) awaitsFirstReplies(k *knownKey, ballots judge.Ballots) bool {
	if k.track != nil {
		return false
	}
	starting := false
	_, voters := in.voters(k.key)
	for n, b := range ballots {
		if b.Answers && !b.Sampled {
			return true
		}
		isConnecting := b.Node.State == judge.NodePending && voters[n].busy
		isLate := voters[n].late && !b.Answers
		starting = starting || isConnecting || isLate
	}
	return starting && ballots.State(in.inspector.quorum) != judge.Held
}

// awaitsSample reports whether a sample of the key is still expected from some voter: either the voter has never read
// the key and is reachable or busy, or the voter is late and its earlier sample does not count as a vote.
func (t *table) awaitsSample(key string, ballots judge.Ballots) bool {
	_, voters := t.voters(key)
	for n, b := range ballots {
		if !b.Sampled && (b.Answers || voters[n].busy) {
			return true
		}
		if voters[n].late && !b.Answers {
			return true
		}
	}
	return false
}
