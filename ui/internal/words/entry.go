package words

import (
	"dlock/inspect/dialect"
	"dlock/ui/internal/text"
)

// RawEntry shows an entry of a key in an unknown format. redact removes dlock's own credentials.
func RawEntry(raw *dialect.Raw, e dialect.RawEntry, redact func(string) string) text.Safe {
	e.Name, e.Value = redact(e.Name), redact(e.Value) // before they are truncated
	name, value := raw.Shown(e)
	_, isMasked := dialect.Masked(name)
	if name != e.Name && !isMasked {
		name += " (" + dialect.Mask(e.Name) + ")" // by which it can be selected
	}
	switch {
	case raw.Type == "zset":
		return text.Clean(name + " (score " + value + ")")
	case raw.Type == "list" && e.Value != "1":
		return text.Clean(name + " (the first of " + e.Value + " equal elements)")
	case name != "" && value != "":
		return text.Clean(name + " = " + value)
	}
	return text.Clean(name + value)
}
