package trace

import (
	"slices"
	"strings"

	"dlock/inspect/dialect"
	"dlock/inspect/evidence"
)

// This file replays dlock's own forced release and its undo. They have the holder's token, but show nothing of how
// clients use the key, and one that changes nothing is neither an attempt nor a late release.

// isOperatorCall reports whether a line calls one of those scripts.
func isOperatorCall(l line) bool {
	if !strings.HasPrefix(l.name, "eval") {
		return false
	}
	args, _ := l.args()
	return len(args) > 0 && dialect.IsOperatorScript(args[0])
}

// operatorKind sums up what such a call did to a key.
func (c *call) operatorKind(a *access) opKind {
	switch {
	case a.counted, a.changed, c.state == damagedCall:
		return opChange
	case a.tried, a.stored:
		return opGrant
	case a.deleted:
		return opRelease
	case a.expired:
		return opChange
	}
	return opNone
}

// force replays a forced release. The hold is lost to its client, which is a finding only if that acts as the holder again.
func (l *lock) force(o *op) {
	l.advance(o.at)
	l.last = o.at
	l.openRenewal = nil
	if l.Redlock && l.replayOutvoted(o) {
		return
	}

	h := l.current()
	if o.member || l.unique(o.tokens[0]) { // any other value would match a waiter too
		h = l.prove(o)
	}
	if h != nil && !h.guessed {
		l.end(h, ending{state: Lost, ended: o.at, cause: forced, noticed: o.at})
	}
	if !o.member {
		l.drop((*hold).stored)
		l.vacant = 0
		l.markDeleted()
	}
	l.changed = o.at
}

func (h *hold) wasForced() bool { return h.state == Lost && h.cause == forced }

// undoForce stops following the forced hold of a token that is stored again, since its client has the lock once more.
func (l *lock) undoForce(t token) {
	l.drop(func(h *hold) bool { return h.wasForced() && h.token.hash == t.hash })
}

// SetInspectors takes whether the server lists an address as dlock's. A read from there is no client's. It may be nil.
func (r *Replay) SetInspectors(isDlock func(addr string) evidence.Maybe[bool]) {
	r.parser.isDlock = isDlock
}

// isInspection reports whether a command is one of those reads.
func (p *parser) isInspection(l line, kind opKind) bool {
	return slices.Contains([]opKind{opGet, opCheck}, kind) && p.isDlock != nil && p.isDlock(l.source).Value
}
