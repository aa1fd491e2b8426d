package judge

import (
	"slices"
	"testing"
	"time"

	"dlock/inspect/evidence"
)

func TestAWholeKeyWinsAndThenTheLongestGlob(t *testing.T) {
	all := Statements{
		{Glob: "lock:*"}, {Glob: "lock:order:*"}, {Glob: "lock:order:?"}, {Glob: "lock:o*:1*********"},
		{Glob: "lock:order:1"}, {Glob: `App\Jobs\Sync[eu]`}, {Glob: `lock:a\*`},
		{Glob: "lock:shard:[0-2]"}, {Glob: `job\[eu]`}, {Glob: `App\\Mail`},
	}
	for key, want := range map[string]string{
		"lock:nightly":      "lock:*",
		"lock:order:22":     "lock:order:*",
		"lock:order:2":      "lock:order:*", // of two with one length, always the same
		"lock:order:1":      "lock:order:1",
		"lock:order:12":     "lock:o*:1*********",
		`App\Jobs\Sync[eu]`: `App\Jobs\Sync[eu]`,
		"lock:a*":           `lock:a\*`,
		"lock:shard:1":      "lock:shard:[0-2]",
		"lock:shard:3":      "lock:*",
		"job[eu]":           `job\[eu]`,
		`App\Mail`:          `App\\Mail`,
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
		{"lock:region=eu:*", "lock:region*eu:*", true},
		{"lock:shard:*", "*shard:*", true},
		{"lock:shard:*", "*shard:", false},
		{"lock:*:leader", "*:leader", true},
		{"lock:*:leader", "*:eu:leader", false},
		{"lock:[0-2]:*", "lock:[0-9]:*", true},
		{"lock:[0-2]:*", "lock:[0-1]:*", false},
		{"lock:[0-2]:*", "lock:?:*", true},
		{"lock:[0-2]:*", "*0-2*", false},
		{`App\\Job:*`, "App*Job:*", true},
		{"lock:a*", `lock:a\*`, false},
		{"lock:scheduler", "*sched*", true},
		{"lock:scheduler", "job:*", false},
		{`job\[eu]`, `job\[eu]`, true},
		{"lock:shard:[0-2]", "lock:*", true},
		{"lock:shard:[0-2]", "lock:shard:[0-2]", true},
		{"lock:shard:[0-2]", "lock:shard:1", false},
	} {
		s := Statement{Glob: c.statement}
		if got := s.IsCoveredBy([]string{c.scan}); got != c.want {
			t.Errorf("a scan for %s covers %s: %v", c.scan, c.statement, got)
		}
	}
}

func TestALimitAndALeaderHaveTheirOwnWinners(t *testing.T) {
	three := evidence.Known(3)
	all := Statements{
		{Glob: "lock:*", MaxHold: time.Minute},
		{Glob: "lock:shard:*", Leaders: three},
		{Glob: "lock:shard:1", MaxHold: time.Hour},
	}
	for key, want := range map[string]Statement{
		"lock:shard:1": {Glob: "lock:shard:1", MaxHold: time.Hour, Leaders: three, LeaderGlob: "lock:shard:*"},
		"lock:shard:2": all[1], // a limit for all locks would page for a healthy leader
		"lock:job":     all[0],
	} {
		if got := *all.Of(key); got != want {
			t.Errorf("%s: %+v", key, got)
		}
	}
}

func TestAnOwnLimitKeepsTheLeadersOfOthers(t *testing.T) {
	own := Statements{{Glob: "a", MaxHold: 1}, {Glob: "b", Leaders: evidence.Known(0)}}
	other := Statement{Glob: "a", MaxHold: 2, Leaders: evidence.Known(2)}
	got := own.With(Statements{other, {Glob: "b", MaxHold: 2, Leaders: other.Leaders}})
	want := Statements{{Glob: "a", MaxHold: 1, Leaders: other.Leaders}, {Glob: "b", MaxHold: 2, Leaders: evidence.Known(0)}}
	if !slices.Equal(got, want) || own[0].IsLeader() {
		t.Errorf("%+v, and its own are %+v", got, own)
	}
}
