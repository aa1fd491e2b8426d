package demoview

import (
	"context"
	"slices"
	"strings"
	"time"

	"dlock/demo"
	"dlock/ui/internal/draw"
	"dlock/ui/internal/text"
	"dlock/ui/internal/words"
	"dlock/ui/tui/internal/fn"
	"dlock/ui/tui/internal/screen"
)

// failurePace is how long a step of a failure is the newest one on the screen.
const failurePace = 2 * time.Second

// FailureRun is one run of a classic failure. The requests go at full speed, and the screen
// shows them a step at a time.
type FailureRun struct {
	demo.Failure
	WithFix bool

	cancel context.CancelFunc
	done   bool
	trace  demo.Trace
	err    error
	// at is the index of the step that was shown at since. Unless paused, the others follow.
	at     int
	since  time.Time
	paused bool
}

// Begin returns the context of the run, which ends when the run leaves the screen.
func (r *FailureRun) Begin(ctx context.Context) context.Context {
	ctx, r.cancel = context.WithCancel(ctx)
	return ctx
}

// Finish takes the outcome of the run.
func (r *FailureRun) Finish(trace demo.Trace, err error, now time.Time) {
	r.leave()
	r.done = true
	r.trace = trace
	r.err = err
	r.since = now
}

func (r *FailureRun) leave() {
	if r != nil && r.cancel != nil {
		r.cancel()
	}
}

// current is the index of the newest step on the screen, -1 if there is none.
func (r *FailureRun) current(now time.Time) int {
	if r.paused {
		return r.at
	}
	return min(r.at+int(max(0, now.Sub(r.since))/failurePace), len(r.trace.Steps)-1)
}

func (r *FailureRun) ready() bool { return r.done && r.err == nil && len(r.trace.Steps) > 0 }

func (r *FailureRun) atEnd(now time.Time) bool {
	return r.ready() && r.current(now) == len(r.trace.Steps)-1
}

func failureIndex(name string) int {
	return slices.IndexFunc(demo.Failures, func(f demo.Failure) bool { return f.Name == name })
}

func failureChoices() []choice {
	out := make([]choice, len(demo.Failures))
	for i, f := range demo.Failures {
		out[i] = choice{
			key: string(words.Number(i + 1)), name: words.Prose(f.Title), does: words.Prose(f.Intro),
			action: Action{Failure: &FailureRun{Failure: f}},
		}
	}
	return out
}

func (m *Menu) onFailureKey(k draw.Key) MenuResult {
	r := m.failure
	start := func(withFix bool) MenuResult {
		r.leave()
		m.failure = &FailureRun{Failure: r.Failure, WithFix: withFix}
		return MenuResult{Action: Action{Failure: m.failure}}
	}
	move := func(by int, pause bool) {
		if r.ready() {
			r.at = min(max(r.current(k.At)+by, 0), len(r.trace.Steps)-1)
			r.since = k.At
			r.paused = pause
		}
	}
	switch k.Name {
	case "esc", "c", "q":
		m.LeaveFailure()
		return MenuResult{Closed: k.Name == "q"}
	case "r":
		return start(r.WithFix)
	case "f":
		return start(!r.WithFix)
	case " ":
		move(0, !r.paused)
	case "left", "up":
		move(-1, true)
	case "right", "down", "enter":
		move(1, true)
	case "end":
		move(len(r.trace.Steps), true)
	}
	return MenuResult{}
}

// LeaveFailure ends the example failure that fills the screen.
func (m *Menu) LeaveFailure() {
	if m.failure != nil {
		m.failure.leave()
	}
	m.failure = nil
}

// render fills the whole screen.
func (r *FailureRun) render(sc *screen.Context) []string {
	sc = forProjector(sc)
	w, h := sc.Layout.Width, sc.Layout.Height-1
	out := r.header(sc)
	if h >= 20 {
		out = append(out, paragraph(w, sc.Plain, words.Prose(r.Intro))...)
	}
	title := "Failure: " + words.Prose(r.Broken)
	if r.WithFix {
		title = "Fix: " + words.Prose(r.Fixed)
	}
	switch {
	case r.ready():
		out = append(out, r.body(sc, title, h-len(out))...)
	case r.err != nil:
		message := "The run failed: " + words.Prose(r.err.Error()) + ". Press r to run it again."
		out = append(out, sc.Rule(w, title, ""))
		out = append(out, paragraph(w, sc.Weak, message)...)
	default:
		out = append(out, sc.Rule(w, title, ""))
		out = append(out, paragraph(w, sc.Dim, "Starting servers and running the example.")...)
	}
	return append(draw.Fill(out, w, h), sc.HintLine(slices.Insert(r.hints(sc), 0, screen.Hint{Key: "?", Word: "help"})))
}

