package release

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"dlock/inspect"
	"dlock/inspect/evidence"
)

func TestExclusionOf(t *testing.T) {
	now := time.Date(2026, 3, 4, 5, 6, 7, 0, time.UTC)
	ago := func(d time.Duration) time.Time { return now.Add(-d) }
	for name, c := range map[string]struct {
		change func(*inspect.Lock)
		want   Reason
	}{
		"seen for long": {func(l *inspect.Lock) { *l = l.SeenFrom(ago(time.Hour)) }, Selected},
		"estimated":     {func(l *inspect.Lock) { l.EstimatedSince = ago(time.Hour) }, Estimated},
		"expires soon":  {func(l *inspect.Lock) { l.Expiry.At = now.Add(25 * time.Second) }, Expiring},
		"renewed": {func(l *inspect.Lock) {
			l.Renewals, l.LastRenewal, l.RenewalPeriod = 2, ago(time.Second), 10*time.Second
		}, Renewed},
		"stopped": {func(l *inspect.Lock) {
			*l = l.SeenFrom(ago(time.Hour))
			l.Renewals, l.LastRenewal, l.RenewalPeriod = 2, ago(time.Minute), 10*time.Second
		}, Selected},
	} {
		l := &inspect.Lock{
			State: inspect.Held, Expiry: inspect.Expiry{At: now.Add(time.Hour)}, Owners: []inspect.Owner{{Token: unique, Holds: true}},
			Findings: []inspect.Finding{{ID: evidence.FindingOverdue}},
		}
		c.change(l)
		got := Conditions{HeldFor: time.Minute, Overdue: c.want != Expiring, List: true}.Exclusion(l, nil, now)
		if got != c.want {
			t.Errorf("%s: got %d, want %d", name, got, c.want)
		}
	}
}

func TestOnlyALongListOmitsKeysFromItsGuard(t *testing.T) {
	now := time.Now()
	locks := []*inspect.Lock{
		{ID: inspect.ID{Key: "soon"}, Expiry: inspect.Expiry{At: now.Add(time.Minute)}},
		{ID: inspect.ID{Key: "late"}, Expiry: inspect.Expiry{At: now.Add(time.Hour)}},
	}
	keys := KeysToGuard(locks, now)
	if len(keys) != 2 {
		t.Errorf("of a short list: %v", keys)
	}
	for n := range inspect.MaxGuarded {
		locks = append(locks, &inspect.Lock{ID: inspect.ID{Key: fmt.Sprint(n)}, Expiry: inspect.Expiry{Never: true}})
	}
	keys = KeysToGuard(locks, now)
	if slices.Contains(keys, "soon") || slices.Index(keys, "late") != inspect.MaxGuarded {
		t.Errorf("of a long list: %v", keys)
	}
}

func TestALockThatExpiresSoonIsSelectedIfNoWatchdogRenewsIt(t *testing.T) {
	now := start
	for idle, want := range map[time.Duration]Reason{5 * time.Second: Expiring, 2 * time.Hour: Selected} {
		l := &inspect.Lock{
			State: inspect.Held, Expiry: inspect.Expiry{At: now.Add(25 * time.Second)}, Owners: []inspect.Owner{{Token: "t", Holds: true}},
			Idle: inspect.Known(idle),
		}
		got := Conditions{HeldFor: time.Minute, List: true}.Exclusion(l, nil, now)
		if got != want {
			t.Errorf("idle for %v: got %d, want %d", idle, got, want)
		}
	}
}
