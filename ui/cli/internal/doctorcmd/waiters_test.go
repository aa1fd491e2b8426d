package doctorcmd

import (
	"slices"
	"strings"
	"testing"

	"dlock/inspect"
	"dlock/inspect/evidence"
)

func TestYoungLocksWithoutATTLAreNamedOncePerGroup(t *testing.T) {
	withoutTTL := func(key string) *inspect.Lock {
		return &inspect.Lock{
			ID: inspect.ID{Key: key}, State: inspect.Held, Flags: []inspect.Flag{inspect.NoExpiry},
			Findings: []inspect.Finding{{ID: evidence.FindingNoExpiry, Severity: inspect.High, Text: "It is old."}},
		}
	}
	locks := []*inspect.Lock{asYoung(withoutTTL("job:1")), asYoung(withoutTTL("job:2")), withoutTTL("job:3"), asYoung(withoutTTL("mail:1"))}
	var got []string
	for _, f := range diagnose(inspect.Snapshot{Locks: locks}, nil) {
		start, _, _ := strings.Cut(f.Text, " are ")
		got = append(got, string(f.Severity)+" "+start)
	}
	if want := []string{"high It is old.", "low Locks in job:*", "low Locks in mail:*"}; !slices.Equal(got, want) {
		t.Errorf("got %q", got)
	}
}
