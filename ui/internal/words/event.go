package words

import (
	"cmp"
	"strings"

	"dlock/inspect"
	"dlock/ui/internal/lockdesc"
	"dlock/ui/internal/text"
)

// Event is what happened, in at most twelve cells. Printed, that is the event's
// kind, which watch --event takes.
func (v Voice) Event(e *inspect.Event) text.Safe {
	switch {
	case v.Live && e.Hot():
		return Hot
	case v.Live && statusAfter(e) != "":
		return statusAfter(e)
	case v.Live && takenAgain(e):
		return LiveEventName(inspect.Taken)
	case v.Live && e.Forced():
		return "forced"
	case v.Live && e.Kind == inspect.Operator:
		if _, _, undo := e.Deed(); undo {
			return "undo"
		}
		return "attempted" // a force-release that did not release the lock
	case v.Live && e.Unreadable():
		return "UNREADABLE"
	case v.Live:
		return LiveEventName(e.Kind)
	}
	return Prose(string(e.Kind))
}

// statusAfter is the status of a lock whose previous holder may still be running, else "".
func statusAfter(e *inspect.Event) text.Safe {
	s, alarm := e.Status()
	return onlyIf(alarm, StatusWord(s))
}

// LiveEventName is the name of a kind of event in the live view. The kinds themselves are
// the values of watch --event and of JSON, on which scripts rely.
func LiveEventName(kind inspect.EventKind) text.Safe {
	switch kind {
	case inspect.Taken:
		return "acquired"
	case inspect.HandedOver:
		return "handover"
	case inspect.LostNode:
		return "key-lost"
	case inspect.GainedNode:
		return "key-added"
	}
	return Prose(string(kind))
}

// EventSubject is what an event is about: the lock, else the node, else "".
func (v Voice) EventSubject(e *inspect.Event) text.Safe {
	if e.Key != "" {
		return v.Key(e.Key)
	}
	return Prose(e.Node)
}

// EventDetail is who and why. A printed line has no column for the node, so there
// the node stands between the two, unless the event is about the node.
func (v Voice) EventDetail(e *inspect.Event) text.Safe {
	who := v.Who(e.Owner, e.Token)
	r := e.Why()
	if v.Live && who != "" {
		who = lockdesc.ClientNamed(e.Owner, e.Token).Label(v.format())
	}
	if e.Perhaps {
		who = Join(" ", who, "(possible lock)")
	}

	within := onlyIf(r.Unseen > 0, "within the last "+text.Rounded(r.Unseen))
	sender := onlyIf(r.Operator != "", "sent by "+Prose(r.Operator))
	expired := onlyIf(r.Has(inspect.CauseAfterExpiry), "the previous hold expired")
	compared := onlyIf(r.Comparison != "", " ("+Prose(r.Comparison)+")")
	switch {
	case !v.Live:
		message := e.Text
		if r.From == "" && r.FromToken != "" {
			r.From = string(v.previous(r))
			message = r.Text(e.Kind)
		}
		what := Join(": ", statusAfter(e), text.CleanMax(message, 500)) + compared
		return Join("  ", who, onlyIf(e.Key != "", Prose(e.Node)), what)
	case e.Hot():
		return hotEvent
	case r.Has(inspect.CauseMaybeRenewed):
		return Join(": ", who, maybeRenewed)
	case e.Retaken():
		return "by " + cmp.Or(who, "another client") + "; the previous holder may still be running: " +
			howEnded(r) + compared
	case r.Has(inspect.CauseForced | inspect.CauseUndo): // the event's name says which
		return Join(": ", who, Join("; ", Prose(r.Note), sender))
	case e.Kind.Rare():
		isAboutWaiters := e.Kind == inspect.AlarmRaised && r.Has(inspect.CauseBlocking|inspect.CauseConvoy)
		if isAboutWaiters && who != "" {
			who = "held by " + who
		}
		return whatAndWho(Prose(strings.TrimSuffix(e.Text, ".")), who)
	case takenAgain(e):
		return who + " (same holder, new token)"
	case e.Kind == inspect.HandedOver:
		return Join(", ", onlyIf(who != "", "new holder "+who),
			Join("; ", within, onlyIf(v.previous(r) != "", "previously "+v.previous(r)), Prose(r.Note), expired))
	}

	var cause, warning text.Safe
	if e.Forgotten() {
		cause = onlyIf(r.Has(inspect.CauseUnconfirmed), "possibly ") + "lost " + lostWhen(r)
	}
	if e.PossiblyEvicted() {
		cause += evicted(e.CertainlyEvicted())
		warning = stillRunning(1)
	}
	return whatAndWho(Join("; ", Join(", ", cause, within), remarks(r), expired, warning), who)
}

// whatAndWho begins with what happened, since a narrow column cuts the end.
func whatAndWho(what, who text.Safe) text.Safe {
	if what == "" || who == "" {
		return what + who
	}
	return what + " (" + who + ")"
}

const maybeRenewed text.Safe = "expired and reacquired, or renewed at the last moment"

const hotEvent text.Safe = "holder changes faster than dlock refreshes; acquisitions are not listed until one lasts longer"

// previous names the holder before a handover, "" if it is not known.
func (v Voice) previous(r inspect.Reason) text.Safe {
	if name := text.Name(r.From); name != "" || r.FromToken == "" {
		return name
	}
	return lockdesc.ClientNamed("", r.FromToken).Label(v.format())
}

func lostWhen(r inspect.Reason) text.Safe {
	if r.Failover != nil {
		return "in a " + Prose(r.Failover.String())
	}
	if r.Has(inspect.CauseFlushed) {
		return "in a flush of " + Listed(r.LostOn)
	}
	return "when " + Listed(r.LostOn) + " restarted"
}

// remarks are the parts of a reason that follow its cause.
func remarks(r inspect.Reason) text.Safe {
	return Join("; ", onlyIf(r.Has(inspect.CauseSplitOver), "split resolved"), Prose(r.Note),
		onlyIf(r.Has(inspect.CauseRestDeleted), "the remaining copies were deleted"))
}

// howEnded says what became of the hold before a [inspect.Event.Retaken] event.
func howEnded(r inspect.Reason) text.Safe {
	switch {
	case r.Loss() != "":
		return "the lock was " + Prose(r.Loss())
	case r.Has(inspect.CauseAfterExpiry):
		return "its TTL expired"
	}
	return "no release was seen"
}

// takenAgain reports whether a lock went from one token to another of the same
// owner.
func takenAgain(e *inspect.Event) bool {
	isToNamedOwner := e.Kind == inspect.HandedOver && e.Owner != ""
	return isToNamedOwner && e.Why().From == e.Owner && !e.Late()
}
