package judge

import (
	"cmp"
	"fmt"
	"maps"
	"slices"

	"dlock/inspect/dialect"
	"dlock/inspect/evidence"
)

// Neither value nor expiry can tell two holds of SETNX key 1 apart. A server that watches the key can.

// MaxGuardConnections bounds the connections that all guards together keep open to each server.
const MaxGuardConnections = 128

// Guard says which keys the servers watch for writes. Inspector.Guard creates it. It is immutable.
type Guard struct {
	States map[NodeKey]WatchState
	// Requested has the keys that were to be watched. One may lack a state on a node that was found only later.
	Requested map[string]bool
	// FreeConnections is how many more clients the fullest server could accept before the guard began. It is not read
	// for a single key that is the only one to be watched.
	FreeConnections evidence.Maybe[int]
	// MaxConnections is how many all guards together can open to a server, as through a tunnel, or 0 for any number.
	MaxConnections int
	// Sharing has the number of keys on each one's connection. It is nil if each key was to have its own.
	Sharing map[string]int

	first  *Guard // the one that this guard is derived from, or nil
	round  int
	isList bool
	joined []*Guard // see [JoinGuards]
}

// ConnectionLimit is how many connections all guards may keep to each server, of which some were open when this one
// counted them. The application keeps half of the free ones, since a watch or a prompt can last for hours.
func (g *Guard) ConnectionLimit(open int) int {
	limit := min(MaxGuardConnections, cmp.Or(g.MaxConnections, MaxGuardConnections))
	if g.FreeConnections.Known {
		return min(limit, (g.FreeConnections.Value+open)/2)
	}
	return limit
}

// Round returns the guard that Inspector.Guard has created, and how often a list that it had stopped was
// confirmed again since.
func (g *Guard) Round() (first *Guard, round int) { return cmp.Or(g.first, g), g.round }

func (g *Guard) resumed() *Guard {
	first, round := g.Round()
	return &Guard{States: g.States, Requested: g.Requested, first: first, round: round + 1, isList: g.isList}
}

// ForList returns the guard for those of its keys that a user confirms together: a write to one of them stops
// the release of all. The guard may be nil.
func (g *Guard) ForList(keys map[string]bool) *Guard {
	if g == nil {
		return nil
	}
	first, round := g.Round()
	states := maps.Clone(g.States)
	maps.DeleteFunc(states, func(at NodeKey, _ WatchState) bool { return !keys[at.Key] })
	return &Guard{States: states, Requested: g.Requested, first: first, round: round, isList: true}
}

// JoinGuards takes the new results of [Guard.ForList] for one confirmation, before any of them is used. A write that one
// of them sees then stops the releases of all.
func JoinGuards(guards []*Guard) {
	for _, g := range guards {
		g.joined = guards
	}
}

// Joined returns the guards of [JoinGuards], which include this one. The guard may be nil.
func (g *Guard) Joined() []*Guard {
	if g == nil {
		return nil
	}
	return g.joined
}

// IsList reports whether the guard comes from [Guard.ForList].
func (g *Guard) IsList() bool { return g.isList }

// NodeKey is one key on one node.
type NodeKey struct{ Node, Key string }

// WatchState says whether a server watches a key, or why not.
type WatchState uint8

const (
	WatchOmitted  WatchState = iota // there are too many keys to watch them all
	WatchFailed                     // for a reason that may pass, such as a timeout
	WatchRejected                   // by the server, a proxy or the ACL
	Watching
	WatchNoConnection // [Guard.ConnectionLimit] leaves none for the key
)

// nodesIn returns the nodes that store a plan's token, and whose watch of its key is in a state.
func (g *Guard) nodesIn(state WatchState, p Plan) []string {
	return p.from.nodes(func(c *Copy) bool {
		has := g.States[NodeKey{c.Node, p.ID.Key}]
		if has == WatchOmitted && g.Requested[p.ID.Key] {
			has = WatchFailed
		}
		return has == state && c.Stores(p.Token)
	})
}

// FailedOn returns the nodes whose watch could not be started for a plan that [Plan.NeedsGuard]. While one of
// them is reachable, the guarded plan ends with [ChangeUnknown]. The guard may be nil.
func (g *Guard) FailedOn(p Plan) []string {
	if g == nil || !p.NeedsGuard() {
		return nil
	}
	return g.nodesIn(WatchFailed, p)
}

