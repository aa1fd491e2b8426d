package judge

import (
	"strings"
	"testing"
	"time"

	"dlock/inspect/dialect"
	"dlock/inspect/evidence"
)

func TestSign(t *testing.T) {
	const s, hour = time.Second, time.Hour
	now := time.Unix(1e9, 0)
	for name, c := range map[string]struct {
		held, full, left, idle, renewed, period time.Duration
		want                                    Sign
	}{
		"just taken":                 {held: 6 * s, full: 30 * s, left: 24 * s, want: SignTaken},
		"taken a while ago":          {held: 120 * s, full: hour, left: hour, want: SignNone},
		"renewed in time":            {held: hour, left: 9 * s, renewed: 21 * s, period: 10 * s, want: SignRenewed},
		"renewal overdue":            {held: hour, left: 8 * s, renewed: 22 * s, period: 10 * s, want: SignStopped},
		"renewed once, then no more": {held: 40 * s, full: 30 * s, left: 5 * s, renewed: 25 * s, want: SignStopped},
		"a leader at the first look": {held: hour, left: 24 * s, idle: 6 * s, want: SignNone},
		"a dead leader, one look":    {held: hour, left: 5 * s, idle: 25 * s, want: SignUnrenewed},
		"a dead leader, watched":     {held: hour, full: 30 * s, left: 5 * s, want: SignUnrenewed},
		"old, with a long lease":     {held: hour, left: hour, want: SignNone},
		"a long lease, not due yet":  {held: hour, left: 2 * hour / 3, idle: hour / 3, want: SignNone},
		"a long lease, long unused":  {held: hour, left: 9 * hour, idle: hour, want: SignUnrenewed},
	} {
		l := Lock{
			State: Held, Library: dialect.Dlock, HeldSince: now.Add(-c.held), FullTTL: c.full,
			Expiry: evidence.Expiry{At: now.Add(c.left)}, Idle: evidence.Known(c.idle), RenewalPeriod: c.period,
		}
		if c.held == hour {
			l.Flags = []Flag{Stuck}
		}
		if c.renewed > 0 {
			l.LastRenewal = now.Add(-c.renewed)
		}
		if got := l.Sign(now); got != c.want || l.Is(WordSilent, now) != c.want.Silent() {
			t.Errorf("%s: sign %d, want %d", name, got, c.want)
		}
		unexpiring, shared, split := l, l, l
		unexpiring.Expiry, shared.Owners, split.State = evidence.Expiry{Never: true}, []Owner{{Holds: true}, {Holds: true}}, Split
		if unexpiring.Sign(now) != SignEndless || shared.Sign(now) != SignSeveral || split.Sign(now) != SignNoHolder {
			t.Errorf("%s: a sign where none can be known", name)
		}
	}
}

func TestOneLookSaysNoMoreThanItKnows(t *testing.T) {
	const s = time.Second
	now := time.Unix(1e9, 0)
	for _, one := range []struct {
		left, idle   time.Duration // no time left stands for no expiry
		text, advice string
	}{
		{20 * s, 2 * s, "20s. With 20s left, the lock was either renewed or acquired with a TTL of 2m40s or more.", "dlock watch KEY"},
		{time.Hour, 140 * s, "longer than 20s.", "dlock watch KEY"},
		{5 * s, 25 * s, "; not renewed for at least 25s.", "dead, or never renews"},
		{0, 2 * s, "longer than 20s.", "Check the holder"},
	} {
		l := Lock{
			State: Held, Flags: []Flag{Stuck}, HeldSince: now.Add(-140 * s), Idle: evidence.Known(one.idle), Expiry: evidence.Expiry{At: now.Add(one.left)},
		}
		c := Case{History: &History{now: now, Rules: Rules{StuckAfter: 20 * s}}, lock: &l}
		if one.left == 0 {
			l.Expiry = (evidence.Expiry{Never: true})
			if strings.Contains(c.noExpiryText(), "used") {
				t.Error(c.noExpiryText())
			}
		}
		if !strings.HasSuffix(c.stuckText(), one.text) || !strings.Contains(c.stuckAdvice(), one.advice) {
			t.Errorf("%+v: %s %s", one, c.stuckText(), c.stuckAdvice())
		}
	}
}

func TestHolderThatRenewsLateIsNotSilent(t *testing.T) {
	const s = time.Second
	now := time.Unix(1e9, 0)
	for library, silent := range map[string]bool{"redis-py": true, "node-redlock": false} {
		first := Lock{State: Held, Library: library, Flags: []Flag{Stuck}, FullTTL: 30 * s, Expiry: evidence.Expiry{At: now.Add(s)}}
		second := first
		second.Renewals, second.LastRenewal = 1, now.Add(-29*s)
		if first.Silent(now) != silent || second.Silent(now) != silent {
			t.Errorf("%s with 1 s of 30 left: signs %d and %d", library, first.Sign(now), second.Sign(now))
		}
	}
}
