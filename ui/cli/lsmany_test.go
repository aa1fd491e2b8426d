package cli

import (
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"dlock/inspect"
)

func TestALongListIsPrintedAsAShortOne(t *testing.T) {
	folder := t.TempDir()
	for _, temporary := range []string{folder, filepath.Join(folder, "missing")} {
		t.Setenv("TMPDIR", temporary)
		for _, options := range []string{"", "-o wide", "-o json", "--fail-on split"} {
			for _, terminal := range []bool{false, true} {
				s := everyKind()
				slices.SortFunc(s.Locks, inspect.CompareLocks)
				fake := &fakeInspector{snapshot: s}
				ls := invocation{args: strings.Fields("ls " + options), fake: fake, outTTY: terminal, width: 70}
				want := ls.run(t)
				slices.Reverse(s.Locks)
				fake.closed = 0
				next := inspect.ErrTooMany
				fake.onLook = func() { fake.err, next = next, nil }
				if got := ls.run(t); got.out != want.out || got.err != want.err || got.code != want.code {
					t.Errorf("ls %s:\n%s%s\nwant\n%s%s", options, got.out, got.err, want.out, want.err)
				}
			}
		}
	}
}
