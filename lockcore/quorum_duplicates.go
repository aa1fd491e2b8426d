package lockcore

import (
	"context"
	"fmt"
	"slices"
	"strconv"
	"sync"
	"sync/atomic"
	"time"

	"github.com/google/uuid"

	"dlock/lockcore/node"
)

// A node grants the same token twice, so that a lost reply does no harm. One server behind two
// addresses would therefore give two votes. So votes count together only if their nodes are known
// to be separate servers, in one of three ways:
//
//   - their run IDs differ;
//   - each has created the entry of the same token, which one server does only once;
//   - neither finds what was written through the other (duplicate.lua). That costs a round trip, once.
//
// Of the nodes that are one server, the first that was identified keeps its vote.

var duplicateScript = luaFile("duplicate")

// serverSet is what a Locker knows of which nodes are separate servers.
type serverSet struct {
	allSeparate atomic.Bool // spares the common case the mutex

	mu     sync.Mutex
	names  []string
	runs   []string        // "" where the run ID is unknown
	sameAs map[int]int     // for each duplicate, the node that has the server's vote
	proven map[[2]int]bool // pairs that are separate, for nodes without run IDs
}

func newServerSet(nodes []*node.Node) *serverSet {
	s := &serverSet{runs: make([]string, len(nodes)), sameAs: make(map[int]int), proven: make(map[[2]int]bool)}
	for _, n := range nodes {
		s.names = append(s.names, n.Name())
	}
	s.update()
	return s
}

// update recomputes allSeparate after a change. s.mu must be held.
func (s *serverSet) update() {
	all := make([]int, len(s.runs))
	for i := range all {
		all[i] = i
	}
	s.allSeparate.Store(len(s.sameAs) == 0 && s.areSeparate(all))
}

// areSeparate reports whether each two of the nodes are known to be separate servers. s.mu must be held.
func (s *serverSet) areSeparate(nodes []int) bool {
	for n, i := range nodes {
		for _, j := range nodes[:n] {
			separate := s.proven[[2]int{i, j}]
			if s.runs[i] != "" && s.runs[j] != "" {
				separate = s.runs[i] != s.runs[j]
			}
			if !separate {
				return false
			}
		}
	}
	return true
}

// recordRun records the run ID of the server that node i leads to, before any of its replies counts.
func (s *serverSet) recordRun(i int, run string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if run == "" || run == s.runs[i] {
		return
	}

	s.runs[i] = run
	s.compareRuns(i)
	for j := range s.runs {
		original, isDuplicate := s.sameAs[j]
		if isDuplicate && original == i && s.runs[j] != "" {
			s.compareRuns(j)
		}
	}
	s.update()
}

func (s *serverSet) compareRuns(i int) {
	for j, run := range s.runs {
		_, isDuplicate := s.sameAs[j]
		if j != i && run == s.runs[i] && !isDuplicate {
			s.sameAs[i] = j
			return
		}
	}
	delete(s.sameAs, i)
}

func (s *serverSet) markSeparate(nodes []int) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.areSeparate(nodes) {
		return
	}
	for _, i := range nodes {
		for _, j := range nodes {
			s.proven[[2]int{i, j}] = true
		}
	}
	s.update()
}

func (s *serverSet) markDuplicate(i, original int) {
	s.mu.Lock()
	defer s.mu.Unlock()
	first, isDuplicate := s.sameAs[original]
	if isDuplicate {
		original = first
	}
	if original != i {
		s.sameAs[i] = original
		s.update()
	}
}

