package trace

import (
	"slices"
	"strconv"
	"strings"
	"time"
)

// This file says what the commands and options that set a TTL do to a key.

// expiry interprets the argument of an option such as px or of a command such as pexpire. It
// returns 0 for an invalid one.
func expiry(at instant, unit, arg string) (until instant) {
	step := time.Millisecond
	if unit[0] != 'p' {
		step = time.Second
	}
	if unit[len(unit)-1] == 't' { // exat, pexpireat
		at = 0
	}
	if n, ok := parseNumber(arg); ok && n > 0 && n < int64((never-at)/step) {
		return at + instant(n)*step
	}
	return 0
}

func isExpiryOption(option string) bool {
	return slices.Contains([]string{"ex", "px", "exat", "pxat"}, option)
}

// ttlCondition is an option that makes EXPIRE depend on the key's present TTL.
type ttlCondition uint8

const (
	always    ttlCondition = iota
	ifHasTTL               // XX
	ifLater                // GT
	ifEarlier              // LT
)

// allows reports whether a command replaces the stored expiry. If that is unknown, it is taken to do so.
func (c ttlCondition) allows(stored, asked instant) bool {
	switch c {
	case ifHasTTL:
		return stored != never
	case ifLater:
		return asked > stored
	case ifEarlier:
		return stored == 0 || asked < stored
	}
	return true
}

// effectOfExpire takes the arguments after the key of EXPIRE or a command like it.
func effectOfExpire(at instant, name string, args []string) effect {
	until := expiry(at, name, args[0])
	option := strings.ToLower(strings.Join(args[1:], " "))
	number, err := strconv.ParseInt(args[0], 10, 64)
	isPast := err == nil && number <= 0 || until != 0 && until <= at
	switch {
	case isPast && option == "":
		return effect{kind: opDelete}
	case isPast, until == 0:
	case option == "":
		return effect{kind: opExpire, until: until}
	case option == "nx":
		return effect{kind: opExpireIf, until: until}
	case option == "xx":
		return effect{kind: opExpire, until: until, condition: ifHasTTL}
	case option == "gt":
		return effect{kind: opExpire, until: until, condition: ifLater}
	case option == "lt":
		return effect{kind: opExpireIf, until: until, condition: ifEarlier}
	}
	return effect{kind: opChange}
}

// effectOfGetEx takes the arguments after the key. Unlike EXPIRE, GETEX rejects a number below 1.
func effectOfGetEx(at instant, args []string) effect {
	unit := strings.ToLower(args[0])
	if len(args) != 2 || !isExpiryOption(unit) || expiry(at, unit, args[1]) == 0 {
		return effect{kind: opChange}
	}
	return effectOfExpire(at, unit, args[1:])
}
