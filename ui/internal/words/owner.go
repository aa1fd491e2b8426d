package words

import (
	"cmp"
	"time"

	"dlock/inspect"
	"dlock/inspect/dialect"
	"dlock/ui/internal/lockdesc"
	"dlock/ui/internal/text"
)

// Attempt stands in the place of "holder" for an owner that [inspect.Lock.MayBeAttempt].
const Attempt text.Safe = "attempt?"

// InPlaceOfHolder is the label of an owner that must not be called a holder during an outage, and "" for any other.
func InPlaceOfHolder(l *inspect.Lock, o *inspect.Owner) text.Safe {
	role := lockdesc.RoleOf(l, o)
	return onlyIf(role != lockdesc.Holder, role.Word())
}

// OwnerLabel is what to call one owner of a lock, with a letter unless that is "".
func OwnerLabel(l *inspect.Lock, o *inspect.Owner, letter text.Safe) text.Safe {
	return cmp.Or(InPlaceOfHolder(l, o), Join(" ", "holder", letter))
}

// longName is how many bytes of a name are printed within a line.
const longName = 200

// Who identifies a client by name, else by token; "" if there is neither.
func (v Voice) Who(name, token string) text.Safe {
	switch {
	case name != "" && v.Live:
		return text.Name(name)
	case name != "":
		return text.CleanMax(name, longName)
	case token != "":
		return v.Token(token)
	}
	return ""
}

// Owner is who an owner is. A printed name is whole, since release --owner takes it.
// Live, an owner that is only known from nodes that have gone silent since is not
// said to hold the lock.
func (v Voice) Owner(o inspect.Owner) text.Safe {
	c := lockdesc.ClientNamed(o.Name, o.Token)
	isLast := v.Live && len(o.Votes) == 0 && c.Identity >= lockdesc.ByToken
	return onlyIf(isLast, lockdesc.LastLabel) + c.Stored(v.format())
}

// OnNodes says which nodes store an owner's token.
func OnNodes(o inspect.Owner) text.Safe {
	if len(o.Votes) == 0 {
		return "(not seen on any reachable node)"
	}
	return "on " + Listed(o.Votes)
}

// Where is [OnNodes], except for a lock that is gone or on a single server, where
// there is nothing to add.
func Where(l *inspect.Lock, o inspect.Owner) text.Safe {
	switch {
	case l.State == inspect.Expired && len(o.Votes) == 0, !l.OnRedis():
		return ""
	case lockdesc.IsUnverifiable(l):
		return "(last known)"
	case l.Votes.Of == 1 && len(o.Votes) == 1:
		return ""
	}
	return OnNodes(o) +
		onlyIf(l.MayBeAttempt(&o), "; never seen with a quorum") +
		onlyIf(l.IsFormerHolder(&o), "; its hold has ended")
}

// CurrentWaiters counts a lock's waiters. While no node can be read, those from a trace may have left.
func CurrentWaiters(l *inspect.Lock) int {
	return lockdesc.WaitersOf(l).Count
}

// OwnerFacts is what is known of an owner beside name and token, as parts for [Join].
func OwnerFacts(l *inspect.Lock, o *inspect.Owner, now time.Time) []text.Safe {
	var parts []text.Safe
	switch o.Mode {
	case "":
	case "read":
		parts = append(parts, "reader")
	case "write":
		parts = append(parts, "writer")
	default:
		parts = append(parts, Prose(o.Mode))
	}
	if o.Thread != "" {
		parts = append(parts, "thread "+text.CleanMax(o.Thread, 40))
	}
	parts = append(parts, Where(l, *o))
	if o.Count > 1 {
		parts = append(parts, "reentrant count "+text.Count(o.Count))
	}

	parts = append(parts, ownerTime(l, o, now)...)
	if !o.Until.IsZero() {
		if left := o.Until.Sub(now); left > 0 {
			parts = append(parts, "expires in "+text.Duration(left)+" (client clock)")
		} else {
			parts = append(parts, "expired "+Coarse(now, o.Until)+" ago (client clock)")
		}
	}

	hasSeveralOwners := l.State != inspect.Expired && len(l.Owners) > 1
	if hasSeveralOwners && o.Until.IsZero() && !l.Habits.Session {
		switch {
		case o.Holds:
			parts = append(parts, "expires "+lockdesc.TTLUntil(o.Loss, now).Text())
		case len(o.Votes) > 0:
			parts = append(parts, "last copy expires "+lockdesc.TTLUntil(o.Expiry, now).Text())
		}
	}
	return parts
}

// Waits says for how long a waiter has waited and when it gives up; either is ""
// if it is not known.
func Waits(w *dialect.Waiter, now time.Time) (waited, givesUp text.Safe) {
	if !w.Since.IsZero() {
		waited = "waiting for " + Coarse(now, w.Since)
	}
	switch {
	case w.Until.After(now):
		givesUp = "times out in " + text.Duration(w.Until.Sub(now))
	case !w.Until.IsZero():
		givesUp = "should have timed out " + Coarse(now, w.Until) + " ago"
	}
	return waited, givesUp
}

// Letter tells the i-th of a lock's owners from the others.
func Letter(i int) text.Safe { return text.Clean(string(rune('A' + i%26))) }
