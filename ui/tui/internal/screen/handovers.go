package screen

import (
	"maps"
	"slices"
	"time"

	"dlock/inspect"
	"dlock/inspect/trace"
	"dlock/ui/internal/draw"
	"dlock/ui/internal/lanes"
	"dlock/ui/internal/text"
	"dlock/ui/internal/words"
)

const (
	// A rate covers the last rateWindow, and at least rateStep. It is measured in steps of that length.
	rateWindow, rateStep = time.Minute, 5 * time.Second
	// oftenPerMinute is the rate from which a lock changes hands often.
	oftenPerMinute = 6
	// keptTokens covers a lane of the longest time axis.
	keptTokens = 128
)

// Handovers follows the tokens of the locks on the screen from one snapshot to the next. Events cannot
// replace that: a hot lock has none, and the statistics are those of a group. The zero value is ready,
// and a nil one knows nothing.
type Handovers struct {
	locks   map[inspect.ID]*turnover
	at      time.Time
	busiest inspect.ID
}

// turnover is the recent past of one lock.
type turnover struct {
	tokens []seenToken // the latest, the newest last
	found  lanes.Found
	held   *inspect.Lock // from the last snapshot in which it had one holder
	busy   bool          // see [Active]
	// now has the counts of the last snapshot, and earlier those at each step of the rate's window.
	now     counts
	earlier []counts
}

// seenToken is a token by its hash, with its client if a trace has confirmed one. The trace's own holds lack those that
// the traced node of a Redlock did not grant.
type seenToken struct {
	hash   string
	client inspect.TracedClient
}

// counts has the tokens that polling has seen until a time, and the acquisitions that a trace has seen
// in its sampled time.
type counts struct {
	at             time.Time
	tokens, traced int
	sampled        time.Duration
}

// Rate is a number of handovers per minute. AtLeast says that polling has counted them, which misses short holds.
type Rate struct {
	PerMinute int
	AtLeast   bool
}

// Often reports whether the rate is worth showing.
func (r Rate) Often() bool { return r.PerMinute >= oftenPerMinute }

// Update takes the locks on the screen, as of a snapshot's time.
func (h *Handovers) Update(locks []*inspect.Lock, at time.Time) {
	if h.locks == nil || at.Before(h.at) { // a recording can go back
		*h = Handovers{locks: make(map[inspect.ID]*turnover)}
	}
	h.at = at
	for _, l := range locks {
		if h.locks[l.ID] == nil {
			h.locks[l.ID] = new(turnover)
		}
		h.locks[l.ID].update(l, at)
		h.locks[l.ID].updateBusy(l, h.Rate(l.ID))
	}
	maps.DeleteFunc(h.locks, func(_ inspect.ID, t *turnover) bool { return at.Sub(t.now.at) > rateWindow })
	h.chooseBusiest(locks)
}

func (t *turnover) update(l *inspect.Lock, at time.Time) {
	t.now.at = at
	t.found.Update(l, at)
	if l.State == inspect.Held && l.IsCertain() && len(l.Holders()) == 1 {
		t.held = l
		token := l.Holders()[0].Token
		hash := trace.TokenHash(token)
		if len(t.tokens) == 0 || hash != t.tokens[len(t.tokens)-1].hash {
			t.tokens = append(t.tokens[max(0, len(t.tokens)+1-keptTokens):], seenToken{hash: hash})
			t.now.tokens++
		}
		client, _ := l.TracedHolder(token)
		last := &t.tokens[len(t.tokens)-1]
		if client.Certain && last.client.Addr == "" {
			last.client = inspect.TracedClient{Addr: client.Addr, At: client.At}
		}
	}
	if l.TraceResult != nil {
		if l.TraceResult.For < t.now.sampled || l.TraceResult.Acquisitions < t.now.traced { // a new trace counts from zero
			for i := range t.earlier {
				t.earlier[i].traced = l.TraceResult.Acquisitions
				t.earlier[i].sampled = l.TraceResult.For
			}
		}
		t.now.traced = l.TraceResult.Acquisitions
		t.now.sampled = l.TraceResult.For
	}
	t.earlier = slices.DeleteFunc(t.earlier, func(c counts) bool { return at.Sub(c.at) > rateWindow })
	if len(t.earlier) == 0 || at.Sub(t.earlier[len(t.earlier)-1].at) >= rateStep {
		t.earlier = append(t.earlier, t.now)
	}
}

