package lanes

import (
	"slices"

	"dlock/ui/internal/text"
)

// symbol is what one cell shows. Of two symbols in one cell the greater is drawn.
type symbol uint8

const (
	blank symbol = iota
	unobserved
	nodeDown
	noQuorum
	waiting
	refused
	held
	renewed
	working
	paused
	acquired
	stillHeld
	handedOver
	released
	shortHold
	shortHolds
	endUnseen
	expired
	twoHolders
	deleted
	forced
	expiredUnreleased
	lost
	lateRelease
	staleWrite
	rejectedWrite
	symbolCount
)

// symbols has how each is drawn. The ASCII characters differ as much as the others, so that nothing depends on colour.
var symbols = [symbolCount]struct {
	unicode, ascii text.Safe
	tone           Tone
	meaning        text.Safe
}{
	blank:             {" ", " ", Plain, ""},
	unobserved:        {"░", "/", Dim, "not observed"},
	nodeDown:          {"▁", "_", Warning, "node down"},
	noQuorum:          {"▄", "X", Warning, "no quorum"},
	waiting:           {"·", ".", Plain, "waiting"},
	refused:           {"'", "'", Plain, "refused attempts"},
	held:              {"━", "=", Plain, "held"},
	renewed:           {"┿", "+", Plain, "renewed"},
	working:           {"~", "~", Warning, "working without the lock"},
	paused:            {"z", "z", Warning, "paused"},
	acquired:          {"┣", "[", Plain, "acquired"},
	stillHeld:         {"▸", ">", Plain, "still held"},
	handedOver:        {"»", "}", Plain, "handed over"},
	released:          {"┫", "]", Plain, "released"},
	shortHold:         {"|", "|", Plain, "short hold"},
	shortHolds:        {"╍", "#", Plain, "short or many holds"},
	endUnseen:         {"?", "?", Plain, "end not seen"},
	expired:           {"○", "o", Plain, "expired"},
	twoHolders:        {"▲", "^", Alarm, "two holders"},
	deleted:           {"D", "D", Plain, "deleted by another client"},
	forced:            {"F", "F", Plain, "force-released"},
	expiredUnreleased: {"×", "x", Warning, "expired before release"},
	lost:              {"L", "L", Warning, "lost"},
	lateRelease:       {"┤", ")", Warning, "released too late"},
	staleWrite:        {"!", "!", Warning, "stale write"},
	rejectedWrite:     {"R", "R", Warning, "write rejected"},
}

var endingSymbols = [...]symbol{
	StillHeld:         stillHeld,
	Released:          released,
	HandedOver:        handedOver,
	Expired:           expired,
	ExpiredUnreleased: expiredUnreleased,
	Deleted:           deleted,
	Forced:            forced,
	Lost:              lost,
	Unknown:           endUnseen,
	continued:         held,
}

var afterwardsSymbols = [...]symbol{
	0:             working,
	LateRelease:   lateRelease,
	StaleWrite:    staleWrite,
	RejectedWrite: rejectedWrite,
}

func (s symbol) glyph(ascii bool) text.Safe {
	if ascii {
		return symbols[s].ascii
	}
	return symbols[s].unicode
}

// legendOrder begins with the problems, for a caller that shows only the first line.
var legendOrder = []symbol{
	twoHolders, expiredUnreleased, working, lateRelease, staleWrite, rejectedWrite,
	lost, deleted, forced, paused, noQuorum, nodeDown,
	acquired, held, renewed, released, handedOver, expired, stillHeld, endUnseen,
	shortHold, shortHolds, waiting, unobserved,
}

// routineSymbols come and go in the lane of a healthy lock.
var routineSymbols = []symbol{
	acquired, held, renewed, released, handedOver, stillHeld, endUnseen, shortHold, shortHolds, waiting,
}

type legendEntry struct {
	symbol  Span
	meaning text.Safe
	// rank is its place in a legend: an index of legendOrder, or that of a remark.
	rank int
	// isRoutine says that a healthy lock has it at times.
	isRoutine bool
}

// The ranks of the remarks, which follow the symbols.
const (
	colourRemark = int(symbolCount) + iota
	pollRemark
	waitsRemark
)

func remarkEntry(rank int, remark text.Safe) legendEntry {
	return legendEntry{meaning: remark, rank: rank, isRoutine: true}
}

// legendOf explains the symbols in some rows, except where a row's label does that.
func (c *Chart) legendOf(rows []*row, o Options) (entries []legendEntry) {
	var used [symbolCount]bool
	overlapConfirmed := false
	coloursTokens := false
	hasUndecided := slices.ContainsFunc(rows, func(r *row) bool { return r.isUndecided })
	for _, r := range rows {
		for _, one := range r.cells {
			used[one.symbol] = used[one.symbol] || one.text == "" && !r.selfExplanatory
			overlapConfirmed = overlapConfirmed || one.symbol == twoHolders && one.tone == Alarm
			coloursTokens = coloursTokens || one.series < 0
		}
	}

	for rank, s := range legendOrder {
		meaning := symbols[s].meaning
		tone := symbols[s].tone
		if s == unobserved && hasUndecided {
			meaning = "no known holder, or not observed"
		}
		if s == expired && c.alwaysExpired() {
			meaning = "expired each time, no release seen"
		}
		if s == twoHolders && !overlapConfirmed {
			meaning = "possibly two holders"
			tone = Warning
		}
		if used[s] {
			entries = append(entries, legendEntry{
				symbol:    Span{Text: s.glyph(o.ASCII), Tone: tone},
				meaning:   meaning,
				rank:      rank,
				isRoutine: slices.Contains(routineSymbols, s),
			})
		}
	}

	if coloursTokens {
		entries = append(entries, remarkEntry(colourRemark, "(new color: new token)"))
	}
	if c.PollInterval > 0 && slices.ContainsFunc(rows, (*row).looksFree) {
		remark := "(holds under " + text.Rounded(c.PollInterval) + " may be missing)"
		entries = append(entries, remarkEntry(pollRemark, remark))
	}
	if c.WaitsUnknown && len(c.Busy) > 0 && used[shortHolds] {
		// A busy lane without a row of waits would read as uncontended.
		entries = append(entries, remarkEntry(waitsRemark, "(waits are unknown without a trace)"))
	}
	return entries
}

// alwaysExpired reports whether several holds have ended, and all in the same way as a key that is meant to expire.
func (c *Chart) alwaysExpired() bool {
	n := 0
	for i := range c.Holds {
		switch c.Holds[i].Ending {
		case StillHeld:
		case Expired:
			n++
		default:
			return false
		}
	}
	return n > 1
}
