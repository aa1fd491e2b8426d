package harness

import (
	"context"
	"strings"
	"time"

	"dlock/inspect"
	"dlock/inspect/agecache"
	"dlock/ui/tui"
)

// SaveSightings saves that earlier runs have seen the present holds of some keys for a time, which proves that age.
// They reached the first node by url. It returns the environment for the next run.
func (s *Site) SaveSightings(url string, seenFor time.Duration, keys ...string) (env []string) {
	s.T.Helper()
	elsewhere := *s
	elsewhere.State = s.T.TempDir()
	var read inspect.Snapshot
	LiveOn(s.T, &elsewhere, func(ctx context.Context, _ tui.Config, source tui.Source) (err error) {
		read, err = source.Get(ctx, keys...)
		return err
	})

	ages := agecache.Open(s.State, []string{strings.TrimPrefix(url, "redis://")}, time.Now)
	for _, l := range read.Locks {
		ages.Record(read.At, []*inspect.Lock{new(l.SeenFrom(read.At.Add(-seenFor)))})
	}
	if err := ages.Save(); err != nil {
		s.T.Fatal(err)
	}
	return []string{"DLOCK_NODES=" + url, "XDG_STATE_HOME=" + s.State, "DLOCK_AUDIT=none"}
}

// SetSeen is [Site.SetIdle] for a hold that dlock has seen for those two hours.
func (s *Site) SetSeen(key, value string, ttl time.Duration) {
	s.T.Helper()
	s.SetIdle(key, value, ttl)
	s.SaveSightings(s.URLs[0], 2*time.Hour, key)
}
