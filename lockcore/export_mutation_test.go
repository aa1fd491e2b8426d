package lockcore

import "testing"

// mutations are those of testdata/mutations.txt, by name. There are none unless .ci/mutate has built the tests.
var mutations = map[string]Option{}

// CanMutate reports whether this build has the mutations.
func CanMutate() bool { return len(mutations) > 0 }

// Mutation returns the option that breaks one safeguard. The test must fail unless it sees the damage,
// because .ci/mutate reports the mutation as caught if the test passes.
func Mutation(t *testing.T, name string) Option {
	t.Helper()
	if mutations[name] == nil {
		t.Fatalf("this build has no mutation %q", name)
	}
	t.Attr("mutation", name)
	return mutations[name]
}

// Variants returns nil, for the intact protocol, and the [Mutation] if this build has it.
func Variants(t *testing.T, name string) []Option {
	t.Helper()
	if !CanMutate() {
		return []Option{nil}
	}
	return []Option{nil, Mutation(t, name)}
}

// Outcomes returns the [Variants] by the result that a test expects of each.
func Outcomes[T comparable](t *testing.T, name string, intact, broken T) map[T]Option {
	t.Helper()
	if !CanMutate() {
		return map[T]Option{intact: nil}
	}
	return map[T]Option{intact: nil, broken: Mutation(t, name)}
}
