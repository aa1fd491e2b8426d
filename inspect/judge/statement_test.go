package judge

import (
	"slices"
	"testing"
)

func TestAWholeKeyWinsAndThenTheLongestGlob(t *testing.T) {
	all := Statements{
		{Glob: "lock:*"}, {Glob: "lock:order:*"}, {Glob: "lock:order:?"}, {Glob: "lock:o*:1*********"},
		{Glob: "lock:order:1"}, {Glob: `App\Jobs\Sync[eu]`}, {Glob: `lock:a\*`},
	}
	for key, want := range map[string]string{
		"lock:nightly":      "lock:*",
		"lock:order:22":     "lock:order:*",
		"lock:order:2":      "lock:order:*", // of two with one length, always the same
		"lock:order:1":      "lock:order:1",
		"lock:order:12":     "lock:o*:1*********",
		`App\Jobs\Sync[eu]`: `App\Jobs\Sync[eu]`,
		"lock:a*":           `lock:a\*`,
		"order:1":           "",
	} {
		for range 2 {
			slices.Reverse(all)
			got := ""
			if s := all.Of(key); s != nil {
				got = s.Glob
			}
			if got != want {
				t.Errorf("%s has the statement %q, want %q", key, got, want)
			}
		}
	}
}

func TestOwnStatementsWinOverOthers(t *testing.T) {
	own := Statements{{Glob: "a", MaxHold: 1}}
	got := own.With(Statements{{Glob: "a", MaxHold: 2}, {Glob: "b", MaxHold: 3}})
	if !slices.Equal(got, Statements{{Glob: "a", MaxHold: 1}, {Glob: "b", MaxHold: 3}}) {
		t.Errorf("%v", got)
	}
}

func TestWhichScansCoverAStatement(t *testing.T) {
	for _, c := range []struct {
		statement, scan string
		want            bool
	}{
		{"lock:shard:*", "lock:*", true},
		{"lock:shard:*", "lock:shard:*", true},
		{"lock:shard:*", "*", true},
		{"lock:shard:*", "lock:shard:1*", false},
		{"lock:shard:*", "lock:shard:?", false},
		{"lock:*:leader", "lock:?*", false},
		{"lock:scheduler", "*sched*", true},
		{"lock:scheduler", "job:*", false},
		{"job[eu]", `job\[eu]`, true},
	} {
		s := Statement{Glob: c.statement}
		if got := s.IsCoveredBy([]string{c.scan}); got != c.want {
			t.Errorf("a scan for %s covers %s: %v", c.scan, c.statement, got)
		}
	}
}
