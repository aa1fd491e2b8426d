package text

import (
	"math"
	"testing"
	"time"
)

func TestRoundUp(t *testing.T) {
	const day = 24 * time.Hour
	for d, want := range map[time.Duration]time.Duration{
		8110 * time.Millisecond:  8200 * time.Millisecond,
		59950 * time.Millisecond: time.Minute,
		time.Minute + 1:          61 * time.Second,
		time.Hour:                time.Hour,
		time.Hour + time.Second:  61 * time.Minute,
		day + time.Minute:        25 * time.Hour,
		200*day + time.Hour:      201 * day,
		1100 * day:               4 * 365 * day,
		math.MaxInt64:            math.MaxInt64,
	} {
		if got := RoundUp(d, 0); got != want {
			t.Errorf("%v: %v, want %v", d, got, want)
		}
	}
}

func TestTheFormsOfADuration(t *testing.T) {
	for given, want := range map[string][4]Safe{ // Seconds, Steady, Brief, Rounded
		"3.14ms": {"<1s", "<1s", "3.1ms", "3ms"},
		"500ms":  {"<1s", "<1s", "500ms", "500ms"},
		"1.58s":  {"1s", "1s", "1.5s", "1.6s"},
		"10s":    {"10s", "10s", "10s", "10s"},
		"59.6s":  {"59s", "59s", "1m", "1m"},
		"1m30s":  {"1m30s", "1m", "1m", "1m30s"},
		"10m":    {"10m00s", "10m", "10m", "10m"},
		"1h30m":  {"1h30m", "1h30m", "1h30m", "1h30m"},
		"24h":    {"1d0h", "1d0h", "1d0h", "24h"},
	} {
		d, err := time.ParseDuration(given)
		got := [4]Safe{Seconds(d), Steady(d), Brief(d), Rounded(d)}
		if err != nil || got != want {
			t.Errorf("%s: %q, %v; want %q", given, got, err, want)
		}
		if string(Exact(d)) != given {
			t.Errorf("%s is written as %s", given, Exact(d))
		}
	}
}

func TestABoundIsNeverRoundedDown(t *testing.T) {
	for d, want := range map[time.Duration]Safe{
		300 * time.Millisecond:         "1s",
		7 * time.Second:                "7s",
		59500 * time.Millisecond:       "1m",
		9*time.Minute + 46*time.Second: "10m",
		time.Hour + 30*time.Second:     "1h01m",
		25*time.Hour + 10*time.Minute:  "1d2h",
	} {
		got := SteadyBound(d)
		if got != want {
			t.Errorf("%v: %q, want %q", d, got, want)
		}
	}
}
