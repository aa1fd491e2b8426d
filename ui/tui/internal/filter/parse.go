package filter

import (
	"slices"
	"strings"
	"unicode"
	"unicode/utf8"

	"dlock/inspect"
	"dlock/ui/text"
	"dlock/ui/tui/internal/fn"
)

// How the text of a filter is read, and how a term is looked for in other text.

// Parse reads "text !text state:x owner:x node:x flag:x library:x kind:x
// finding:x is:x", where lib: is short for library:, and owner:=x is an owner or a
// host of just that name. A value may stand in quotes, and apart from its field.
// Without quotes, a|b is either, and ^ and $ anchor a value. There is no text it refuses.
func Parse(s string) Filter {
	// A term without a value is still being typed.
	return Filter{Source: s, Terms: slices.DeleteFunc(readTerms(s), func(t Term) bool { return t.Value == "" })}
}

func readTerms(s string) (terms []Term) {
	for s = skipBlanks(s); s != ""; s = skipBlanks(s) {
		var t Term
		var left string
		left, t.Not = strings.CutPrefix(s, "!")
		t.Field, left = cutField(left)
		if t.Field != "" {
			next := skipBlanks(left)
			if field, _ := cutField(next); field == "" && !strings.HasPrefix(next, "!") {
				left = next
			}
		}
		if t.Field == "owner" {
			left, t.exact = strings.CutPrefix(left, "=")
		}
		opening, _ := utf8.DecodeRuneInString(left)
		t.Value, left = cutValue(left)
		t.Value = resolveAlias(t.Field, fold(t.Value))
		t.globs = globsIn(t.Value)
		if closingQuotes[opening] == "" {
			t.readOperators()
		}
		t.Typed, s = s[:len(s)-len(left)], left
		terms = append(terms, t)
	}
	return terms
}

// resolveAlias maps the earlier name of a status to the present one, and any prefix of "is:trouble"
// to is:problem.
func resolveAlias(field, value string) string {
	if word, ok := statusAliases[value]; ok && (field == "state" || field == "flag" || field == "kind") {
		return word
	}
	return fn.If(field == "is" && value != "" && strings.HasPrefix("trouble", value), "problem", value)
}

// globsIn are the globs that a value may be meant as, nil for plain text.
func globsIn(value string) []string {
	if value == "?" || !strings.ContainsAny(value, "*?[") {
		return nil
	}
	return slices.Compact(append(strings.FieldsFunc(value, func(r rune) bool { return r == ',' }), value))
}

// readOperators adds the meaning of |, ^ and $. The literal value still matches, since
// keys may contain all three.
func (t *Term) readOperators() {
	if strings.Contains(t.Value, "|") {
		for _, part := range strings.FieldsFunc(t.Value, func(r rune) bool { return r == '|' }) {
			alt := Term{Field: t.Field, exact: t.exact, Value: part}
			if field, value := cutField(part); field != "" {
				alt = Term{Field: field, Value: value}
			}
			alt.Value = resolveAlias(alt.Field, alt.Value)
			alt.globs = globsIn(alt.Value)
			if alt.Value != "" {
				alt.readOperators()
				t.Either = append(t.Either, alt)
			}
		}
		return
	}
	core, atStart := strings.CutPrefix(t.Value, "^")
	core, atEnd := strings.CutSuffix(core, "$")
	if atStart && !atEnd || atEnd && core != "" {
		t.globs = append(t.globs, fn.If(atStart, "", "*")+core+fn.If(atEnd, "", "*"))
	}
}

func skipBlanks(s string) string { return strings.TrimLeftFunc(s, unicode.IsSpace) }

// cutField takes a field and its colon off the front of s, if one stands there.
func cutField(s string) (field, left string) {
	name, left, found := strings.Cut(s, ":")
	name = fold(name)
	if !found || !slices.Contains(Fields, name) {
		return "", s
	}
	return fn.If(name == "lib", "library", name), left
}

// closingQuotes are the quotes of dlock ls, of shells and of chat tools, by the quote that opens.
var closingQuotes = map[rune]string{'"': `"`, '\'': "'", '`': "`", '“': "”", '‘': "’", '„': "“"}

// cutValue takes a word, or what stands in quotes, off the front of s. A quote that
// is not closed yet goes to the end.
func cutValue(s string) (value, left string) {
	opening, size := utf8.DecodeRuneInString(s)
	closing, quoted := closingQuotes[opening]
	switch {
	case !quoted:
		end := strings.IndexFunc(s+" ", unicode.IsSpace)
		return s[:end], s[end:]
	case opening != '"':
		value, left, _ = strings.Cut(s[size:], closing)
		return value, left
	}
	end := 1
	for end < len(s) && s[end] != '"' {
		end = min(len(s), end+fn.If(s[end] == '\\', 2, 1))
	}
	value, err := text.Unquote(s[:end] + closing)
	return fn.If(err == nil, value, s[1:end]), s[min(len(s), end+1):]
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
