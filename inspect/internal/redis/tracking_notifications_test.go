package redis

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"dlock/inspect/evidence"
)

func TestNoticePatterns(t *testing.T) {
	const events = "__keyevent@2__:del __keyevent@2__:expired __keyevent@2__:evicted"
	for flags, want := range map[evidence.Maybe[string]]string{
		{}:                    `__keyspace@2__:a\*:* ` + events,
		evidence.Known("AKE"): `__keyspace@2__:a\*:*`,
		evidence.Known("xE"):  events,
		evidence.Known(""):    "",
	} {
		if got := strings.Join(noticePatterns(flags, 2, []string{"a*:"}, true), " "); got != want {
			t.Errorf("%v: %s", flags, got)
		}
	}
}

func TestTakeNotice(t *testing.T) {
	now := time.Unix(1000, 0)
	n := &notices{credit: credit{rate: 1e6}, written: map[string]struct{}{}, about: map[string]struct{}{"lock:a": {}}}
	take := func(channel, message string) {
		n.take(channel, message, func(key string) bool { return strings.HasPrefix(key, "lock:") }, now)
	}
	take("__keyevent@3__:expired", "lock:__:b")
	take("__keyevent@3__:expired", "cache:1")
	take("__keyspace@3__:lock:c", "keymiss")
	take("__keyspace@3__:lock:a", "set")
	take("__keyspace@3__:lock:a", "del")
	take("__keyevent@3__:del", "lock:a")
	want := []evidence.KeyEnd{{Key: "lock:__:b", Cause: evidence.KeyExpired, At: now}, {Key: "lock:a", Cause: evidence.KeyDeleted, At: now}}
	if !slices.Equal(n.endings, want) || n.count != 3 || len(n.written) != 1 {
		t.Errorf("%+v", n)
	}
	for k := range 2 * maxEndings {
		take(fmt.Sprint("__keyspace@3__:lock:", k), "evicted")
	}
	if len(n.endings) != maxEndings {
		t.Errorf("%d endings wait", len(n.endings))
	}
}

func TestNotificationsPauseWhenTheyExceedTheBudget(t *testing.T) {
	now, patterns := time.Unix(1000, 0), noticePatterns(evidence.Maybe[string]{}, 0, []string{"lock:"}, true)
	for channel, left := range map[string]int{"__keyevent@0__:del": 1, "__keyspace@0__:lock:a": 0} {
		n := &notices{credit: credit{rate: 10}}
		for range 10*burst + 1 {
			n.take(channel, "del", func(string) bool { return false }, now)
		}
		if got := n.wanted(patterns, now); len(got) != left || len(n.wanted(patterns, now.Add(mutedFor))) <= left {
			t.Errorf("after a flood on %s: %q", channel, got)
		}
	}
}
