package judge

import (
	"cmp"
	"maps"
	"slices"
	"time"
)

// Sightings derives events by comparing independent snapshots, such as those that a cron job has saved. The
// zero value is ready to use.
type Sightings struct {
	locks        map[string]lastKnown
	up           map[string]bool
	lastComplete time.Time // the time of the last snapshot that would have shown every held lock
}

// lastKnown is a lock as it was when its state was last known.
type lastKnown struct {
	*Lock
	at time.Time
}

// holding returns the holder, if there is one.
func (s lastKnown) holding() (Owner, bool) {
	if s.Lock == nil || s.State != Held {
		return Owner{}, false
	}
	o, _ := s.Holder()
	return o, true
}

// Next adds the next snapshot, and returns the events since the previous one.
func (v *Sightings) Next(s *Snapshot) (events []Event) {
	// If all nodes are up, an incomplete snapshot means that its scan was cut short.
	showsAllHeld := s.Complete || !s.Blind() && s.Target.Up() < len(s.Target.Nodes)
	up := make(map[string]bool)
	for _, n := range s.Target.Nodes {
		up[n.Name] = n.Up()
		switch was, known := v.up[n.Name]; {
		case was && !n.Up():
			events = append(events, Event{At: s.At, Kind: NodeFell, Node: n.Name, Text: n.Error})
		case known && !was && n.Up():
			events = append(events, NodeBack(n.Name, "reachable again", false, s.At))
		}
	}

	locks := make(map[string]lastKnown, len(s.Locks))
	for _, l := range s.Locks {
		was := v.locks[l.ID.Key]
		now := lastKnown{l, s.At}
		delete(v.locks, l.ID.Key)
		if l.State == Unknown && was.Lock != nil {
			now = was
		} else if !v.lastComplete.IsZero() {
			was.at = cmp.Or(was.at, v.lastComplete)
			events = appendChange(events, l, was, now)
		}
		locks[l.ID.Key] = now
	}

	for _, key := range slices.Sorted(maps.Keys(v.locks)) {
		if was := v.locks[key]; showsAllHeld {
			events = appendChange(events, was.Lock, was, lastKnown{at: s.At})
		} else {
			locks[key] = was
		}
	}
	v.locks = locks
	v.up = up
	if showsAllHeld {
		v.lastComplete = s.At
	}
	return events
}

func appendChange(events []Event, l *Lock, was, now lastKnown) []Event {
	add := func(kind EventKind, o Owner, r Reason) []Event {
		r.Unseen = max(time.Second, now.at.Sub(was.at).Round(time.Second))
		e := Event{At: now.at, Kind: kind, Key: l.ID.Key, Token: o.Token, Owner: o.Name, Perhaps: !l.IsCertain()}
		return append(events, *e.withReason(r))
	}
	before, wasHeld := was.holding()
	holder, held := now.holding()
	isSplit := now.Lock != nil && now.State == Split
	wasKnown := was.Lock == nil || was.State != Unknown
	wasSplit := was.Lock != nil && was.State == Split
	stillHolds := func(o Owner) bool { return o.Holds && o.Token == before.Token }
	switch {
	case isSplit && !wasSplit:
		return add(WentSplit, before, Reason{})
	case held && !wasHeld && wasKnown:
		return add(Taken, holder, Reason{})
	case !wasHeld:
	case held && !slices.ContainsFunc(now.Owners, stillHolds) && holder.Token != before.Token:
		return add(HandedOver, holder, Reason{From: before.Name, FromToken: before.Token})
	case held && now.Has(NoExpiry) && !was.Has(NoExpiry):
		return add(WentNoTTL, holder, Reason{})
	case held:
	case was.Expiry.Never || was.Expiry.At.After(now.at):
		return add(Released, before, Reason{})
	default:
		return add(Ended, before, Reason{Note: "or released before it expired"})
	}
	return events
}
