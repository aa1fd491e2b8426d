package inspect

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"dlock/demo/lab"
)

func TestAReleaseFindsAllParts(t *testing.T) {
	t.Parallel()
	f, i := hand(t, lab.Embedded, 1)
	for _, keys := range []struct{ from, to int }{{0, 7}, {3, 7}, {0, 23}} {
		for n := keys.from; n < keys.to; n++ {
			f.set(fmt.Sprintf("rueidislock:%d:job", n), random(1), time.Hour, 1)
		}
		got, err := i.Get(t.Context(), "rueidislock:0:job")
		if err != nil || len(got.Locks) != 1 || got.Locks[0].State != Held {
			t.Fatalf("%v: %+v, %v", keys, got.Locks, err)
		}
		p, err := PlanRelease(*got.Locks[0], random(1))
		if err != nil {
			t.Fatal(err)
		}
		r := i.Execute(t.Context(), p, false)
		if left := f.clients[0].Keys(t.Context(), "*").Val(); r.Outcome != OutReleased || len(left) > 0 {
			t.Errorf("%v: %s, and %q are left", keys, r.Outcome, left)
		}
	}
}

func TestWhatTheDefaultsOfALibraryTell(t *testing.T) {
	const beat = "13977d68ed5711f184b402fc00000001"
	task := "app:framework/schedule-" + strings.Repeat("9f", 20)
	f := newField(t, lab.Process, 1, Config{})
	for _, tt := range []struct {
		key, value string
		left       time.Duration
		words      string
		reported   bool
	}{
		{"redbeat::lock", beat, 14 * time.Minute, "the lock has not been renewed", true},
		{"redbeat::lock", beat, 24 * time.Minute, "the lock has not been renewed", false},
		{"redbeat::lock", beat, 2 * time.Minute, "the lock has not been renewed", false},
		{task, "b:1;", 210 * time.Minute, "it started 20h", true},
		{task, "b:1;", 48 * time.Hour, "it started", false},
		{task + "0315", "b:1;", time.Hour, "the run for 03:15", true},
	} {
		f.set(tt.key, tt.value, tt.left, 1)
		got, err := f.Get(t.Context(), tt.key)
		if err != nil {
			t.Fatal(err)
		}
		findings := got.Locks[0].Findings
		if slices.ContainsFunc(findings, func(f Finding) bool { return strings.Contains(f.Text, tt.words) }) != tt.reported {
			t.Errorf("%s with %s left: %+v", tt.key, tt.left, findings)
		}
	}
}

func TestAJobTellsTheAgeOfAnyToken(t *testing.T) {
	f := newField(t, lab.Process, 1, Config{})
	f.set("shop:mail:1:lock", "my-token", time.Hour, 1)
	f.exec(1, "hset", "shop:mail:1", "processedOn", time.Now().Add(-3*time.Hour).UnixMilli())
	got, err := f.Get(t.Context(), "shop:mail:1:lock")
	if err != nil {
		t.Fatal(err)
	}
	if l := got.Locks[0]; l.Library != "bullmq" || !l.Has(Stuck) {
		t.Errorf("%s, %v, since %s", l.Library, l.Flags, l.HeldSince)
	}
}
