package demoview

import (
	"cmp"
	"context"

	"dlock/demo"
	"dlock/ui/internal/draw"
	"dlock/ui/internal/text"
	"dlock/ui/internal/words"
	"dlock/ui/tui/internal/fn"
	"dlock/ui/tui/internal/screen"
)

// tourWidth is the width that the steps are written for.
const tourWidth = 80

// Tour is the guided tour: what a step is about, what has been seen of it
// so far, and a picture of one of those moments.
type Tour struct {
	latest demo.TourStatus
	known  bool
	// Wanted is the step to be on the screen. going says that a step is
	// being done, and leave ends it.
	Wanted int
	going  bool
	leave  context.CancelFunc
	// left says that the step being done was ended by a key.
	left bool
	player
}

// Navigate pauses at another moment.
func (v *Tour) Navigate(m draw.Move) { v.stepTo(m, v.step().Seen) }

func (v *Tour) Length() int { return len(v.step().Lines) }

// Header counts no locks and no nodes: the picture has those of the step.
func (v *Tour) Header(sc *screen.Context) []string {
	if sc.Paused {
		return sc.Header()
	}
	w := sc.Layout.Width
	right := "step " + words.Number(v.Wanted+1) + " of " + words.Number(len(demo.Steps)) + " "
	left := draw.NewLine(w).Add(sc.Brand, " dlock ").Add(sc.Strong, "  "+words.Prose(sc.Title))
	return []string{draw.Ends(w, left, draw.NewLine(w).Add(sc.Plain, right))}
}

// step is the step on the screen: where one that was asked for has not begun,
// that is all there is to say of it.
func (v *Tour) step() demo.TourStatus {
	s := v.latest
	if (s.Step != v.Wanted || v.left) && v.Wanted < len(demo.Steps) {
		to := demo.Steps[v.Wanted]
		s = demo.TourStatus{
			Seen:    demo.Seen{Step: v.Wanted, Of: len(demo.Steps), Title: to.Title, Text: to.Text},
			Running: true,
			Nodes:   v.latest.Nodes,
		}
	}
	return s
}

func (v *Tour) Render(sc *screen.Context) []string {
	h := sc.Layout.Body()
	w := sc.Layout.Width
	if !v.known {
		return draw.Fill([]string{draw.NewLine(w).Add(sc.Dim, "  Starting the tour.").String()}, w, h)
	}
	sc = forProjector(sc)
	s := v.step()
	v.advance(s.Seen, sc.Now)
	about := words.Prose(s.Text)
	if s.Err != nil && !s.Running {
		about = "Unexpected result: " + words.Prose(s.Err.Error())
	}
	inner := sc.Layout.Inner()
	room := h - sc.Layout.Chrome()
	var description []string
	if list := stepList(sc, s.Step, room); inner-text.AnsiWidth(list[0]) >= tourWidth && len(list) <= room {
		picture := v.render(sc, inner-text.AnsiWidth(list[0]), room, about, s.Seen, s.Running)
		description = draw.SideBySide(inner, list, picture)
	} else {
		description = v.render(sc, inner, room, about, s.Seen, s.Running)
	}
	next := sc.Glyph.Arrow + " next step"
	if s.Step == s.Of-1 {
		next = "finished; q to quit"
	}
	remark := cmp.Or(v.state(s.Seen), fn.OnlyIf(s.Running, "playing"), next)
	return sc.FramedIn(h, words.Number(s.Step+1)+". "+words.Prose(s.Title), remark, description)
}

// chapters are the headings of the list of steps, by the name of their first step.
var chapters = map[string]text.Safe{
	"one-key": "THE ALGORITHM", "minority": "NODE FAILURES", "empty-node": "TWO HOLDERS",
	"two-steps": "COMMON MISTAKES", "paused-holder": "FENCING",
}

// stepList lists all steps, in chapters if those fit into h lines.
func stepList(sc *screen.Context, present, h int) (out []string) {
	w := draw.Widest(demo.Steps, 0, tourWidth, func(x demo.Step) text.Safe { return words.Prose(x.Title) }) + 6
	for i, x := range demo.Steps {
		if title := chapters[x.Name]; title != "" && len(demo.Steps)+2*len(chapters) <= h+1 {
			if i > 0 {
				out = append(out, draw.NewLine(w).String())
			}
			out = append(out, draw.NewLine(w).Add(sc.Strong, title).String())
		}
		st := sc.Plain
		mark := text.Safe(" ")
		if i == present {
			st = sc.Cursor
			mark = sc.Glyph.Cursor
		}
		number := text.FitRight(words.Number(i+1), 2)
		out = append(out, draw.NewLine(w).Add(st, mark+number+" "+words.Prose(x.Title)+" ").String())
	}
	return out
}

// Resize does nothing: a step is fitted to the screen when it is drawn.
func (v *Tour) Resize(screen.Layout) {}

// SetStatus takes the tour's state, and reports whether the step has reached another moment.
func (v *Tour) SetStatus(s demo.TourStatus) (advanced bool) {
	advanced = len(s.Lines) != len(v.latest.Lines)
	v.latest = s
	v.known = true
	return advanced
}

// StartStep returns the context in which to run the wanted step. While another step runs, it
// cancels that one and returns false; EndStep then asks for a new start.
func (v *Tour) StartStep(parent context.Context) (ctx context.Context, ok bool) {
	if v.leave != nil {
		v.leave()
	}
	v.player = player{}
	v.left = v.going
	if v.going {
		return nil, false
	}
	ctx, v.leave = context.WithCancel(parent)
	v.going = true
	return ctx, true
}

// EndStep takes the end of a step, and reports whether the wanted one has yet to be started.
func (v *Tour) EndStep(step int) (again bool) {
	v.going = false
	return v.Wanted != step || v.left
}
