package words

import (
	"dlock/inspect"
	"dlock/inspect/dialect"
	"dlock/ui/internal/text"
)

// The words for locks in other stores than Redis, which have no votes, copies or values.

// Store names where a lock is kept.
func Store(l *inspect.Lock) text.Safe { return Prose(l.Habits.Store.Name()) }

// Details are the facts that only the lock's store has.
func Details(l *inspect.Lock) (facts []Fact) {
	if l.Told != nil {
		for _, d := range l.Told.Details {
			facts = append(facts, Fact{Label: text.CleanMax(d.Label, 9), Text: Prose(d.Text)})
		}
	}
	return facts
}

// Also names what else a release ends, up to so many; "" for nothing.
func (v Voice) Also(p *inspect.Plan, most int) text.Safe { return text.Some(p.Also, most, v.Key) }

func whyInStore(l *inspect.Lock) text.Safe {
	switch {
	case l.State == inspect.Expired && dialect.ListedWhileAwaited(l.Kind):
		return "no client is waiting for the " + text.Clean(l.Kind) + " now"
	case l.State == inspect.Expired:
		return "no client holds it"
	case l.State != inspect.Held:
		return Store(l) + " is not reporting whether it is held"
	case len(l.Owners) == 0 && l.Habits.Session:
		return Store(l) + " does not name its holder"
	case l.Anonymous:
		return "no client holds it, and none can acquire it"
	}
	return Store(l) + " has granted it" + onlyIf(len(l.Holders()) > 1, " to "+Number(len(l.Holders()))+" holders")
}

const connected = "its session is open, but the process could be hung"
