// Package agreetest generates snapshots together with what every view and command must say of
// them. The expected words come from the generator, not from the code under test.
// handmade.go writes such locks to real servers, and redlock.go simulates nodes and their clients.
package agreetest

import (
	"fmt"
	"math/rand/v2"
	"time"

	"dlock/inspect"
	"dlock/inspect/dialect"
)

// Want is what is true of one lock.
type Want struct {
	Key, Status string
	Problem     bool
	// Holder is a part of the holder's name, address or token, and Age the whole minutes of the
	// hold, such as "12m". Each is "" where it does not apply.
	Holder, Age string
	Traced      bool // Holder is an address
}

// Scene is a snapshot with what is true of it. Wants has the worst status first.
type Scene struct {
	inspect.Snapshot
	Wants                    []Want
	Certain, Possible, Ended int // the rows, by how they are counted
	Nodes                    [3]NodeCounts
}

// NodeCounts counts the locks for which a node has the first holder's token, another token,
// or no key although the lock is held.
type NodeCounts struct{ Agree, Differ, Missing int }

type recipe struct {
	status  string
	problem bool
	votes   string // of three nodes: h has the token, o another, f is free, u unreachable
	change  func(*inspect.Lock)
}

func flagged(f inspect.Flag) func(*inspect.Lock) {
	return func(l *inspect.Lock) { l.Flags = append(l.Flags, f) }
}

func found(id string, severity inspect.Severity, flags ...inspect.Flag) func(*inspect.Lock) {
	return func(l *inspect.Lock) {
		l.Flags = flags
		l.Findings = []inspect.Finding{{ID: id, Severity: severity, Text: "Evidence.", Advice: "Advice."}}
	}
}

func ended(kind inspect.EventKind, message string) func(*inspect.Lock) {
	return func(l *inspect.Lock) {
		l.History = []inspect.Event{{
			At:    l.GoneAt,
			Kind:  kind,
			Key:   l.ID.Key,
			Token: l.Owners[0].Token,
			Owner: l.Owners[0].Name,
			Text:  message,
		}}
	}
}

// recipes has each status of a lock, the worst first.
var recipes = []recipe{
	{"SPLIT", true, "hof", found("split", inspect.High)},
	{"TWO-HOLDERS", true, "hhh", found("overrun", inspect.High)},
	{"DEADLOCK?", true, "hhh", found("deadlock", inspect.High)},
	{"BLOCKING", true, "hhh", func(l *inspect.Lock) {
		found("blocking", inspect.High, inspect.Stuck)(l)
		l.Waiters = inspect.Known(2)
	}},
	{"LOST", true, "hff", found("lost", inspect.High)},
	{"LOST", true, "fff", ended(inspect.Released, "n1 came back without it")},
	{"BLOCKING?", true, "hhh", found("likely-waiters", inspect.Medium, inspect.Stuck)},
	{"CONVOY", true, "hhh", found("convoy", inspect.Medium)},
	{"LEAK", true, "hhh", found("leak", inspect.Medium)},
	{"NO-EXPIRY", true, "hhh", func(l *inspect.Lock) {
		flagged(inspect.NoExpiry)(l)
		l.Expiry = inspect.Expiry{Never: true}
	}},
	{"OVERDUE", true, "hhh", found("overdue", inspect.Medium)},
	{"OVERDUE?", true, "hhh", found("renewal-stopped", inspect.High)},
	{"TWO-HOLDERS?", true, "hhh", func(l *inspect.Lock) {
		found("retaken", inspect.High, inspect.Stuck)(l)
		l.Findings = append(l.Findings, inspect.Finding{
			ID:       "likely-waiters",
			Severity: inspect.Medium,
			Text:     "Evidence.",
		})
	}},
	{"TWO-HOLDERS?", true, "hhh", found("retaken", inspect.Medium)},
	{"LOST?", true, "hff", found("lost", inspect.Medium)},
	{"LOST?", true, "fff", ended(inspect.Released, "possibly evicted; the holder may still be working")},
	{"PARTIAL", true, "hff", found("partial", inspect.Medium)},
	{"UNKNOWN", true, "huf", found("unknown", inspect.High)},
	{"DEGRADED", true, "hhf", flagged(inspect.Degraded)},
	{"CHAINED", false, "hhh", found("chained", inspect.Low)},
	{"LEAKED", false, "hhh", found("leaked", inspect.Low)},
	{"EXPIRING", false, "hhh", flagged(inspect.Expiring)},
	{"LONG-HELD", false, "hhh", found("stuck", inspect.Medium, inspect.Stuck)},
	{"HOT", false, "hhh", found("hot", inspect.Low)},
	{"HELD", false, "hhh", func(l *inspect.Lock) {
		flagged(inspect.Stuck)(l)
		l.Waiters = inspect.Known(0)
	}},
	{"HELD", false, "hhu", flagged(inspect.Degraded)},
	{"HELD", false, "hhh", func(*inspect.Lock) {}},
	{"STRAY", false, "hff", func(l *inspect.Lock) {
		found("partial", inspect.Low)(l)
		l.Findings[0].Stray = true
	}},
	{"PERHAPS", false, "hhh", found("perhaps", inspect.Low, inspect.Perhaps)},
	{"EXPIRED", false, "fff", ended(inspect.Ended, "")},
	{"RELEASED", false, "fff", ended(inspect.Released, "")},
}

