package cli

import (
	"context"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"dlock/inspect"
	"dlock/inspect/dialect"
	"dlock/inspect/evidence"
	"dlock/inspect/store"
)

// oneListing is a store with one lock.
type oneListing struct {
	store.Server
	list func() *evidence.Listing
}

func (s oneListing) Describe() store.Description {
	return store.Description{Name: "n1", Addr: "db", Timeout: time.Minute, Store: s.list().Store}
}

func (s oneListing) Look(_ context.Context, r store.Request) store.Report {
	return r.AnswerFrom(map[string]evidence.Sample{"a": s.list().Sample("a")}, &evidence.Trip{Sent: time.Now(), Received: time.Now()})
}

// queried is an advisory lock whose holder ran a query so long ago.
func queried(token string, idle time.Duration, x dialect.Extra) *evidence.Listing {
	return &evidence.Listing{
		Store: dialect.Postgres, Session: true, Extra: x, HeldBy: map[string]time.Time{token: time.Now().Add(-idle)},
		Decoded: dialect.Decoded{Kind: dialect.Advisory, Holders: []dialect.Holder{{Token: token}}},
	}
}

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
				m := openMemory(dir, []string{"db"}, time.Now)
				in := inspect.Open([]store.Server{oneListing{list: func() *evidence.Listing { return l }}}, inspect.Config{Earlier: m.sinceNamed})
				s, err := (&remembering{in, m}).Get(t.Context(), "a")
				if err != nil || m.save() != nil {
					t.Fatal("not read or not saved:", err)
				}
				return s.At.Sub(s.Locks[0].HeldSince).Round(time.Second)
			}
			run(queried("ann", 2*time.Second, c.first))
			time.Sleep(time.Minute)
			if got := run(queried(c.holder, 2*time.Second, c.second)); got != c.want {
				t.Errorf("%s: %s, want %s", name, got, c.want)
			}
		})
	}
}

func TestAQueryOfTheHolderKeepsTheWatchedAge(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		start := time.Now()
		server := oneListing{list: func() *evidence.Listing {
			return queried("ann", (time.Since(start)+30*time.Second)%(40*time.Second), dialect.Extra{})
		}}
		ctx, stop := context.WithTimeout(t.Context(), time.Minute)
		defer stop()
		var last inspect.Snapshot
		_ = inspect.Open([]store.Server{server}, inspect.Config{}).Watch(ctx, func(s inspect.Snapshot) { last = s })
		if got := start.Sub(last.Locks[0].HeldSince); got != 30*time.Second {
			t.Errorf("held since %s before the first look", got)
		}
	})
}

func TestDoctorTellsOfWaitsWithoutTimes(t *testing.T) {
	l := &evidence.Listing{
		Store: dialect.Etcd, Life: time.Minute, Trace: "Look in the logs.", Extra: dialect.Extra{Waiting: 2, WaitingKnown: true},
		Decoded: dialect.Decoded{Kind: dialect.Mutex, Holders: []dialect.Holder{{Token: "2f/7"}}},
	}
	s, err := inspect.Open([]store.Server{oneListing{list: func() *evidence.Listing { return l }}}, inspect.Config{}).Look(t.Context())
	if f := diagnose(s, nil); err != nil || len(f) != 1 || !strings.Contains(f[0].Text, "nor how old the hold is") || !strings.HasSuffix(f[0].Advice, l.Trace) {
		t.Errorf("%+v, %v", f, err)
	}
	for _, c := range nodeTable(s).columns {
		if c.title == "ROLE" || c.title == "CLOCK" {
			t.Errorf("the column %s is empty", c.title)
		}
	}
}
