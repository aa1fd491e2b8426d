package demoview

import (
	"slices"
	"time"

	"dlock/demo"
	"dlock/ui/internal/draw"
	"dlock/ui/internal/text"
	"dlock/ui/internal/words"
	"dlock/ui/tui/internal/fn"
	"dlock/ui/tui/internal/screen"
)

// player chooses the moment on the screen. It plays an acquisition in slow motion at reading
// speed. Other moments happen on the nodes right now, so it shows the newest of those.
type player struct {
	at     int
	paused bool
	// held is how long the moment has been played, as of clock.
	held  time.Duration
	clock time.Time
	// live is the moment with its TTLs counted down, nil if a key has chosen the moment.
	live *demo.Moment
}

// sweepTime is how long requests take to move from one moment to the next.
const sweepTime = 1400 * time.Millisecond

// TogglePause stops or resumes playing.
func (p *player) TogglePause() { p.paused = !p.paused }

// Paused reports whether playing is stopped.
func (p *player) Paused() bool { return p.paused }

// stepTo pauses at another moment.
func (p *player) stepTo(m draw.Move, s demo.Seen) {
	if len(s.Lines) > 0 {
		at := draw.Scroller{Offset: p.at, Height: 1, Total: len(s.Lines)}
		at.Navigate(m)
		p.at = at.Offset
		p.paused = true
		p.held = sweepTime
		p.live = nil
	}
}

func (p *player) advance(s demo.Seen, now time.Time) {
	// The time in which another view was on the screen does not count.
	passed := min(now.Sub(p.clock), time.Second)
	if p.clock.IsZero() {
		passed = 0
	}
	last := len(s.Moments) - 1
	p.clock = now
	p.at = max(0, min(p.at, last))
	switch {
	case p.paused || last < 0:
	case s.Moments[p.at].Acquisition == nil:
		p.at = last
		p.live = countedDown(s.Moments[last], now)
	case p.at < last && p.held >= p.duration(s):
		p.at++
		p.held = 0
	default:
		p.held += passed
	}
}

// duration is how long the present moment of an acquisition is played.
func (p *player) duration(s demo.Seen) time.Duration {
	reading := time.Second + time.Duration(len(s.Lines[p.at]))*25*time.Millisecond
	if votePending(s.Moments[p.at].Acquisition, s.Moments[max(0, p.at-1)].Acquisition.Shown) {
		return reading + sweepTime
	}
	return reading
}

// votePending reports whether a moment has a vote that arrives after the time drawn so far.
func votePending(a *demo.Acquisition, drawn time.Duration) bool {
	return slices.ContainsFunc(a.Requests, func(r demo.Request) bool {
		return r.OK && drawn < r.Done && r.Done <= a.Shown
	})
}

// countedDown is a moment with the TTLs of a later time. Its keys stay, since its text speaks of them.
func countedDown(m demo.Moment, now time.Time) *demo.Moment {
	m.Votes = slices.Clone(m.Votes)
	for i := range m.Votes {
		if v := &m.Votes[i]; !v.Expires.IsZero() {
			v.Left = max(0, v.Expires.Sub(now))
		}
	}
	return &m
}

// state says in a few words what the player does, "" once it has shown the last moment.
func (p *player) state(s demo.Seen) text.Safe {
	if p.paused {
		return "PAUSED; space to resume"
	}
	return fn.OnlyIf(p.at < len(s.Moments)-1, "playing")
}

// roomyHeight is the height from which the picture is drawn large.
const roomyHeight = 28

// render draws a text, the picture of the present moment and the events up to it, in h lines.
// While a step is running, the number of its events is not known.
func (p *player) render(sc *screen.Context, w, h int, about text.Safe, s demo.Seen, running bool) []string {
	intro := draw.Hanging(draw.NewLine(w), 1, sc.Plain, about)
	if len(s.Moments) == 0 {
		if running {
			note := draw.NewLine(w).To(1).Add(sc.Dim, "Running this on the nodes; the events follow.")
			intro = append(intro, draw.NewLine(w).String(), note.String())
		}
		return intro
	}

	roomy := h >= roomyHeight
	gap := []string{draw.NewLine(w).String()}
	var top, bottom []string
	event := p.at
	if m := s.Moments[p.at]; m.Acquisition != nil {
		from := s.Moments[max(0, p.at-1)].Acquisition.Shown
		a := *m.Acquisition
		a.Shown = from + time.Duration(float64(a.Shown-from)*min(1, float64(p.held)/float64(sweepTime)))
		if votePending(m.Acquisition, a.Shown) {
			event-- // the text must not announce a vote before the counter has it
		}
		top = requestLanes(sc, w, m, a, roomy)
		bottom = validitySum(sc, w, m)
	} else {
		if p.live != nil {
			m = *p.live
		}
		top = tourVotes(sc, w, m, s.Moments, h)
		bottom = tourRoles(sc, w, m, roomy)
	}

	// The choice must not depend on the moment, or the picture would move.
	eventRoom := 3
	for i := range s.Lines {
		eventRoom = max(eventRoom, 1+len(eventLines(sc, w, 0, s.Lines, i)))
	}
	var lines []string
	for _, lines = range [][]string{
		slices.Concat(intro, gap, top, gap, bottom, gap),
		slices.Concat(intro, top, gap, bottom),
		slices.Concat(top, gap, bottom),
		slices.Concat(top, bottom[:min(1, len(bottom))]),
	} {
		if len(lines)+eventRoom <= h {
			break
		}
	}

	position := "event " + words.Number(event+1) + fn.OnlyIf(!running, " of "+words.Number(len(s.Lines)))
	switch room := h - len(lines); {
	case roomy && room >= eventRoom+2:
		return append(lines, sc.Pane(w, room, "Events", position, eventLines(sc, w-4, room-2, s.Lines, event))...)
	case room >= eventRoom:
		return slices.Concat(lines, []string{sc.Rule(w, "Events", position)}, eventLines(sc, w, room-1, s.Lines, event))
	}
	current := eventLines(sc, w, 0, s.Lines, event)
	if sc.Layout.Short() && s.Moments[p.at].Acquisition != nil {
		const headings = 2 // the command and the axis, which matter less than the last nodes
		lines = lines[headings:]
	}
	return append(lines[:max(0, min(len(lines), h-len(current)))], current...)
}

// eventLines lists the event at an index, and as many before it as fit into h lines.
func eventLines(sc *screen.Context, w, h int, all []string, at int) (out []string) {
	for i := at; i >= 0; i-- {
		st := sc.Plain
		mark := text.Safe(" ")
		if i == at {
			st = sc.Strong
			mark = sc.Glyph.Cursor
		}
		lead := draw.NewLine(w).Add(st, mark+text.FitRight(words.Number(i+1), 2))
		event := draw.Hanging(lead, 4, st, words.Prose(all[i]))
		if i < at && 3*len(all) <= h+1 {
			event = append(event, draw.NewLine(w).String())
		}
		if i < at && len(out)+len(event) > h {
			break
		}
		out = append(event, out...)
	}
	return out
}
