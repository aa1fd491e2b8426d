package main

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
)

// loadSource loads a module of package p and, where p imports it, internal/q.
func loadSource(t *testing.T, p, q string) *module {
	t.Helper()
	if strings.Contains(p, "q.") {
		p = `import "m/internal/q"; ` + p
	}
	dir := t.TempDir()
	for name, content := range map[string]string{"go.mod": "module m\ngo 1.26\n", "p/p.go": "package p; " + p, "internal/q/q.go": "package q; " + q} {
		name = filepath.Join(dir, name)
		if err := os.MkdirAll(filepath.Dir(name), 0o700); err != nil {
			t.Fatal(err)
		}
		if err := os.WriteFile(name, []byte(content), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	m, err := newLoader().load(dir)
	if err != nil {
		t.Fatal(err)
	}
	return m
}

func TestCompare(t *testing.T) {
	for name, c := range map[string]struct{ old, now, internal, want string }{
		"additions": {old: "type T struct{ A int }", now: "type T struct{ B, A int }; func (T) M() {}; func F() {}"},
		"moved behind an alias": {
			old: "type T struct{ Next *T }; func (T) M(T) {}; func F(T) {}",
			now: "type T = q.U; func F(q.U) {}", internal: "type U struct{ Next *U }; func (U) M(U) {}",
		},
		"generic type behind an alias": {
			old: "type T[V any] struct{ A V }; func (T[V]) M(V) {}; var X T[int]",
			now: "type T[V any] = q.U[V]; var X q.U[int]", internal: "type U[V any] struct{ A V }; func (U[V]) M(V) {}",
		},
		"text of several lines edited": {old: `const X = "a\nb"`, now: `const X = "a\nb\nc"`},
		"unexported type renamed":      {old: "type a struct{ A int }; var X a", now: "type b struct{ A int }; var X b"},
		"sealed interface extended":    {old: "type I interface{ m() }", now: "type I interface{ m(); N() }"},

		"name removed":       {old: "func F() {}", want: "m/p.F: removed"},
		"signature changed":  {old: "func F(int) {}", now: "func F(int, ...int) {}", want: "m/p.F: was func(int), is func(int, ...int)"},
		"kind changed":       {old: "var X = 1", now: "const X = 1", want: "m/p.X: was a variable, is a constant"},
		"constant changed":   {old: "const X = 1", now: "const X = 2", want: "m/p.X: value was 1, is 2"},
		"string changed":     {old: `const X = "a"`, now: `const X = "b"`, want: `m/p.X: value was "a", is "b"`},
		"underlying changed": {old: "type T int", now: "type T string", want: "m/p.T: was int, is string"},
		"field changed":      {old: "type T struct{ A int }", now: "type T struct{ A uint }", want: "m/p.T.A: was int, is uint"},
		"promoted field removed": {
			old: "type e struct{ A int }; type T struct{ *e }", now: "type e struct{}; type T struct{ *e }", want: "m/p.T.A: removed",
		},
		"field embedded": {
			old: "type T struct{ A int }", now: "type e struct{ A int }; type T struct{ e }",
			want: "m/p.T.A: moved into an embedded struct, so a literal cannot set it",
		},
		"not comparable":     {old: "type T struct{}", now: "type T struct{ a []int }", want: "m/p.T: no longer comparable"},
		"pointer receiver":   {old: "type T int; func (T) M() {}", now: "type T int; func (*T) M() {}", want: "m/p.T.M: needs a pointer receiver"},
		"interface extended": {old: "type I interface{ M() }", now: "type I interface{ M(); N() }", want: "m/p.I.N: added to an interface"},
		"constraint changed": {old: "func F[V int | uint]() {}", now: "func F[V int]() {}", want: "m/p.F: type parameters changed"},
		"types merged":       {old: "type A int; type B int", now: "type A int; type B = A", want: "m/p.B: was m/p.B, is m/p.A"},
		"method lost in a move": {
			old: "type T int; func (*T) M() {}", now: "type T = q.T", internal: "type T int", want: "m/p.T.M: removed",
		},
		"copied instead of aliased": {
			old: "type T int; func F(T) {}", now: "type T int; func F(q.T) {}", internal: "type T int",
			want: "m/p.F: was func(m/p.T), is func(m/internal/q.T)",
		},
		"member of an unexported result": {old: "type a struct{ A int }; var X a", now: "type a struct{}; var X a", want: "m/p.a.A: removed"},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			_, breaks := compare(loadSource(t, c.old, "func Internal() {}"), loadSource(t, c.now, c.internal))
			if got := strings.Join(breaks, "\n"); got != c.want {
				t.Errorf("got %q, want %q", got, c.want)
			}
		})
	}
}

func TestATestHookKeepsOnlyItsName(t *testing.T) {
	const hook, other = "func Hook(*q.T) {};", "func F(*q.T) {};"
	for _, c := range []struct{ old, now, want string }{
		{hook, hook, ""},
		{hook, "", "m/p.Hook: removed"},
		{hook + other, hook + other, "m/internal/q.T.A: removed"},
	} {
		released := loadSource(t, c.old, "type T struct{ A int }")
		_, breaks := compare(released, loadSource(t, c.now, "type T struct{}"), "m/p.Hook")
		got := strings.Join(breaks, "\n")
		if got != c.want {
			t.Errorf("from %q to %q: got %q, want %q", c.old, c.now, got, c.want)
		}
	}
}
