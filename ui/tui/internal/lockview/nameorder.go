package lockview

import (
	"cmp"
	"strings"
)

// compareNames is the order of bytes, except that a number comes before one with more digits: order:2 before order:10.
func compareNames(a, b string) int {
	same := 0
	for same < len(a) && same < len(b) && a[same] == b[same] {
		same++
	}
	digitsA := leadingDigits(a[same:])
	digitsB := leadingDigits(b[same:])
	continuesNumber := same > 0 && isDigit(a[same-1])
	areNumbers := continuesNumber || digitsA > 0 && digitsB > 0
	if areNumbers && digitsA != digitsB {
		return cmp.Compare(digitsA, digitsB)
	}
	return strings.Compare(a[same:], b[same:])
}

func leadingDigits(s string) (n int) {
	for n < len(s) && isDigit(s[n]) {
		n++
	}
	return n
}

func isDigit(c byte) bool { return '0' <= c && c <= '9' }
