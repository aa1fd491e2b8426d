package wording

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
		want   Exclusion
	}{
		"seen for long": {func(l *inspect.Lock) { l.HeldSince = ago(time.Hour) }, NotExcluded},
		"estimated":     {func(l *inspect.Lock) { l.EstimatedSince = ago(time.Hour) }, ExcludedEstimate},
		"expires soon":  {func(l *inspect.Lock) { l.Expiry.At = now.Add(25 * time.Second) }, ExcludedExpiring},
		"renewed": {func(l *inspect.Lock) {
			l.Renewals, l.LastRenewal, l.RenewalPeriod = 2, ago(time.Second), 10*time.Second
		}, ExcludedRenewed},
		"stopped": {func(l *inspect.Lock) {
			l.Renewals, l.LastRenewal, l.RenewalPeriod = 2, ago(time.Minute), 10*time.Second
		}, NotExcluded},
	} {
		l := &inspect.Lock{
			State: inspect.Held, Expiry: inspect.Expiry{At: now.Add(time.Hour)}, Owners: []inspect.Owner{{Token: "t", Holds: true}},
			Findings: []inspect.Finding{{ID: evidence.FindingOverdue}},
		}
		c.change(l)
		got := ExclusionOf(&inspect.Snapshot{}, l, now, c.want != ExcludedExpiring)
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
	now := time.Now()
	for idle, want := range map[time.Duration]Exclusion{5 * time.Second: ExcludedExpiring, 2 * time.Hour: NotExcluded} {
		l := &inspect.Lock{
			State: inspect.Held, Expiry: inspect.Expiry{At: now.Add(25 * time.Second)}, Owners: []inspect.Owner{{Token: "t", Holds: true}},
			Idle: inspect.Known(idle),
		}
		got := ExclusionOf(&inspect.Snapshot{}, l, now, false)
		if got != want {
			t.Errorf("idle for %v: got %d, want %d", idle, got, want)
		}
	}
}
