package words

import (
	"dlock/ui/internal/lockdesc"
	"dlock/ui/internal/text"
)

// Voice says where words are shown. The zero Voice prints Unicode.
type Voice struct {
	// ASCII keeps marks such as ≥ and … to ASCII.
	ASCII bool
	// Live is for a screen that is drawn again and again. There tokens are short and
	// ages are whole seconds, which do not flicker. What is printed once is exact
	// instead, and keys and tokens are quoted as the commands take them.
	Live bool
	// WholeTokens leaves printed tokens uncut, for output that has no width.
	WholeTokens bool
	// Letters keeps the owners' letters from one screen to the next. It may be nil.
	Letters *Letters
}

// Fitter cuts and pads with the marks of v.
func (v Voice) Fitter() text.Fitter { return text.Fitter{ASCII: v.ASCII} }

func (v Voice) format() lockdesc.Format {
	return lockdesc.Format{ASCII: v.ASCII, Live: v.Live, WholeTokens: v.WholeTokens}
}

func (v Voice) choose(unicode, ascii text.Safe) text.Safe {
	if v.ASCII {
		return ascii
	}
	return unicode
}

func (v Voice) atLeast() text.Safe { return v.choose("≥", ">=") }

// maxTextBytes is how much of a foreign sentence is ever shown in one place.
const maxTextBytes = 1024

// Prose cleans a sentence that may have bytes of a server in it.
func Prose(s string) text.Safe { return text.CleanMax(s, maxTextBytes) }

// Key is a key as it is shown, never empty.
func (v Voice) Key(key string) text.Safe {
	switch {
	case !v.Live:
		return text.Argument(key)
	case key == "":
		return "(empty name)"
	}
	return text.Name(key)
}
