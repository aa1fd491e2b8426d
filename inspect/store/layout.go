package store

import (
	"context"

	"dlock/inspect/dialect"
	"dlock/inspect/evidence"
)

// Deployment is the changing set of servers behind one setting. It is safe for concurrent use.
type Deployment interface {
	// Layout returns the result of the last lookup: the same pointer until the servers change.
	Layout() *Layout
	// Due reports whether a lookup is due; urgent is a user's refresh. If so, the caller must call LookUp.
	Due(urgent bool) bool
	// LookUp finds the servers, and reports whether they have changed. healthy has the addresses of
	// servers that are known to reply.
	LookUp(ctx context.Context, healthy []string) (changed bool)
	// Trouble returns the nodes whose last lookup failed, and the errors.
	Trouble() (names, why []string)
}

// Layout lists the servers, and which of them has a key. It is immutable, and is itself a [Deployment]
// that never changes.
type Layout struct {
	Topology evidence.Topology
	Store    dialect.Store
	DB       int
	Servers  []Server
	// Owners has the index of each Slot's server, or -1. It is nil unless the keys are sharded.
	Owners []int16
	Slot   func(key string) int
	// Libraries recognise a lock's other keys by name; nil where a lock is one key.
	Libraries *dialect.Libraries
	// ListsPossible reports whether a search has chosen to list a possible lock outside its globs. It may be nil.
	ListsPossible func(key string) bool
	// AddedToAll reports whether a search of all keys has found a key only by its spot checks. It may be nil.
	AddedToAll func(key string) bool
}

// Sharded reports whether each key is on one of the servers only.
func (l *Layout) Sharded() bool { return l.Owners != nil }

// Owner returns the index of the shard that serves a key, -1 if none does.
func (l *Layout) Owner(key string) int { return int(l.Owners[l.Slot(key)]) }

// Slots counts the slots of a server, or with -1 the unassigned slots.
func (l *Layout) Slots(server int) int {
	n := 0
	for _, o := range l.Owners {
		if int(o) == server {
			n++
		}
	}
	return n
}

// Named returns the server with a name, or nil.
func (l *Layout) Named(name string) Server {
	for _, s := range l.Servers {
		if s.Describe().Name == name {
			return s
		}
	}
	return nil
}

func (l *Layout) Layout() *Layout                     { return l }
func (*Layout) Due(bool) bool                         { return false }
func (*Layout) LookUp(context.Context, []string) bool { return false }
func (*Layout) Trouble() (names, why []string)        { return nil, nil }
