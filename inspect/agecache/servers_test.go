package agecache

import (
	"os"
	"path/filepath"
	"slices"
	"testing"
	"time"

	"dlock/lockcore/node"
)

func TestMutesStayWithTheirServer(t *testing.T) {
	const day = 24 * time.Hour
	first := node.Identity{Run: "run1", Histories: []string{"history1"}, Setup: "6379 /etc/redis.conf", Uptime: day}
	for name, c := range map[string]struct {
		anHourLater node.Identity
		same        bool
	}{
		"the same process":       {node.Identity{Run: "run1", Setup: first.Setup, Uptime: day + time.Hour}, true},
		"restarted":              {node.Identity{Run: "run2", Setup: first.Setup, Uptime: time.Minute}, true},
		"its promoted replica":   {node.Identity{Run: "run2", Histories: []string{"history2", "history1"}, Setup: "6380 ", Uptime: day}, true},
		"one that ran beside it": {node.Identity{Run: "run2", Histories: []string{"history2"}, Setup: first.Setup, Uptime: day}, false},
		"one with another setup": {node.Identity{Run: "run2", Setup: "6380 ", Uptime: time.Minute}, false},
	} {
		dir, now := t.TempDir(), time.Now()
		run := func(id node.Identity) *Cache {
			cache := Open(dir, []string{"127.0.0.1:6379"}, func() time.Time { return now })
			cache.Follow(map[string]node.Identity{"127.0.0.1:6379": id})
			return cache
		}
		// This run has not identified the server.
		if err := Open(dir, []string{"127.0.0.1:6379"}, time.Now).SaveMuted([]string{"lock:*"}); err != nil || run(first).Muted() == nil {
			t.Fatal("the mute was not kept:", err)
		}
		now = now.Add(time.Hour)
		if muted := run(c.anHourLater).Muted(); (muted != nil) != c.same {
			t.Errorf("%s has the mutes %q", name, muted)
		}
		if !c.same && run(first).Muted() == nil {
			t.Errorf("after %s, the first server has lost its mute", name)
		}
	}
}

func TestTwoLiveViewsKeepEachOthersMutes(t *testing.T) {
	dir := t.TempDir()
	open := func() *Cache {
		c := Open(dir, []string{"db"}, time.Now)
		c.Muted()
		return c
	}
	save := func(c *Cache, globs ...string) {
		if err := c.SaveMuted(globs); err != nil {
			t.Fatal(err)
		}
	}
	save(open(), "old", "kept")
	one, other := open(), open()
	save(one, "kept", "a")
	save(other, "old", "kept", "b")
	if got := open().Muted(); !slices.Equal(got, []string{"kept", "a", "b"}) {
		t.Errorf("saved %q", got)
	}
}

func TestSavedMutesAreFoundUnderTheirName(t *testing.T) {
	dir := t.TempDir()
	file := filepath.Join(dir, "dlock", "muted.13c30d16c0415f00")
	if err := os.Mkdir(filepath.Dir(file), 0o700); err != nil {
		t.Fatal(err)
	}
	if err := os.WriteFile(file, []byte(`["lock:job:*"]`), 0o600); err != nil {
		t.Fatal(err)
	}
	cache := Open(dir, []string{"127.0.0.1:28022", "127.0.0.1:28021", "127.0.0.1:28023"}, time.Now)
	if got := cache.Muted(); !slices.Equal(got, []string{"lock:job:*"}) {
		t.Errorf("muted %q", got)
	}
}
