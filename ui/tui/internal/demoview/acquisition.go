package demoview

import (
	"cmp"
	"slices"
	"strings"
	"time"

	"dlock/demo"
	"dlock/lockcore"
	"dlock/ui/internal/draw"
	"dlock/ui/internal/text"
	"dlock/ui/internal/words"
	"dlock/ui/tui/internal/fn"
	"dlock/ui/tui/internal/screen"
)

// millis rounds up, as the elapsed time of the sum is rounded.
func millis(d time.Duration) text.Safe {
	return words.Number(int64((d+time.Millisecond-1)/time.Millisecond)) + " ms"
}

// requestCells is the line of one node in [requestLanes].
type requestCells []requestCell

type requestCell struct {
	st    draw.Style
	glyph text.Safe
}

func (c requestCells) addTo(ln *draw.Line) *draw.Line {
	for _, x := range c {
		ln.Add(x.st, cmp.Or(x.glyph, " "))
	}
	return ln
}

// requestLanes draws the requests of an acquisition on a time axis, up to a.Shown.
func requestLanes(sc *screen.Context, w int, m demo.Moment, a demo.Acquisition, roomy bool) []string {
	const laneAt, replyW, releaseW = 5, 17, 12
	span := a.Timeout
	for _, r := range slices.Concat(a.Requests, a.Releases) {
		span = max(span, r.Done)
	}
	replyAt := w - replyW
	if a.Releases != nil {
		replyAt -= releaseW
	}
	width := max(2, replyAt-laneAt-2)
	cell := func(t time.Duration) int {
		return max(0, min(width-1, int((t*time.Duration(width-1)+span/2)/max(1, span))))
	}
	alice := actorStyle(sc, "alice")
	sent := func(r demo.Request) bool { return r.Result != "" && a.Shown > 0 && a.Shown >= r.Sent }
	releasing := a.Releases != nil && !slices.ContainsFunc(a.Releases, func(r demo.Request) bool {
		return r.Done > m.Acquisition.Shown
	})
	timedOut := draw.NewLine(w).To(laneAt+cell(a.Timeout)).Add(sc.Frame, sc.Glyph.Vert).String()

	key := text.Name(lockcore.Key(lockcore.DefaultPrefix, m.Resource))
	command := draw.NewLine(w).Add(alice, " alice")
	command.Add(sc.Plain, ": SET "+key+" <token> NX PX "+words.Number(a.TTL.Milliseconds()))
	note := draw.NewLine(w).Add(sc.Dim, screen.Fitting(command.Room()-2,
		"real requests, with injected latency ", "real requests, injected latency ", "injected latency "))
	limit := "timeout " + millis(a.Timeout)
	limitAt := max(laneAt+6, laneAt+cell(a.Timeout)+1-text.Width(limit))
	axis := draw.NewLine(w).To(laneAt).Add(sc.Strong, "start").To(limitAt).Add(sc.Strong, limit)
	tab(tab(axis, replyAt).Add(sc.Strong, "REPLY"), replyAt+replyW).Add(sc.Strong, fn.OnlyIf(releasing, "RELEASE"))
	out := []string{draw.Ends(w, command, note), axis.String()}

	votes := 0
	for i, r := range a.Requests {
		lane := make(requestCells, width)
		lane[cell(a.Timeout)] = requestCell{sc.Frame, sc.Glyph.Vert}
		// paint returns the style and the text of the result, as far as that is known.
		paint := func(r demo.Request, st draw.Style, line, ok text.Safe) (draw.Style, text.Safe) {
			if !sent(r) {
				return st, ""
			}
			end := cell(min(a.Shown, r.Done))
			for x := cell(r.Sent); x < end; x++ {
				if lane[x].glyph == "" || lane[x].glyph == sc.Glyph.Vert {
					lane[x] = requestCell{st, line}
				}
			}
			switch {
			case a.Shown < r.Done:
				lane[end] = requestCell{st, sc.Glyph.Arrow}
				return sc.Plain, "waiting"
			case r.OK:
				lane[end] = requestCell{st, ok}
			default:
				st = sc.Weak
				lane[end] = requestCell{sc.Weak, sc.Glyph.Silent}
			}
			return st, words.Prose(r.Result)
		}
		r.Sent = 0 // that of a retry would leave the lane empty at first
		replyStyle, reply := paint(r, alice, sc.Glyph.Hold, sc.Glyph.This)
		if sent(r) && r.OK && a.Shown >= r.Done {
			votes++
			reply += " after " + millis(r.Done)
		}
		releaseStyle := sc.Plain
		release := text.Safe("")
		if releasing {
			releaseStyle, release = paint(a.Releases[i], sc.Plain, sc.Glyph.Dash, sc.Glyph.Free)
			if release == "OK" {
				release = "key deleted"
			}
		}
		ln := lane.addTo(draw.NewLine(w).Add(sc.Strong, " "+text.Name(r.Node)).To(laneAt))
		tab(ln, replyAt).Add(replyStyle, reply)
		tab(ln, replyAt+replyW).Add(releaseStyle, release)
		out = append(out, ln.String())
		if roomy && i < len(a.Requests)-1 {
			out = append(out, timedOut)
		}
	}

	// The clock stops at the decision, so the bracket ends as the term of the sum.
	elapsed := min(a.Shown, a.Elapsed)
	label := "elapsed " + millis(elapsed)
	clock := draw.NewLine(w).To(laneAt)
	if fill := cell(elapsed) - 3 - text.Width(label); fill >= 0 {
		left := text.Repeat(sc.Glyph.Dash, fill/2)
		right := text.Repeat(sc.Glyph.Dash, fill-fill/2)
		label = sc.Glyph.BottomLeft + left + " " + label + " " + right + sc.Glyph.BottomRight
	}
	count := draw.NewLine(w).Add(sc.Plain, "votes ")
	count.Add(alice, text.Repeat(sc.Glyph.This, votes)).Add(sc.Plain, text.Repeat(sc.Glyph.Free, len(a.Requests)-votes))
	quorum := ", need " + words.Number(m.Need) + " "
	if votes >= m.Need {
		quorum = ": quorum "
	}
	count.Add(sc.Strong, " "+words.Number(votes)+" of "+words.Number(len(a.Requests))+quorum)
	return append(out, draw.Ends(w, clock.Add(sc.Strong, label), count))
}

