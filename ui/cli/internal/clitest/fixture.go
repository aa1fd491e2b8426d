package clitest

import (
	"fmt"
	"time"

	"dlock/inspect"
)

// Now is the time of all fixtures.
var Now = time.Date(2026, 3, 4, 5, 6, 7, 89_000_000, time.UTC)

// ExpiresIn returns the expiry that is d after [Now].
func ExpiresIn(d time.Duration) inspect.Expiry { return inspect.Expiry{At: Now.Add(d)} }

// Never is the expiry of a key without a TTL.
var Never = inspect.Expiry{Never: true}

const (
	TokenA = "5d02c1f0-8a55-4c8e-9f0e-0b7c6f1be8aa 1772600767000000 web-3:4711"
	TokenB = "77be0142-0000-4c8e-9f0e-0b7c6f1be8aa 1772600767000000 api-2:9"
)

// Lock makes a lock from one answer per node: a token, "" for none, "!" for
// no answer, "#" for not permitted. Each copy lives for ttl.
func Lock(key string, ttl inspect.Expiry, answers ...string) inspect.Lock {
	l := inspect.Lock{
		ID:       inspect.ID{Key: key},
		Resource: key,
		Library:  "unknown",
		Kind:     "mutex",
		Type:     "string",
		Expiry:   ttl,
		Votes:    inspect.Votes{Need: len(answers)/2 + 1, Of: len(answers)},
	}

	votes := map[string][]string{}
	var order []string
	for i, a := range answers {
		c := inspect.Copy{Node: fmt.Sprintf("n%d", i+1), SampledAt: Now}
		switch a {
		case "":
			c.Answer = inspect.AnswerFree
		case "!":
			c.Answer = inspect.AnswerUnreachable
			c.Error = "connection refused"
			l.Votes.Unreachable++
		case "#":
			c.Answer = inspect.AnswerDenied
			c.Error = "NOPERM No permissions to access a key"
			l.Votes.Unreachable++
		default:
			c.Token = a
			c.HasToken = true
			c.Expiry = ttl
			c.Type = "string"
			if votes[a] == nil {
				order = append(order, a)
			}
			votes[a] = append(votes[a], c.Node)
			c.Answer = inspect.AnswerHeld
			if a != order[0] {
				c.Answer = inspect.AnswerOther
			}
		}
		l.Copies = append(l.Copies, c)
	}

	for _, token := range order {
		o := inspect.Owner{Token: token, Count: 1, Votes: votes[token], Expiry: ttl}
		switch token {
		case TokenA:
			o.Name = "web-3:4711"
			o.Host = "web-3"
			o.PID = 4711
		case TokenB:
			o.Name = "api-2:9"
			o.Host = "api-2"
			o.PID = 9
		}
		l.Owners = append(l.Owners, o)
	}

	if len(order) > 0 {
		l.Votes.Agree = len(votes[order[0]])
	}
	switch {
	case l.Votes.Agree >= l.Votes.Need:
		l.State = inspect.Held
	case len(order) > 1:
		l.State = inspect.Split
	case l.Votes.Agree+l.Votes.Unreachable >= l.Votes.Need:
		l.State = inspect.Unknown
	case len(order) == 1:
		l.State = inspect.Partial
	default:
		l.State = inspect.Expired
	}
	return l
}

// Snapshot is a snapshot of locks on n nodes; the named ones are down.
func Snapshot(n int, locks []inspect.Lock, down ...int) inspect.Snapshot {
	s := inspect.Snapshot{
		Seq:      1,
		At:       Now,
		Complete: len(down) == 0,
		Target:   inspect.Target{Topology: inspect.Redlock, Quorum: n/2 + 1},
		Scan:     inspect.Progress{Match: []string{"lock:*"}, Keys: 1234, Passes: 1},
	}
	for i := range locks {
		s.Locks = append(s.Locks, &locks[i])
	}
	if n == 1 {
		s.Target.Topology = inspect.Single
	}

	for i := range n {
		s.Target.Nodes = append(s.Target.Nodes, inspect.NodeStatus{
			Name:        fmt.Sprintf("n%d", i+1),
			Addr:        fmt.Sprintf("127.0.0.1:%d", 7001+i),
			State:       inspect.NodeUp,
			Role:        "master",
			Version:     "7.0.15",
			RTT:         inspect.Known(310 * time.Microsecond),
			ClockOffset: inspect.Known(time.Duration(0)),
			Locks:       inspect.Known(len(locks)),
		})
	}
	for _, i := range down {
		s.Target.Nodes[i] = inspect.NodeStatus{
			Name:  s.Target.Nodes[i].Name,
			Addr:  s.Target.Nodes[i].Addr,
			State: inspect.NodeDown,
			Error: "connection refused",
		}
	}
	return s
}
