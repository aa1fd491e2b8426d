package words

import (
	"strconv"

	"dlock/ui/internal/text"
)

// Number is a number with all its digits.
func Number[N int | int64](n N) text.Safe { return text.Clean(strconv.FormatInt(int64(n), 10)) }

// Plural is "1 lock", "2 locks", "120k locks".
func Plural[N text.Integer](n N, one, many text.Safe) text.Safe {
	return text.Count(n) + " " + Verb(n, one, many)
}

// Verb chooses the form that goes with a number.
func Verb[N text.Integer](n N, one, many text.Safe) text.Safe {
	if n == 1 {
		return one
	}
	return many
}

// Join puts sep between the parts that are not empty.
func Join(sep text.Safe, parts ...text.Safe) text.Safe {
	var out text.Safe
	for _, p := range parts {
		if p == "" {
			continue
		}
		if out != "" {
			out += sep
		}
		out += p
	}
	return out
}

// Listed is names for a sentence: "n1", "n1 and n2", "n1, n2 and n3".
func Listed(raw []string) text.Safe { return enumerated(raw, " and ") }

// Either is names for a sentence: "a", "a or b", "a, b or c".
func Either(raw []string) text.Safe { return enumerated(raw, " or ") }

// enumerated cleans and joins names, the last two with a word.
func enumerated(raw []string, last text.Safe) text.Safe {
	var out text.Safe
	for i, s := range raw {
		switch {
		case i == 0:
		case i == len(raw)-1:
			out += last
		default:
			out += ", "
		}
		out += text.CleanMax(s, 40)
	}
	return out
}

// Names is node names and the like, with blanks between them.
func Names(raw []string) (all text.Safe) {
	for _, s := range raw {
		all = Join(" ", all, text.CleanMax(s, 40))
	}
	return all
}
