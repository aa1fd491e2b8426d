package tui

import (
	"strings"
	"unicode/utf8"

	"dlock/ui/text"
)

// textField is the line in which a filter or a command is typed. A filter takes
// effect while it is typed, and esc takes it back. Tab goes on with what is there,
// as far as there is one way to; up and down bring back earlier commands.
type textField struct {
	prompt text.Safe // filterPrompt or commandPrompt
	text   string
	before string // what esc brings back
	// begun is what stood there when tab began to go round, and turn which
	// of the options is shown; 0 while it does not go round.
	begun string
	turn  int
	// past is what was typed before, newest last, and at where in it we are.
	past []string
	at   int
}

// The prompts of the filter and of the command line.
const (
	filterPrompt  text.Safe = "/"
	commandPrompt text.Safe = ":"
)

// newFilterLine opens the field of a filter that has this text so far.
func newFilterLine(s string) *textField { return &textField{prompt: filterPrompt, text: s, before: s} }

// newCommandLine opens the command line, with the lines that were typed before.
func newCommandLine(past []string) *textField {
	return &textField{prompt: commandPrompt, past: past, at: len(past)}
}

// maxField bounds the length of what is typed.
const maxField = 256

// maxPast bounds what is kept of the lines typed before.
const maxPast = 50

// onKey edits the text. done says that the field is to be closed; the text is
// then what counts.
func (f *textField) onKey(k key, options func(text string) []string) (done bool) {
	isCommand := f.prompt == commandPrompt
	switch {
	case k.name == "tab":
		f.complete(options)
		return false
	case isCommand && (k.name == "up" || k.name == "down"):
		f.recall(k.name == "up")
		return false
	case isCommand && k.name == "backspace" && f.text == "":
		return true
	}
	f.turn = 0
	if k.name == "esc" {
		f.text = f.before
	}
	f.text = k.edit(f.text, maxField)
	return k.name == "enter" || k.name == "esc"
}

// edit is a text after the key has typed into it or taken back from it. The text
// grows to limit bytes at most.
func (k key) edit(s string, limit int) string {
	switch {
	case k.name == "backspace", k.name == "ctrl+h":
		_, n := utf8.DecodeLastRuneInString(s)
		return s[:len(s)-n]
	case k.name == "ctrl+u":
		return ""
	case k.name == "ctrl+w":
		return s[:strings.LastIndexByte(strings.TrimRight(s, " "), ' ')+1]
	case len(s)+len(k.typed) <= limit:
		return s + k.typed
	}
	return s
}

// complete goes on with the text as far as all options agree; where they do
// not, it shows one after the other.
func (f *textField) complete(options func(line string) []string) {
	if f.turn == 0 {
		f.begun = f.text
	}
	all := options(f.begun)
	switch {
	case len(all) == 0:
		return
	case len(all) == 1:
		f.text, f.turn = all[0], 0
		if !strings.ContainsAny(f.text, " :") && len(options(f.text+" ")) > 0 {
			f.text += " "
		}
		return
	}
	if common := commonPrefix(all); f.turn == 0 && len(common) > len(f.text) {
		f.text = common
		return
	}
	f.text = all[f.turn%len(all)]
	f.turn++
}

func commonPrefix(all []string) string {
	common := all[0]
	for _, s := range all[1:] {
		for !strings.HasPrefix(s, common) {
			common = common[:len(common)-1]
		}
	}
	return strings.ToValidUTF8(common, "")
}

// recall brings back a line typed before.
func (f *textField) recall(back bool) {
	if back {
		f.at = max(0, f.at-1)
	} else {
		f.at = min(len(f.past), f.at+1)
	}
	f.text, f.turn = "", 0
	if f.at < len(f.past) {
		f.text = f.past[f.at]
	}
}

// partly is what the ways to go on are asked for: the text, or, while tab goes
// round, what stood there before.
func (f *textField) partly() string {
	if f.turn > 0 {
		return f.begun
	}
	return f.text
}

// remember returns the lines typed before with one more.
func remember(past []string, line string) []string {
	if line == "" || len(past) > 0 && past[len(past)-1] == line {
		return past
	}
	past = append(past[:len(past):len(past)], line)
	return past[max(0, len(past)-maxPast):]
}

// offers draws the ways to go on, in place of the key line.
func (f *textField) offers(sc *scene, options []string) string {
	l := newLine(sc.lay.w).add(sc.plain, " ")
	if len(options) == 0 {
		if s := usage(f.text); s != "" {
			return l.add(sc.dim, s).String()
		}
		return sc.hints([]hint{{"enter", "do it", 3}, {"esc", "undo", 4}})
	}
	l.add(sc.key, "tab").add(sc.plain, "  ")
	for _, o := range options {
		// Of a line with arguments only the last is said.
		if i := strings.LastIndexByte(o, ' '); i >= 0 {
			o = o[i+1:]
		}
		if f.prompt == filterPrompt {
			o = o[strings.IndexByte(o, ':')+1:] // the field stands there already
		}
		s := text.CleanMax(o, 40)
		if l.used+text.Width(s)+4 > l.width {
			return l.add(sc.dim, sc.ellipsis()).String()
		}
		l.add(sc.plain, s).add(sc.plain, "  ")
	}
	return l.String()
}

// view draws the field, and behind the text a remark on it where there is room.
func (f *textField) view(sc *scene, remark text.Safe) string {
	l := newLine(sc.lay.w).add(sc.key, " "+f.prompt+" ")
	shown := text.Clean(f.text)
	// Of a text longer than the line the end is shown, where typing goes on.
	for text.Width(shown) > max(1, sc.lay.w-6) && len(shown) > 0 {
		_, n := utf8.DecodeRuneInString(string(shown))
		shown = shown[n:]
	}
	l.add(sc.strong, shown).add(sc.button, sc.g.caret)
	if remark != "" && l.used+3+text.Width(remark) <= l.width {
		l.add(sc.plain, "   ").add(sc.weak, remark)
	}
	return l.String()
}
