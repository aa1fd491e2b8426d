package store

import (
	"context"

	"dlock/inspect/dialect"
	"dlock/inspect/evidence"
)

// Deployment is the servers behind one setting, which may change. It is safe for
// concurrent use.
type Deployment interface {
	// Layout returns the servers as they were found last: the same pointer until they change.
	Layout() *Layout
	// Due reports whether it is time to look the servers up again, which a person may
	// hurry. If so, the caller must call LookUp.
	Due(hurry bool) bool
	// LookUp finds the servers and reports whether they have changed. well are addresses
	// of servers that are known to answer.
	LookUp(ctx context.Context, well []string) (changed bool)
	// Trouble names the nodes whose last lookup failed, and says why.
	Trouble() (names, why []string)
}

// Layout says which servers there are, and which of them are asked about a key. It is
// never changed. By itself a layout is a [Deployment] that stays as it is.
type Layout struct {
	Topology evidence.Topology
	Store    dialect.Store
	DB       int
	Servers  []Server
	// Owners has for each Slot the number of the server that serves the slot, -1 for none.
	// It is nil if all servers are asked about all keys.
	Owners []int16
	Slot   func(key string) int
	// Libraries tell companions and parts by their names; nil where a lock is one key.
	Libraries *dialect.Libraries
}

// Sharded reports whether each key is on one of the servers only.
func (l *Layout) Sharded() bool { return l.Owners != nil }

// Owner returns the number of the shard that serves a key, -1 if none does.
func (l *Layout) Owner(key string) int { return int(l.Owners[l.Slot(key)]) }

// Slots counts the slots that a server serves, or with -1 that none serves.
func (l *Layout) Slots(server int) int {
	n := 0
	for _, o := range l.Owners {
		if int(o) == server {
			n++
		}
	}
	return n
}

// Named finds the server that is called so, nil if there is none.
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
