package typed

import (
	"errors"
	"math"
	"strconv"
	"strings"
	"time"
	"unicode"
)

// The errors continue a sentence that begins with the name of an option.
var (
	errDuration = errors.New("needs a duration with a unit, for example 500ms, 10s or 2m")
	errTooLong  = errors.New("must be at most 290 years")
	errMonths   = errors.New("cannot tell whether M is minutes or months; write m or d")
	errSize     = errors.New("needs a number with a unit, for example 100MB")
	errComma    = errors.New("cannot tell whether the comma marks thousands or a fraction; write 1500 or 1.5")
)

// amount reads the number at the start of s and the letters behind the number. The number is
// NaN if there is none.
func amount(s string) (number float64, unit, rest string, err error) {
	rest = strings.TrimLeft(s, "0123456789.,")
	digits := s[:len(s)-len(rest)]
	if _, fraction, _ := strings.Cut(digits, ","); len(fraction) >= 3 {
		return 0, "", "", errComma
	}
	if number, err = strconv.ParseFloat(strings.Replace(digits, ",", ".", 1), 64); err != nil {
		number = math.NaN()
	}
	s = strings.TrimSpace(rest)
	rest = strings.TrimLeftFunc(s, unicode.IsLetter)
	return number, s[:len(s)-len(rest)], strings.TrimSpace(rest), nil
}

// Duration reads what [time.ParseDuration] does, and also 10 min, 1h30, 1,5 h and 2 days.
// Config files have such forms, as in 1d, and must keep opening.
func Duration(s string) (time.Duration, error) {
	s = Word(s)
	if d, err := time.ParseDuration(s); err == nil {
		return d, nil
	}

	s, negative := strings.CutPrefix(s, "-")
	if !negative {
		s = strings.TrimPrefix(s, "+")
	}

	var sum float64
	var before time.Duration
	for more := true; more; more = s != "" {
		number, name, rest, err := amount(s)
		unit := timeUnit(name)
		endsWithBareNumber := name == "" && rest == "" && number < 60
		switch {
		case err != nil:
			return 0, err
		case name == "M" && before != time.Hour:
			return 0, errMonths
		case endsWithBareNumber && (before == time.Hour || before == time.Minute):
			unit = before / 60
		}
		if unit == 0 || math.IsNaN(number) {
			return 0, errDuration
		}
		sum += math.Round(number * float64(unit))
		before = unit
		s = rest
	}

	switch {
	case sum >= math.MaxInt64:
		return 0, errTooLong
	case negative:
		sum = -sum
	}
	return time.Duration(sum), nil
}

// LeadingDuration reads the [Duration] that one or more words begin with. The unit may be a
// word of its own.
func LeadingDuration(words []string) (d time.Duration, rest []string, err error) {
	n := 1
	if len(words) > 1 && timeUnit(words[1]) != 0 {
		n = 2
	}
	d, err = Duration(strings.Join(words[:n], " "))
	return d, words[n:], err
}

func timeUnit(name string) time.Duration {
	switch strings.ToLower(name) {
	case "ns":
		return time.Nanosecond
	case "us", "µs", "μs":
		return time.Microsecond
	case "ms", "msec", "millis", "millisecond", "milliseconds":
		return time.Millisecond
	case "s", "sec", "secs", "second", "seconds":
		return time.Second
	case "m", "min", "mins", "minute", "minutes":
		return time.Minute
	case "h", "hr", "hrs", "hour", "hours":
		return time.Hour
	case "d", "day", "days":
		return 24 * time.Hour
	case "w", "week", "weeks":
		return 7 * 24 * time.Hour
	}
	return 0
}

// Size reads a number of bytes: 100MB, 1.5 GB and 100M in powers of 1000, 64MiB and 1Gi in
// powers of 1024.
func Size(s string) (int64, error) {
	number, name, rest, err := amount(Word(s))
	if err != nil {
		return 0, err
	}

	unit := map[string]float64{
		"k": 1e3, "m": 1e6, "g": 1e9, "t": 1e12, "ki": 1 << 10, "mi": 1 << 20, "gi": 1 << 30, "ti": 1 << 40,
	}[strings.TrimSuffix(strings.ToLower(name), "b")]
	isWellFormed := unit != 0 && rest == "" && !math.IsNaN(number)
	if !isWellFormed || number*unit >= math.MaxInt64 {
		return 0, errSize
	}
	return int64(math.Round(number * unit)), nil
}
