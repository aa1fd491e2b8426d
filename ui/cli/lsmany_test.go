package cli

import (
	"encoding/json"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"dlock/demo/lab"
	"dlock/inspect"
)

func TestALongListHasCompanions(t *testing.T) {
	t.Parallel()
	s := newSite(t, lab.Process, 1)
	s.do([]int{1}, "EVAL", `for i = 0, ARGV[1] do redis.call('SET', 'lock:'..i, 'web-1:7', 'EX', 3600) end
		for i = 1, 50 do redis.call('RPUSH', 'lock-signal:'..i, 1) end return 1`, 0, 20_000) // as many as ls keeps in memory
	e := s.run("ls", "lock*", "-o", "json", "--timeout", "1m")
	if n := strings.Count(e.out, `"key": "lock-signal:`); n != 50 || !json.Valid([]byte(e.out)) {
		t.Errorf("%d companions of 50, exit code %d: %s", n, e.code, e.err)
	}
}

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
