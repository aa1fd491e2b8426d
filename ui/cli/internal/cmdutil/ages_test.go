package cmdutil

import (
	"context"
	"errors"
	"testing"
	"testing/synctest"
	"time"

	"dlock/inspect"
	"dlock/inspect/agecache"
	"dlock/inspect/dialect"
	"dlock/inspect/evidence"
	"dlock/inspect/store"
	"dlock/lockcore/node"
	"dlock/ui/cli/internal/clitest"
)

func TestOnlyAnUnbrokenHoldAgesBetweenRuns(t *testing.T) {
	wait := func(since int64) dialect.Extra {
		return dialect.Extra{Waiting: 1, WaitingKnown: true, Waiters: []dialect.Waiter{{Token: "bob", Since: time.Unix(since, 0)}}}
	}
	fence := func(n int64) dialect.Extra { return dialect.Extra{Fence: n, FenceKnown: true} }
	for name, c := range map[string]struct {
		first, second dialect.Extra
		holder        string
		want          time.Duration
	}{
		"the same wait":  {wait(1), wait(1), "ann", 62 * time.Second},
		"another wait":   {wait(1), wait(2), "ann", 2 * time.Second},
		"handed over":    {wait(1), wait(1), "cy", 2 * time.Second},
		"nobody waits":   {holder: "ann", want: 2 * time.Second},
		"the same fence": {fence(1), fence(1), "ann", 62 * time.Second},
		"another fence":  {fence(1), fence(2), "ann", 2 * time.Second},
	} {
		synctest.Test(t, func(t *testing.T) {
			dir := t.TempDir()
			run := func(l *evidence.Listing) time.Duration {
				ages := agecache.Open(dir, []string{"db"}, time.Now)
				server := clitest.OneLockStore{List: func() *evidence.Listing { return l }}
				in := inspect.Open([]store.Server{server}, inspect.Config{Memory: ages.NamedMemory()})
				s, err := caching(ages, 0, nil, inspect.Config{}, func(inspect.Config) Inspector { return in }).Get(t.Context(), "a")
				if err != nil || ages.Save() != nil {
					t.Fatal("not read or not saved:", err)
				}
				return s.At.Sub(s.Locks[0].HeldSince).Round(time.Second)
			}
			run(clitest.AdvisoryLock("ann", 2*time.Second, c.first))
			time.Sleep(time.Minute)
			if got := run(clitest.AdvisoryLock(c.holder, 2*time.Second, c.second)); got != c.want {
				t.Errorf("%s: %s, want %s", name, got, c.want)
			}
		})
	}
}

func TestAWatchStartsAgainForAnotherServer(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		ages := agecache.Open(t.TempDir(), []string{"db"}, time.Now)
		leadTo := func(run string) {
			ages.Follow(map[string]node.Identity{"db": {Run: run, Uptime: time.Hour}})
		}
		leadTo("first")
		server := clitest.OneLockStore{List: func() *evidence.Listing { return clitest.AdvisoryLock("ann", time.Second, dialect.Extra{}) }}
		log := new(inspect.HoldLog)
		log.Seed(inspect.Groups{{Pattern: "job:*", Endings: inspect.Endings{Released: 9}, Last: time.Now()}})
		config := inspect.Config{Memory: ages.NamedMemory(), Holds: log}
		in := caching(ages, 0, nil, config, func(c inspect.Config) Inspector { return inspect.Open([]store.Server{server}, c) })
		ctx, end := context.WithTimeout(t.Context(), 100*time.Second)
		defer end()
		time.AfterFunc(90*time.Second, func() { leadTo("second") })
		var last inspect.Snapshot
		if err := in.Watch(ctx, func(s inspect.Snapshot) { last = s }); !errors.Is(err, context.DeadlineExceeded) {
			t.Fatal(err)
		}
		if age := last.At.Sub(last.Locks[0].HeldSince); age > time.Minute || last.Groups.Of("job:1") != nil {
			t.Errorf("the second server's lock is %v old, and its groups are %v", age, last.Groups)
		}
	})
}
