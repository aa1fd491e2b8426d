package group_test

import (
	"fmt"
	"slices"
	"strings"
	"sync"
	"testing"
	"unicode"
	"unicode/utf8"

	"pgregory.net/rapid"

	"dlock/lockcore/metrics/group"
)

func TestOf(t *testing.T) {
	for name, want := range map[string]string{
		"order:42":                             "order:*",
		"order:42:line:7":                      "order:*:line:*",
		"nightly-report":                       "nightly-report",
		"shard12/job":                          "shard*/job",
		"{user:17}:cart":                       "{user:*}:cart",
		"7f9c24e5-1f1f-4c3a-9f0e-0b7c6f1be8aa": "*",
		"job:7F9C24E5-1F1F-4C3A-9F0E-0B7C6F1BE8AA:x": "job:*:x",
		"blob:da39a3ee5e6b4b0d3255bfef95601890":      "blob:*",
		"commit-f62c8134":                            "commit-*",
		"ulid:01ARZ3NDEKTSV4RRFFQ69G5FAV":            "ulid:*",
		"nano:V1StGXR8Z5jdHi6BmyT":                   "nano:*",
		"report:2026-12-01":                          "report:*",
		"host:10.0.0.1:6379":                         "host:*:*",
		"facade:deadbeef":                            "facade:deadbeef", // words, for all that is known
		"checkout2024campaign":                       "checkout*campaign",
		"注文:42":                                      "注文:*",
		"n:٣٤":                                       "n:*",
		"a\nb\x1b[31m":                               "a?b?[*m",
		"\xff\xfe":                                   "??",
		"rtl:\u202eabc":                              "rtl:?abc",
		"":                                           "(empty)",
		"user:alice@example.com:cart":                "user:*:cart",
		"sync:j.o'neil+x@mail-1.example.co.uk_lock": "sync:*_lock",
		"a@b.de:zoë%40example.com":                  "*:*",
		"npm:left-pad@1.2.3":                        "npm:left-pad@*",
		"celery@worker":                             "celery@worker",
		"npm:@scope.name":                           "npm:@scope.name",
		"*-*":                                       "*",
		strings.Repeat("long ", 40):                 strings.Repeat("long ", 15) + "lo…",
	} {
		if got := group.Of(name); got != want {
			t.Errorf("%q is in %q, want %q", name, got, want)
		}
	}
}

func FuzzOf(f *testing.F) {
	for _, name := range []string{"order:42", "7f9c24e5-1f1f-4c3a-9f0e-0b7c6f1be8aa", "\xff\x00", "*-*.*", strings.Repeat("é1", 50)} {
		f.Add(name)
	}
	f.Fuzz(func(t *testing.T, name string) {
		g := group.Of(name)
		switch {
		case g == "" || len(g) > 80:
			t.Errorf("%q: the group has %d bytes", name, len(g))
		case !utf8.ValidString(g):
			t.Errorf("%q: %q is no UTF-8", name, g)
		case strings.ContainsFunc(g, func(r rune) bool { return !unicode.IsPrint(r) || unicode.IsDigit(r) }):
			t.Errorf("%q: %q", name, g)
		case group.Of(g) != g:
			t.Errorf("%q: %q is in %q", name, g, group.Of(g))
		}
	})
}

// Names that differ in a number or an identifier only are in one group.
func TestNamesOfOneKindAreInOneGroup(t *testing.T) {
	word := rapid.StringMatching(`[a-z]{1,7}`)
	id := rapid.OneOf(
		rapid.StringMatching(`[0-9]{1,12}`),
		rapid.StringMatching(`[0-9a-f]{8}-[0-9a-f]{4}-4[0-9a-f]{3}-[89ab][0-9a-f]{3}-[0-9a-f]{12}`),
		rapid.StringMatching(`[0-9][0-9a-f]{15,63}`),
	)
	rapid.Check(t, func(t *rapid.T) {
		before, after := word.Draw(t, "before"), word.Draw(t, "after")
		a, b := id.Draw(t, "a"), id.Draw(t, "b")
		name := func(id string) string { return before + ":" + id + ":" + after }
		if got, want := group.Of(name(a)), name("*"); got != want || group.Of(name(b)) != want {
			t.Fatalf("%q is in %q, %q in %q", name(a), got, name(b), group.Of(name(b)))
		}
	})
}

func TestSet(t *testing.T) {
	s := group.NewSet(2)
	for _, one := range []struct{ name, want string }{
		{"a:1", "a:*"}, {"b:1", "b:*"}, {"c:1", group.Other}, {"a:2", "a:*"}, {"c:2", group.Other}, {"b:9", "b:*"},
	} {
		if got := s.Of(one.name); got != one.want {
			t.Errorf("%s is in %q, want %q", one.name, got, one.want)
		}
	}
	if !slices.Equal(s.Groups(), []string{"a:*", "b:*"}) {
		t.Errorf("%q", s.Groups())
	}
}

func TestTheLargestGroupsComeFirst(t *testing.T) {
	s := group.NewSet(3)
	s.Of("first")
	names := []string{"rare:1", "often:1", "some:1", "often:2", "first", "some:2", "often:3"}
	s.AddLargest(slices.Values(names))
	if want := []string{"first", "often:*", "some:*"}; !slices.Equal(s.Groups(), want) {
		t.Errorf("%q, want %q", s.Groups(), want)
	}
	s.AddLargest(slices.Values([]string{"late:1"}))
	if got := s.Of("late:1"); got != group.Other {
		t.Errorf("late:1 is in %q of a full set", got)
	}
}

func TestSetHasABoundByDefault(t *testing.T) {
	s := group.NewSet(0)
	for i := range 100 {
		s.Of(strings.Repeat("x", i+1))
	}
	if len(s.Groups()) != group.MaxGroups {
		t.Errorf("%d groups", len(s.Groups()))
	}
}

func TestSetKeepsItsBoundUnderConcurrency(t *testing.T) {
	s := group.NewSet(5)
	var all sync.WaitGroup
	for range 8 {
		all.Go(func() {
			for i := range 200 {
				name := fmt.Sprintf("%c:%d", 'a'+i%20, i)
				if first := s.Of(name); s.Of(name) != first {
					t.Errorf("%s changed its group", name)
				}
			}
		})
	}
	all.Wait()
	if len(s.Groups()) != 5 {
		t.Errorf("%q", s.Groups())
	}
}

func BenchmarkSet(b *testing.B) {
	s := group.NewSet(0)
	s.Of("order:42:settle")
	b.ReportAllocs()
	for b.Loop() {
		s.Of("order:8124:settle")
	}
}