// duplicateError is the cause if node i has no vote, and otherwise nil.
func (s *serverSet) duplicateError(i int) error {
	if s.allSeparate.Load() {
		return nil
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	original, isDuplicate := s.sameAs[i]
	if !isDuplicate {
		return nil
	}
	return callError(fmt.Sprintf("is the same server as %s; each node must be a separate server", s.names[original]))
}

// unproven returns those of the nodes that have a vote, or nil if they are known to be separate.
func (s *serverSet) unproven(nodes []int) []int {
	s.mu.Lock()
	defer s.mu.Unlock()
	voting := slices.DeleteFunc(slices.Clone(nodes), func(i int) bool {
		_, isDuplicate := s.sameAs[i]
		return isDuplicate
	})
	if s.areSeparate(voting) {
		return nil
	}
	return voting
}

// rejectDuplicates returns the reason for each of the nodes whose vote must not be counted with the
// others'. It waits for at most limit.
func (l *Locker) rejectDuplicates(ctx context.Context, nodes []int, limit time.Duration) map[int]error {
	rejected := make(map[int]error)
	unproven := l.servers.unproven(nodes)
	if unproven != nil {
		rejected = l.compareServers(ctx, unproven, limit)
	}
	for _, i := range nodes {
		if err := l.servers.duplicateError(i); err != nil {
			rejected[i] = err
		}
	}
	return rejected
}

// compareServers has each node write its number under a new key, unless it finds another's there.
// It returns the nodes that did not reply. One that rejects the write, as its ACL may, counts as separate.
func (l *Locker) compareServers(ctx context.Context, nodes []int, limit time.Duration) (unanswered map[int]error) {
	type reply struct {
		node int
		text string
		err  error
	}

	key := internalCounter(l.cfg.prefix, uuid.NewString())
	ttl := limit + roundLimit
	replies := make(chan reply, len(nodes))
	unanswered = make(map[int]error)
	for _, i := range nodes {
		unanswered[i] = errNodeTimeout
		l.voters[i].pipeliner.send(&call{
			script: duplicateScript, args: []any{1, key, i, ttl.Milliseconds()},
			done: func(text string, _ bool, err error) { replies <- reply{i, text, err} },
		})
	}

	var separate []int
	defer func() { l.servers.markSeparate(separate) }()
	timer := time.NewTimer(limit)
	defer timer.Stop()
	for range nodes {
		select {
		case r := <-replies:
			if node.Classify(r.err).Unanswered() {
				unanswered[r.node] = r.err
				continue
			}
			delete(unanswered, r.node)
			writer, err := strconv.Atoi(r.text)
			if err == nil && writer != r.node && slices.Contains(nodes, writer) {
				l.servers.markDuplicate(r.node, writer)
			} else if !mayPass(r.err) {
				separate = append(separate, r.node)
			}
		case <-timer.C:
			return unanswered
		case <-ctx.Done():
			return unanswered
		}
	}
	return unanswered
}

// markCreatorsSeparate records that the nodes which have created the attempt's entry are separate servers.
func (a *attempt) markCreatorsSeparate() {
	if a.locker.servers.allSeparate.Load() {
		return
	}
	var creators []int
	for i := range a.ballots {
		if a.ballots[i].vote.created {
			creators = append(creators, i)
		}
	}
	a.locker.servers.markSeparate(creators)
}

// separateVotes returns those of a quorum's votes that come from separate servers, and turns the others into errors.
func (a *attempt) separateVotes(ctx context.Context, votes []int) []int {
	a.markCreatorsSeparate()
	if a.locker.servers.allSeparate.Load() {
		return votes
	}

	rejected := a.locker.rejectDuplicates(ctx, votes, a.cfg.nodeTimeout)
	for i, err := range rejected {
		a.ballots[i].granted = false
		a.ballots[i].vote = vote{err: err}
	}
	return slices.DeleteFunc(votes, func(i int) bool { return rejected[i] != nil })
}

// separateConfirmations is separateVotes for a renewal.
func (k *Lock) separateConfirmations(ctx context.Context, round *roundResult) {
	if k.locker.servers.allSeparate.Load() {
		return
	}
	var confirming []int
	for i, a := range round.got {
		if a != nil && a.err == nil && a.standing == isOurs {
			confirming = append(confirming, i)
		}
	}

	for i, err := range k.locker.rejectDuplicates(ctx, confirming, min(k.cfg.nodeTimeout, k.Remaining())) {
		round.got[i] = &answer{err: err}
		round.ours--
	}
}
