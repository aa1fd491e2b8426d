// Package diagnosistest builds snapshots whose assessments a test chooses.
package diagnosistest

import (
	"cmp"
	"time"

	"dlock/inspect"
	"dlock/inspect/dialect"
)

// Now is the time of each scene.
var Now = time.Date(2026, 3, 2, 3, 20, 0, 0, time.UTC)

// Token is the value of each lock.
const Token = "5d02c1f0-8a55-4c8e-9f0e-0b7c6f1be8aa"

// Scene is a snapshot of one Redis server that was scanned in full.
type Scene struct {
	inspect.Snapshot
	assessments map[*inspect.Lock]inspect.Assessment
}

// New returns a scene without locks.
func New() *Scene {
	return &Scene{assessments: make(map[*inspect.Lock]inspect.Assessment), Snapshot: inspect.Snapshot{
		At: Now, Complete: true, Scan: inspect.Progress{Match: []string{"lock:*"}, Passes: 1},
		Target: inspect.Target{Quorum: 1, Nodes: []inspect.NodeStatus{{Name: "n1", State: inspect.NodeUp}}},
	}}
}

// Add adds a lock that has been held for at least 14 s, or as the assessment says, and that expires in 40 minutes.
// The caller may change it.
func (s *Scene) Add(key string, a inspect.Assessment) *inspect.Lock {
	a.Status.Name, a.Age.Latest = cmp.Or(a.Status.Name, inspect.StatusHeld), cmp.Or(a.Age.Latest, Now.Add(-14*time.Second))
	a.Hold = cmp.Or(a.Hold, a.Status)
	expiry := inspect.Expiry{At: Now.Add(40 * time.Minute)}
	l := &inspect.Lock{
		ID: inspect.ID{Key: key}, Library: dialect.Unknown, Type: "string", State: inspect.Held, Expiry: expiry, Votes: inspect.Votes{Need: 1, Agree: 1, Of: 1},
		HeldSince: a.Age.Latest, HeldIsMinimum: !a.Age.Exact(), EstimatedSince: a.Age.Estimated,
		Owners: []inspect.Owner{{Token: Token, Count: 1, Votes: []string{"n1"}, Holds: true, Loss: expiry, Expiry: expiry}},
		Copies: []inspect.Copy{{Node: "n1", Answer: inspect.AnswerHeld, Token: Token, HasToken: true, Type: "string", Expiry: expiry, SampledAt: Now}},
	}
	s.Locks, s.assessments[l] = append(s.Locks, l), a
	return l
}

// Assess returns the assessment that a lock was added with.
func (s *Scene) Assess(l *inspect.Lock) inspect.Assessment { return s.assessments[l] }
