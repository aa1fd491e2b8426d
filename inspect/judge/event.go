package judge

import (
	"strings"
	"time"

	"dlock/inspect/evidence"
)

// EventKind names what happened, in the words of `dlock watch`.
type EventKind string

// The event kinds. Events are differences between samples: a lock that was
// taken and released between two samples is not seen. What a client does on one
// node after the other is one event, though samples may fall in between.
//
// LostNode is told when the lock has outlived the loss by about a second. It also
// tells that the lock may be held or not, because of a node that fell silent or of
// what the others still have. Once that is known again an event says how it stands:
// GainedNode if the same token holds it.
const (
	Taken      EventKind = "taken"
	Renewed    EventKind = "renewed"
	Released   EventKind = "released" // gone while it still had time to live
	Ended      EventKind = "expired"  // gone when its time was over
	HandedOver EventKind = "handed-over"
	LostNode   EventKind = "lost-node"   // a node less is known to have the holder's token
	GainedNode EventKind = "gained-node" // a node more is
	WentSplit  EventKind = "split"
	WentNoTTL  EventKind = "no-expiry"
	NodeWentUp EventKind = "node-up"
	NodeFell   EventKind = "node-down"
	Operator   EventKind = "operator" // a person released it with dlock
	Gap        EventKind = "gap"      // no samples for a while
)

// EventKinds lists all kinds.
func EventKinds() []EventKind {
	return []EventKind{Taken, Renewed, Released, Ended, HandedOver, LostNode, GainedNode, WentSplit, WentNoTTL, NodeFell, NodeWentUp, Operator, Gap}
}

// Rare reports whether events of this kind are few and tell what led to the others:
// what happened to nodes, when nothing was seen, and what a person did. Where there
// is no room for all events, these are kept longest.
func (k EventKind) Rare() bool {
	switch k {
	case NodeFell, NodeWentUp, Gap, Operator:
		return true
	}
	return false
}

// Event is one thing that happened. Key is empty for events about a node,
// Node is empty for events about the whole lock. Key, Token, Owner and Text
// may carry raw bytes from Redis.
//
// Held is how long the hold lasted that this event ended (Released, Ended,
// HandedOver), and Waited how long its holder had waited for it; of a hold that
// was not seen from its beginning to its end neither is known, and the wait only
// where the token tells it.
type Event struct {
	At    time.Time
	Kind  EventKind
	Key   string
	Node  string
	Token string
	Owner string
	Text  string

	Held, Waited evidence.Maybe[time.Duration]
	// Perhaps says that the key may be data.
	Perhaps bool
}

// forceRelease begins the text of an [Operator] event; the outcome follows.
const forceRelease = "force-release: "

// undone begins the text of an undo. sentBy stands before the operator, who ends the text.
const (
	undone = "undo: "
	sentBy = "; sent by "
)

// Deed takes the text of an [Operator] event apart: what came of the release or the undo,
// and who sent it, "" if the event does not tell.
func (e *Event) Deed() (outcome, operator string, undo bool) {
	outcome, undo = strings.CutPrefix(strings.TrimPrefix(e.Text, forceRelease), undone)
	if n := strings.LastIndex(outcome, sentBy); n >= 0 {
		return outcome[:n], outcome[n+len(sentBy):], undo
	}
	return outcome, "", undo
}

// Forced reports whether a person's release took the lock from the event's token,
// which ended its hold. The end is an event of its own as well, before or after
// this one. Only the Inspector that released knows: to others it is [Released].
func (e *Event) Forced() bool {
	return e.Kind == Operator && strings.HasPrefix(e.Text, forceRelease+string(OutReleased))
}

// splitOver begins the text of an event that ends a split.
const splitOver, oldSplitOver = "split resolved", "the split is over" // older recordings have the second

// EndsSplit reports whether this event ends a split that no hold came before. It ends
// no hold, and so has no token.
func (e *Event) EndsSplit() bool {
	return (e.Kind == Released || e.Kind == Ended) && (strings.HasPrefix(e.Text, splitOver) || strings.HasPrefix(e.Text, oldSplitOver))
}

// unseen begins the text of an event that nobody saw when it happened; for how long
// nothing was seen follows.
const unseen = "at some time in the last "

// Late reports whether a lock was taken, or a hold ended, at some time before this
// event and not about then: the nodes were silent meanwhile, or nobody asked them.
func (e *Event) Late() bool { return strings.HasPrefix(e.Text, unseen) }

// Earliest is when a [Event.Late] event happened at the earliest, and At of any other.
func (e *Event) Earliest() time.Time {
	rest, late := strings.CutPrefix(e.Text, unseen)
	if !late {
		return e.At
	}
	rest, _, _ = strings.Cut(rest, ";")
	ago, err := time.ParseDuration(rest)
	if err != nil {
		return e.At
	}
	return e.At.Add(-ago)
}

// afterRestart ends the text of a [NodeWentUp] event where the server is another run
// than the one that had stopped answering.
const afterRestart = " after a restart"

// Restarted reports whether this event tells of a node that answers again and was
// restarted meanwhile. Whether it kept its data shows in what it has.
func (e *Event) Restarted() bool {
	return e.Kind == NodeWentUp && strings.HasSuffix(e.Text, afterRestart)
}

// cameBack ends the text of an event whose lock was gone on nodes that had been away.
const cameBack = " came back without it"

// Forgotten reports whether this event ended a hold before its time because nodes
// that had been away came back without the token: its holder did not give it back
// and may still be working. Screens, reports and whoever else speaks of lost locks go
// by this. A server that is known to have run on meanwhile has lost nothing.
func (e *Event) Forgotten() bool {
	return (e.Kind == Released || e.Kind == HandedOver) && strings.HasSuffix(e.Text, cameBack)
}

// NodeBack is the event of a node that answers again.
func NodeBack(node, text string, restarted bool, at time.Time) Event {
	if restarted {
		text += afterRestart
	}
	return Event{At: at, Kind: NodeWentUp, Node: node, Text: text}
}
