package sqlstore

import (
	"errors"
	"strings"
)

// ErrParameters repeats no part of the URL.
var ErrParameters = errors.New("the URL has a misplaced parameter; " +
	"write HOST/DATABASE?NAME=VALUE&NAME=VALUE, with %3B for ; and %3D for = in a name")

// CheckParameters rejects a URL whose parameters would become part of a host, user or database name,
// since those are shown.
func CheckParameters(raw string) error {
	base, query, _ := strings.Cut(strings.ToLower(raw), "?")
	address := base[strings.LastIndexByte(base, '@')+1:]
	if strings.ContainsAny(address, ";=") || setsPassword(base) {
		return ErrParameters
	}
	for parameter := range strings.SplitSeq(query, "&") {
		name, value, _ := strings.Cut(parameter, "=")
		if setsPassword(value) && name != "password" {
			return ErrParameters
		}
	}
	return nil
}

func setsPassword(s string) bool {
	return strings.Contains(s, "password=") || strings.Contains(s, "passwd=") || strings.Contains(s, "pwd=")
}
