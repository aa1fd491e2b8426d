package detailview

import (
	"cmp"
	"slices"

	"dlock/inspect"
	"dlock/ui/internal/draw"
	"dlock/ui/internal/lockdesc"
	"dlock/ui/internal/text"
	"dlock/ui/internal/words"
	"dlock/ui/tui/internal/fn"
	"dlock/ui/tui/internal/screen"
)

// fewOwners is how many holders leave room for five nodes on the first page. More are listed further down.
const fewOwners = 3

// addHolders says who holds the lock and since when, or else who claims it.
func addHolders(sc *screen.Context, p *draw.Page, l *inspect.Lock, d words.Description) {
	age := d.Of(words.FactAge).Short
	switch n := len(l.Owners); {
	case n == 0:
		addIfAny(p, "HOLDER", age)
	case n == 1:
		addOnlyHolder(sc, p, l, d)
	case n <= fewOwners:
		p.Add(ownersTable(sc, l, p.Width)...)
		addIfAny(p, "AGE", age)
		return // each row has the result of its check
	default:
		who := fn.Map(d.All(words.FactHolder), func(f words.Fact) text.Safe {
			return words.Join(" ", f.Lead, cmp.Or(f.Short, f.Text))
		})
		p.Field(holdersLabel(l), words.Join("   ", words.Join(", ", who...), age))
	}
	for _, f := range sc.HolderFacts(l) {
		p.Styled(sc.Strong, text.Capitals(f.Label), screen.FactText(f))
	}
}

func holdersLabel(l *inspect.Lock) text.Safe {
	holders := lockdesc.HoldersOf(l)
	if !holders.Any(func(c lockdesc.Client) bool { return c.Role == lockdesc.Holder }) {
		return text.Capitals(holders.First().Role.Word())
	}
	return words.Verb(max(1, holders.Len()), "HOLDER", "HOLDERS")
}

// addOnlyHolder adds one field with the holder's name, address and token, as far as they are known and differ.
func addOnlyHolder(sc *screen.Context, p *draw.Page, l *inspect.Lock, d words.Description) {
	o := &l.Owners[0]
	client := lockdesc.ClientOf(l, o)
	var names []text.Safe
	if client.Identity == lockdesc.ByName {
		names = append(names, client.ID(sc.Format()))
	}
	address := d.Of(words.FactAddress)
	if address.Lead != "" {
		names = append(names, screen.FactText(address))
	}
	isTokenTheName := client.Identity == lockdesc.ByName && l.ReleaseToken(o.Token) == client.Name
	if !isTokenTheName || !l.IsCertain() {
		names = append(names, wholeToken(sc, l, o, p.Width))
	}

	who := fn.OnlyIf(client.Last, lockdesc.LastLabel) + names[0]
	addHolder(sc, p, holdersLabel(l), who, d.Of(words.FactAge).Short)
	for _, name := range names[1:] {
		p.Field("", name)
	}
	facts := words.OwnerFacts(l, o, sc.Now)
	if l.State == inspect.Held { // the table of nodes follows
		facts = slices.DeleteFunc(facts, func(s text.Safe) bool { return s == words.OnNodes(*o) })
	}
	addIfAny(p, "", words.Join(", ", facts...))
	if address.Lead == "" && address.Text != "" {
		p.Field("", "address "+address.Text)
	}
}

// addHolder adds a holder with a remark, on one line if both fit.
func addHolder(sc *screen.Context, p *draw.Page, label, who, remark text.Safe) {
	ln := draw.NewLine(p.Width).Add(sc.Dim, sc.Fit(label, draw.LabelWidth))
	beside := "   " + remark
	if text.Width(who+beside) <= ln.Room() {
		p.Add(ln.Add(sc.Strong, who).Add(sc.Plain, beside).String())
		return
	}
	p.Styled(sc.Strong, label, who)
	addIfAny(p, "", remark)
}

// wholeToken is an owner's token after its noun, in about three lines of a page at most.
func wholeToken(sc *screen.Context, l *inspect.Lock, o *inspect.Owner, w int) text.Safe {
	token := cmp.Or(text.CleanMax(l.ReleaseToken(o.Token), 256), "(empty)")
	return sc.Truncate(lockdesc.ClientOf(l, o).WithNoun(token), 3*(w-draw.LabelWidth))
}

func addIfAny(p *draw.Page, label, value text.Safe) {
	if value != "" {
		p.Field(label, value)
	}
}

// ownersTable has a field for each of several holders.
func ownersTable(sc *screen.Context, l *inspect.Lock, w int) []string {
	p := sc.NewPage(w)
	for i := range l.Owners {
		if i == screen.MaxOwners {
			p.Field("", "and "+text.Count(len(l.Owners)-i)+" more holders")
			break
		}
		o := &l.Owners[i]
		f := words.DescribeOwner(sc.Briefing(), l, *o)
		label := text.Capitals(words.OwnerLabel(l, o, sc.Voice().OwnerLetter(l, i)))
		who := f.Short
		if o.Called() == "" {
			who = wholeToken(sc, l, o, w)
		}
		addHolder(sc, p, label, who, f.Text)
		address := words.TracedFrom(l, *o, sc.Now)
		if address.Lead != "" {
			p.Field("", screen.FactText(address))
		}
		sc.AddAnswer(p, "", l, *o)
	}
	return p.Lines
}
