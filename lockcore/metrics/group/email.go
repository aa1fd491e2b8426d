package group

import (
	"strings"
	"unicode/utf8"
)

// email is where a name has an email address. It counts from the end of the name, which is folded from its start.
// The zero value is none.
type email struct {
	fromEnd int // bytes from the start of the address to the end of the name
	after   int // bytes after the address
}

// findEmail finds the first address in a name, also in the encoding of a URL.
func findEmail(name string) email {
	for at := 0; at < len(name); at++ {
		var rest string
		switch {
		case name[at] == '@':
			rest = name[at+len("@"):]
		case name[at] == '%' && strings.HasPrefix(name[at:], "%40"):
			rest = name[at+len("%40"):]
		default:
			continue
		}
		domain := domainLen(rest)
		if domain == 0 {
			continue
		}
		from := len(strings.TrimRightFunc(name[:at], inMailbox))
		if from < at {
			return email{fromEnd: len(name) - from, after: len(rest) - domain}
		}
	}
	return email{}
}

func inMailbox(r rune) bool { return isLetter(r) || isDigit(r) || strings.ContainsRune("._+-'%", r) }

// domainLen is the length of the domain with which s begins, or 0. A version such as 1.2.3 is none.
func domainLen(s string) int {
	inDomain := func(r rune) bool { return isLetter(r) || isDigit(r) || r == '-' || r == '.' }
	domain := s[:len(s)-len(strings.TrimLeftFunc(s, inDomain))]
	for _, label := range strings.Split(domain, ".")[1:] {
		first, _ := utf8.DecodeRuneInString(label)
		if isLetter(first) {
			return len(domain)
		}
	}
	return 0
}
