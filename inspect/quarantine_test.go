package inspect

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"dlock/demo/lab"
	"dlock/demo/lab/labtest"
	"dlock/lockcore"
	"dlock/lockcore/node"
)

// What is reported of a quarantine is what the lock core does.
func TestAQuarantineIsSeen(t *testing.T) {
	t.Parallel()
	l := labtest.Start(t, lab.Config{Nodes: 3})
	nodes, err := node.OpenAll(l.URLs(), node.Options{Timeout: 5 * time.Second, DialTimeout: 5 * time.Second})
	if err != nil {
		t.Fatal(err)
	}
	defer node.CloseAll(nodes)
	newLocker := func() *lockcore.Locker {
		locker, err := lockcore.New(nodes, lockcore.WithTTL(time.Minute), lockcore.WithNodeTimeout(5*time.Second))
		if err != nil {
			t.Fatal(err)
		}
		return locker
	}
	locker := newLocker()
	take := func() {
		k, err := locker.Acquire(t.Context(), "job")
		if err != nil {
			t.Fatal(err)
		}
		if err := k.Release(t.Context()); err != nil {
			t.Fatal(err)
		}
	}
	take()
	// A request still in flight would notice the loss, and start the quarantine too early.
	labtest.Eventually(t, "a marker on each node", func() bool {
		return !slices.ContainsFunc(nodes, func(n *node.Node) bool {
			return n.Client().Exists(t.Context(), lockcore.NodeKey(lockcore.DefaultPrefix)).Val() == 0
		})
	})
	if err := locker.Close(); err != nil {
		t.Fatal(err)
	}
	locker = newLocker()
	defer func() { _ = locker.Close() }()
	if err := nodes[1].Client().FlushAll(t.Context()).Err(); err != nil {
		t.Fatal(err)
	}
	look := func() string {
		s, err := New(nodes, Config{}).Look(t.Context())
		if err != nil {
			t.Fatal(err)
		}
		var reported []string
		for _, f := range s.Findings {
			reported = append(reported, f.ID+"/"+strings.Join(f.Nodes, "+"))
		}
		return strings.Join(reported, " ")
	}
	if got := look(); !strings.Contains(got, "forgot/n2") {
		t.Errorf("after a loss of data: %s", got)
	}
	labtest.Eventually(t, "the node in quarantine", func() bool {
		take()
		return strings.Contains(look(), "quarantine/n2")
	})
}

func TestTheCauseOfALastingQuarantineIsSeen(t *testing.T) {
	t.Parallel()
	l := labtest.Start(t, lab.Config{Nodes: 3})
	nodes, err := node.OpenAll(l.URLs(), node.Options{Timeout: 5 * time.Second, DialTimeout: 5 * time.Second})
	if err != nil {
		t.Fatal(err)
	}
	defer node.CloseAll(nodes)
	for i, n := range nodes {
		placeholder := lockcore.Token{Ticket: int64(i + 1), Owner: lockcore.DoubtOwner}
		err := n.Client().MSet(t.Context(), "lock:node", fmt.Sprint(time.Now().UnixMilli(), " 3600000 "),
			lockcore.ObstacleKey("lock:"), "obstacle\x00lock:shared", "lock:job", placeholder.String()).Err()
		if err != nil {
			t.Fatal(err)
		}
	}
	s, err := New(nodes, Config{}).Look(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	if !slices.ContainsFunc(s.Findings, func(f NodeFinding) bool { return strings.Contains(f.Advice, "value under lock:shared") }) {
		t.Errorf("no finding names the key: %v", s.Findings)
	}
	if len(s.Locks) != 1 {
		t.Fatalf("%d locks, want 1", len(s.Locks))
	}
	if got := fmt.Sprint(s.Locks[0].Findings); !strings.Contains(got, "--owner dlock:in-doubt") || strings.Contains(got, "none has a quorum") {
		t.Errorf("the lock in doubt: %s", got)
	}
}

// In a rolling restart, the next node stops soon after a client has ended the previous
// node's quarantine. An outdated marker would then look like a lost quorum.
func TestTheEndOfAQuarantineIsSeenAtOnce(t *testing.T) {
	t.Parallel()
	l := labtest.Start(t, lab.Config{Nodes: 3})
	nodes, err := node.OpenAll(l.URLs(), node.Options{Timeout: 5 * time.Second, DialTimeout: 5 * time.Second})
	if err != nil {
		t.Fatal(err)
	}
	defer node.CloseAll(nodes)
	mark := func(n *node.Node, quarantinedSince int64) {
		marker := fmt.Sprintf("%d %d ", quarantinedSince, time.Hour.Milliseconds())
		if err := n.Client().Set(t.Context(), lockcore.NodeKey(lockcore.DefaultPrefix), marker, 0).Err(); err != nil {
			t.Fatal(err)
		}
	}
	inspector := New(nodes, Config{})
	wantVoting := func(want int) {
		t.Helper()
		s, err := inspector.Look(t.Context())
		if err != nil {
			t.Fatal(err)
		}
		if s.Voting() != want {
			t.Fatalf("%d nodes vote, want %d: %v", s.Voting(), want, s.Findings)
		}
	}
	mark(nodes[0], time.Now().UnixMilli())
	mark(nodes[1], 0)
	mark(nodes[2], 0)
	wantVoting(2)
	wantVoting(2) // a new connection is a reason of its own to read the marker
	mark(nodes[0], 0)
	wantVoting(3)
}
