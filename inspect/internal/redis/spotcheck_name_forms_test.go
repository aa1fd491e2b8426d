package redis

import (
	"crypto/sha256"
	"fmt"
	"slices"
	"testing"
)

// wordFor returns a different word of letters for each number.
func wordFor(n int) string {
	word := "x"
	for ; n > 0; n /= 20 {
		word += string(rune('g' + n%20))
	}
	return word
}

func TestNamesThatDifferInIDsHaveNoSmallForm(t *testing.T) {
	t.Parallel()
	for kind, name := range map[string]func(int) string{
		"numbers":    func(n int) string { return fmt.Sprintf("cart:%d:items", n) },
		"digests":    func(n int) string { return fmt.Sprintf("%x", sha256.Sum256(fmt.Append(nil, n))) },
		"user names": func(n int) string { return "cart:" + wordFor(n) },
	} {
		counter := newFormCounter()
		for n := range 5000 {
			counter.add(name(n))
		}
		for _, rare := range []string{"settlement:2", "settlement:1", "settlement:2"} {
			counter.add(rare)
		}
		small := slices.DeleteFunc(counter.sorted(), func(f *form) bool { return !f.isSmall() })
		if len(small) != 1 || !slices.Equal(small[0].names, []string{"settlement:1", "settlement:2"}) {
			t.Errorf("%s: %d small forms", kind, len(small))
		}
	}
}

func TestUnrelatedNamesMakeABoundedNumberOfForms(t *testing.T) {
	t.Parallel()
	counter := newFormCounter()
	for n := range 100_000 {
		counter.add(wordFor(n%50) + ":" + wordFor(n/50%50) + ":" + wordFor(n/2500))
	}
	if len(counter.forms) > 2*maxBranches {
		t.Errorf("%d forms", len(counter.forms))
	}
}
