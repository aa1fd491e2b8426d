package text

import (
	"fmt"
	"unicode"
	"unicode/utf8"
)

// Hidden finds what makes a name look like another one: white space at either end, control,
// invisible and bidirectional characters, and bytes that are not UTF-8. It describes the first of
// them in words that continue "the name has", or returns "".
//
// It accepts what ordinary names have: spaces between words, letters of all scripts with their
// joiners, and emoji sequences.
func Hidden(name string) string {
	before := rune(-1)
	for i, size := 0, 0; i < len(name); i += size {
		var r rune
		r, size = utf8.DecodeRuneInString(name[i:])
		if r == utf8.RuneError && size == 1 {
			return fmt.Sprintf("the byte 0x%02x, which is not UTF-8", name[i])
		}
		after := rune(-1)
		if i+size < len(name) {
			after, _ = utf8.DecodeRuneInString(name[i+size:])
		}
		switch {
		case blank(r) && before < 0:
			return called(r) + " at the start"
		case blank(r) && after < 0:
			return called(r) + " at the end"
		case unicode.In(r, unicode.Cc, unicode.Zl, unicode.Zp), invisible(r) && !belongs(before, r, after):
			return called(r)
		}
		before = r
	}
	return ""
}

// hiddenNames are the names of what most often gets into a name by mistake.
var hiddenNames = map[rune]string{
	0:                  "NUL",
	'\t':               "tab",
	'\n':               "line feed",
	'\r':               "carriage return",
	0x1B:               "escape",
	' ':                "space",
	0xA0:               "no-break space",
	0xAD:               "soft hyphen",
	0x200B:             "zero-width space",
	zeroWidthNonJoiner: "zero-width non-joiner",
	zeroWidthJoiner:    "zero-width joiner",
	0x202F:             "narrow no-break space",
	0x2060:             "word joiner",
	0x3000:             "ideographic space",
	0xFEFF:             "byte order mark",
}

func called(r rune) string {
	name := hiddenNames[r]
	if name == "" && unicode.Is(unicode.Bidi_Control, r) {
		name = "text direction"
	}
	if name == "" {
		return fmt.Sprintf("the character %U", r)
	}
	return fmt.Sprintf("the character %U (%s)", r, name)
}

const (
	zeroWidthNonJoiner = 0x200C
	zeroWidthJoiner    = 0x200D
	blankBraille       = 0x2800
	combiningKeycap    = 0x20E3
	blackFlag          = 0x1F3F4
	firstTag           = 0xE0020
	lastTag            = 0xE007F
)

// blank reports whether a character is white space, or looks just like that.
func blank(r rune) bool { return unicode.IsSpace(r) || r == blankBraille }

// invisible reports whether a character shows nothing by itself.
func invisible(r rune) bool {
	if unicode.Is(unicode.Cf, r) {
		return !unicode.Is(unicode.Prepended_Concatenation_Mark, r) // signs above or below numbers
	}
	return unicode.In(r, unicode.Variation_Selector, unicode.Other_Default_Ignorable_Code_Point)
}

// joining are the scripts in which invisible characters between two letters decide
// how these are written.
var joining = []*unicode.RangeTable{
	unicode.Arabic, unicode.Syriac, unicode.Mandaic, unicode.Nko, unicode.Adlam, unicode.Hanifi_Rohingya,
	unicode.Mongolian, unicode.Phags_Pa,
	unicode.Devanagari, unicode.Bengali, unicode.Gurmukhi, unicode.Gujarati, unicode.Oriya,
	unicode.Tamil, unicode.Telugu, unicode.Kannada,
	unicode.Malayalam, unicode.Sinhala, unicode.Meetei_Mayek, unicode.Chakma,
	unicode.Grantha, unicode.Newa, unicode.Tirhuta,
	unicode.Khmer, unicode.Myanmar, unicode.Tibetan,
	unicode.Balinese, unicode.Javanese, unicode.Sundanese, unicode.Tai_Tham,
	unicode.Egyptian_Hieroglyphs,
}

// belongs reports whether an invisible character is one that its neighbours are
// written with.
func belongs(before, r, after rune) bool {
	switch {
	case unicode.Is(unicode.Variation_Selector, r):
		isDigit := '0' <= before && before <= '9'
		onKeypad := before == '#' || before == '*' || isDigit
		hasVariants := picture(before) ||
			unicode.In(before, unicode.Han, unicode.Mongolian, unicode.Myanmar, unicode.Phags_Pa)
		return hasVariants || onKeypad && after == combiningKeycap
	case firstTag <= r && r <= lastTag: // the flag of a region
		return before == blackFlag || firstTag <= before && before <= lastTag
	case r == zeroWidthJoiner && picture(after) && endsEmoji(before):
		return true
	case r == zeroWidthJoiner, r == zeroWidthNonJoiner, unicode.In(r, joining...) && unicode.Is(unicode.Cf, r):
		return unicode.In(before, joining...) && unicode.In(after, joining...)
	}
	return false
}

func endsEmoji(r rune) bool { return picture(r) || unicode.Is(unicode.Variation_Selector, r) }

// picture reports whether a character may be part of an emoji, or is a sign of which
// there are several forms.
func picture(r rune) bool {
	switch r {
	case 0x203C, 0x2049, 0x2139, 0x3030: // emoji that are punctuation or letters by their category
		return true
	}
	return r > unicode.MaxASCII && unicode.Is(unicode.S, r)
}