// Rate is how often a lock has changed hands lately. It is zero for fewer than two handovers.
func (h *Handovers) Rate(id inspect.ID) Rate {
	if h == nil || h.locks[id] == nil {
		return Rate{}
	}
	t := h.locks[id]
	first := t.earlier[0]
	traced := t.now.traced - first.traced
	sampled := t.now.sampled - first.sampled
	polled := t.now.tokens - first.tokens
	elapsed := t.now.at.Sub(first.at)
	switch {
	case traced >= 2 && sampled >= rateStep:
		return Rate{PerMinute: int(float64(traced)/sampled.Minutes() + 0.5)}
	case polled >= 2 && elapsed >= rateStep:
		return Rate{int(float64(polled-1) / elapsed.Minutes()), true}
	}
	return Rate{}
}

// chooseBusiest prefers the lock that changes hands most often, and else the one with most waiters. The choice stays
// until another is clearly busier.
func (h *Handovers) chooseBusiest(locks []*inspect.Lock) {
	chosen := inspect.ID{}
	best := 0
	for _, l := range locks {
		score := min(words.CurrentWaiters(l), oftenPerMinute-1)
		rate := h.Rate(l.ID)
		if rate.Often() {
			score = rate.PerMinute
		}
		if l.ID == h.busiest {
			score += (score + 1) / 2
		}
		if score > best {
			chosen = l.ID
			best = score
		}
	}
	h.busiest = chosen
}

// Busiest returns the lock that a summary describes, or the zero ID.
func (h *Handovers) Busiest() inspect.ID {
	if h == nil {
		return inspect.ID{}
	}
	return h.busiest
}

// find returns a token of a lock, and its place among all that the lock has had. That is -1 for an unknown token.
func (h *Handovers) find(id inspect.ID, hash string) (token seenToken, place int) {
	if h == nil || h.locks[id] == nil {
		return token, -1
	}
	t := h.locks[id]
	i := slices.IndexFunc(t.tokens, func(s seenToken) bool { return s.hash == hash })
	if i < 0 {
		return token, -1
	}
	return t.tokens[i], t.now.tokens - len(t.tokens) + i
}

// ClientOf returns the name of the client that a trace has confirmed for a token of a lock, or "".
func (h *Handovers) ClientOf(id inspect.ID, token string) text.Safe {
	seen, _ := h.find(id, trace.TokenHash(token))
	return ClientName(seen.client.Addr)
}

// LastHeld returns a lock as it was last seen with a holder, or nil.
func (h *Handovers) LastHeld(id inspect.ID) *inspect.Lock {
	if h == nil || h.locks[id] == nil {
		return nil
	}
	return h.locks[id].held
}

// Found returns the hold that a lock had when it came on the screen.
func (h *Handovers) Found(id inspect.ID) lanes.Found {
	if h == nil || h.locks[id] == nil {
		return lanes.Found{}
	}
	return h.locks[id].found
}

// tokenIndex is the place of a token among those of its lock, or -1 if it gets no colour: the lock has
// had no other token, or a trace is running, during which a colour stands for a client.
func (sc *Context) tokenIndex(id inspect.ID, hash string) int {
	_, coloured := sc.Token(0)
	_, place := sc.Handovers.find(id, hash)
	if !coloured || sc.Tracing || place < 0 || sc.Handovers.locks[id].now.tokens < 2 {
		return -1
	}
	return place
}

// TokenStyle is the colour of a token that names no holder, or otherwise if it has none.
func (sc *Context) TokenStyle(id inspect.ID, token string, otherwise draw.Style) draw.Style {
	st, ok := sc.Token(sc.tokenIndex(id, trace.TokenHash(token)))
	if ok {
		return st
	}
	return otherwise
}
