package dialect

import (
	"strconv"
	"time"
)

// An answer to one of [Curious.Questions] is whatever a server may say. What
// does not have the form that was asked for is taken for not told.

// numberIn reads a number that is not negative.
func numberIn(answer any) (int64, bool) {
	switch v := answer.(type) {
	case int64:
		return v, v >= 0
	case string:
		n, err := strconv.ParseInt(v, 10, 64)
		return n, err == nil && n >= 0
	}
	return 0, false
}

// countIn reads a number that is small enough to count something.
func countIn(answer any) (int, bool) {
	n, ok := numberIn(answer)
	if !ok {
		return 0, false
	}
	return int(min(n, 1<<31-1)), true
}

// wordsIn reads a list, pairs in it one after the other.
func wordsIn(answer any) []string {
	list, _ := answer.([]any)
	var out []string
	for _, v := range list {
		switch v := v.(type) {
		case string:
			out = append(out, v)
		case int64:
			out = append(out, strconv.FormatInt(v, 10))
		case []any:
			for _, v := range v {
				s, _ := v.(string)
				out = append(out, s)
			}
		default:
			out = append(out, "") // keeps names and values in step
		}
	}
	return out
}

// subscribersIn reads the answer to PUBSUB NUMSUB about one channel. A server counts
// its own clients only, so there may be more, and 0 is the same as not told.
func subscribersIn(answer any) int {
	list, _ := answer.([]any)
	if len(list) != 2 {
		return 0
	}
	n, _ := countIn(list[1])
	return n
}

// clockIn reads the answer to TIME.
func clockIn(answer any) (time.Time, bool) {
	list, _ := answer.([]any)
	if len(list) != 2 {
		return time.Time{}, false
	}
	s, _ := numberIn(list[0])
	micros, ok := numberIn(list[1])
	t := time.Unix(s, micros*1e3)
	return t, ok && micros < 1e6 && plausible(t)
}
