package tui

import (
	"fmt"
	"testing"
	"time"

	"dlock/demo"
	"dlock/demo/lab"
	"dlock/demo/store"
	"dlock/ui/tui/internal/lockview"
)

// The states of the demo that its screen is tested in.

const mailLock = "mail:digest:tue"

func secondsAgo(s float64) time.Time { return ago(time.Duration(s * float64(time.Second))) }

func allVote(v demo.Vote) map[string]demo.Vote {
	return map[string]demo.Vote{"n1": v, "n2": v, "n3": v, "n4": v, "n5": v}
}

// demoWell is ten workers on six locks, of which worker-4 has the one that most wait for.
func demoWell() demo.Status {
	s := demo.Status{
		Started: secondsAgo(24), Since: secondsAgo(24), Kind: lab.Process, TTL: 6 * time.Second,
		Scenario: demo.Scenarios[0], Mode: demo.Redlock, Store: "SQLite 3",
		Locks: []string{"orders:settle:eu-west", "inventory:sku:55-0192", "billing:invoice:run", "search:reindex", mailLock, "cart:checkout:88120"},
		Holds: map[string]demo.Hold{"inventory:sku:55-0192": {Votes: allVote(demo.VoteFree)}},
		Table: []demo.ModeTally{
			{Scenario: "contention", Mode: demo.Redlock, Ran: 24 * time.Second, Operations: 31, Writes: 31, WaitP99: 1400 * time.Millisecond},
		},
	}
	for i := range 5 {
		s.Nodes = append(s.Nodes, lab.Status{Name: fmt.Sprint("n", i+1), State: lab.Up})
	}
	for i := range 10 {
		s.Workers = append(s.Workers, demo.Worker{Name: fmt.Sprint("worker-", i+1), State: demo.Idle, Since: secondsAgo(0.6)})
	}
	for _, v := range []struct {
		worker, lock int
		from, to     float64
	}{
		{6, 0, 19, 16}, {9, 0, 15, 12}, {2, 0, 11, 8}, {5, 1, 19, 16}, {10, 1, 12, 9}, {7, 1, 6, 2.5}, {3, 2, 16, 13}, {1, 2, 12, 8},
		{2, 3, 21, 15}, {7, 3, 14.5, 10}, {9, 3, 9, 5}, {8, 4, 19, 14}, {5, 4, 14, 9.5}, {4, 5, 18, 15.5}, {6, 5, 14.5, 11},
	} {
		s.Inside = append(s.Inside, demo.Visit{Worker: s.Workers[v.worker-1].Name, Resource: s.Locks[v.lock], From: secondsAgo(v.from), To: secondsAgo(v.to)})
	}
	for worker, since := range map[int]float64{3: 7.2, 8: 6.9, 6: 2.1, 7: 1} {
		w := &s.Workers[worker-1]
		lock := 4
		if worker == 7 {
			lock = 3
		}
		w.State, w.Resource, w.Since = demo.Waiting, s.Locks[lock], secondsAgo(since)
	}
	letIn(&s, 1, 0, 5.9, 4.1)
	letIn(&s, 10, 2, 4.4, 5.6)
	letIn(&s, 2, 3, 3.4, 4.6)
	letIn(&s, 5, 5, 6.6, 5.4)
	letIn(&s, 4, 4, 9.5, 4.5)
	return s
}

// letIn gives a worker a lock, some seconds ago and with some seconds left.
func letIn(s *demo.Status, worker, lock int, since, left float64) *demo.Visit {
	w := &s.Workers[worker-1]
	w.State, w.Resource, w.Since, w.Fence = demo.Working, s.Locks[lock], secondsAgo(since), int64(len(s.Inside)-2)
	s.Holds[w.Resource] = demo.Hold{Holder: w.Name, Until: secondsAgo(-left), Votes: allVote(demo.VoteHolder)}
	s.Inside = append(s.Inside, demo.Visit{Worker: w.Name, Resource: w.Resource, Fence: w.Fence, From: w.Since})
	return &s.Inside[len(s.Inside)-1]
}

// demoKilled has some dead nodes, from n3 on.
func demoKilled(nodes int) demo.Status {
	s := demoWell()
	for i := 2; i < 2+nodes; i++ {
		s.Nodes[i].State = lab.Down
		s.Faults = append(s.Faults, demo.ActiveFault{Name: "kill", Target: s.Nodes[i].Name, Since: secondsAgo(3)})
	}
	for name, h := range s.Holds {
		if nodes > 2 {
			h.Until = h.Until.Add(-3200 * time.Millisecond)
		}
		s.Holds[name] = h
	}
	return s
}

func demoPaused() demo.Status {
	s := demoWell()
	x := &s.Inside[len(s.Inside)-1]
	x.StoppedAt, x.LeaseEnded, x.Expired = secondsAgo(8.5), secondsAgo(3.5), true
	s.Workers[3].State, s.Table[0].DoubleEntries = demo.Stopped, 1
	s.Faults = []demo.ActiveFault{{Name: "stop", Target: "worker-4", Since: x.StoppedAt}}
	letIn(&s, 3, 4, 3.5, 4.5).Double = true
	return s
}

// demoWoken is after the paused worker's write.
func demoWoken(fenced bool) demo.Status {
	s := demoPaused()
	late, next := &s.Inside[len(s.Inside)-2], &s.Inside[len(s.Inside)-1]
	late.WokenAt, late.To = secondsAgo(0.5), secondsAgo(0.5)
	late.Outcome = demo.Outcome{At: late.To, Item: mailLock, Read: store.Item{Amount: 7, Writes: 7}, Wrote: 8}
	s.Workers[3].State, s.Faults, s.Table[0].Store.Lost = demo.Lost, nil, 1
	if fenced {
		s.Mode, late.Outcome.RefusedFor = demo.Fenced, next.Fence
		s.Table = append(s.Table, demo.ModeTally{
			Scenario: "contention", Mode: demo.Fenced, Ran: 24 * time.Second,
			Operations: 12, Writes: 12, DoubleEntries: 1, Refused: 1, WaitP99: 1200 * time.Millisecond,
		})
	} else {
		next.Outcome = late.Outcome
		next.Outcome.At = secondsAgo(1)
	}
	return s
}

func demoScreen(t *testing.T, w, h int, status demo.Status) (*testScreen, *fakeLab) {
	l := &fakeLab{status: status}
	s := newScreen(t, w, h, plain, Config{Lab: l})
	s.app.locks.Folding = lockview.FoldUnreadable // a free lock then keeps its row
	s.load(snapshotOf(status))
	s.tick()
	return s, l
}
