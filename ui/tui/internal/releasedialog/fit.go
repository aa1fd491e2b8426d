package releasedialog

import (
	"slices"

	"dlock/ui/internal/draw"
	"dlock/ui/internal/text"
	"dlock/ui/internal/words"
	"dlock/ui/tui/internal/screen"
)

// This file fits the dialogs into few lines. No sentence is left out: what has no room scrolls.

// shortDialog fills a short screen. It covers the header, so it repeats the environment's tag.
func shortDialog(sc *screen.Context, title, remark text.Safe, content []string, hints []screen.Hint) []string {
	w, h := sc.Layout.Width, sc.Layout.Height
	top := draw.NewLine(w)
	if sc.Env != "" {
		top.Add(sc.Tag(sc.EnvColor), " "+sc.TruncateMiddle(words.Prose(sc.Env), w/4)+" ")
		remark = "" // the servers need the room
	}
	top.Raw(sc.Rule(top.Room(), title, remark), top.Room())
	body := draw.Fill(draw.Indented(w, content), w, h-2)
	return slices.Concat([]string{top.String()}, body, []string{sc.HintLine(hints)})
}

// dropGapsIfShort removes the empty lines of pages on a short screen.
func dropGapsIfShort(sc *screen.Context, pages ...*draw.Page) {
	if !sc.Layout.Short() {
		return
	}
	for _, p := range pages {
		gap := draw.NewLine(p.Width).String()
		p.Lines = slices.DeleteFunc(p.Lines, func(line string) bool { return line == gap })
	}
}

// scrollExcess moves lines into the body if the head and the foot leave it none. A confirmation keeps its
// prompt and the start of its warning in place. Any other foot is a result, which comes before its details.
func (d *releaseDialog) scrollExcess(head, body, foot *draw.Page, room int) {
	headRoom := room - len(foot.Lines) - min(1, len(body.Lines))
	switch {
	case len(head.Lines) <= headRoom:
	case d.step == releaseConfirming:
		kept := max(0, headRoom)
		body.Lines = slices.Concat(head.Lines[kept:], body.Lines)
		head.Lines = head.Lines[:kept]
	default:
		body.Lines = slices.Concat(head.Lines, foot.Lines, body.Lines)
		head.Lines = nil
		foot.Lines = nil
	}
}

// promptLines puts a prompt above its input, or before it on a short screen that is wide enough. That depends
// only on the word, so that neither typing nor scrolling moves the other lines.
func (d *releaseDialog) promptLines(sc *screen.Context, prompt *draw.Line, addInput func(*draw.Line)) []string {
	const fixedText = len(`Type "" to confirm:  > _  enter to release`)
	fitsOneLine := fixedText+2*text.Width(text.Clean(d.word)) <= prompt.Width
	if sc.Layout.Short() && fitsOneLine {
		addInput(prompt)
		return []string{prompt.String()}
	}
	input := draw.NewLine(prompt.Width)
	addInput(input)
	return []string{prompt.String(), input.String()}
}