// New returns the scene of a seed. Seed 0 has every status, and odd seeds have no problem.
func New(seed uint64, now time.Time) Scene {
	random := rand.New(rand.NewPCG(seed, 0))
	s := Scene{Snapshot: inspect.Snapshot{
		Seq:      1,
		At:       now,
		Complete: true,
		Interval: time.Second,
		Target:   inspect.Target{Topology: inspect.Redlock, Quorum: 2},
		Scan:     inspect.Progress{Match: []string{"lock:*"}, Passes: 1},
	}}
	for i := range 3 {
		s.Target.Nodes = append(s.Target.Nodes,
			inspect.NodeStatus{
				Name:      node(i),
				Addr:      fmt.Sprint("redis-", i, ":6379"),
				State:     inspect.NodeUp,
				Since:     now.Add(-time.Hour),
				SampledAt: now,
			})
	}

	names := random.Perm(1000)
	for _, r := range recipes {
		n := []int{0, 0, 0, 0, 0, 1, 1, 2, 7}[random.IntN(9)]
		if seed == 0 {
			n = 1
		} else if r.problem && seed%2 == 1 {
			n = 0
		}
		for range n {
			s.add(random, fmt.Sprintf("lock:job:%03d", names[len(s.Locks)]), r)
		}
	}

	for i, n := range s.Nodes {
		s.Target.Nodes[i].Locks = inspect.Known(n.Agree + n.Differ)
	}
	inspect.SortLocks(s.Locks, func(l *inspect.Lock) *inspect.Lock { return l })
	return s
}

func node(i int) string { return fmt.Sprint("n", i+1) }

func (s *Scene) add(random *rand.Rand, key string, r recipe) {
	minutes := 1 + random.IntN(58)
	end := inspect.Expiry{At: s.At.Add(25 * time.Second)}
	l := &inspect.Lock{
		ID: inspect.ID{Key: key}, Resource: key, Library: dialect.Unknown, Kind: "mutex", Type: "string",
		Votes: inspect.Votes{Need: 2, Of: 3}, Expiry: end, FullTTL: 30 * time.Second,
	}
	want := Want{Key: key, Status: r.status, Problem: r.problem, Holder: "a" + key[len(key)-3:]}
	first := inspect.Owner{Token: want.Holder + "c3d4-1111-4222-8333-44445555582e", Count: 1, Expiry: end, Loss: end}
	other := inspect.Owner{Token: "0b13cc41-93aa-4c1e-8e0b-55d1c02f0142", Count: 1, Expiry: end}
	if random.IntN(3) == 0 {
		first.Name = "web-" + want.Holder
		want.Holder = first.Name
	}

	for i, vote := range r.votes {
		c := inspect.Copy{Node: node(i), Answer: inspect.AnswerFree, SampledAt: s.At}
		switch vote {
		case 'h':
			c.Answer = inspect.AnswerHeld
			c.Token = first.Token
			c.HasToken = true
			c.Type = "string"
			c.Expiry = end
			first.Votes = append(first.Votes, c.Node)
		case 'o':
			c.Answer = inspect.AnswerOther
			c.Token = other.Token
			c.HasToken = true
			c.Type = "string"
			c.Expiry = end
			other.Votes = append(other.Votes, c.Node)
		case 'u':
			c.Answer = inspect.AnswerUnreachable
			l.Votes.Unreachable++
		}
		l.Copies = append(l.Copies, c)
	}

	l.Votes.Agree = len(first.Votes)
	first.Holds = len(first.Votes) >= 2
	l.Owners = []inspect.Owner{first}
	switch {
	case first.Holds:
		l.State = inspect.Held
		l.HeldSince = s.At.Add(-time.Duration(minutes)*time.Minute - 7*time.Second)
		want.Age = fmt.Sprint(minutes, "m")
	case len(other.Votes) > 0:
		l.State = inspect.Split
		l.Owners = append(l.Owners, other)
	case l.Votes.Unreachable > 0:
		l.State = inspect.Unknown
	case len(first.Votes) > 0:
		l.State = inspect.Partial
	default:
		l.State = inspect.Expired
		l.Expiry = inspect.Expiry{}
		l.GoneAt = s.At.Add(-3 * time.Second)
	}

	for i, vote := range r.votes {
		switch n := &s.Nodes[i]; {
		case vote == 'h':
			n.Agree++
		case vote == 'o':
			n.Differ++
		case vote == 'f' && first.Holds:
			n.Missing++
		}
	}

	r.change(l)
	isUnnamed := first.Holds && first.Name == ""
	if isUnnamed && l.IsCertain() && random.IntN(2) == 0 {
		want.Holder = fmt.Sprint("10.0.0.", 100+len(s.Locks))
		want.Traced = true
		l.TraceResult = &inspect.TraceResult{
			At:      s.At,
			Holders: []inspect.TracedClient{{Addr: want.Holder + ":4711", Token: first.Token, Certain: true, At: s.At}},
		}
	}

	switch {
	case l.State == inspect.Expired && !r.problem:
		s.Ended++
	case !l.IsCertain():
		s.Possible++
	default:
		s.Certain++
	}
	s.Locks = append(s.Locks, l)
	s.Wants = append(s.Wants, want)
	s.Events = append(s.Events, l.History...)
}
