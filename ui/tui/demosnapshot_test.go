package tui

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"dlock/demo"
	"dlock/demo/lab"
	"dlock/inspect"
	"dlock/inspect/dialect"
	"dlock/lockcore"
)

// snapshotOf is what the live view reads from the nodes of a demo in this state.
func snapshotOf(s demo.Status) inspect.Snapshot {
	snap := inspect.Snapshot{
		Seq: 1, At: t0, Interval: time.Second, Complete: true,
		Target: inspect.Target{Topology: inspect.Redlock, Quorum: len(s.Nodes)/2 + 1},
		Scan:   inspect.Progress{Match: []string{"lock:*"}, Keys: int64(len(s.Locks)), Passes: 3},
	}
	for _, n := range s.Nodes {
		node := inspect.NodeStatus{Name: n.Name, State: inspect.NodeUp, SampledAt: t0, Since: s.Started}
		if n.State != lab.Up {
			node.State = inspect.NodeDown
			node.Since = secondsAgo(3)
			snap.Complete = false
		}
		snap.Target.Nodes = append(snap.Target.Nodes, node)
	}
	if info, _ := s.Mode.Info(); info.Locks() {
		for _, name := range slices.Sorted(slices.Values(s.Locks)) {
			snap.Locks = append(snap.Locks, storedLock(s, name, snap.Target))
		}
	}
	return snap
}

// workerToken is the value with which a worker holds its lock.
func workerToken(worker string) string { return fmt.Sprint(tokenA[:37], worker) }

func storedLock(s demo.Status, name string, t inspect.Target) *inspect.Lock {
	hold := s.Holds[name]
	state := inspect.Held
	vote := "h"
	if hold.Holder == "" {
		state = inspect.Expired
		vote = "f"
	}
	if t.Up() < t.Quorum {
		state = inspect.Unknown
	}
	var answers strings.Builder
	for _, n := range t.Nodes {
		if n.Up() {
			answers.WriteString(vote)
		} else {
			answers.WriteString("u")
		}
	}

	l := lockOf(lockcore.Key(lockcore.DefaultPrefix, name), answers.String(), state, hold.Until.Sub(t0))
	l.Resource = name
	l.FullTTL = max(s.TTL, hold.Until.Sub(t0))
	if state == inspect.Expired {
		l.History = []inspect.Event{{At: l.GoneAt, Kind: inspect.Released, Key: l.ID.Key, Owner: "worker-7"}}
	}
	for i := range l.Copies {
		if l.Copies[i].Token != "" {
			l.Copies[i].Token = workerToken(hold.Holder)
		}
	}
	for _, w := range s.Workers {
		switch {
		case w.Name == hold.Holder:
			l.HeldSince = w.Since
			l.Owners[0].Name = w.Name
			l.Owners[0].Token = workerToken(w.Name)
			l.Owners[0].Since = w.Since
		case w.State == demo.Waiting && w.Resource == name:
			l.WaiterList = append(l.WaiterList, dialect.Waiter{Owner: w.Name, Since: w.Since})
		}
	}
	slices.SortFunc(l.WaiterList, func(a, b dialect.Waiter) int { return a.Since.Compare(b.Since) })
	l.Waiters = inspect.Known(len(l.WaiterList))
	return &l
}

// showDemo gives the screen another state of the demo and of its nodes.
func (s *testScreen) showDemo(l *fakeLab, status demo.Status) {
	l.status = status
	s.tick()
	snap := snapshotOf(status)
	snap.At = s.now
	s.load(snap)
}
