package words

import (
	"strings"
	"testing"
	"time"

	"dlock/inspect"
	"dlock/ui/internal/lockdesc"
	"dlock/ui/internal/text"
)

var (
	now           = time.Date(2026, 3, 4, 5, 6, 7, 0, time.UTC)
	printed, live = Voice{}, Voice{Live: true}
)

// Whatever has to be typed can be typed.
func TestArmWordCanBeTyped(t *testing.T) {
	for _, c := range []struct{ key, token, want string }{
		{"lock:orders:42", "t", "42"},
		{"lock", "t", "lock"},
		{"lock:", "t", "lock:"},
		{"lock:注文", "5d02c1f0", "release"},
		{"lock:a\nb", "5d02c1f0", "release"},
		{"lock: x", "5d02c1f0", "release"},
		{"lock:\xff", "\x00\x01", "release"},
		{"lock:" + strings.Repeat("x", 65), "ab", "release"},
	} {
		if got, _ := ArmWord(inspect.Lock{ID: inspect.ID{Key: c.key}}, c.token); got != c.want {
			t.Errorf("%q: %q, want %q", c.key, got, c.want)
		}
	}
}

func TestWhyClaimsNoMoreThanIsKnown(t *testing.T) {
	unknown := func(unknownVotes int, copies ...inspect.Copy) inspect.Lock {
		return inspect.Lock{State: inspect.Unknown, Copies: copies, Votes: inspect.Votes{Of: len(copies), Need: len(copies)/2 + 1, Unreachable: unknownVotes}}
	}
	beside := func(c inspect.Companion, found ...inspect.Finding) inspect.Lock {
		return inspect.Lock{State: inspect.Expired, Companion: &c, Findings: found}
	}
	hash, down := inspect.Copy{Answer: inspect.AnswerOther, Type: "hash"}, inspect.Copy{Answer: inspect.AnswerUnreachable}
	queue := inspect.Companion{Of: "lock:a", Role: "queue"}
	readers := inspect.Lock{State: inspect.Held, Votes: inspect.Votes{Of: 1}, Owners: []inspect.Owner{{Holds: true}, {Holds: true}}}
	for _, c := range []struct {
		lock inspect.Lock
		want text.Safe
	}{
		{unknown(1, inspect.Copy{Answer: inspect.AnswerDenied}), "the server is unreadable, so the lock's state is unknown"},
		{unknown(0, inspect.Copy{Answer: inspect.AnswerPending}), "not all nodes have been queried yet"},
		{unknown(1, hash, down), "1 of 2 nodes is unreachable, so the lock's state is unknown"},
		{unknown(1, down, hash), "1 of 2 nodes is unreachable, so the lock's state is unknown"},
		{beside(queue), "not a lock: queue key for lock:a"},
		{beside(queue, inspect.Finding{}), "not a lock: queue key for lock:a, which does not exist"},
		{beside(inspect.Companion{Role: "marker"}), "not a lock: marker key for the node"},
		{readers, "the server stores a token for each holder"},
	} {
		for _, v := range []Voice{printed, live} {
			if got := v.Why(&inspect.Snapshot{}, &c.lock, now); got != c.want {
				t.Errorf("%+v says %q, want %q", v, got, c.want)
			}
		}
	}
}

func TestPrintedCellsAreExactAndLiveCellsAreShort(t *testing.T) {
	l := &inspect.Lock{
		ID: inspect.ID{Key: "a b"}, State: inspect.Held, Expiry: inspect.Expiry{At: now},
		HeldSince: now.Add(-2500 * time.Millisecond), HeldIsMinimum: true,
		Owners: []inspect.Owner{{Token: "0123456789abcdef0123", Mode: "read", Votes: []string{"n1"}}},
	}
	for v, want := range map[Voice]text.Safe{
		printed:       `"a b"|0123456789abcdef0123 (r)|≥2.5s`,
		{ASCII: true}: `"a b"|0123456789abcdef0123 (r)|>=2.5s`,
		live:          "a b|0123…0123 (r)|≥2s",
	} {
		if got := Join("|", v.Key(l.ID.Key), lockdesc.HoldersOf(l).Cell(v.format()), lockdesc.AgeOf(l, now).Cell(v.format())); got != want {
			t.Errorf("%+v says %q, want %q", v, got, want)
		}
	}
}

// A release that was interrupted is no dry run, and each of a lock's keys has its own step.
func TestWhatWasNotSent(t *testing.T) {
	plan := inspect.Plan{Steps: []inspect.Step{{Node: "n1", Key: "a"}, {Node: "n1", Key: "b", Send: true}}}
	for _, c := range []struct {
		dry  bool
		key  string
		want text.Safe
	}{{true, "a", "would be skipped"}, {true, "b", "would receive the command"}, {false, "b", "not sent"}} {
		r := Release{Result: inspect.Result{Plan: plan, DryRun: c.dry}}
		if got := r.OnNode(inspect.NodeOutcome{Node: "n1", Key: c.key, Outcome: inspect.OutNotSent}, now); got != c.want {
			t.Errorf("%+v: %q", c, got)
		}
	}
}
