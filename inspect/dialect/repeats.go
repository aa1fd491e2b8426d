package dialect

// Repeats reports whether the next holder of a lock of this dialect may well
// have the same token, so that a release which compares it can hit a grant that
// nobody has looked at.
func Repeats(d Dialect, token string) bool {
	one, ok := d.(library)
	return ok && one.repeats(token)
}

// library is a dialect that says whether its tokens repeat. There is no default: a
// token that is wrongly taken for unique lets a release hit the next holder.
type library interface {
	Dialect
	repeats(token string) bool
}

// unique is embedded by a library that makes another token for each grant, or
// whose locks are never released.
type unique struct{}

func (unique) repeats(string) bool { return false }

// uniqueText is a [text] that is [unique].
type uniqueText struct {
	text
	unique
}

// distinct reports a token that looks as if nobody else wrote the same: bytes
// that are no text, a long number such as a time, or letters and digits mixed as
// only chance or a hash mixes them. What it takes for a word by mistake is
// treated with more care than it needs.
func distinct(token string) bool {
	const (
		binaryLeast  = 8  // bytes
		numberLeast  = 10 // digits in a row
		mixedLeast   = 12 // letters and digits in a row
		changesLeast = 4  // from letter to digit or back in them
	)
	if !legible(token) {
		return len(token) >= binaryLeast
	}
	digits, run, changes := 0, 0, 0
	var before byte
	for _, c := range []byte(token) {
		if c == '-' || c == '_' {
			continue // they stand inside of random numbers too
		}
		if !isAlnum(c) {
			digits, run, changes = 0, 0, 0
			continue
		}
		if run > 0 && isDigit(c) != isDigit(before) {
			changes++
		}
		before = c
		if digits++; !isDigit(c) {
			digits = 0
		}
		if run++; digits >= numberLeast || run >= mixedLeast && changes >= changesLeast {
			return true
		}
	}
	return false
}
