package agecache

import (
	"testing"
	"time"

	"dlock/inspect"
	"dlock/inspect/dialect"
	"dlock/inspect/evidence"
	"dlock/inspect/judge"
)

const randomToken = "5d02c1f0-8a55-4c8e-9f0e-0b7c6f1be8aa"

func heldLock(token string, since time.Time, ends inspect.Expiry) *inspect.Lock {
	return new(inspect.Lock{
		ID: inspect.ID{Key: "lock:a"}, Library: dialect.Unknown, Expiry: ends,
		Owners: []inspect.Owner{{Token: token, Holds: true}},
	}.SeenFrom(since))
}

func TestAnAgeLastsThroughRenewalsBetweenRuns(t *testing.T) {
	const s, ttl = time.Second, 30 * time.Second
	for name, c := range map[string]struct {
		token           string
		age, pause      time.Duration
		renewed         bool
		ttl             time.Duration
		single, between bool // the second run reads once; another run does so before it
		strict          bool
		want            bool
	}{
		"a token that was renewed":     {token: randomToken, age: 15 * s, renewed: true, pause: 4 * time.Minute, ttl: ttl, want: true},
		"an old token":                 {token: randomToken, age: time.Minute, pause: 10 * s, ttl: ttl, want: true},
		"after a single read":          {token: randomToken, age: time.Minute, renewed: true, pause: time.Minute, ttl: ttl, between: true, want: true},
		"a short hold":                 {token: randomToken, age: 15 * s, pause: 10 * s, ttl: ttl},
		"long after the first run":     {token: randomToken, age: 15 * s, renewed: true, pause: time.Hour, ttl: ttl},
		"an earlier expiry":            {token: randomToken, age: time.Minute, renewed: true, pause: s, ttl: 2 * s},
		"a periodic check":             {token: randomToken, age: time.Minute, renewed: true, pause: 10 * s, ttl: ttl, single: true},
		"a release":                    {token: randomToken, age: time.Minute, renewed: true, pause: 10 * s, ttl: ttl, strict: true},
		"16 hex digits":                {token: "ee7cc5d0efebfea7", age: time.Minute, renewed: true, pause: 10 * s, ttl: ttl, want: true},
		"16 hex digits in a release":   {token: "ee7cc5d0efebfea7", age: time.Minute, renewed: true, pause: 10 * s, ttl: ttl, strict: true},
		"a constant":                   {token: "1", age: time.Minute, renewed: true, pause: 10 * s, ttl: ttl},
		"a process":                    {token: "web-2:812", age: time.Minute, renewed: true, pause: 10 * s, ttl: ttl},
		"a UUID that names its thread": {token: randomToken + ":17", age: time.Minute, renewed: true, pause: 10 * s, ttl: ttl},
	} {
		dir, now := t.TempDir(), time.Unix(1_800_000_000, 0)
		open := func(polling bool) *Cache {
			ages := Open(dir, []string{"a"}, func() time.Time { return now })
			ages.polling.Store(polling)
			return ages
		}
		record := func(ages *Cache, l *inspect.Lock) {
			ages.Record(now, []*inspect.Lock{l})
			if err := ages.Save(); err != nil {
				t.Fatal(err)
			}
		}
		l := heldLock(c.token, now.Add(-c.age), inspect.Expiry{At: now.Add(ttl)})
		if c.renewed {
			l.LastRenewal = now
		}
		record(open(true), l)
		if c.between {
			now = now.Add(c.pause)
			record(open(false), heldLock(c.token, now, inspect.Expiry{At: now.Add(ttl)}))
		}
		now = now.Add(c.pause)
		ages, ends := open(!c.single), inspect.Expiry{At: now.Add(c.ttl)}
		ages.Strict = c.strict
		own, word := ages.Since(l.ID, c.token, ends, now)
		if own.Equal(l.HeldSince) != c.want || own.IsZero() == c.want || !word.IsZero() {
			t.Errorf("%s: a unique token is held since %v, and another value since %v", name, own, word)
		}
		renewed, _ := ages.RenewedBefore(l.ID, c.token, ends)
		if c.want && !renewed.Equal(now) {
			t.Errorf("%s: last renewed %v ago", name, now.Sub(renewed))
		}
	}
}

