package text_test

import (
	"slices"
	"strings"
	"testing"

	"pgregory.net/rapid"

	"dlock/ui/internal/text"
)

func TestShortenKeepsWhatTellsNamesApart(t *testing.T) {
	type names = []text.Safe
	for _, c := range []struct {
		w           int
		names, want names
	}{
		{20, names{"lock:short", "lock:orders:0123456789abcdef"}, names{"lock:short", "lock:orders:012…cdef"}},
		{20, names{"job-lock:default:audit:*"}, names{"job-lock:de…:audit:*"}},
		{
			20, names{"billing:invoice:create:20261103", "billing:invoice:cancel:20261103", "billing:invoice:refund:20261103"},
			names{"bil…:create:20261103", "bil…:cancel:20261103", "bil…:refund:20261103"},
		},
		{
			19, names{"lock:tenant:europe:reports:daily", "lock:tenant:africa:reports:daily", "lock:tenant:europe:reports:daily"},
			names{"lock:…europe…:daily", "lock:…africa…:daily", "lock:…europe…:daily"},
		},
		{16, names{"nightly_report_east_shard_lock", "nightly_report_west_shard_lock"}, names{"nightl…east…lock", "nightl…west…lock"}},
	} {
		short := text.Fitter{}.Shorten(c.names, c.w)
		var got names
		for _, name := range c.names {
			got = append(got, short.Of(name))
		}
		if !slices.Equal(got, c.want) {
			t.Errorf("in %d cells: got %q, want %q", c.w, got, c.want)
		}
	}
}

func TestShortenedNamesFitAndDiffer(t *testing.T) {
	segment := rapid.SampledFrom([]string{"billing", "invoice", "create", "cancel", "20261103", "20261104", "eu-west", "注文", "\x1b", "*"})
	key := rapid.Map(rapid.SliceOfN(segment, 6, 6), func(parts []string) text.Safe { return text.Clean(strings.Join(parts, ":")) })
	rapid.Check(t, func(t *rapid.T) {
		names, w := rapid.SliceOfNDistinct(key, 1, 4, rapid.ID).Draw(t, "names"), rapid.IntRange(0, 40).Draw(t, "w")
		short, seen := text.Fitter{}.Shorten(names, w), make(map[text.Safe]bool)
		for _, name := range names {
			form := short.Of(name)
			if text.Width(form) > w || w >= 20 && seen[form] {
				t.Fatalf("%q in %d cells: %q", name, w, short)
			}
			seen[form] = true
		}
	})
}
