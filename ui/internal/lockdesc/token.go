package lockdesc

import (
	"strings"
	"unicode/utf8"

	"dlock/inspect"
	"dlock/inspect/dialect"
	"dlock/ui/internal/text"
)

// printedToken is how many cells a token takes where it stands for a name.
const printedToken = 24

// Token is enough of a token to know it again. Live that is the first and the last
// four characters of what makes the token unique.
func (f Format) Token(token string) text.Safe {
	if f.WholeTokens {
		return text.Argument(token)
	}
	if !f.Live {
		return f.fitter().TruncateMiddle(text.Argument(token), printedToken)
	}
	if token == "" {
		return "(empty)"
	}
	if hash, masked := dialect.Masked(token); masked {
		return text.Clean(strings.TrimSuffix(token, hash[6:])) // its ends would pass for those of the value
	}
	token = unique(token)
	if utf8.RuneCountInString(token) <= 10 {
		return text.Name(token)
	}
	return text.Clean(text.FirstRunes(token, 4)) + f.ellipsis() + text.Clean(lastRunes(token, 4))
}

// ShortToken is [Format.Token], with as much more as tells the token from the lock's
// others.
func (f Format) ShortToken(l *inspect.Lock, token string) text.Safe {
	s := f.Token(token)
	for _, o := range otherTokens(l, token) {
		if f.Token(o) == s {
			return f.TinyToken(l, token) + f.ellipsis() + text.Clean(lastRunes(unique(token), 4))
		}
	}
	return s
}

// TinyToken is a token's first characters, as many as tell it from the lock's
// other tokens, and at least four. Of tokens that begin alike for long it is
// the place where they part.
func (f Format) TinyToken(l *inspect.Lock, token string) text.Safe {
	const most = 8
	whole := token
	token = unique(token)
	others := otherTokens(l, whole)
	for _, o := range others {
		if unique(o) == token {
			token = whole
			break
		}
	}
	n := 4
	for _, o := range others {
		for len(text.FirstRunes(token, n)) < len(token) && text.FirstRunes(token, n) == text.FirstRunes(o, n) {
			n++
		}
	}
	head := text.FirstRunes(token, n)
	if n <= most {
		return text.Clean(head)
	}
	return f.ellipsis() + text.Clean(lastRunes(head, most-2))
}

// otherTokens are the tokens of a lock besides this one.
func otherTokens(l *inspect.Lock, token string) []string {
	var out []string
	for i := range l.Owners {
		if t := l.Owners[i].Token; t != "" && t != token {
			out = append(out, t)
		}
	}
	for i := range l.Copies {
		if t := l.Copies[i].Token; t != "" && t != token {
			out = append(out, t)
		}
	}
	return out
}

// unique is the part of a token that tells it from others: the first that was made
// at random, else all of it.
func unique(token string) string {
	for rest := token; rest != ""; {
		part := rest
		if i := strings.IndexAny(rest, " :/|@#,"); i >= 0 {
			part = rest[:i]
			rest = rest[i+1:]
		} else {
			rest = ""
		}
		if random(part) {
			return part
		}
	}
	return token
}

// random reports whether a text seems to be made at random: it is a UUID, has many
// letters and digits in a row, or is no text at all.
func random(s string) bool {
	const inARow = 16
	isUUID := len(s) == 36 && s[8] == '-' && s[13] == '-' && s[18] == '-' && s[23] == '-'
	if isUUID {
		return true
	}
	run := 0
	digits := false
	for i := range len(s) {
		switch c := s[i]; {
		case '0' <= c && c <= '9':
			run++
			digits = true
		case 'a' <= c|0x20 && c|0x20 <= 'z', c == '+':
			run++
		default:
			run = 0
			digits = false
		}
		if run >= inARow && digits {
			return true
		}
	}
	return !utf8.ValidString(s)
}

func lastRunes(s string, n int) string {
	start := len(s)
	for i := 0; i < n && start > 0; i++ {
		_, w := utf8.DecodeLastRuneInString(s[:start])
		start -= w
	}
	return s[start:]
}
