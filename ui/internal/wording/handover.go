package wording

import (
	"cmp"
	"strings"
	"time"

	"dlock/inspect"
)

// fromUnnamed is what the text of a handover says of a previous holder without a name. Recordings
// store that text, and the event has only the new token, so the previous one is taken from what
// was seen before.
const fromUnnamed = "from another token"

func fromUnnamedHolder(e *inspect.Event) bool {
	return e.Kind == inspect.HandedOver && (strings.HasPrefix(e.Text, fromUnnamed) || strings.Contains(e.Text, "; "+fromUnnamed))
}

// WithPrevious returns a copy of a handover for display, with the previous holder's token in its
// text. short shortens a token.
func WithPrevious[S ~string](e inspect.Event, previous string, short func(string) S) inspect.Event {
	if previous != "" {
		e.Text = strings.Replace(e.Text, fromUnnamed, "from "+string(TokenLabel(previous, short(previous))), 1)
	}
	return e
}

// Holders maps keys to the tokens of their holders, while events are read in order.
type Holders map[string]string

// See notes the holder of a lock, if it has exactly one.
func (h Holders) See(l *inspect.Lock) {
	if holders := l.Holders(); len(holders) == 1 && !l.Hot() {
		h[l.ID.Key] = holders[0].Token
	}
}

// Advance applies the next event. If that is a handover from an unnamed holder, it returns that
// holder's token; "" if the token is not known.
func (h Holders) Advance(e *inspect.Event) (previous string) {
	if fromUnnamedHolder(e) && h[e.Key] != e.Token {
		previous = h[e.Key]
	}
	switch e.Kind {
	case inspect.Taken, inspect.HandedOver, inspect.Renewed:
		h[e.Key] = e.Token
	case inspect.Released, inspect.Ended:
		delete(h, e.Key)
	}
	return previous
}

// Handovers remembers the previous tokens of the latest handovers. The zero value is empty.
type Handovers struct{ newer, older map[handover]string }

type handover struct {
	key, token string
	at         int64
}

// handoversKept is how many are remembered at least. It exceeds the number of events that are listed.
const handoversKept = 10_000

// Add remembers the handovers between two snapshots of a watch.
func (m *Handovers) Add(before, after *inspect.Snapshot) {
	events, missed := after.NewEvents(before.EventCount())
	holders := make(Holders)
	for i := range events {
		if e := &events[i]; fromUnnamedHolder(e) {
			holders[e.Key] = ""
		}
	}
	if missed > 0 || len(holders) == 0 {
		return
	}
	// After a seek in a recording, a holder may have changed between two runs, without an event.
	if after.At.Sub(before.At) <= 3*max(before.Interval, after.Interval)+time.Second {
		for _, l := range before.Locks {
			if _, wanted := holders[l.ID.Key]; wanted {
				for i := range l.History {
					holders.Advance(&l.History[i])
				}
				holders.See(l)
			}
		}
	}
	for i := range events {
		e := &events[i]
		if previous := holders.Advance(e); previous != "" {
			if m.newer == nil || len(m.newer) >= handoversKept {
				m.newer, m.older = make(map[handover]string), m.newer
			}
			m.newer[handover{e.Key, e.Token, e.At.UnixMilli()}] = previous
		}
	}
}

// Previous returns the token of the unnamed holder before a handover, "" if it is not known.
// m may be nil.
func (m *Handovers) Previous(e *inspect.Event) string {
	if m == nil || e.Kind != inspect.HandedOver {
		return ""
	}
	id := handover{e.Key, e.Token, e.At.UnixMilli()}
	return cmp.Or(m.newer[id], m.older[id])
}