func TestAReleaseTrustsTheAgeOfAUniqueTokenWhateverTheIdleTime(t *testing.T) {
	for _, never := range []bool{false, true} {
		now := time.Unix(1_800_000_000, 0)
		began, ends := now, inspect.Expiry{Never: never}
		if !never {
			ends.At = now.Add(time.Hour)
		}
		ages := Open(t.TempDir(), []string{"a"}, func() time.Time { return now })
		for range 5 {
			l := heldLock(randomToken, now, ends)
			l.Idle = inspect.Known(time.Duration(0))
			ages.Record(now, []*inspect.Lock{l})
			now = now.Add(time.Minute)
		}
		own := ages.SeenSince(inspect.ID{Key: "lock:a"}, randomToken, judge.Sighting{Expiry: ends, Used: now})
		word := ages.SeenSince(inspect.ID{Key: "lock:a"}, randomToken, judge.Sighting{Expiry: ends, Used: now, Repeats: true})
		if !own.Equal(began) || !word.IsZero() {
			t.Errorf("without a TTL is %v: a unique token is held since %v, and another value since %v", never, own, word)
		}
	}
}

func TestASlowReadIsNotTakenForARenewal(t *testing.T) {
	const stall = 350 * time.Millisecond
	for name, c := range map[string]struct {
		firstTrip, secondTrip, moved time.Duration
		isSame                       bool
	}{
		"the first is slow":          {firstTrip: stall, moved: stall, isSame: true},
		"the second is slow":         {secondTrip: stall, moved: -stall, isSame: true},
		"neither is slow":            {moved: stall},
		"a slow read is never later": {secondTrip: stall, moved: stall},
		"a very slow read":           {firstTrip: time.Minute, moved: 2 * time.Second},
	} {
		dir, now := t.TempDir(), time.Unix(1_800_000_000, 0)
		open := func() *Cache { return Open(dir, []string{"a"}, func() time.Time { return now }) }
		l := heldLock(randomToken, now.Add(-time.Hour), inspect.Expiry{At: now.Add(time.Hour)})
		l.Copies = []inspect.Copy{{Answer: inspect.AnswerHeld, RTT: c.firstTrip}}
		ages := open()
		ages.Record(now, []*inspect.Lock{l})
		if err := ages.Save(); err != nil {
			t.Fatal(err)
		}

		now = now.Add(5 * time.Second)
		read := judge.Sighting{Expiry: inspect.Expiry{At: l.Expiry.At.Add(c.moved)}, Trip: c.secondTrip}
		since := open().SeenSince(l.ID, randomToken, read)
		if since.Equal(l.HeldSince) != c.isSame {
			t.Errorf("%s: it was seen since %v", name, since)
		}
	}
}

func TestALaterRunRecallsAHangAndTheAgeOfItsRandomToken(t *testing.T) {
	const token, ttl = "ee7cc5d0efebfea7", 10 * time.Second
	dir, now := t.TempDir(), time.Unix(1_800_000_000, 0)
	open := func() *Cache {
		ages := Open(dir, []string{"a"}, func() time.Time { return now })
		ages.MarkPolling()
		return ages
	}
	id := inspect.ID{Key: "lock:a"}
	history := judge.NewHistory(judge.Rules{Quorum: 1, Statements: judge.Statements{{Glob: id.Key, MaxHold: 20 * time.Second}}})
	track := new(judge.Track)
	poll := func(reply evidence.Sample) *inspect.Lock {
		now = now.Add(time.Second)
		reply.Asked = &evidence.Trip{Sent: now, Received: now}
		node := &judge.NodeStatus{Name: "n1", State: judge.NodeUp}
		history.Begin(now, time.Second)
		defer history.End()
		return history.Step(track, id, judge.Ballots{{Node: node, Answers: true, Sampled: true, Sample: reply}}).Lock
	}
	l := poll(evidence.Sample{})
	reading := evidence.Decode(dialect.Text(id.Key, token), dialect.Libraries{})
	for age := range 31 {
		l = poll(evidence.Sample{Presence: evidence.Present, Reading: reading, Life: ttl - time.Duration(age%3)*time.Second})
	}
	ages := open()
	ages.Record(now, []*inspect.Lock{l})
	if err := ages.Save(); err != nil {
		t.Fatal(err)
	}

	hung := now
	proven := open().SeenSince(id, token, judge.Sighting{Expiry: l.Expiry, Used: now, Repeats: true})
	if proven.Before(l.LastRenewal) && !proven.IsZero() {
		t.Errorf("a release relies on %v before the last renewal", l.LastRenewal.Sub(proven))
	}
	now = now.Add(5 * time.Minute)
	since, _ := open().Since(id, token, inspect.Expiry{At: now.Add(ttl)}, now)
	if since.IsZero() || !since.Equal(l.HeldSince) {
		t.Errorf("held since %v, want %v", since, l.HeldSince)
	}
	if !open().HungAt(id, token).Equal(hung) || !open().HungAt(id, randomToken).IsZero() {
		t.Errorf("hung at %v, and another token at %v", open().HungAt(id, token), open().HungAt(id, randomToken))
	}
	now = now.Add(hangRetention)
	if !open().HungAt(id, token).IsZero() {
		t.Error("an old hang is recalled")
	}
}