func (r *FailureRun) header(sc *screen.Context) []string {
	w := sc.Layout.Width
	left := draw.NewLine(w).Add(sc.Brand, " dlock ").Add(sc.Strong, " demo: "+words.Prose(r.Title))
	right := draw.NewLine(w).Add(sc.Dim, screen.Fitting(left.Room()-2, words.Prose(r.trace.On)+" "))
	return []string{draw.Ends(w, left, right)}
}

func (r *FailureRun) hints(sc *screen.Context) []screen.Hint {
	playOrPause := text.Safe("pause")
	if r.paused {
		playOrPause = "play"
	}
	otherRun := text.Safe("show fix")
	if r.WithFix {
		otherRun = "show failure"
	}
	return []screen.Hint{
		{Key: sc.Glyph.Back + " " + sc.Glyph.Arrow, Word: "step", Weight: 3},
		{Key: "space", Word: playOrPause, Weight: 1},
		{Key: "f", Word: otherRun, Weight: 4},
		{Key: "r", Word: "run again", Weight: 2},
		{Key: "esc", Word: "back", Weight: 5},
	}
}

func paragraph(w int, st draw.Style, s text.Safe) []string {
	return draw.Hanging(draw.NewLine(w), 1, st, s)
}

// body is the timeline, the steps, the code and the result, in h lines. Their places depend on
// the whole trace, so that nothing moves as steps appear.
func (r *FailureRun) body(sc *screen.Context, title text.Safe, h int) []string {
	w := sc.Layout.Width
	current := r.current(sc.Wall)
	all := fn.Map(r.trace.Steps, func(s demo.TraceStep) string { return s.Text })
	step := "Step " + words.Number(current+1) + " of " + words.Number(len(all))
	code := r.codeLines(sc)
	result := r.resultLines(sc)
	if !r.atEnd(sc.Wall) {
		result = draw.Fill(nil, w, len(result))
	}

	const rules = 2
	spare := h - rules - len(timeline(sc, r.trace, current, 0)) - len(result)
	if spare < 1 && sc.Layout.Short() { // the steps and the result are of more use than a part of the timeline
		room := max(1, h-1-len(result))
		steps := draw.Fill(eventLines(sc, w, room, all, current), w, room)
		return slices.Concat([]string{sc.Rule(w, title, step)}, steps, result)
	}
	if spare < len(code)+2 { // a step may take two lines
		code = nil
	}
	room := 0
	for i := range all {
		room += len(eventLines(sc, w, 0, all, i))
	}
	room = min(room, max(1, spare-len(code)))
	spare -= len(code) + room

	// Lines to spare go between the lanes, then between the parts.
	gap := 0
	gaps := arrowSpan(r.trace)
	for ; gap < 2 && gaps <= spare && (gap == 0 || gaps+4 <= spare); gap++ {
		spare -= gaps
	}
	marginLines := 0
	if spare >= 4 {
		marginLines = 1
	}
	margin := draw.Fill(nil, w, marginLines)

	out := slices.Concat(margin, []string{sc.Rule(w, title, "")}, margin, timeline(sc, r.trace, current, gap), margin)
	out = append(out, sc.Rule(w, step, timelineLegend(sc, r.trace)))
	return slices.Concat(out, draw.Fill(eventLines(sc, w, room, all, current), w, room), code, margin, result)
}

func (r *FailureRun) codeLines(sc *screen.Context) []string {
	if r.trace.Code == "" {
		return nil
	}
	out := []string{sc.Rule(sc.Layout.Width, "Code", "")}
	for line := range strings.SplitSeq(r.trace.Code, "\n") {
		code, comment, found := strings.Cut(line, "--")
		ln := draw.NewLine(sc.Layout.Width).To(3).Add(sc.Strong, text.Clean(code))
		out = append(out, ln.Add(sc.Dim, fn.OnlyIf(found, "--"+text.Clean(comment))).String())
	}
	return out
}

func (r *FailureRun) resultLines(sc *screen.Context) []string {
	w := sc.Layout.Width
	lead := draw.NewLine(w).To(1)
	if r.trace.Damaged {
		lead.Add(sc.Alarm, " FAILED ")
	} else {
		lead.Add(sc.Notice, " PASSED ")
	}
	out := draw.Hanging(lead, lead.Used+1, sc.Plain, words.Prose(r.trace.Result))
	next := tip{"f", "to see the fix: " + words.Prose(r.Fixed)}
	if r.WithFix {
		next = tip{"esc", "to go back to the menu"}
	}
	hint := draw.NewLine(w).Add(sc.Dim, " press ").Add(sc.Key, next.keys).Add(sc.Plain, "  "+next.does)
	return append(out, hint.String())
}
