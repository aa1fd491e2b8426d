package lockview

import (
	"cmp"

	"dlock/inspect"
	"dlock/ui/internal/lockdesc"
	"dlock/ui/internal/text"
	"dlock/ui/internal/words"
	"dlock/ui/tui/internal/screen"
)

// busyFacts describes a lock that keeps changing hands. It has the same short lines during a hold and between
// two, so that the panel holds still.
func busyFacts(sc *screen.Context, l *inspect.Lock) []words.Fact {
	d := words.Describe(sc.Briefing(), l)
	waiting := new(infoPanel).waitingFact(sc, l)
	waiting.Text = cmp.Or(waiting.Text, "unknown")
	expiry := words.Fact{Kind: words.FactExpiry, Label: "expires", Text: "-"}
	if l.State == inspect.Held {
		expiry.Text = shortForm(d.Of(words.FactExpiry)).Text
	}
	var usual text.Safe
	g := sc.Snap.Groups.Of(l.ID.Key)
	if g != nil {
		usual = words.UsualHold(g, sc.Snap.Interval)
	}
	return []words.Fact{
		busyHolder(sc, l, d),
		waiting,
		{Label: "activity", Text: activityOf(sc, l)},
		expiry,
		{Label: "usually", Text: usual},
	}
}

func busyHolder(sc *screen.Context, l *inspect.Lock, d words.Description) words.Fact {
	f := words.Fact{Kind: words.FactHolder, Label: "holder"}
	switch l.State {
	case inspect.Held:
		f.Lead = cmp.Or(d.Of(words.FactHolder).Lead, "unknown")
	case inspect.Expired:
		f.Text = "none at the last refresh"
		last := tracedEarlier(sc, l, lockdesc.HoldersOf(l))
		if last != "" {
			f.Text += "; " + lockdesc.LastLabel + last
		}
	default:
		f.Text = "changed during the refresh; votes may be incomplete"
	}
	return f
}
