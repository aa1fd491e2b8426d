package redis

import (
	"slices"
	"strings"
	"testing"
	"time"

	"dlock/lockcore/node"
)

func TestTrackedPrefixes(t *testing.T) {
	for _, c := range []struct {
		globs, want string
		all         bool
	}{
		{"lock:*", "lock:", true},
		{"lock:orders:* job:?:lock lock:*", "job: lock:", true},
		{`a\*b* c[12]* exact`, "a*b c exact", true},
		{"lock:* *", "lock:", false},
		{"*.lck", "", false},
	} {
		if got, all := trackedPrefixes(strings.Fields(c.globs)); !slices.Equal(got, strings.Fields(c.want)) || all != c.all {
			t.Errorf("%s: %q, %v", c.globs, got, all)
		}
	}
}

func TestTrackerEndsWhenItIsNotDrained(t *testing.T) {
	now := time.Unix(1000, 0)
	tr := &tracker{tracked: credit{rate: 10}, now: func() time.Time { return now }}
	tr.drain(time.Minute)
	if why := tr.add(node.Notice{Written: []string{"a", "a"}}); why != "" || !slices.Equal(tr.drain(time.Minute), []string{"a"}) {
		t.Fatalf("in time: %q", why)
	}
	now = now.Add(2 * time.Minute)
	if why := tr.add(node.Notice{}); why != trackingUnread {
		t.Errorf("late: %q", why)
	}
}
