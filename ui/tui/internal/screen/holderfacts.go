package screen

import (
	"cmp"
	"slices"

	"dlock/inspect"
	"dlock/ui/internal/draw"
	"dlock/ui/internal/holder"
	"dlock/ui/internal/lockdesc"
	"dlock/ui/internal/text"
	"dlock/ui/internal/words"
	"dlock/ui/tui/internal/fn"
)

// HolderFact is what the holder command says of one owner. The state is "" while there is no
// answer, and the fact is empty if the command was not run.
func (sc *Context) HolderFact(l *inspect.Lock, o inspect.Owner) (words.Fact, holder.State) {
	id := HoldIDOf(holder.Hold{ID: l.ID, Owner: o})
	q := sc.Inquiries[id]
	switch {
	case q == nil, l.State == inspect.Expired:
		return words.Fact{}, ""
	case q.Open():
		return words.Fact{Label: "check", Text: "waiting for the holder command, " + words.Coarse(sc.Wall, q.Began)}, ""
	}
	a := q.Answers[id]
	f := words.Fact{Label: "check", Lead: a.Verdict(), Text: a.Age(sc.Wall) + ": " + a.Ground(), Short: a.Age(sc.Wall)}
	if a.State == holder.Unknown {
		f.Lead = "unknown" // leaves room for the cause
		f.Short = sc.Truncate(f.Text, max(20, sc.Layout.Width-26))
	}
	// The command may have looked in the wrong place, or a holder of that name is back.
	reportedGone := a.State == holder.Gone && len(l.Owners) == 1
	if !reportedGone {
		return f, a.State
	}
	acquiredSince := l.HeldSince.After(a.At) && l.Sign(sc.Snap.At) == inspect.SignTaken
	if l.LastRenewal.After(a.At) || acquiredSince {
		return words.Fact{
			Label: "check",
			Lead:  "UNCERTAIN:",
			Text:  "not found " + a.Age(sc.Wall) + ", but renewed or acquired since",
		}, holder.Unknown
	}
	return f, a.State
}

// FactText is a fact without its label.
func FactText(f words.Fact) text.Safe { return words.Join(" ", f.Lead, f.Text) }

// HolderFacts are the answers about a lock's owners; many are counted.
func (sc *Context) HolderFacts(l *inspect.Lock) (facts []words.Fact) {
	counts := make(map[holder.State]int)
	oldest := sc.Wall
	for i, h := range HoldsOf(l) {
		f, state := sc.HolderFact(l, h.Owner)
		if f == (words.Fact{}) {
			continue
		}
		if l.Disputed() {
			f.Label += " " + sc.Voice().OwnerLetter(l, i)
		} else if len(l.Owners) > 1 {
			f.Lead = words.Join(" ", lockdesc.ClientOf(l, &h.Owner).ID(sc.Format())+":", f.Lead)
		}
		if began := sc.Inquiries[HoldIDOf(h)].Began; began.Before(oldest) {
			oldest = began
		}
		facts = append(facts, f)
		counts[state]++
	}
	if len(facts) <= 2 {
		// By letter, as [words.Describe] lists the owners: their order changes with the votes.
		slices.SortStableFunc(facts, func(a, b words.Fact) int { return cmp.Compare(a.Label, b.Label) })
		return facts
	}
	some := func(s holder.State, are text.Safe) text.Safe {
		return fn.OnlyIf(counts[s] > 0, words.Number(counts[s])+are)
	}
	sum := words.Join(
		", ",
		some(holder.Alive, " ALIVE"),
		some(holder.Gone, " GONE"),
		some(holder.Unknown, " unknown"),
		some("", " pending"),
	)
	return []words.Fact{{Label: "check", Lead: sum, Text: holder.Answer{At: oldest}.Age(sc.Wall)}}
}

// HolderState is the answer about a lock's only holder, where that tells more than the
// lock's silence does; else "".
func (sc *Context) HolderState(l *inspect.Lock) holder.State {
	hasOneHolder := len(l.Owners) == 1 && l.State == inspect.Held && l.IsCertain()
	if !hasOneHolder || l.Sign(sc.Snap.At).Alive() {
		return ""
	}
	_, state := sc.HolderFact(l, l.Owners[0])
	if state == holder.Unknown {
		return ""
	}
	return state
}

// AddAnswer adds the answer about an owner to a page, if the holder command was run.
func (sc *Context) AddAnswer(p *draw.Page, label text.Safe, l *inspect.Lock, o inspect.Owner) holder.State {
	f, state := sc.HolderFact(l, o)
	if f.Label != "" {
		st := sc.Strong
		if state == holder.Alive {
			st = sc.Weak
		}
		p.Styled(st, label, FactText(f))
	}
	return state
}
