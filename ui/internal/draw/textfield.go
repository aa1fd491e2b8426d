package draw

import (
	"strings"
	"time"
	"unicode/utf8"

	"dlock/ui/internal/text"
)

// Key is one key press, independent of bubbletea's types. Name is what bindings are matched by
// ("enter", "ctrl+l", "X"); Typed is what it adds to a text field. A paste has no name, so that
// pasted text presses no key.
type Key struct {
	Name  string
	Typed string
	Paste bool
	At    time.Time
}

// TextField is the line in which a filter or a command is typed. A filter takes effect while it is typed, and
// esc takes it back. Tab completes the text as far as that is unambiguous; up and down recall earlier commands.
type TextField struct {
	Prompt text.Safe // FilterPrompt or CommandPrompt
	Text   string
	before string // what esc brings back
	// begun is the text from before tab began to cycle through the options. turn is the number of the
	// option that is shown, or 0 while tab does not cycle.
	begun string
	turn  int
	// past has the lines typed before, newest last, and at is the index of the recalled one.
	past []string
	at   int
}

// The prompts of the filter and of the command line.
const (
	FilterPrompt  text.Safe = "/"
	CommandPrompt text.Safe = ":"
)

// NewFilterLine opens the field of a filter that has this text so far.
func NewFilterLine(s string) *TextField { return &TextField{Prompt: FilterPrompt, Text: s, before: s} }

// NewCommandLine opens the command line, with the lines that were typed before.
func NewCommandLine(past []string) *TextField {
	return &TextField{Prompt: CommandPrompt, past: past, at: len(past)}
}

const maxField = 256

// maxPast bounds what is kept of the lines typed before.
const maxPast = 50

// OnKey edits the text. done says that the field is to be closed; the text is
// then what counts.
func (f *TextField) OnKey(k Key, options func(text string) []string) (done bool) {
	isCommand := f.Prompt == CommandPrompt
	switch {
	case k.Name == "tab":
		f.complete(options)
		return false
	case isCommand && (k.Name == "up" || k.Name == "down"):
		f.recall(k.Name == "up")
		return false
	case isCommand && k.Name == "backspace" && f.Text == "":
		return true
	}
	f.turn = 0
	if k.Name == "esc" {
		f.Text = f.before
	}
	f.Text = k.Edit(f.Text, maxField)
	return k.Name == "enter" || k.Name == "esc"
}

// Edit is a text after the key has typed into it or taken back from it. The text
// grows to limit bytes at most.
func (k Key) Edit(s string, limit int) string {
	switch {
	case k.Name == "backspace", k.Name == "ctrl+h":
		_, n := utf8.DecodeLastRuneInString(s)
		return s[:len(s)-n]
	case k.Name == "ctrl+u":
		return ""
	case k.Name == "ctrl+w":
		return s[:strings.LastIndexByte(strings.TrimRight(s, " "), ' ')+1]
	case len(s)+len(k.Typed) <= limit:
		return s + k.Typed
	}
	return s
}

// complete goes on with the text as far as all options agree; where they do
// not, it shows one after the other.
func (f *TextField) complete(options func(line string) []string) {
	if f.turn == 0 {
		f.begun = f.Text
	}
	all := options(f.begun)
	switch {
	case len(all) == 0:
		return
	case len(all) == 1:
		f.Text = all[0]
		f.turn = 0
		if !strings.ContainsAny(f.Text, " :") && len(options(f.Text+" ")) > 0 {
			f.Text += " "
		}
		return
	}
	if common := commonPrefix(all); f.turn == 0 && len(common) > len(f.Text) {
		f.Text = common
		return
	}
	f.Text = all[f.turn%len(all)]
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
func (f *TextField) recall(back bool) {
	if back {
		f.at = max(0, f.at-1)
	} else {
		f.at = min(len(f.past), f.at+1)
	}
	f.Text = ""
	f.turn = 0
	if f.at < len(f.past) {
		f.Text = f.past[f.at]
	}
}

// Partly is the text to complete: the field's text or, while tab cycles, the text before that.
func (f *TextField) Partly() string {
	if f.turn > 0 {
		return f.begun
	}
	return f.Text
}

// Remember returns the lines typed before with one more.
func Remember(past []string, line string) []string {
	if line == "" || len(past) > 0 && past[len(past)-1] == line {
		return past
	}
	past = append(past[:len(past):len(past)], line)
	return past[max(0, len(past)-maxPast):]
}

// View draws the field, and behind the text a remark on it where there is room.
func (f *TextField) View(k *Kit, w int, remark text.Safe) string {
	l := NewLine(w).Add(k.Key, " "+f.Prompt+" ")
	shown := text.Clean(f.Text)
	// Of a text longer than the line the end is shown, where typing goes on.
	for text.Width(shown) > max(1, w-6) && len(shown) > 0 {
		_, n := utf8.DecodeRuneInString(string(shown))
		shown = shown[n:]
	}
	l.Add(k.Strong, shown).Add(k.Button, k.Glyph.Caret)
	if remark != "" && l.Used+3+text.Width(remark) <= l.Width {
		l.Add(k.Plain, "   ").Add(k.Weak, remark)
	}
	return l.String()
}
