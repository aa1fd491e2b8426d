package output

import (
	"cmp"

	"dlock/ui/internal/lockdesc"
	"dlock/ui/internal/text"
)

// claimant is one part of a lock's HOLDER cell. token is the whole token, if shown is its short form.
type claimant struct{ shown, token text.Safe }

func claimantsOf(f lockdesc.Format, holders lockdesc.Holders) (all []claimant) {
	for i, shown := range holders.Names(f) {
		all = append(all, claimant{shown: shown})
		if i >= holders.Len() {
			continue
		}
		token := holders.At(i).Token
		whole := text.Argument(token)
		if whole != shown && shown == f.Token(token) {
			all[i].token = whole
		}
	}
	return all
}

// holderCell has whole tokens where nothing is cut.
func holderCell(o Options, holders lockdesc.Holders) text.Safe {
	f := o.Format()
	f.WholeTokens = o.Width == 0
	return holders.Cell(f)
}

// fitOwners writes claimants that are too wide for their column. A token keeps both ends.
func fitOwners(f text.Fitter, owners []claimant, width int) text.Safe {
	const separator, leastToken = " + ", 7
	first := owners[0]
	more := text.Safe("")
	if len(owners) > 1 {
		more = separator + f.Truncate("..", 1)
		if room := width - text.Width(first.shown) - len(separator); room >= leastToken+text.Width(more) {
			return first.shown + separator + fitOwners(f, owners[1:], room)
		}
	}
	room := min(max(width-text.Width(more), leastToken), text.Width(first.shown))
	return f.Truncate(cmp.Or(f.TruncateMiddle(first.token, room), f.Truncate(first.shown, room))+more, width)
}
