package evidence

import (
	"time"

	"dlock/inspect/dialect"
)

// Action is the command that releases or restores one hold on one server.
type Action struct {
	Key, Token string // raw bytes
	// Command is the action as a user would type it into the store's own client.
	Command string
	// Script is the executable form of Command on Redis, and nil in other stores.
	Script *dialect.Release
	// Undo replaces Script and Command in an action that restores the token.
	Undo *dialect.Undo
	// Guard is a precondition that only the store understands, from the [Ending] that Command came from.
	Guard any

	masked bool // Command shows the hash of Token
}

// Releaser returns the command that releases one holder of a lock in a store other than Redis. Its error is
// a sentence that says why this cannot be done safely.
type Releaser func(dialect.Entry, dialect.Holder) (command string, err error)

// Listed builds the Reading of a lock that a store other than Redis has decoded itself. Each token must be
// unique to one acquisition and contain everything that a release compares.
func Listed(e dialect.Entry, d dialect.Decoded, release Releaser) *Reading {
	r := &Reading{Content: Legible, full: &fullValue{e, d.Holders}}
	d.Holders = nil
	r.recognition = &Recognition{Decoded: d, release: release}
	return r
}

// Release returns the action that removes a token from key, assuming that key stores this reading. fence is
// the largest fencing token that any node reports for the acquisition. For a masked token, the script
// contains the stored value and the displayed command contains the hash.
func (r *Reading) Release(key, token string, fence int64) (Action, error) {
	a, err := r.action(key, token, fence)
	if a.Script != nil {
		a = a.with(*a.Script)
	}
	return a, err
}

// action is Release without rendering a script's Command, which takes kilobytes.
func (r *Reading) action(key, token string, fence int64) (Action, error) {
	a := Action{Key: key, Token: token}
	e := r.Entry()
	e.Key = key
	h, read := r.Holder(token)
	if !read {
		h = dialect.Holder{Token: token, Count: 1}
	}
	a.Token = h.Token
	a.masked = h.Token != token
	h.Fence = max(h.Fence, fence)

	var script dialect.Release
	var err error
	switch what := r.Recognised(); {
	case what.release != nil:
		a.Command, err = what.release(e, h)
		return a, err
	case !read && e.Cut && !what.Anonymous:
		script, err = dialect.ReleaseUnread(r.releaser(), e, token)
	default:
		script, err = r.releaser().Release(e, h)
	}
	a.Script = &script
	return a, err
}

func (a Action) with(script dialect.Release) Action {
	a.Script = &script
	if a.masked {
		a.Command = script.MaskedCommand(a.Token)
	} else {
		a.Command = script.Command()
	}
	return a
}

// Repeats reports whether the token is non-unique, so that the next holder may have the same one.
func (r *Reading) Repeats(token string) bool {
	if h, ok := r.Holder(token); ok {
		token = h.Token // it may have been masked
	}
	return dialect.Repeats(r.releaser(), token)
}

// ValueKind is what an alarm may conclude from finding the token again. A release needs [Reading.Repeats].
func (r *Reading) ValueKind(token string) dialect.ValueKind {
	h, isHolder := r.Holder(token)
	if isHolder {
		token = h.Token // it may have been masked
	}
	return dialect.KindOfValue(r.releaser(), token)
}

// LooksRandom reports whether alarms take the token for that of one hold.
func (r *Reading) LooksRandom(token string) bool { return r.ValueKind(token) == dialect.RandomValue }

// Thread is [dialect.ThreadOf] of an unmasked token.
func (r *Reading) Thread(token string) string { return dialect.ThreadOf(r.releaser(), token) }

// Unchanged adds a TTL check to the action; see [dialect.Release.Unchanged].
func (a Action) Unchanged(most time.Duration) (stricter Action, ok bool) {
	if a.Script == nil {
		return a, false
	}
	script, ok := a.Script.Unchanged(most)
	return a.with(script), ok
}

// ExpiringAt adds a check of the expiry time to the action; see [dialect.Release.ExpiringAt].
func (a Action) ExpiringAt(t time.Time) Action {
	if a.Script == nil {
		return a
	}
	return a.with(a.Script.ExpiringAt(t))
}

// OnCluster returns the action to send to a cluster; see [dialect.Release.OnCluster].
func (a Action) OnCluster() Action {
	if a.Script == nil {
		return a
	}
	return a.with(a.Script.OnCluster())
}

// Keys lists the keys that the action may change, the lock's own first.
func (a Action) Keys() []string {
	if a.Script == nil {
		return []string{a.Key}
	}
	return a.Script.Keys()
}

// releaser is the library format by which to release what was read.
func (r *Reading) releaser() dialect.Dialect { return r.Recognised().Releaser(r.Recognised().Dialect) }
