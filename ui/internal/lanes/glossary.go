package lanes

import "dlock/ui/internal/text"

// Symbol is a character of a lane, with its meaning.
type Symbol struct {
	Glyph, Meaning text.Safe
}

// Symbols lists all that a lane can show. A chart's legend has only those in use, and a strip has no legend.
func Symbols(ascii bool) (all []Symbol) {
	for s := blank + 1; s < symbolCount; s++ {
		all = append(all, Symbol{s.glyph(ascii), symbols[s].meaning})
	}
	return all
}
