package filter

import (
	"slices"
	"strings"
	"unicode"
	"unicode/utf8"

	"dlock/inspect"
	"dlock/lockcore/typed"
	"dlock/ui/internal/text"
)

// How the text of a filter is read, and how a term is looked for in other text.

// Parse reads "text !text state:x owner:x node:x flag:x library:x kind:x
// finding:x is:x", where owner:=x is an owner or a
// host of just that name. A value may stand in quotes, and apart from its field.
// a|b is either, and ^ and $ anchor a value without quotes. There is no text it refuses.
func Parse(s string) Filter { return parse(s, Fields) }

// ParseText is [Parse] for rows without fields, in which "owner:" is text like any other.
func ParseText(s string) Filter { return parse(s, nil) }

func parse(s string, fields []string) Filter {
	// A term without a value is still being typed.
	return Filter{Source: s, Terms: slices.DeleteFunc(readTerms(s, fields), func(t Term) bool { return t.Value == "" })}
}

func readTerms(s string, fields []string) (terms []Term) {
	for s = skipBlanks(s); s != ""; s = skipBlanks(s) {
		left, not := strings.CutPrefix(s, "!")
		t, left := cutTerm(left, fields)
		t.Not = not
		t.Typed = s[:len(s)-len(left)]
		s = left
		terms = append(terms, t)
	}
	return terms
}

// cutTerm takes a term with its alternatives off the front of s. The whole text still matches
// literally, since keys may contain |.
func cutTerm(s string, fields []string) (t Term, left string) {
	head, values := cutSelector(s, Term{}, fields)
	t, left = cutOperand(values, head)
	if !strings.HasPrefix(left, "|") {
		return t, left
	}
	either := []Term{t}
	for strings.HasPrefix(left, "|") {
		selected, value := cutSelector(left[1:], head, fields)
		t, left = cutOperand(value, selected)
		either = append(either, t)
	}
	head.Value = fold(values[:len(values)-len(left)])
	head.globs = globsIn(head.Value)
	head.Either = slices.DeleteFunc(either, func(t Term) bool { return t.Value == "" })
	return head, left
}

// cutSelector takes a field and the = of an exact owner off the front of s. Without a field, that of t applies.
func cutSelector(s string, t Term, fields []string) (selected Term, left string) {
	field, left := cutField(s, fields)
	if field != "" {
		t = Term{Field: field}
		next := skipBlanks(left)
		if field, _ := cutField(next, fields); field == "" && !strings.HasPrefix(next, "!") {
			left = next
		}
	}
	if value, exact := strings.CutPrefix(left, "="); exact && t.Field == "owner" {
		t.exact = true
		left = value
	}
	return t, left
}

// cutOperand takes one value off the front of s, for the field of t.
func cutOperand(s string, t Term) (operand Term, left string) {
	t.Value, left = cutValue(s)
	t.Value = fold(t.Value)
	t.globs = globsIn(t.Value)
	if opening, _ := utf8.DecodeRuneInString(s); closingQuotes[opening] == "" {
		t.readAnchors()
	}
	return t, left
}

// globsIn are the globs that a value may be meant as, nil for plain text.
func globsIn(value string) []string {
	if value == "?" || !strings.ContainsAny(value, "*?[") {
		return nil
	}
	return typed.Globs([]string{value})
}

// readAnchors adds the meaning of ^ and $. The literal value still matches, since keys may contain both.
func (t *Term) readAnchors() {
	core, atStart := strings.CutPrefix(t.Value, "^")
	core, atEnd := strings.CutSuffix(core, "$")
	if atStart && !atEnd || atEnd && core != "" {
		if !atStart {
			core = "*" + core
		}
		if !atEnd {
			core += "*"
		}
		t.globs = append(t.globs, core)
	}
}

func skipBlanks(s string) string { return strings.TrimLeftFunc(s, unicode.IsSpace) }

// cutField takes a field and its colon off the front of s, if one stands there.
func cutField(s string, fields []string) (field, left string) {
	name, left, found := strings.Cut(s, ":")
	name = fold(name)
	if !found || !slices.Contains(fields, name) {
		return "", s
	}
	return name, left
}

