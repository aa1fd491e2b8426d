package typed

import (
	"errors"
	"slices"
	"strings"
	"testing"
	"time"
)

func TestDuration(t *testing.T) {
	for want, forms := range map[time.Duration]string{
		10 * time.Minute:   "10m|10 min|10 Minutes| 10m\r|\"10m\"|“10 min”|10\u00a0min|+10min|600 S",
		90 * time.Minute:   "1h30|1h 30m|1 hour 30 minutes|1,5h|1.5 hrs|1H30M",
		90 * time.Second:   "1m30|1 min 30",
		-36 * time.Hour:    "-1d12h|-1.5 days",
		7 * 24 * time.Hour: "1w|7d",
	} {
		for s := range strings.SplitSeq(forms, "|") {
			if got, err := Duration(s); got != want || err != nil {
				t.Errorf("%q: %v, %v", s, got, err)
			}
		}
	}
	for want, forms := range map[error]string{
		errDuration: "|10|min|1d12|1h90|1:30|1 month|1h-3m|1s500|1 000 ms|--1s|1..5s",
		errComma:    "1,500ms",
		errMonths:   "1M",
		errTooLong:  "999999d|9999999999h",
	} {
		for s := range strings.SplitSeq(forms, "|") {
			if got, err := Duration(s); !errors.Is(err, want) {
				t.Errorf("%q: %v, %v", s, got, err)
			}
		}
	}
}

func TestSize(t *testing.T) {
	for want, forms := range map[int64]string{
		15e8:     "1500MB|1.5 GB|1,5gb|'1500M'",
		64 << 20: "64MiB|64Mi",
		0:        "|100|MB|-1MB|1,500MB|1MB2|1e3MB|99999999TB",
	} {
		for s := range strings.SplitSeq(forms, "|") {
			if got, err := Size(s); got != want || (err != nil) != (want == 0) {
				t.Errorf("%q: %v, %v", s, got, err)
			}
		}
	}
}

func TestParts(t *testing.T) {
	for want, forms := range map[string]string{
		"":        `a:*|a b|a\,b|a[,;]|lock:{a,b}:*|,|"|it's`,
		"a:*":     "a:* |“a:*”|'a:*'|`a:*`|\u200ba:*\r|a:*,",
		"a:* b:*": `a:*,b:*|a:*, b:*|"a:*,b:*"|‘a:*’, ‘b:*’`,
	} {
		for s := range strings.SplitSeq(forms, "|") {
			if got := Parts(s); !slices.Equal(got, strings.Fields(want)) {
				t.Errorf("%q: %q", s, got)
			}
		}
	}
}

func FuzzKeepsWhatWasTaken(f *testing.F) {
	for _, seed := range []string{"1h30m", "0", "-.5us", `a,"b\`, "“\xff”"} {
		f.Add(seed)
	}
	f.Fuzz(func(t *testing.T, s string) {
		got, err := Duration(s)
		if want, refused := time.ParseDuration(s); refused == nil && (got != want || err != nil) {
			t.Errorf("%v, %v; want %v", got, err, want)
		}
		if all := Globs([]string{s}); all[0] != s || slices.Contains(all[1:], "") {
			t.Errorf("%q", all)
		}
	})
}
