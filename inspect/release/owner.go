package release

import (
	"slices"
	"strings"
	"unicode"

	"dlock/inspect"
	"dlock/inspect/dialect"
)

// OwnedBy reports whether an owner of a lock has one of these names or tokens. A value such as 1 identifies no holder.
func OwnedBy(l *inspect.Lock, owner inspect.Owner, names ...string) bool {
	isNamed := func(o inspect.Owner) bool {
		byName := o.Called() != "" && slices.Contains(names, o.Called())
		return byName || slices.Contains(names, o.Token) && !dialect.Filler(o.Token)
	}
	return l.State != inspect.Expired && (isNamed(owner) || isNamed(unmasked(l, owner)))
}

// unmasked is the owner of a confirmed lock as its stored value names it. It is for comparison only.
func unmasked(l *inspect.Lock, owner inspect.Owner) inspect.Owner {
	stored := l.StoredToken(owner.Token)
	if stored == owner.Token || !l.IsCertain() {
		return owner
	}
	return withValue(owner, l.ID.Key, stored)
}

func withValue(owner inspect.Owner, key, value string) inspect.Owner {
	owner.Token = value
	d, _ := dialect.Recognise(dialect.Text(key, value))
	if len(d.Holders) > 0 {
		owner.Name = d.Holders[0].Owner
	}
	return owner
}

// OwnerWith returns the owner with a token, and whether the lock has one.
func OwnerWith(l *inspect.Lock, token string) (inspect.Owner, bool) {
	i := slices.IndexFunc(l.Owners, func(o inspect.Owner) bool { return o.Token == token })
	if i < 0 {
		return inspect.Owner{Token: token}, false
	}
	return l.Owners[i], true
}

// ContainsWord reports whether word occurs in s, and not only inside a longer word.
func ContainsWord(s, word string) bool {
	inWord := func(c byte) bool {
		isJoiner := c == '-' || c == '_'
		isAlphanumeric := unicode.IsDigit(rune(c)) || unicode.IsLetter(rune(c))
		return c >= 0x80 || isJoiner || isAlphanumeric
	}
	for from := 0; word != ""; {
		at := strings.Index(s[from:], word)
		if at < 0 {
			break
		}
		start := from + at
		end := start + len(word)
		startsWord := start == 0 || !inWord(s[start-1])
		endsWord := end == len(s) || !inWord(s[end])
		if startsWord && endsWord {
			return true
		}
		from = start + 1
	}
	return false
}