// closingQuotes are the quotes of dlock ls, of shells and of chat tools, by the quote that opens.
var closingQuotes = map[rune]string{'"': `"`, '\'': "'", '`': "`", '“': "”", '‘': "’", '„': "“"}

// cutValue takes a word up to any |, or what stands in quotes, off the front of s. A quote that
// is not closed yet goes to the end.
func cutValue(s string) (value, left string) {
	opening, size := utf8.DecodeRuneInString(s)
	closing, quoted := closingQuotes[opening]
	switch {
	case !quoted:
		end := strings.IndexFunc(s+" ", func(r rune) bool { return r == '|' || unicode.IsSpace(r) })
		return s[:end], s[end:]
	case opening != '"':
		value, left, _ = strings.Cut(s[size:], closing)
		return value, left
	}
	end := 1
	for end < len(s) && s[end] != '"' {
		if s[end] == '\\' {
			end++
		}
		end = min(len(s), end+1)
	}
	value, err := text.Unquote(s[:end] + closing)
	if err != nil {
		value = s[1:end]
	}
	return value, s[min(len(s), end+1):]
}

// Quote writes a name so that cutValue reads the name back.
func Quote(name string) string {
	quoted := text.Quote(name)
	if value, _ := cutValue(quoted); value != name {
		return `"` + quoted + `"`
	}
	return quoted
}

// Contains reports whether one of the texts holds the term's value, or matches it as a glob.
func (t *Term) Contains(texts ...string) bool {
	return slices.ContainsFunc(texts, func(s string) bool {
		if t.exact {
			return equalFold(s, t.Value)
		}
		return containsFold(s, t.Value) || t.matches(s)
	})
}

// Equals is [Term.Contains] for short names, where a substring would mislead: n1 is not n12.
func (t *Term) Equals(name string) bool { return equalFold(name, t.Value) || t.matches(name) }

// matches reports whether the term is a glob for s. A glob may begin behind any
// colon, since a narrow table leaves out the prefix of the keys.
func (t *Term) matches(s string) bool {
	if t.globs == nil || s == "" {
		return false
	}
	s = fold(s)
	for _, glob := range t.globs {
		for part, more := s, true; more; _, part, more = strings.Cut(part, ":") {
			if inspect.GlobMatches(glob, part) {
				return true
			}
			if glob[0] == '*' {
				break // the star has tried every beginning
			}
		}
	}
	return false
}

// fold puts letters into lower case. Bytes that are no text stay, and no letter
// beyond ASCII becomes one of ASCII, on which containsFold relies.
func fold(s string) string {
	if isASCII(s) {
		return strings.ToLower(s)
	}
	out := make([]byte, 0, len(s))
	for s != "" {
		r, size := utf8.DecodeRuneInString(s)
		// By way of upper case, since a letter may have two lower ones: σ and ς.
		if low := unicode.ToLower(unicode.ToUpper(r)); low != r && (size == 1 || low >= utf8.RuneSelf) {
			out = utf8.AppendRune(out, low)
		} else {
			out = append(out, s[:size]...)
		}
		s = s[size:]
	}
	return string(out)
}

func isASCII(s string) bool {
	for i := range len(s) {
		if s[i] >= utf8.RuneSelf {
			return false
		}
	}
	return true
}

func lower(b byte) byte {
	if 'A' <= b && b <= 'Z' {
		return b + 'a' - 'A'
	}
	return b
}

func equalFold(s, folded string) bool {
	if !isASCII(folded) {
		return fold(s) == folded
	}
	return len(s) == len(folded) && containsFold(s, folded)
}

// containsFold reports whether s holds sub, which must be folded already. It makes
// no copy of s unless both go beyond ASCII.
func containsFold(s, sub string) bool {
	if !isASCII(sub) {
		return !isASCII(s) && strings.Contains(fold(s), sub)
	}
	for i := 0; i+len(sub) <= len(s); i++ {
		j := 0
		for j < len(sub) && lower(s[i+j]) == sub[j] {
			j++
		}
		if j == len(sub) {
			return true
		}
	}
	return false
}
