package dialect

import "strings"

// calendarWords occur in dates as date, HTTP, Java, JavaScript and Go print them.
var calendarWords = vocabularyOf(`mon tue wed thu fri sat sun monday tuesday wednesday thursday friday saturday sunday
	jan feb mar apr may jun jul aug sep oct nov dec
	january february march april june july august september october november december
	am pm t z m at since until
	utc gmt cet cest eet eest bst msk ist jst kst sgt hkt aest aedt brt est edt cst cdt mst mdt pst pdt
	coordinated universal central eastern pacific european china standard daylight summer time`)

// OnlyTime reports a value that is a time, alone or beside a word such as locked. It identifies no holder.
func OnlyTime(value string) bool {
	s := unwrapped(value)
	stamp := false
	clock := false
	other := false
	for at := 0; at < len(s); {
		n := 1
		switch rest := s[at:]; {
		case isDigit(rest[0]):
			n = leadingDigits(rest)
			if n <= 4 {
				timeOfDay := n <= 2 && hasDigitPattern(rest[n:], ":00:00")
				isDate := hasDigitPattern(rest, "0000-00-00") || hasDigitPattern(rest, "0000/00/00")
				clock = clock || timeOfDay || isDate
				other = true
			} else if _, length, _ := timeAt(rest); length > 0 {
				stamp = true
				n = length
			} else if !clock { // else a fraction of a second
				return false
			}
		case isLetter(rest[0]):
			for n < len(rest) && isLetter(rest[n]) {
				n++
			}
			word := rest[:n]
			// In jan:TIME, Jan is a person.
			mayBeName := at == 0 && !strings.HasPrefix(strings.TrimPrefix(rest[n:], ","), " ")
			if !fillers.has(word) && (mayBeName || !calendarWords.has(word)) {
				return false
			}
		case strings.IndexByte(" :-+/.,_=()", rest[0]) < 0, strings.HasPrefix(rest, "::"):
			return false
		}
		at += n
	}
	return clock || stamp && !other
}

// hasDigitPattern reports whether s begins with form, in which 0 matches any digit. No digit may follow.
func hasDigitPattern(s, form string) bool {
	for i := range len(form) {
		if i == len(s) {
			return false
		}
		matches := s[i] == form[i] || form[i] == '0' && isDigit(s[i])
		if !matches {
			return false
		}
	}
	return leadingDigits(s[len(form):]) == 0
}