// RejectedOn is like [Guard.FailedOn] for the nodes that do not offer a watch, or not for so many keys. The plan is
// sent to them without one.
func (g *Guard) RejectedOn(p Plan) []string {
	if g == nil || !p.NeedsGuard() {
		return nil
	}
	return append(g.nodesIn(WatchRejected, p), g.nodesIn(WatchNoConnection, p)...)
}

// LacksConnection reports whether the limit on connections has left a plan's key unwatched. The guard may be nil.
func (g *Guard) LacksConnection(p Plan) bool {
	return g != nil && p.from != nil && g.nodesIn(WatchNoConnection, p) != nil
}

// Guarded returns a plan that a node carries out only if the key has not been written since the guard
// began. Its warnings name the nodes that do not watch the key. Any holder writes the key of a shared lock,
// so a plan for one is returned unchanged, as is one for a lock with several keys.
func (p Plan) Guarded(g *Guard) Plan {
	l := p.from
	if g == nil || l == nil || !l.Watchable() {
		return p
	}
	p.Guard = g
	const fallback = "so a new holder is detected only by its value and TTL."
	rejected := g.nodesIn(WatchRejected, p)
	failed := g.nodesIn(WatchFailed, p)
	omitted := append(g.nodesIn(WatchOmitted, p), g.nodesIn(WatchNoConnection, p)...)
	// A node that is down is sent nothing, so its failed watch changes nothing.
	failedButUp := l.nodes(func(c *Copy) bool {
		return c.Answer != AnswerUnreachable && slices.Contains(failed, c.Node)
	})
	switch {
	case failedButUp != nil && p.NeedsGuard():
		p.warn(WarnOther,
			fmt.Sprintf("The key could not be watched on %s, so the release needs a second confirmation.",
				list(failedButUp)))
	case rejected != nil:
		p.warn(WarnOther, fmt.Sprintf("WATCH or MULTI is not allowed on %s, %s", list(rejected), fallback))
	case failedButUp != nil:
		p.warn(WarnOther, fmt.Sprintf("The key could not be watched on %s, %s", list(failedButUp), fallback))
	case omitted != nil && p.Weak:
		p.warn(WarnOther, "Not every key of this list is watched, "+fallback)
	case omitted == nil:
		p.rewordNotUnique("A new holder could have the same value, " +
			"so dlock asks again if the lock is renewed or reacquired before you confirm.")
	}
	return p
}

// Watchable reports whether only the lock's holder writes its key, so that a guard can tell its holds apart.
func (l *Lock) Watchable() bool {
	return !l.Shared && l.nodes(func(c *Copy) bool { return len(c.Parts()) > 0 }) == nil
}

// NeedsGuard reports whether only a guard can tell the plan's hold from the next: its value may repeat, and
// it has neither a TTL nor a timestamp.
func (p Plan) NeedsGuard() bool {
	if !p.Weak || p.from == nil {
		return false
	}
	o := ownerWith(p.from, p.Token)
	return p.from.Watchable() && o.Expiry.Never && o.Since.IsZero()
}

// AgeNeedsGuard reports whether only a guard can prove the age of the plan's hold, although it has an expiry.
func (p Plan) AgeNeedsGuard() bool { return p.Weak && p.from != nil && p.from.mayKeepDeadline() }

// mayKeepDeadline reports whether the next hold may get the same expiry, as with SET NX EXAT. An idle time cannot
// rule that out, since the new hold may inherit it. A library's own collection always gets a relative TTL.
func (l *Lock) mayKeepDeadline() bool {
	isLibraryCollection := l.Type != "string" && l.Library != dialect.Unknown
	return l.OnRedis() && !l.Expiry.Never && !isLibraryCollection && l.Watchable()
}

// Watches reports whether a step depends on the plan's guard.
func (p Plan) Watches(s Step) bool {
	return p.Guard != nil && s.Send && p.Guard.States[NodeKey{s.Node, s.Key}] == Watching
}

func (p *Plan) rewordNotUnique(text string) {
	if at := slices.Index(p.warningKinds, warnNotUnique); at >= 0 {
		p.Warnings = slices.Replace(slices.Clone(p.Warnings), at, at+1, text)
	}
}
