package lockcore

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"sync"
)

// Two clients exclude each other only if their quorums share a node. That holds if one node list is
// the other plus one node, and no longer with two more. So each node records how many nodes its
// clients list, and rejects a client whose number differs by more (acquire.lua). A single node's
// clients record nothing, so a new deployment first looks for their locks.

// otherNodeCount is in the error of acquire.lua for a client with another node list.
const otherNodeCount = "this node's clients list "

// checkNodeList returns an error if a node has rejected the client's node list. No node may be
// marked then: the added nodes could become a quorum without that one.
func (a *attempt) checkNodeList() error {
	var rejecting []NodeError
	for i := range a.ballots {
		if err := a.ballots[i].vote.err; err != nil && strings.Contains(err.Error(), otherNodeCount) {
			rejecting = append(rejecting, NodeError{a.locker.voters[i].Name(), err})
		}
	}
	return a.otherListError(rejecting)
}

// otherListError names only the nodes that show another list, since no quarantine is worth waiting for.
func (a *attempt) otherListError(nodes []NodeError) error {
	if len(nodes) == 0 {
		return nil
	}
	return &NoQuorumError{Resource: a.resource, Need: a.locker.quorum, Reached: a.reached(), Of: len(a.ballots), Nodes: nodes}
}

// checkUnused returns an error if one of the nodes, which have no marker, has a lock all the same.
func (a *attempt) checkUnused(ctx context.Context, nodes []int) error {
	l := a.locker
	if l.quorum == len(l.voters) || l.cfg.faults.usedIsNew {
		return nil // each quorum includes that node
	}
	ctx, cancel := context.WithTimeout(ctx, l.slowest())
	defer cancel()
	held := make([]string, len(nodes))
	var searches sync.WaitGroup
	for n, i := range nodes {
		searches.Go(func() { held[n] = l.unmarkedLock(ctx, i, a.entry.keys[0]) })
	}
	searches.Wait()
	var used []NodeError
	for n, key := range held {
		if key != "" {
			cause := fmt.Sprintf("has the lock %.80q of a client that lists fewer nodes; add one node at a time, or stop those clients first", key)
			used = append(used, NodeError{l.voters[nodes[n]].Name(), callError(cause)})
		}
	}
	return a.otherListError(used)
}

// unmarkedLock returns the key of a lock that node i has granted without a marker, or "". If the
// scan is rejected or takes too long, it checks only the key that is wanted.
func (l *Locker) unmarkedLock(ctx context.Context, i int, wanted string) string {
	found, _ := l.voters[i].longLeases(ctx, l.cfg.prefix, 0)
	for keys := range slices.Chunk(append(found, wanted), leaseRecoveryChunk) {
		leases, err := l.readLeases([]int{i}, keys)
		if err != nil {
			return ""
		}
		for _, stored := range leases {
			// Another client may have marked the node since. A lock without a counter is another prefix's.
			if s := stored[0]; s.token != (Token{}) && s.fence > 0 && !s.votes {
				return s.key
			}
		}
	}
	return ""
}