// validitySum is the sum in the first line, and then what its terms mean.
func validitySum(sc *screen.Context, w int, m demo.Moment) []string {
	a := m.Acquisition
	st := sc.Strong
	sum := "validity = TTL - elapsed - drift"
	terms := [][2]text.Safe{
		{"TTL", "time to live: how long each node keeps the key"},
		{"elapsed", "time to reach quorum, which counts against the TTL"},
		{"drift", words.Number(int(100*lockcore.DefaultDrift)) + "% of the TTL + " + millis(lockcore.DriftFloor) +
			": a node's clock may run faster than Alice's"},
	}
	switch {
	case a.Decided && a.Validity > 0:
		st = sc.Notice
		sum = " " + a.Sum() + " "
	case a.Decided:
		st = sc.Warn
		sum = " no quorum: lock not acquired "
		terms = [][2]text.Safe{
			{"problem", "the stored keys block other clients until released or expired"},
			{"release", "deletes the key on a node only if the token matches"},
			{"TTL", "expires the key on nodes that miss the release"},
		}
	}
	if !sc.ASCII {
		sum = strings.ReplaceAll(sum, " - ", " − ")
	}
	out := []string{draw.NewLine(w).To(1).Add(st, words.Prose(sum)).String()}
	for _, term := range terms {
		out = append(out, draw.NewLine(w).To(3).Add(sc.Strong, term[0]).To(12).Add(sc.Plain, term[1]).String())
	}
	return out
}
