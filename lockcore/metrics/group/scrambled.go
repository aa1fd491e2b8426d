package group

import (
	"strings"
	"unicode"
	"unicode/utf8"
)

// Scrambled reports a value in the alphabet of base64 whose letters change case at random. It
// takes the value as a whole: a token's "-", "_", "+" and "/" cut it into words that are too short to tell.
func Scrambled(s string) bool {
	const shortest, longWord = 16, 9
	foreign := func(r rune) bool {
		return r >= utf8.RuneSelf || !isLetter(r) && !isDigit(r) && !strings.ContainsRune("-_+/", r)
	}
	if len(s) < shortest || !strings.ContainsFunc(s, unicode.IsUpper) || strings.ContainsFunc(s, foreign) {
		return false
	}
	var letters, inSyllables, turns int
	for at := 0; at < len(s); at++ {
		word := s[at : at+wordLen(s[at:])]
		at += len(word)
		if !strings.ContainsFunc(word, unicode.IsLower) {
			continue // as in DESKTOP-AB12CD3
		}
		for from, to := 0, 1; from < len(word); from, to = to, to+1 {
			if isDigit(rune(word[from])) {
				continue
			}
			for to < len(word) && isSmall(word[to]) {
				to++
			}
			if from > 0 && !isSmall(word[from]) && (to-from > 1 || isSmall(word[from-1]) || isDigit(rune(word[from-1]))) {
				turns++
			}
			letters += to - from
			if !Pronounceable(word[from:to]) {
				continue
			}
			inSyllables += to - from
			if to-from >= longWord && !isSmall(word[from]) {
				return false // it outweighs acronyms, as in PDFToHTMLConverter
			}
		}
	}
	return turns > 1 && 5*inSyllables < 3*letters
}

var (
	// camelCase matches a series of words, each of which may follow an acronym or a number.
	camelCase = lazily(`^([a-z]{3,}|db|[a-z]\d|[a-z]*[-_/][a-z]*)?(([A-Z]{2,6}\d{0,3}|[A-Z]?\d{1,4}|[A-Z]$)?` +
		`([AEIOUS][a-z]{2,}|[A-Z][aehilorwuy][a-z]+|To|Of|In|On|By|As|At|Is|Id|Db|Up|[-_/][a-z]*|$))+$`)
	casedWord = lazily(`[A-Za-z][a-z]{2,}`)
	// oddPair matches two letters that hardly any word has in a row.
	oddPair = lazily(`[Qq][a-km-tv-z]|[JVZjvz][b-df-hj-np-twx]|[b-df-hj-mp-sv-y][xz]|[Xx][bdfgj-nq-sv-z]|[Yyi]y|uu|[iu][hw]`)
)

// IsCamelCase reports a name of words and acronyms, such as ImportCSVFromSFTP, whose changes of case can pass for random.
func IsCamelCase(name string) bool {
	if !strings.ContainsFunc(name, unicode.IsUpper) || !camelCase().MatchString(name) || oddPair().MatchString(name) {
		return false
	}
	inWords := 0
	for _, word := range casedWord().FindAllString(name, -1) {
		if !Pronounceable(word) {
			return false
		}
		inWords += len(word)
	}
	return 3*inWords >= len(name)
}

func isSmall(c byte) bool { return 'a' <= c && c <= 'z' }

// Pronounceable reports three or more letters with enough vowels, spread among them.
func Pronounceable(letters string) bool {
	vowels := 0
	consonants := 0 // in a row
	for i := range len(letters) {
		if strings.IndexByte("aeiouy", letters[i]|0x20) >= 0 {
			vowels++
			consonants = 0
			continue
		}
		consonants++
		if consonants > 4 {
			return false
		}
	}
	return len(letters) > 2 && 5*vowels >= len(letters)
}
