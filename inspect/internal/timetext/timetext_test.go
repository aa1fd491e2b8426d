package timetext

import (
	"testing"
	"time"
)

func TestForms(t *testing.T) {
	for given, want := range map[string][3]string{ // Rounded, Bound, Precise
		"0s":      {"0s", "0s", "<1ms"},
		"1.234ms": {"1ms", "2ms", "1ms"},
		"999.6ms": {"1s", "1s", "1s"},
		"8.11s":   {"8.1s", "8.2s", "8.11s"},
		"12.344s": {"12s", "13s", "12.34s"},
		"1m":      {"1m", "1m", "1m0s"},
		"8m9s":    {"8m09s", "8m09s", "8m9s"},
		"10m":     {"10m", "10m", "10m0s"},
		"1h":      {"1h", "1h", "1h0m0s"},
		"1h30s":   {"1h0m30s", "1h0m30s", "1h0m30s"},
		"1h5m":    {"1h05m", "1h05m", "1h5m0s"},
		"1h30m":   {"1h30m", "1h30m", "1h30m0s"},
	} {
		d, err := time.ParseDuration(given)
		got := [3]string{Rounded(d), Bound(d), Precise(d)}
		if err != nil || got != want {
			t.Errorf("%s: %q, %v; want %q", given, got, err, want)
		}
	}
}
