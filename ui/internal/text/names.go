package text

import (
	"slices"
	"strings"
	"unicode"
)

// ShortNames maps names that are too wide to their short forms.
type ShortNames map[Safe]Safe

// Of returns the short form of a name, or the name if it has none.
func (n ShortNames) Of(name Safe) Safe {
	if short, ok := n[name]; ok {
		return short
	}
	return name
}

// Shorten cuts the names of one list to w cells, so that different names stay different as far as w allows.
// A name keeps its beginning, its end and its last word: lock:bi…:create:20261103. Only names that would
// then read the same depend on each other: they keep the places at which they differ.
func (f Fitter) Shorten(names []Safe, w int) ShortNames {
	short := make(ShortNames)
	first := make(map[Safe]Safe)
	alike := make(map[Safe][]Safe)
	for _, name := range names {
		if Width(name) <= w || short[name] != "" {
			continue
		}
		form := f.shortName(name, w)
		short[name] = form
		switch other, taken := first[form]; {
		case !taken:
			first[form] = name
		case alike[form] == nil:
			alike[form] = []Safe{other, name}
		default:
			alike[form] = append(alike[form], name)
		}
	}

	for _, same := range alike {
		slices.Sort(same)
		eachWithDifferences(same, nil, func(name Safe, at []int) { short[name] = f.keeping(name, w, at) })
	}
	return short
}

// shortName is the form of a name that no other is like.
func (f Fitter) shortName(name Safe, w int) Safe {
	cut := f.TruncateMiddle(name, w)
	from, to := lastWord(string(name))
	_, cutBefore := earlierCut(name)
	if cutBefore || to-from > w/2 || strings.Contains(string(cut), string(name[from:to])) {
		return cut
	}
	return f.keeping(name, w, nil)
}

const segmentSeparators = ":/|"

// lastWord finds the last segment after the first that is a word and no ID, with the separator before it.
// Both results are 0 if there is none.
func lastWord(s string) (from, to int) {
	for to = len(s); ; to = from {
		from = strings.LastIndexAny(s[:to], segmentSeparators)
		if from <= 0 {
			return 0, 0
		}
		segment := s[from:to]
		if strings.ContainsFunc(segment, unicode.IsLetter) && !strings.ContainsFunc(segment, unicode.IsDigit) {
			return from, to
		}
	}
}

// eachWithDifferences visits sorted, distinct names with the byte offsets that tell each from all others.
func eachWithDifferences(names []Safe, at []int, visit func(name Safe, at []int)) {
	if len(names) == 1 {
		visit(names[0], at)
		return
	}
	first := names[0]
	last := names[len(names)-1]
	common := 0
	for common < len(first) && first[common] == last[common] {
		common++
	}
	at = append(slices.Clip(at), common)
	for len(names) > 0 {
		n := 1
		for n < len(names) && common < len(names[0]) && names[n][common] == names[0][common] {
			n++
		}
		eachWithDifferences(names[:n], at, visit)
		names = names[n:]
	}
}

// keeping cuts a name to w cells. The characters at the given byte offsets get room first, then the rest
// in the order in which it helps a reader.
func (f Fitter) keeping(name Safe, w int, differences []int) Safe {
	const (
		leastHead   = 3
		leastTail   = 4
		mostContext = 12
	)
	if w <= leastHead {
		return f.TruncateMiddle(name, w)
	}

	s := string(name)
	e := newExcerpt(name, w)
	for _, at := range differences {
		e.keep(min(at, len(s)-1), at+1)
	}
	for _, at := range differences {
		from, to := wordAround(s, at)
		e.keepBackwards(max(from, at-mostContext), at)
		e.keep(at, min(to, at+mostContext))
	}

	e.keep(0, leastHead)
	from, to := lastWord(s)
	if len(differences) == 0 {
		e.keep(from, to)
	}
	e.keepBackwards(len(s)-leastTail, len(s))
	if rest := len(s) - to; to > 0 && rest <= w/2 {
		e.keepBackwards(from, len(s))
	}
	e.keep(0, len(s))
	return e.join(f.ellipsis())
}

// wordAround finds the letters and digits around an offset.
func wordAround(s string, at int) (from, to int) {
	const punctuation = ":/|._- {}"
	return strings.LastIndexAny(s[:at], punctuation) + 1, at + strings.IndexAny(s[at:]+":", punctuation)
}

// excerpt is a choice of the characters of a name. Each run of the others takes one cell, for an ellipsis.
type excerpt struct {
	name       Safe
	characters []character
	spare      int // cells
}

type character struct {
	from, to, width int
	kept            bool
}

func newExcerpt(name Safe, w int) *excerpt {
	e := &excerpt{name: name, characters: make([]character, 0, len(name)), spare: w - 1}
	for at := 0; at < len(name); {
		size, width := unit(string(name[at:]))
		e.characters = append(e.characters, character{from: at, to: at + size, width: width})
		at += size
	}
	return e
}

// keep adds the characters between two byte offsets, until one does not fit.
func (e *excerpt) keep(from, to int) {
	for i, c := range e.characters {
		if c.to > from && c.from < to && !e.add(i) {
			return
		}
	}
}

// keepBackwards is keep from the last character to the first.
func (e *excerpt) keepBackwards(from, to int) {
	for i, c := range slices.Backward(e.characters) {
		if c.to > from && c.from < to && !e.add(i) {
			return
		}
	}
}

func (e *excerpt) add(i int) (fits bool) {
	c := &e.characters[i]
	if c.kept {
		return true
	}
	cost := c.width - 1 // its run ends, and one begins on each side that is left out
	for _, neighbour := range []int{i - 1, i + 1} {
		if neighbour >= 0 && neighbour < len(e.characters) && !e.characters[neighbour].kept {
			cost++
		}
	}
	if cost > e.spare {
		return false
	}
	c.kept = true
	e.spare -= cost
	return true
}

func (e *excerpt) join(ellipsis Safe) Safe {
	var out strings.Builder
	for i, c := range e.characters {
		switch {
		case c.kept:
			out.WriteString(string(e.name[c.from:c.to]))
		case i == 0 || e.characters[i-1].kept:
			out.WriteString(string(ellipsis))
		}
	}
	return Safe(out.String())
}
