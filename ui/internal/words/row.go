package words

import (
	"strings"
	"time"

	"dlock/inspect"
	"dlock/ui/internal/lockdesc"
	"dlock/ui/internal/text"
)

// The cells of the live table. They change as seldom as they can, which spares
// the eye and slow links.

// SplitSince is when a lock that is split was seen to become so, else zero.
func SplitSince(l *inspect.Lock) time.Time {
	return lockdesc.SplitSince(l)
}

// Countdown is the remaining TTL of a lock, for a cell.
func (v Voice) Countdown(l *inspect.Lock, now time.Time) text.Safe {
	if l.State == inspect.Expired && !l.GoneAt.IsZero() {
		return "" // the time since then follows the cell
	}
	v.Live = true
	return lockdesc.TTLOf(l, now).Cell(v.format())
}

// LabelAndHost takes a name of the form label/host:pid apart. Label and pid may be missing.
func LabelAndHost(name text.Safe) (label, host text.Safe) {
	if i := strings.LastIndexByte(string(name), ':'); i > 0 && strings.Trim(string(name[i+1:]), "0123456789") == "" {
		name = name[:i]
	}
	if i := strings.LastIndexByte(string(name), '/'); i > 0 && i < len(name)-1 {
		return name[:i], name[i+1:]
	}
	return "", name
}

// FitOwner cuts an owner's name to w cells. The process number goes first, then the
// end of the label: the host is where a person has to look.
func (v Voice) FitOwner(name text.Safe, w int) text.Safe {
	if text.Width(name) <= w {
		return name
	}
	label, host := LabelAndHost(name)
	if room := w - text.Width(host) - 1; label != "" && room > 0 {
		host = v.Fitter().Truncate(label, room) + "/" + host
	}
	return v.Fitter().TruncateMiddle(host, w)
}
