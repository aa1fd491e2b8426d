package dialect

import (
	"slices"
	"strconv"
	"strings"
	"time"
)

// This file parses timestamps in values, and decides which of them give a lock's age.

// timeMeaning says how a timestamp in a value relates to the acquisition. The zero value is a time
// of acquisition or of expiry: either way the lock was held by then.
type timeMeaning struct {
	exact    bool // the lock was taken then
	early    bool // the lock may have been taken any time later
	zoneless bool // read as UTC, but it may be any local time
	number   bool // nothing but its size says that it is a time
}

const (
	// maxBehindUTC is how far a local time is behind UTC at most.
	maxBehindUTC = 12 * time.Hour
	// maxNumberAge is the age beyond which a bare number is more likely an ID than a time.
	maxNumberAge = 365 * 24 * time.Hour
)

// HeldBy is a time by which a holder had acquired the lock, from [Holder.Since] on the writer's
// clock; exact says that it is the time of acquisition. It is zero if the timestamp may predate the
// acquisition: an overstated age could get a fresh lock released.
func HeldBy(d Dialect, key string, h Holder, now time.Time) (at time.Time, exact bool) {
	if h.Since.IsZero() {
		return time.Time{}, false
	}
	if _, own := d.(dlock); own || predatesHold(d, h.Token) {
		return time.Time{}, false
	}
	if _, ok := d.(unknown); ok {
		return readValue(key, h.Token).heldBy(now)
	}
	return h.Since, true
}

// predatesHold reports a token that is generated before its holder waits, or once for many holds.
func predatesHold(d Dialect, token string) bool {
	switch d.(type) {
	case redisPy, warlock, redlockPHP, phpRedisLock:
		return true
	}
	_, _, ok := uuid1(token) // whatever builds on redis-py
	return ok
}

// ValueMade reports whether [Holder.Since] is only when the value was made, so that the hold is
// at most that old. mac is the address of the machine that made it, "" if the token has none.
func ValueMade(library, token string) (mac string, ok bool) {
	d, _ := ByName(library)
	_, mac, _ = uuid1(token)
	return mac, predatesHold(d, token)
}

// AgeIsEstimate reports a library whose age from [HeldBy] may be shown, but must not justify a release.
// Infrahub's includes the holder's wait. Laravel's assumes the default TTL, which a task may shorten.
func AgeIsEstimate(library string) bool {
	return library == infrahub{}.Name() || AgeIsFromTTL(library)
}

// AgeIsFromTTL reports a library whose [Holder.Since] is not stored, but derived from the remaining TTL
// and [DefaultLife].
func AgeIsFromTTL(library string) bool { return library == laravel{}.Name() }

// HashHeldBy is [HeldBy] for a hash of an unknown program. Its fields may be written at
// different times, so only a field counts that says when the lock was taken.
func HashHeldBy(e Entry, now time.Time) (at time.Time, exact bool) {
	if s := readFields(e.Items); e.Type == "hash" && s.meaning.exact {
		return s.heldBy(now)
	}
	return time.Time{}, false
}

func (s parsedValue) heldBy(now time.Time) (at time.Time, exact bool) {
	switch how := s.meaning; {
	case s.Since.IsZero(), how.early, how.number && now.Sub(s.Since) > maxNumberAge:
		return time.Time{}, false
	case how.zoneless:
		return s.Since.Add(maxBehindUTC), false
	}
	return s.Since, s.meaning.exact
}

// timeAt parses the timestamp at the start of s. length is 0 if there is none.
func timeAt(s string) (when time.Time, length int, how timeMeaning) {
	n := leadingDigits(s)
	if n == 4 {
		return dateAt(s)
	}

	// Unix time in seconds, milliseconds, microseconds or nanoseconds, up to 2039.
	hasUnixLength := slices.Contains([]int{10, 13, 16, 19}, n)
	if !hasUnixLength || s[:2] < "14" || s[:2] > "21" {
		return when, 0, how
	}
	length = n + fractionLength(s[n:])
	if wordAt(s, length) != "" {
		return when, 0, how
	}

	fraction := s[10:n]
	if n == 10 && length > n {
		fraction = s[n+1 : length]
	}
	whole, _ := strconv.ParseInt(s[:10], 10, 64)
	var nanos int64
	for i := range 9 {
		nanos *= 10
		if i < len(fraction) {
			nanos += int64(fraction[i] - '0')
		}
	}
	// Snowflake ids have the size that nanoseconds have in these years.
	return time.Unix(whole, nanos), length, timeMeaning{number: true, early: n == 19}
}

// dateAt is [timeAt] for ISO 8601, also with spaces as Ruby, Go and SQL print it.
func dateAt(s string) (when time.Time, length int, how timeMeaning) {
	length = len(time.DateTime)
	if len(s) < length || s[4] != '-' {
		return when, 0, how
	}
	if s[10] != 'T' && s[10] != ' ' {
		return when, 0, how
	}

	length += fractionLength(s[length:])
	layout := time.DateOnly + s[10:11] + time.TimeOnly
	for _, zone := range []string{"-07:00", " -07:00", "-0700", " -0700", "-07", "Z", " UTC", ""} {
		end := length + len(zone)
		if end > len(s) || wordAt(s, end) != "" {
			continue
		}
		if t, err := time.Parse(layout+zone, s[:end]); err == nil && plausible(t) {
			name := wordAt(s, min(end+1, len(s)))
			isNameAfterOffset := zone == " -0700" && name != "" && s[end] == ' '
			if isNameAfterOffset && name == strings.ToUpper(name) {
				end += 1 + len(name) // the zone's name is not the holder's
			}
			return time.Unix(0, t.UnixNano()), end, timeMeaning{zoneless: zone == ""}
		}
	}
	return when, 0, how
}

func leadingDigits(s string) (n int) {
	for n < len(s) && isDigit(s[n]) {
		n++
	}
	return n
}

// fractionLength is the length of a leading point with digits behind it.
func fractionLength(s string) int {
	if len(s) < 2 || s[0] != '.' || !isDigit(s[1]) {
		return 0
	}
	return 1 + leadingDigits(s[1:])
}
