package lockdesc

import (
	"cmp"

	"dlock/inspect"
	"dlock/ui/internal/text"
)

// Holders are the clients in a lock's row: its holder, each of several that claim or share it, or its last holder.
// A leftover token beside a quorum is none of them.
type Holders struct {
	lock   *inspect.Lock
	owners []inspect.Owner
}

// HoldersOf returns those that the nodes store now. During an outage, [Of] prefers the last holder to an attempt.
func HoldersOf(l *inspect.Lock) Holders {
	if len(l.Owners) < 2 || l.Disputed() || beginsWithLostHolder(l) {
		return Holders{l, l.Owners}
	}
	return Holders{l, l.Owners[:max(1, len(l.Holders()))]}
}

// Len is their number.
func (h Holders) Len() int { return len(h.owners) }

// At returns one of them, in the order of the lock's owners.
func (h Holders) At(i int) Client { return ClientOf(h.lock, &h.owners[i]) }

// First is the one with the most votes, or the zero Client.
func (h Holders) First() Client {
	if h.Len() == 0 {
		return Client{}
	}
	return h.At(0)
}

// Any reports whether one of them meets a condition.
func (h Holders) Any(meets func(Client) bool) bool {
	for i := range h.owners {
		if meets(h.At(i)) {
			return true
		}
	}
	return false
}

// AreNamed reports whether their cell says more than one token or constant.
func (h Holders) AreNamed() bool {
	if h.Len() > 1 || h.lock.Companion != nil {
		return true
	}
	c := h.First()
	return c.IsKnown() || c.Role != Holder
}

// Names are the parts of their cell. Of many, the last part counts the rest.
func (h Holders) Names(f Format) []text.Safe {
	if h.Len() == 0 || h.lock.Companion != nil {
		return []text.Safe{h.none(f)}
	}
	return h.list(f, func(c Client) text.Safe {
		isAmongTokens := h.Len() > 1 && !c.IsKnown() && c.Identity != ByConstant
		if f.Live && isAmongTokens && c.Role == Holder { // there is little room for each
			return f.TinyToken(h.lock, c.Token) + modeMark(c.mode)
		}
		return c.Cell(f)
	})
}

// Cell joins their names.
func (h Holders) Cell(f Format) text.Safe { return text.Join(h.Names(f), " + ") }

// Label is [Holders.Cell] for a sentence, with a noun before the token of an only holder.
func (h Holders) Label(f Format) text.Safe {
	c := h.First()
	isPresentHolder := h.Len() == 1 && c.Role == Holder && !c.Last
	if isPresentHolder && c.Identity == ByToken && h.lock.IsCertain() {
		return c.marked(c.Value(f))
	}
	return h.Cell(f)
}

// How many holders are named before the rest is counted.
const (
	namedInPrint = 3
	namedLive    = 8 // more do not fit into any row
)

func (h Holders) list(f Format, name func(Client) text.Safe) (parts []text.Safe) {
	most := namedInPrint
	if f.Live {
		most = namedLive
	}
	for i := range min(most, h.Len()) {
		parts = append(parts, name(h.At(i)))
	}
	if h.Len() > most {
		parts = append(parts, onlyIf(h.lock.MoreOwners(), f.atLeast())+number(h.Len()-most)+" more")
	}
	return parts
}

func (h Holders) none(f Format) text.Safe {
	switch l := h.lock; {
	case l.Companion != nil:
		return f.Companion(l.Companion)
	case l.State == inspect.Expired:
		return "-"
	case l.Anonymous:
		return "(not recorded)"
	}
	return "?"
}

// Companion says what a key beside a lock is: "queue key for lock:a".
func (f Format) Companion(c *inspect.Companion) text.Safe {
	role := cmp.Or(text.Name(string(c.Role)), "companion") // a saved document has no role
	switch {
	case c.Of == "":
		return role + " key for the node"
	case f.Live:
		return role + " key for " + text.Name(c.Of)
	}
	return role + " key for " + text.Argument(c.Of)
}
