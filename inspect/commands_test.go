package inspect

import (
	"fmt"
	"strconv"
	"testing"
	"time"

	"dlock/demo/lab"
	"dlock/demo/lab/labtest"
)

// fillOld stores locks that no client has touched for ten minutes.
func (f *field) fillOld(locks int) {
	ctx, c := f.t.Context(), f.clients[0]
	for n := range locks {
		key := fmt.Sprint("lock:", n)
		c.Set(ctx, key, labtest.Token(n), 0)
		if err := c.Do(ctx, "restore", key, time.Hour.Milliseconds(), c.Dump(ctx, key).Val(), "replace", "idletime", 600).Err(); err != nil {
			f.t.Fatal(err)
		}
	}
}

func TestAWatchSendsTheEstimatedCommands(t *testing.T) {
	t.Parallel()
	const locks, polls = 60, 27
	for name, c := range map[string]struct{ screen, tracked bool }{"no screen": {}, "a screen": {screen: true}, "tracked": {tracked: true}} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			config := Config{Interval: MinInterval}
			if c.tracked {
				config = rareScans
			}
			f := newField(t, lab.Process, 1, config)
			if c.tracked {
				crowd(t, f.clients[0])
			}
			if c.screen {
				var visible []string
				for n := range locks / 2 {
					visible = append(visible, fmt.Sprint("lock:", n))
				}
				f.SetVisible(visible)
			}
			f.fillOld(locks)
			w := f.watch()
			s := w.until("all locks", func(s Snapshot) bool { return s.Complete && s.Scan.Tracking == c.tracked })
			server := WatchedServer{Info: f.clients[0].Info(t.Context()).Val(), AllowsTracking: true, At: s.At}
			for _, l := range s.Locks {
				server.Copies = append(server.Copies, l.Copies[0])
			}
			count := func() (commands float64) {
				w.betweenPolls(func() {
					commands, _ = strconv.ParseFloat(f.clients[0].InfoMap(t.Context(), "stats").Item("Stats", "total_commands_processed"), 64)
				})
				return commands
			}
			began, before := time.Now(), count()
			for range polls - 1 {
				w.until("a poll", func(Snapshot) bool { return true })
			}
			sent, estimate := count()-before, EstimateCommands(config, server, c.screen)
			// A busy machine makes the polls take longer. The first seconds have more reads of values than later ones.
			least, most := 0.75*estimate*(polls*MinInterval).Seconds(), 1.5*estimate*time.Since(began).Seconds()
			if sent < least || sent > most {
				t.Errorf("%.0f commands in %d polls, want %.0f to %.0f", sent, polls, least, most)
			}
		})
	}
}

// Locks that a Watch does not read, because the server reports writes, still get all their events.
func TestUnreadLocksHaveTheirEvents(t *testing.T) {
	t.Parallel()
	f := newField(t, lab.Process, 1, rareScans)
	crowd(t, f.clients[0])
	f.fillOld(5)
	w := f.watch()
	w.untilTracking()
	c := f.clients[0]
	for _, step := range []struct {
		key    string
		change func(key string)
		event  EventKind
	}{
		{"lock:0", func(key string) { c.Del(t.Context(), key) }, Released},
		{"lock:0", func(key string) { f.set(key, labtest.Token(10), time.Hour, 1) }, Taken},
		{"lock:1", func(key string) { f.set(key, labtest.Token(11), time.Hour, 1) }, HandedOver},
		{"lock:2", func(key string) { c.Expire(t.Context(), key, 2*time.Hour) }, Renewed},
		{"lock:3", func(key string) { c.Persist(t.Context(), key) }, WentNoTTL},
		{"lock:4", func(string) { c.FlushDB(t.Context()) }, Released},
	} {
		w.betweenPolls(func() { step.change(step.key) })
		w.untilLock(string(step.event), step.key, func(l Lock) bool { return len(l.History) > 0 && l.History[len(l.History)-1].Kind == step.event })
	}
}
