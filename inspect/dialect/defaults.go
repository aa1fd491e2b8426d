package dialect

import "time"

// DefaultLife is the life that a library gives a lock at each grant and renewal unless
// the application sets another, so that what is left tells how long ago that was.
// It is zero where applications mostly set their own.
func DefaultLife(library, key string) time.Duration {
	switch {
	case library == redbeat{}.Name():
		return 5 * redbeatHabits.Renews
	case library == laravel{}.Name() && isWithoutOverlapping(key):
		return laravelOverlap
	}
	return 0
}

// MarkedRun is the hour and minute of a scheduled run, if the key says no more than
// that a server has taken this run; else "". Such a key keeps no later run waiting.
func MarkedRun(library, key string) string {
	if library != (laravel{}).Name() {
		return ""
	}
	hhmm, ok := laravelRun(key)
	if !ok {
		return ""
	}
	return hhmm[:2] + ":" + hhmm[2:]
}
