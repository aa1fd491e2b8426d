package screen

import (
	"context"
	"time"

	"dlock/inspect"
	"dlock/ui/internal/holder"
	"dlock/ui/tui/internal/fn"
)

// HoldID has the owner's name too, since not every library has that in its token.
type HoldID struct {
	lock        inspect.ID
	token, name string
}

// HoldIDOf is the key of a hold in [Inquiries].
func HoldIDOf(h holder.Hold) HoldID { return HoldID{h.ID, h.Owner.Token, h.Owner.Name} }

// Inquiry is one question about some holds.
type Inquiry struct {
	Began   time.Time
	Stop    context.CancelFunc
	Answers map[HoldID]holder.Answer // nil while they are awaited
}

// Open reports whether the answers are still awaited. q may be nil.
func (q *Inquiry) Open() bool { return q != nil && q.Answers == nil }

// Inquiries has the newest inquiry about each hold.
type Inquiries map[HoldID]*Inquiry

// HoldsOf are the holds of the owners that a lock in full lists.
func HoldsOf(l *inspect.Lock) []holder.Hold {
	return fn.Map(l.Owners[:min(len(l.Owners), MaxOwners)], func(o inspect.Owner) holder.Hold { return HoldOf(l, o) })
}

// HoldOf is an owner's hold, with its address if a MONITOR sample has confirmed it.
func HoldOf(l *inspect.Lock, o inspect.Owner) holder.Hold {
	h := holder.Hold{ID: l.ID, Library: l.Library, Store: l.Habits.Store, Owner: o}
	if c, _ := l.TracedHolder(o.Token); c.Certain {
		h.Addr = c.Host()
	}
	return h
}

// MaxOwners is how many owners of a lock are listed and queried; the rest is counted.
const MaxOwners = 100
