package holder

import (
	"strings"
	"unicode"
)

// hasRandomLetters reports whether a name has a word that is unlike those of a language.
func hasRandomLetters(name string) bool {
	const shortest = 8
	const longestOfPod = 10
	name = strings.ToLower(name)
	endsWord := func(r rune) bool {
		isLetter := 'a' <= r && r <= 'z'
		isDigit := '0' <= r && r <= '9'
		return !isLetter && !isDigit
	}
	for w := range strings.FieldsFuncSeq(name, endsWord) {
		// Generated names contain hashes, as in api-7d9f8b6c5d-x2k4q and root@9201476aeeb1.
		isPodHash := len(w) <= longestOfPod && strings.Contains(name, "-"+w+"-")
		isHex := strings.Trim(w, "0123456789abcdef") == ""
		isHash := isPodHash || isHex
		if len(w) >= shortest && !isHash && hasRareLetterPairs(w) {
			return true
		}
	}
	return false
}

// isShortToken reports whether a name is one short word that does not read as English with an optional number. So few
// letters cannot show that they are random, so they have to show that they are not.
func isShortToken(name string) bool {
	const longest = 10
	isOneWord := !strings.ContainsFunc(name, func(r rune) bool {
		return r > unicode.MaxASCII || !unicode.IsLetter(r) && !unicode.IsDigit(r)
	})
	if len(name) > longest || !isOneWord || machineName().MatchString(name) {
		return false
	}
	word := strings.ToLower(strings.TrimRight(name, "0123456789"))
	_, rare := letterPairs(word)
	return rare > 0 || strings.ContainsAny(word, "0123456789")
}

// followers has for each letter from a to z those that often follow it in English. These are about half of all pairs.
var followers = [26]string{
	"bcdfgiklmnprstuvwxy", "aeijlorstuy", "acehikloqrstuy", "abcdeijlorsuvy",
	"acdefghijlmnopqrstuvwxy", "aefilorstuy", "aeghilmnorsu",
	"aeimortu", "abcdefgklmnoprstvxz", "eou", "aeilnsu", "acdefiklopstuvy",
	"abeimopsu", "abcdefgiklmnoprstuvy", "abcdefgiklmnoprstuvwxy",
	"adehiloprstuy", "u", "abcdefgiklmnoprstuvwy", "acdefhiklmopstuwy",
	"acdehiloprstuwy", "abcdefgilmnoprst", "aeio", "aehilnors",
	"aceipt", "ceimnopst", "ae",
}

// hasRareLetterPairs reports whether several pairs of adjacent letters are rare, and more than a quarter of all.
// A name has such a pair where two of its words meet.
func hasRareLetterPairs(w string) bool {
	pairs, rare := letterPairs(w)
	return rare > 1 && 4*rare > pairs
}

func letterPairs(w string) (pairs, rare int) {
	for i := 1; i < len(w); i++ {
		if w[i-1] < 'a' || w[i] < 'a' {
			continue // a digit
		}
		pairs++
		if strings.IndexByte(followers[w[i-1]-'a'], w[i]) < 0 {
			rare++
		}
	}
	return pairs, rare
}
