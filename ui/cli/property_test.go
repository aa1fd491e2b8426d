package cli

import (
	"bytes"
	"encoding/base64"
	"encoding/json"
	"errors"
	"strings"
	"testing"
	"time"
	"unicode"

	"github.com/spf13/cobra"
	"pgregory.net/rapid"

	"dlock/inspect"
	"dlock/inspect/dialect"
	"dlock/ui/cli/internal/clitest"
	"dlock/ui/cli/internal/clitest/harness"
	"dlock/ui/cli/internal/cmdutil"
	"dlock/ui/cli/internal/output"
	"dlock/ui/internal/document"
	"dlock/ui/internal/text"
	"dlock/ui/internal/words"
)

// hostile draws strings of the bytes that make trouble.
func hostile() *rapid.Generator[string] {
	return rapid.OneOf(
		rapid.String(),
		rapid.Map(rapid.SliceOf(rapid.Byte()), func(b []byte) string { return string(b) }),
		rapid.Map(rapid.SliceOfN(rapid.SampledFrom([]string{
			"lock:", "a", "-", "--", "\x1b[31m", "\x9b", "\u009b", "\u202e", "\u2028", "\n", "\x00", "\x7f", `"`, `'`, `\`, `\x41`, "\xff", "注", "🔒", "\u0301", "\u200d", " ", "😀",
		}), 0, 12), func(s []string) string { return strings.Join(s, "") }),
	)
}

func anyExpiry(t *rapid.T) inspect.Expiry {
	switch rapid.IntRange(0, 3).Draw(t, "expiry") {
	case 0:
		return inspect.Expiry{}
	case 1:
		return never
	default:
		return in(time.Duration(rapid.Int64Range(-1e9, 1e18).Draw(t, "ttl")))
	}
}

func anyMaybe[T any](t *rapid.T, g *rapid.Generator[T]) inspect.Maybe[T] {
	if rapid.Bool().Draw(t, "known") {
		return inspect.Known(g.Draw(t, "value"))
	}
	return inspect.Maybe[T]{}
}

// anyMoment draws the zero time or one between the years 1 and 9999.
func anyMoment(t *rapid.T) time.Time {
	if rapid.Bool().Draw(t, "told") {
		return time.Time{}
	}
	return time.Unix(rapid.Int64Range(-62e9, 253e9).Draw(t, "moment"), rapid.Int64Range(0, 1e9-1).Draw(t, "nanoseconds"))
}

func anyLock(t *rapid.T) inspect.Lock {
	nodes := rapid.IntRange(1, 5).Draw(t, "nodes")
	l := inspect.Lock{
		ID: inspect.ID{Key: hostile().Draw(t, "key")}, Resource: hostile().Draw(t, "resource"),
		Library: hostile().Draw(t, "library"), Kind: hostile().Draw(t, "kind"), Type: hostile().Draw(t, "type"),
		State:  rapid.SampledFrom([]inspect.State{inspect.Held, inspect.Split, inspect.Partial, inspect.Unknown, inspect.Expired}).Draw(t, "state"),
		Flags:  rapid.SliceOfDistinct(rapid.SampledFrom([]inspect.Flag{inspect.NoExpiry, inspect.Stuck, inspect.Expiring, inspect.Degraded, inspect.Leftover}), func(f inspect.Flag) inspect.Flag { return f }).Draw(t, "flags"),
		Votes:  inspect.Votes{Need: nodes/2 + 1, Of: nodes, Agree: rapid.IntRange(0, nodes).Draw(t, "agree")},
		Expiry: anyExpiry(t), Renewals: rapid.IntRange(0, 3).Draw(t, "renewals"),
		Fence: anyMaybe(t, rapid.Int64()), Waiters: anyMaybe(t, rapid.IntRange(0, 9)),
		Idle:    anyMaybe(t, rapid.Map(rapid.Int64Range(0, 1e18), func(n int64) time.Duration { return time.Duration(n) })),
		FullTTL: time.Duration(rapid.Int64Range(0, 1e12).Draw(t, "full")),
	}
	if rapid.Bool().Draw(t, "held since") {
		l.HeldSince = fixedNow.Add(-time.Duration(rapid.Int64Range(-1e9, 1e18).Draw(t, "held")))
		l.HeldIsMinimum = rapid.Bool().Draw(t, "minimum")
	}
	for range rapid.IntRange(0, 3).Draw(t, "owners") {
		l.Owners = append(l.Owners, inspect.Owner{
			Token: hostile().Draw(t, "token"), Name: hostile().Draw(t, "owner"), Host: hostile().Draw(t, "host"),
			PID: rapid.IntRange(0, 9).Draw(t, "pid"), Count: rapid.IntRange(0, 3).Draw(t, "count"), Votes: []string{"n1"}, Expiry: anyExpiry(t),
			Since: anyMoment(t), Until: anyMoment(t), Loss: anyExpiry(t), Holds: rapid.Bool().Draw(t, "holds"),
			Thread: hostile().Draw(t, "thread"), Mode: hostile().Draw(t, "mode"),
		})
	}
	for range nodes {
		l.Copies = append(l.Copies, inspect.Copy{
			Node: "n", Token: hostile().Draw(t, "token"), HasToken: rapid.Bool().Draw(t, "has"), Expiry: anyExpiry(t), Error: hostile().Draw(t, "error"),
			Answer: rapid.SampledFrom([]inspect.Answer{inspect.AnswerHeld, inspect.AnswerOther, inspect.AnswerFree, inspect.AnswerUnreachable, inspect.AnswerDenied}).Draw(t, "answer"),
		})
	}
	l.Shared, l.Candidates = rapid.Bool().Draw(t, "shared"), rapid.SliceOfN(hostile(), 0, 2).Draw(t, "candidates")
	l.Confidence = rapid.SampledFrom([]dialect.Confidence{dialect.Possible, dialect.Likely, dialect.Certain}).Draw(t, "confidence")
	for range rapid.IntRange(0, 2).Draw(t, "companions") {
		l.Companions = append(l.Companions, inspect.Companion{Key: hostile().Draw(t, "companion"), Role: "queue", Type: hostile().Draw(t, "type")})
		l.WaiterList = append(l.WaiterList, dialect.Waiter{Token: hostile().Draw(t, "waiter"), Owner: hostile().Draw(t, "owner"), Since: anyMoment(t), Until: anyMoment(t)})
	}
	if rapid.Bool().Draw(t, "beside") {
		l.Companion = &inspect.Companion{Of: hostile().Draw(t, "of")}
	}
	if rapid.Bool().Draw(t, "finding") {
		l.Findings = []inspect.Finding{{ID: "x", Severity: inspect.Low, Text: hostile().Draw(t, "text"), Advice: hostile().Draw(t, "advice")}}
	}
	return l
}

func anySnapshot(t *rapid.T) inspect.Snapshot {
	s := picture(3, nil)
	for range rapid.IntRange(0, 4).Draw(t, "locks") {
		s.Locks = append(s.Locks, new(anyLock(t)))
	}
	s.Target.Nodes[1].Error = hostile().Draw(t, "error")
	s.Target.Nodes[1].State = rapid.SampledFrom([]inspect.NodeState{inspect.NodeUp, inspect.NodeDown, inspect.NodeDenied, inspect.NodePending}).Draw(t, "state")
	return s
}

func inert(s string) (rune, bool) {
	for _, r := range clitest.StripColor(s) {
		if r != '\n' && !unicode.IsPrint(r) {
			return r, false
		}
	}
	return 0, true
}

// Whatever stands in Redis, no byte of it acts on the terminal, no line is
// wider than the terminal, and the JSON says the same bytes.
func TestNothingFromRedisGetsThrough(t *testing.T) {
	root := harness.PublishedSchema(t)
	rapid.Check(t, func(rt *rapid.T) {
		s := anySnapshot(rt)
		l := output.Options{Width: rapid.IntRange(1, 200).Draw(rt, "width"), Color: rapid.Bool().Draw(rt, "colour"), Voice: words.Voice{ASCII: rapid.Bool().Draw(rt, "ascii")}}
		var full, narrow, wide bytes.Buffer
		human, part := output.Page{Options: l}, document.Part{Snapshot: s}
		if err := errors.Join(human.Locks(&narrow, false, part), new(output.Page).Locks(&wide, true, part)); err != nil {
			rt.Fatal(err)
		}
		for line := range strings.Lines(narrow.String()) {
			if w := text.Width(text.Safe(strings.TrimSuffix(clitest.StripColor(line), "\n"))); w > l.Width {
				rt.Fatalf("%d cells on a terminal of %d: %q", w, l.Width, line)
			}
		}
		if n := strings.Count(narrow.String(), "\n"); n != len(s.Locks)+min(1, len(s.Locks)) { // no titles without rows
			rt.Fatalf("%d lines for %d locks", n, len(s.Locks))
		}
		for _, lock := range s.Locks {
			human.Describe(&s, lock)
			if !strings.Contains(wide.String(), string(text.Argument(lock.ID.Key))) {
				rt.Fatalf("the wide table cuts %q", lock.ID.Key)
			}
		}
		if err := document.WriteSnapshot(&full, s); err != nil {
			rt.Fatal(err)
		}
		// It says what the schema's types say, in the words of encoding/json.
		var whole document.Snapshot
		read := json.NewDecoder(bytes.NewReader(full.Bytes()))
		read.DisallowUnknownFields()
		if err := read.Decode(&whole); err != nil {
			rt.Fatal(err)
		}
		var again, lines strings.Builder
		if err := document.Write(&again, whole, true); err != nil || again.String() != full.String() {
			rt.Fatalf("it is %q, and read and written again %q, %v", full.String(), again.String(), err)
		}
		if err := document.WriteLocks(&lines, document.Part{Snapshot: s}); err != nil {
			rt.Fatal(err)
		}
		n := 0
		for line := range strings.Lines(lines.String()) {
			var one strings.Builder
			if err := document.Write(&one, whole.Locks[n], false); err != nil || one.String() != line {
				rt.Fatalf("the line is %q, want %q, %v", line, one.String(), err)
			}
			n++
		}
		if n != len(s.Locks) {
			rt.Fatalf("%d lines for %d locks", n, len(s.Locks))
		}
		for name, out := range map[string]string{"table": narrow.String(), "wide": wide.String(), "get": human.String(), "json": full.String(), "talk": cmdutil.CompletenessOf(s).Message} {
			if r, ok := inert(out); !ok {
				rt.Fatalf("%s prints %U", name, r)
			}
		}
		var doc any
		if err := json.Unmarshal(full.Bytes(), &doc); err != nil {
			rt.Fatal(err)
		}
		if faults := root.Check(root, "$", doc); len(faults) > 0 {
			rt.Fatal(faults)
		}
		var typed jsonDocumentForTest
		if err := json.Unmarshal(full.Bytes(), &typed); err != nil {
			rt.Fatal(err)
		}
		for i, got := range typed.Locks {
			key := got.Key
			if got.KeyB64 != nil {
				raw, err := base64.StdEncoding.DecodeString(*got.KeyB64)
				if err != nil {
					rt.Fatal(err)
				}
				key = string(raw)
			}
			if key != s.Locks[i].ID.Key {
				rt.Fatalf("key %q became %q", s.Locks[i].ID.Key, key)
			}
		}
	})
}

type jsonDocumentForTest struct {
	Locks []struct {
		Key    string
		KeyB64 *string `json:"key_b64"`
	}
}

// What is printed for a key means that key when it is given as an argument.
func TestQuotedKeysCanBePastedBack(t *testing.T) {
	rapid.Check(t, func(rt *rapid.T) {
		key := hostile().Filter(func(s string) bool { return s != "" && !text.HasCredentials(s) }).Draw(rt, "key")
		read := func(args ...string) (keys []string) {
			c := &cobra.Command{Use: "x", RunE: func(c *cobra.Command, args []string) (err error) {
				keys, err = cmdutil.KeyArgs(c, args)
				return err
			}}
			c.SilenceErrors, c.SilenceUsage = true, true
			c.SetArgs(args)
			if err := c.Execute(); err != nil {
				rt.Fatalf("%q: %v", args, err)
			}
			return keys
		}
		if got := read(string(text.Argument(key))); len(got) != 1 || got[0] != key {
			rt.Fatalf("%q prints as %s, which means %q", key, text.Argument(key), got)
		}
		if got := read("--", key); len(got) != 1 || got[0] != key {
			rt.Fatalf("%q after -- means %q", key, got)
		}
	})
}

func TestNoSecretOutlivesTheRedactor(t *testing.T) {
	rapid.Check(t, func(rt *rapid.T) {
		secret := rapid.StringMatching(`[A-Z0-9!#%&*]{4,12}`).Draw(rt, "secret")
		text := rapid.String().Draw(rt, "before") + secret + rapid.String().Draw(rt, "after")
		r := newRedactor([]string{"redis://h"}, secret)
		if got := r.Redact(text); strings.Contains(got, secret) {
			rt.Fatalf("%q stays in %q", secret, got)
		}
	})
}

func TestShortSecretsAreReplacedAsWords(t *testing.T) {
	r := newRedactor(nil, "e")
	for _, c := range []struct{ in, want string }{
		{"connection refused", "connection refused"},
		{"AUTH e failed", "AUTH [hidden] failed"},
		{"'e'", "'[hidden]'"},
		{"e", "[hidden]"},
		{"ee e ee", "ee [hidden] ee"},
		{"", ""},
	} {
		if got := r.Redact(c.in); got != c.want {
			t.Errorf("%q: %q, want %q", c.in, got, c.want)
		}
	}
}

func TestWrapKeepsTheWords(t *testing.T) {
	rapid.Check(t, func(rt *rapid.T) {
		prose := text.Clean(hostile().Draw(rt, "prose") + " " + strings.Join(rapid.SliceOf(rapid.StringMatching(`[a-z]{1,15}`)).Draw(rt, "words"), " "))
		cells := rapid.IntRange(-5, 100).Draw(rt, "cells")
		lines := text.Wrap(prose, cells)
		var joined []string
		for _, l := range lines {
			joined = append(joined, string(l))
			if cells >= 20 && text.Width(l) > cells && strings.Contains(string(l), " ") {
				rt.Fatalf("%d cells, not %d: %q", text.Width(l), cells, l)
			}
		}
		if got, want := strings.Fields(strings.Join(joined, " ")), strings.Fields(string(prose)); strings.Join(got, " ") != strings.Join(want, " ") {
			rt.Fatalf("%q became %q", want, got)
		}
	})
}
