package dialect

import "strings"

// TokenForm is what the tokens of one generator have in common. It has none of their content. The zero value is unknown.
type TokenForm struct {
	length uint32
	isHex  bool // as a UUID is too
	hasTag bool // such as the pi_ of a payment's ID
}

// TokenFormOf returns the form of a value.
func TokenFormOf(value string) TokenForm {
	if len(value) > MaxToken {
		return TokenForm{}
	}
	const shortestTag = 2
	afterWord := strings.TrimLeft(value, "abcdefghijklmnopqrstuvwxyz")
	return TokenForm{
		length: uint32(len(value)),
		isHex:  strings.TrimLeft(value, "0123456789abcdefABCDEF-") == "",
		hasTag: len(value)-len(afterWord) >= shortestTag && strings.HasPrefix(afterWord, "_"),
	}
}
