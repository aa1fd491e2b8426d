package trace

import (
	"strconv"
	"strings"
	"time"
)

// line is a line of MONITOR: 1700000000.000001 [0 10.0.0.1:50000] "SET" "key" "value"
//
// Its parts share the memory of the whole line, so one that is kept must be cloned.
type line struct {
	at     instant
	db     int
	source string // an address, or lua
	name   string // in lower case
	rest   string // the quoted arguments
}

// parseLine accepts any prefix, such as a log collector's timestamp. It runs for each of millions
// of lines, where a regular expression would take a quarter of the time.
func parseLine(text string) (l line, ok bool) {
	const stampLength = len("1700000000.000001")
	for from := 0; ; {
		i := strings.Index(text[from:], " [")
		if i < 0 {
			return l, false
		}
		stamp := text[max(0, from+i-stampLength) : from+i]
		from += i + len(" [")
		if len(stamp) < stampLength || stamp[10] != '.' {
			continue
		}

		seconds, ok1 := parseNumber(stamp[:10])
		micros, ok2 := parseNumber(stamp[11:])
		db, origin, _ := strings.Cut(text[from:], " ")
		number, ok3 := parseNumber(db)
		malformed := !ok1 || !ok2 || !ok3
		if malformed || len(db) > 9 {
			continue
		}

		l.at = instant(seconds)*time.Second + instant(micros)*time.Microsecond
		l.db = int(number)
		l.source, l.rest, _ = strings.Cut(origin, `] "`)
		l.name, l.rest, ok = strings.Cut(l.rest, `"`)
		l.name = strings.ToLower(l.name)
		validTime := 0 < seconds && seconds < int64(never/time.Second)
		return l, ok && l.name != "" && validTime
	}
}

func parseNumber(digits string) (n int64, ok bool) {
	for _, c := range []byte(digits) {
		if c < '0' || c > '9' {
			return 0, false
		}
		n = n*10 + int64(c-'0')
	}
	return n, len(digits) > 0 && len(digits) < 19
}

// args decodes the arguments. whole is false if one is cut off. Redis escapes bytes as Go does.
func (l line) args() (args []string, whole bool) {
	const presized = 16
	args = make([]string, 0, min(presized, strings.Count(l.rest, `"`)/2))
	for rest := l.rest; strings.HasPrefix(rest, ` "`); {
		end := len(` "`)
		if arg, after, closed := strings.Cut(rest[end:], `"`); closed && !strings.Contains(arg, `\`) {
			// This is the usual case, which needs no decoding.
			args = append(args, arg)
			rest = after
			continue
		}
		for ; end < len(rest)-1 && rest[end] != '"'; end++ {
			if rest[end] == '\\' {
				end++
			}
		}
		arg, err := strconv.Unquote(rest[1:min(end+1, len(rest))])
		if err != nil {
			return args, false
		}
		args = append(args, arg)
		rest = rest[end+1:]
	}
	return args, true
}
