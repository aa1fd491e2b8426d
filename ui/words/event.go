package words

import (
	"cmp"
	"slices"
	"strings"
	"time"

	"dlock/inspect"
	"dlock/ui/internal/wording"
	"dlock/ui/text"
)

// Event is what happened, in at most eleven cells. Printed, that is the event's
// kind, which watch --event takes.
func (v Voice) Event(e *inspect.Event) text.Safe {
	switch {
	case v.Live && e.Hot():
		return Hot
	case v.Live && e.Retaken():
		return Retaken
	case v.Live && takenAgain(e):
		return LiveEventName(inspect.Taken)
	case v.Live && e.Kind == inspect.Released && e.Forgotten():
		return Lost
	case v.Live && e.PossiblyEvicted():
		return Evicted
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

// LiveEventName is the name of a kind of event in the live view. The kinds themselves are
// released values of watch --event and of JSON, and cannot be renamed.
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
// the node stands between the two, unless the node is the subject.
func (v Voice) EventDetail(e *inspect.Event) text.Safe {
	who, node := v.Who(e.Owner, e.Token), text.Safe("")
	if v.Live && e.Owner == "" && e.Token != "" { // a short token alone reads as a count
		who = wording.TokenLabel(e.Token, who)
	}
	if e.Perhaps {
		who = Join(" ", who, "(possible lock)")
	}
	said := strings.Replace(e.Text, " on 1 of 1 nodes", "", 1)
	switch {
	case v.Live && e.Hot():
		return Prose(strings.TrimPrefix(e.Text, "hot: "))
	case v.Live && e.Retaken():
		return "by " + cmp.Or(who, "another client") + "; the previous holder may still be running: " + howEnded(e)
	case v.Live && e.Kind == inspect.Released && (e.Forgotten() || e.PossiblyEvicted()):
		return Join(": ", who, Prose(liveEventText.Replace(causeFirst(e))))
	case v.Live && e.Forced():
		return Join(": ", who, Prose(strings.TrimPrefix(said, "force-release: released; "))) // the event's name says that
	case v.Live && e.Kind == inspect.Operator:
		return Join(": ", who, Prose(strings.TrimPrefix(said, "undo: ")))
	case v.Live && takenAgain(e):
		return who + " (same holder, new token)"
	case v.Live && e.Kind == inspect.HandedOver && who != "":
		return Join(", ", "new holder "+who, Prose(liveEventText.Replace(previousHolder(e))))
	case v.Live:
		return Join(": ", who, Prose(liveEventText.Replace(e.Text)))
	case e.Key != "":
		node = Prose(e.Node)
	}
	return Join("  ", who, node, text.CleanMax(e.Text, 500))
}

// liveEventText rewords the texts by which recordings identify an event's cause, and which
// therefore cannot change where they are written.
var liveEventText = strings.NewReplacer(
	"at some time in the last ", "within the last ",
	" came back without it", " lost the key",
	"may still be working", "may still be running",
)

// causeFirst is the text of a loss with its cause, which is stored last, moved to the
// front, where a narrow column still shows it.
func causeFirst(e *inspect.Event) string {
	clauses := strings.Split(e.Text, "; ")
	at := len(clauses) - 1
	if e.PossiblyEvicted() {
		at-- // the consequence follows it
	}
	cause := clauses[at]
	rest := slices.Delete(clauses, at, at+1)
	if nodes, lost := strings.CutSuffix(cause, " came back without it"); lost {
		cause = "lost when " + nodes + " restarted"
	}
	if e.Late() && len(rest) > 0 {
		cause, rest = cause+", "+rest[0], rest[1:]
	}
	return strings.Join(append([]string{cause}, rest...), "; ")
}

// previousHolder is the text of a handover, without the previous holder if that has no name.
func previousHolder(e *inspect.Event) string {
	if rest, unnamed := strings.CutPrefix(e.Text, "from another token"); unnamed {
		return strings.TrimPrefix(rest, "; ")
	}
	return strings.Replace(e.Text, "from ", "previously ", 1)
}

// howEnded says what became of the hold before a [inspect.Event.Retaken] event.
func howEnded(e *inspect.Event) text.Safe {
	switch {
	case e.Forgotten():
		return "it lost the lock in a restart"
	case e.PossiblyEvicted():
		return "its key may have been evicted"
	case strings.Contains(e.Text, "TTL expired"):
		return "its TTL expired"
	}
	return "no release was seen"
}

// takenAgain reports whether a lock went from one token to another of the same
// owner.
func takenAgain(e *inspect.Event) bool {
	return e.Kind == inspect.HandedOver && e.Owner != "" && e.Text == "from "+e.Owner
}

// LastEnd is how a lock that is gone was seen to end: Released, Ended, or
// Operator if it was released by force, which is told beside the end. The event
// that tells the end is nil where none does.
func LastEnd(s *inspect.Snapshot, l *inspect.Lock) (inspect.EventKind, *inspect.Event) {
	events := l.History
	if len(events) == 0 {
		events = s.Events
	}
	var end *inspect.Event
newestFirst:
	for i := len(events) - 1; i >= 0; i-- {
		e := &events[i]
		if e.Key != l.ID.Key {
			continue
		}
		switch e.Kind {
		case inspect.Operator:
			if e.Forced() && (end == nil || end.EndsSplit() || end.Token == e.Token) {
				return inspect.Operator, e
			}
		case inspect.Released, inspect.Ended:
			if end == nil {
				end = e
			}
		case inspect.Taken, inspect.HandedOver:
			break newestFirst // what was before is about another hold
		}
	}
	if end != nil {
		return end.Kind, end
	}
	kind, at := inspect.Ended, time.Time{}
	for _, c := range l.Copies {
		if (c.Change == inspect.Released || c.Change == inspect.Ended) && c.ChangedAt.After(at) {
			kind, at = c.Change, c.ChangedAt
		}
	}
	return kind, nil
}
