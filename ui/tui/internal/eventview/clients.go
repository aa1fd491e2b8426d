package eventview

import (
	"maps"
	"time"

	"dlock/inspect"
	"dlock/inspect/trace"
	"dlock/ui/tui/internal/screen"
)

// traceDelay is how long after an event a trace may still name its client.
const traceDelay = 2 * time.Minute

// holdID identifies the hold that an event is about. The time tells apart the holds of a constant value.
type holdID struct {
	key, token string
	at         int64
}

// tracedClients remembers the addresses behind the tokens of events, since a snapshot has a lock's
// traced holds only for a while.
type tracedClients map[holdID]string

// update looks up the clients of the recent events, and forgets those of the events that were dropped.
func (c tracedClients) update(s *inspect.Snapshot) {
	traced := make(map[string]*inspect.Lock)
	for _, l := range s.Locks {
		if l.TraceResult != nil || l.Traced != nil {
			traced[l.ID.Key] = l
		}
	}

	for i := len(s.Events) - 1; i >= 0 && len(traced) > 0 && s.At.Sub(s.Events[i].At) < traceDelay; i-- {
		e := &s.Events[i]
		if traced[e.Key] == nil || c[holdOf(e, e.Token)] != "" {
			continue
		}
		for _, token := range []string{e.Token, e.Why().FromToken} {
			addr := addressOf(traced[e.Key], token, e.At, s.Interval)
			if addr != "" {
				c[holdOf(e, token)] = addr
			}
		}
	}

	if len(c) > 3*len(s.Events) { // each has at most two
		listed := make(map[int64]bool)
		for i := range s.Events {
			listed[s.Events[i].At.UnixNano()] = true
		}
		maps.DeleteFunc(c, func(id holdID, _ string) bool { return !listed[id.at] })
	}
}

func holdOf(e *inspect.Event, token string) holdID { return holdID{e.Key, token, e.At.UnixNano()} }

// named returns the event with addresses in place of the names that its tokens lack, or the event itself.
func (c tracedClients) named(e *inspect.Event) *inspect.Event {
	addr := c[holdOf(e, e.Token)]
	if addr == "" || e.Owner != "" {
		return e
	}
	out := *e
	why := e.Why()
	name := string(screen.ClientName(addr))
	previous := c[holdOf(e, why.FromToken)]
	if why.From == "" && previous != "" && why.FromToken != e.Token {
		why.From = string(screen.ClientName(previous))
		if why.From == name { // two clients on one host are not the same holder
			name = addr
			why.From = previous
		}
	}
	out.Owner = name
	out.Reason = &why
	return &out
}

// row keeps the address of a holder that has a name, since the name may be a random ID.
func (c tracedClients) row(e *inspect.Event, alike int) eventRow {
	r := eventRow{Event: c.named(e), alike: alike}
	if e.Owner != "" {
		r.addr = c[holdOf(e, e.Token)]
	}
	return r
}

// addressOf returns the address that a trace has confirmed for a token that a poll saw come or go at some time, or "".
func addressOf(l *inspect.Lock, token string, at time.Time, interval time.Duration) (addr string) {
	if token == "" || l.Habits.Enqueued { // the producer of a job is not its holder
		return ""
	}
	if l.Traced == nil {
		return presentHolder(l, token, at)
	}
	hash := trace.TokenHash(token)
	for _, h := range l.Traced.Holds {
		isOtherHold := h.Start.After(at) || !h.End.IsZero() && at.Sub(h.End) > 2*interval
		switch {
		case h.TokenHash != hash, h.Constant && isOtherHold:
		case h.Constant && (h.Addr == "" || addr != "" && addr != h.Addr): // either may be meant
			return ""
		case addr == "":
			addr = h.Addr
		}
	}
	if addr == "" {
		return presentHolder(l, token, at)
	}
	return addr
}

func presentHolder(l *inspect.Lock, token string, at time.Time) string {
	holder, _ := l.TracedHolder(token)
	if !holder.Certain || at.Before(l.HeldSince) {
		return ""
	}
	return holder.Addr
}
