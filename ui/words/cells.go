package words

import (
	"cmp"
	"strings"
	"time"

	"dlock/inspect"
	"dlock/inspect/dialect"
	"dlock/ui/internal/wording"
	"dlock/ui/text"
)

// State is a lock's state in capitals, with its flags after it. That the key may be
// data comes first, so that no narrow column cuts it off.
func State(l *inspect.Lock) text.Safe {
	s := strings.ToUpper(string(l.State))
	switch {
	case l.Companion != nil:
		s = string(NoLock)
	case l.Has(inspect.Data):
		s = string(Data)
	case l.Has(inspect.Perhaps):
		s = string(Perhaps)
	}
	if !l.Sure() && l.State != inspect.Held {
		s += "," + string(l.State)
	}
	for _, f := range l.Flags {
		if f != inspect.Perhaps && f != inspect.Data {
			s += "," + string(f)
		}
	}
	return text.Clean(s)
}

// Owners lists all clients that claim or share the lock, for one cell.
func (v Voice) Owners(l *inspect.Lock) text.Safe { return Join(" + ", v.Claimants(l)...) }

// How many owners are named before the rest is counted.
const (
	namedInPrint = 3
	namedLive    = 8 // more do not fit into any row
)

// Claimants are the names in a lock's row: the holder or would-be holder, or each of several that
// claim or share the lock.
func (v Voice) Claimants(l *inspect.Lock) []text.Safe {
	if len(l.Owners) == 0 || v.Live && l.Companion != nil {
		return []text.Safe{v.noOwner(l)}
	}

	named := l.Owners
	most := namedInPrint
	if !l.Disputed() {
		named = named[:max(1, len(l.Holders()))]
	}
	if v.Live {
		most = namedLive
	}

	var parts []text.Safe
	for i := range named[:min(most, len(named))] {
		who := v.Owner(named[i])
		if v.Live {
			if isShortConstant(named[i]) {
				who = onlyIf(len(named[i].Votes) == 0, "last: ") + Name(named[i].Token)
			} else if len(named) > 1 && Called(&named[i]) == "" {
				who = v.TinyToken(l, named[i].Token) // there is little room for each
			}
			who += modeMark(&named[i])
			label := InPlaceOfHolder(l, &named[i])
			if label != "" {
				who = label + " " + cmp.Or(Name(named[i].Called()), v.Token(named[i].Token))
			}
		}
		parts = append(parts, who)
	}

	if more := len(named) - len(parts); more > 0 && l.MoreOwners() {
		parts = append(parts, v.atLeast()+Number(more)+" more")
	} else if more > 0 {
		parts = append(parts, Number(more)+" more")
	}
	return parts
}

// isShortConstant reports whether an owner's value is one such as 1 or "locked". It identifies
// no client, but shows what the code writes. A masked value is never one.
func isShortConstant(o inspect.Owner) bool {
	const longest = 12
	unprintable := func(r rune) bool { return r <= ' ' || r > '~' }
	if o.Called() != "" || !dialect.Filler(o.Token) {
		return false
	}
	return o.Token != "" && len(o.Token) <= longest && !strings.ContainsFunc(o.Token, unprintable)
}

// noOwner fills the cell of a lock without owners. Scripts get "?" whatever the reason.
func (v Voice) noOwner(l *inspect.Lock) text.Safe {
	switch {
	case !v.Live:
	case l.Companion != nil:
		return v.companion(l.Companion)
	case l.State == inspect.Expired:
		return "-"
	case l.Anonymous:
		return "(not recorded)"
	}
	return "?"
}

// modeMark tells readers from writers.
func modeMark(o *inspect.Owner) text.Safe {
	if strings.HasPrefix(o.Mode, dialect.Purpose) {
		return "" // too long for a cell; the details have it
	}
	switch o.Mode {
	case "":
		return ""
	case "read":
		return " (r)"
	case "write":
		return " (w)"
	default:
		return " (" + text.CleanMax(o.Mode, 8) + ")"
	}
}

// TimeLeft is the time until the lock expires unless it is renewed. Live, it is [Voice.Countdown].
func (v Voice) TimeLeft(l *inspect.Lock, now time.Time) text.Safe {
	switch {
	case l.Habits.Session:
		return WhileConnected
	case v.Live:
		return cmp.Or(v.Countdown(l, now), "-")
	}
	return v.TTL(l.Ends(), now)
}

// HeldFor is how long the present owner has had the lock. Live, it is [Voice.HeldSteady].
func (v Voice) HeldFor(l *inspect.Lock, now time.Time) text.Safe {
	if v.Live {
		return v.HeldSteady(l, now)
	}
	return wording.AgeOf(l, now).Cell(now, v.ASCII, false)
}

// Votes is "4/5"; "?/5" when only nodes that do not tell can have the lock.
func Votes(l *inspect.Lock) text.Safe {
	if !l.OnRedis() {
		return "-"
	}
	if l.Votes.Agree == 0 && l.State == inspect.Unknown {
		return "?/" + Number(l.Votes.Of)
	}
	return Number(l.Votes.Agree) + "/" + Number(l.Votes.Of)
}
