package release

import (
	"testing"
	"time"

	"dlock/inspect"
)

var noon = time.Date(2026, 3, 14, 12, 0, 0, 0, time.UTC)

func expiresIn(d time.Duration) inspect.Expiry { return inspect.Expiry{At: noon.Add(d)} }

// lockOn has a copy of the token with each expiry.
func lockOn(token string, expiries ...inspect.Expiry) *inspect.Lock {
	l := &inspect.Lock{ID: inspect.ID{Key: "lock:a"}, Type: "string", State: inspect.Held, Owners: []inspect.Owner{{Token: token, Holds: true}}}
	for i, e := range expiries {
		name := "n" + string(rune('1'+i))
		l.Copies = append(l.Copies, inspect.Copy{Node: name, Answer: inspect.AnswerHeld, Token: token, HasToken: true, Expiry: e})
		l.Owners[0].Votes = append(l.Owners[0].Votes, name)
	}
	return l
}

func TestAPrintedHoldMatchesOnlyItself(t *testing.T) {
	never, minute := inspect.Expiry{Never: true}, expiresIn(time.Minute+400*time.Millisecond)
	permit := func(until time.Duration) *inspect.Lock {
		l := lockOn("1", never)
		l.Type, l.Owners[0].Until = "zset", noon.Add(until)
		return l
	}
	nodeDown := lockOn("1", minute, expiresIn(time.Hour))
	nodeDown.Copies[1].Answer = inspect.AnswerUnreachable
	for name, c := range map[string]struct {
		was, is *inspect.Lock
		want    DifferenceKind
	}{
		"same":                {lockOn("1", minute), lockOn("1", expiresIn(time.Minute+700*time.Millisecond)), SameHold},
		"renewed":             {lockOn("1", minute), lockOn("1", expiresIn(62*time.Second)), OtherExpiry},
		"lower TTL":           {lockOn("1", minute), lockOn("1", expiresIn(time.Second)), OtherExpiry},
		"gained a TTL":        {lockOn("1", never), lockOn("1", minute), GainedTTL},
		"lost its TTL":        {lockOn("1", minute), lockOn("1", never), LostTTL},
		"nodes differ":        {lockOn("1", minute, never, expiresIn(time.Hour)), lockOn("1", minute, never, expiresIn(time.Hour)), SameHold},
		"renewed on one node": {lockOn("1", minute, minute), lockOn("1", minute, expiresIn(time.Hour)), OtherExpiry},
		"a node is down":      {lockOn("1", minute, minute), nodeDown, SameHold},
		"unreadable":          {lockOn("1", minute), lockOn("1", inspect.Expiry{}), NotComparable},
		"same deadline":       {permit(time.Minute), permit(time.Minute), SameHold},
		"later deadline":      {permit(time.Minute), permit(time.Hour), OtherTimestamp},
	} {
		hold, err := ParseHoldID(HoldIDOf(c.was, "1").String())
		if err != nil {
			t.Fatalf("%s: %v", name, err)
		}
		got := hold.Compare(c.is, "1")
		if got.Kind != c.want {
			t.Errorf("%s: %s: got %v, want %v", name, hold, got, c.want)
		}
	}
	lowered := HoldIDOf(lockOn("1", expiresIn(time.Minute)), "1").Compare(lockOn("1", expiresIn(time.Second)), "1")
	if lowered.By != 59*time.Second {
		t.Errorf("the expiry differs by %v, want 59s", lowered.By)
	}
	for _, bad := range []string{"", "expires", "expires:soon", "no-ttl:2026-03-14T12:00:00Z", "no-ttl,", "no-ttl,unknown", "born:2026-03-14T12:00:00Z"} {
		if _, err := ParseHoldID(bad); err == nil {
			t.Errorf("%q was accepted", bad)
		}
	}
}
