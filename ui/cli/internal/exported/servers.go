package exported

import (
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"fmt"
	"slices"
	"time"

	"dlock/inspect"
	"dlock/inspect/agecache"
	"dlock/inspect/dialect"
)

// This file decides which of the exporter's deployments has this command's servers, whose addresses may differ.

const (
	maxWitnesses = 20
	// A hold with this age and this much TTL left is most likely still there a moment later.
	lastingAge = 10 * time.Second
	lastingTTL = 3 * time.Second
)

var (
	errOtherServers = errors.New("watches other servers; use the exporter of these")
	errBlind        = errors.New("cannot read its nodes; see its /readyz")
	errStale        = errors.New("has stopped polling; see its /healthz")
)

// idsOf has hashes, since servers choose these texts.
func idsOf(n inspect.NodeStatus) (ids []string) {
	for _, id := range []string{n.RunID, n.ReplID} {
		if id != "" {
			sum := sha256.Sum256([]byte(id))
			ids = append(ids, hex.EncodeToString(sum[:12]))
		}
	}
	return ids
}

func (e *Evidence) addWitness(h agecache.ReportedHold) {
	switch {
	case isLasting(h.Since, h.Expiry, e.at) && e.lasting < maxWitnesses:
		e.witnesses = slices.Insert(e.witnesses, 0, h.Key)
		e.witnesses = e.witnesses[:min(len(e.witnesses), maxWitnesses)]
		e.lasting++
	case len(e.witnesses) < maxWitnesses:
		e.witnesses = append(e.witnesses, h.Key)
	}
}

// likeness is ordered: the best deployment has the highest.
type likeness uint8

const (
	otherServers likeness = iota
	otherDatabase
	undecided
	sameServers
)

// About returns the evidence about the servers of ours, preferably that of the deployment with this name. get reads
// keys from them.
func (r *Reply) About(ours inspect.Target, name string, get func(keys []string) []*inspect.Lock) (*Evidence, error) {
	var best *Evidence
	var most likeness
	for _, e := range r.deployments {
		like := e.compare(ours, get)
		if best == nil || like > most || like == most && e.name == name {
			best = e
			most = like
		}
	}

	switch {
	case most == otherDatabase:
		return nil, fmt.Errorf("watches database %d, and not %d; use the exporter of this one", best.target.DB, ours.DB)
	case best.isBlind():
		return nil, errBlind
	case most == otherServers:
		return nil, errOtherServers
	case r.received.Sub(best.at) > maxSnapshotAge:
		return nil, errStale
	}
	best.IsUnconfirmed = most == undecided
	return best, nil
}

func (e *Evidence) isBlind() bool {
	theirs := inspect.Snapshot{Target: inspect.Target{Quorum: e.target.Quorum}}
	for _, n := range e.target.Nodes {
		theirs.Target.Nodes = append(theirs.Target.Nodes, inspect.NodeStatus{State: inspect.NodeState(n.State)})
	}
	return !theirs.Quorum().CanReadSome()
}

func (e *Evidence) compare(ours inspect.Target, get func(keys []string) []*inspect.Lock) likeness {
	own := targetOf(ours)
	if own.Store != e.target.Store {
		return otherServers
	}
	hasIDs := func(n server) bool { return len(n.IDs) > 0 }
	isIdentified := slices.ContainsFunc(own.Nodes, hasIDs) && slices.ContainsFunc(e.target.Nodes, hasIDs)
	sharesID := func(a, b server) bool {
		return slices.ContainsFunc(a.IDs, func(id string) bool { return slices.Contains(b.IDs, id) })
	}
	switch {
	case isIdentified && !e.target.hasPair(own, sharesID):
		return otherServers
	case own.DB != e.target.DB:
		return otherDatabase
	case isIdentified:
		return sameServers
	}
	return e.compareWithoutIDs(own, get)
}

// compareWithoutIDs is for servers that do not identify themselves.
func (e *Evidence) compareWithoutIDs(own target, get func(keys []string) []*inspect.Lock) likeness {
	var locks []*inspect.Lock
	if len(e.witnesses) > 0 {
		locks = get(e.witnesses)
	}
	if slices.ContainsFunc(locks, e.holds.Proves) {
		return sameServers
	}

	mayBeSameVersion := func(a, b server) bool { return a.Version == b.Version || a.Version == "" || b.Version == "" }
	// Without a TTL, a value such as 1 neither proves nor refutes.
	isReported := func(l *inspect.Lock) bool { return l.State == inspect.Unknown || e.holds.Has(l) }
	lacksLastingHolds := e.lasting > 0 && len(locks) > 0 && !slices.ContainsFunc(locks, isReported)
	namesHolds := dialect.StoreOf(own.Store) == dialect.Redis
	switch {
	case !e.target.hasPair(own, mayBeSameVersion), lacksLastingHolds && namesHolds:
		return otherServers
	case e.target.hasPair(own, func(a, b server) bool { return a.Addr == b.Addr }):
		return sameServers
	}
	return undecided
}

// hasPair reports whether some node of t matches some node of other.
func (t target) hasPair(other target, matches func(a, b server) bool) bool {
	return slices.ContainsFunc(t.Nodes, func(a server) bool {
		return slices.ContainsFunc(other.Nodes, func(b server) bool { return matches(a, b) })
	})
}
