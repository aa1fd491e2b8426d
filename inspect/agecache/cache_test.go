package agecache

import (
	"os"
	"testing"
	"time"

	"dlock/inspect"
	"dlock/inspect/judge"
	"dlock/lockcore/testdata/ostest"
)

// A lock that is taken again and again by the same name gets no older from one poll to
// the next, and one that stays does.
func TestMemoryOfAWord(t *testing.T) {
	const key, hold = "lock:a", time.Minute
	for _, never := range []bool{false, true} {
		for _, every := range []time.Duration{300 * time.Millisecond, time.Second, 3 * time.Second, time.Minute} {
			for _, taken := range []bool{false, true} {
				now := time.Unix(1_800_000_000, 0)
				ages := Open(t.TempDir(), []string{"a"}, func() time.Time { return now })
				began := now.Add(-time.Hour)
				used := began
				for poll := range 30 {
					if taken {
						// Between two polls, or for long ones after a second.
						began = now.Add(-max(every/2, every-1500*time.Millisecond))
						if every > 10*time.Second {
							began = now.Add(-every + 5*time.Second)
						}
						used = began
					}
					l := &inspect.Lock{ID: inspect.ID{Key: key}, Expiry: inspect.Expiry{Never: never}, Owners: []inspect.Owner{{Token: "worker", Holds: true}}}
					if !never {
						l.Expiry.At = began.Add(2 * hold * 60)
					}
					// The server tells whole seconds.
					used = now.Add(-now.Sub(used).Truncate(time.Second))
					_, l.HeldSince = ages.Since(l.ID, "worker", l.Expiry, used)
					l.Idle = inspect.Known(now.Sub(used))
					if l.HeldSince.IsZero() || used.Before(l.HeldSince) {
						l.HeldSince = used
					}
					l.HeldIsMinimum = true
					if age, truly := now.Sub(l.HeldSince), now.Sub(began); age > truly+time.Second || !taken && age < truly-time.Second {
						t.Errorf("never %v, looks every %v, taken anew %v: at look %d it is %v old, and truly %v", never, every, taken, poll, age, truly)
						break
					}
					ages.Record(now, []*inspect.Lock{l})
					used = now
					now = now.Add(every)
				}
			}
		}
	}
}

func TestMemoryBearsWhateverIsInItsFile(t *testing.T) {
	dir, now := t.TempDir(), time.Unix(1_800_000_000, 0)
	clock := func() time.Time { return now }
	open := func() *Cache { return Open(dir, []string{"b", "a"}, clock) }
	never := inspect.Expiry{Never: true}
	lock := &inspect.Lock{ID: inspect.ID{Key: "lock:a"}, Expiry: never, Owners: []inspect.Owner{{Token: "worker-7", Holds: true}}}
	since := func(ages *Cache, key string, used time.Time) time.Time {
		_, word := ages.Since(inspect.ID{Key: key}, "worker-7", never, used)
		return word
	}

	first, second := open(), open()
	first.Record(now, []*inspect.Lock{lock})
	if err := first.Save(); err != nil {
		t.Fatal(err)
	}
	// Another run that began before does not lose it.
	other := *lock
	other.ID.Key = "lock:b"
	second.Record(now, []*inspect.Lock{&other})
	if err := second.Save(); err != nil {
		t.Fatal(err)
	}
	file := first.file
	info, err := os.Stat(file)
	if err != nil || !ostest.IsPrivate(info) {
		t.Errorf("%v, %v", info, err)
	}
	if ages := open(); !since(ages, "lock:a", now).Equal(now) || !since(ages, "lock:b", now).Equal(now) ||
		!since(ages, "lock:c", now).IsZero() || !since(ages, "lock:a", now.Add(time.Minute)).IsZero() {
		t.Error("something is not remembered, or too much is")
	}
	whole, err := os.ReadFile(file)
	if err != nil {
		t.Fatal(err)
	}
	for _, bad := range []string{"", "\x00\xff", "x 1 2\n", string(whole[:len(whole)/2]), "0 9 1\n" + string(whole)} {
		if err := os.WriteFile(file, []byte(bad), 0o600); err != nil {
			t.Fatal(err)
		}
		since(open(), "lock:a", now)
	}
	// Of too many those stay that were seen last.
	full := open()
	for i := range maxEntries {
		full.known.put(holdHash(i), entry{since: 1, certain: 1, last: now.UnixMilli() - 1})
	}
	full.Record(now, []*inspect.Lock{lock})
	if err := full.Save(); err != nil {
		t.Fatal(err)
	}
	if ages := open(); since(ages, "lock:a", now).IsZero() || ages.known.len() != maxEntries {
		t.Errorf("of too many %d are left, and the newest is not among them", ages.known.len())
	}
	now = now.Add(2 * retention)
	if ages := open(); ages.known.len() != 0 {
		t.Errorf("%d are still remembered", ages.known.len())
	}
}

// Other versions read and write the same file, so the columns must keep their places.
func TestLaterColumnsKeepTheirMeaning(t *testing.T) {
	const since, last, then = 1798555849610, 1798555861229, 1798555859625
	for line, want := range map[string]entry{
		"1 1798555849610 1798555861229 0 1798555861229 1798555859625 3396": {since: since, last: last, certain: last, used: then, watched: 3396},
		"1 1798555849610 1798555861229 1798555889595 1798555859625 0 0 1798555859625 2003": {
			since: since, last: last, ends: 1798555889595, certain: then, renewed: then, period: 2003,
		},
		"1 1798555849610 1798555861229 0 1798555859625 0 0 0 0 0 0 0 0 0 1":       {since: since, last: last, certain: then},
		"1 1798555849610 1798555861229 0 1798555861229 0 0 0 0 1798555849214":     {since: since, last: last, certain: last, young: 1798555849214},
		"1 1798555849610 1798555861229 0 1798555861229 0 0 0 0 0 1798555849610 7": {since: since, last: last, certain: last, first: since, key: 7},
		"1 1798555849610 1798555861229 0 1798555861229 0 0 0 0 0 0 0 1798555849610 -3 1 350 1798555859625 later": {
			since: since, last: last, certain: last, keptAccess: since, clock: -3, trip: 350, hung: then,
		},
	} {
		_, got, ok := parseEntry(line)
		if !ok || got != want {
			t.Errorf("%s: %+v, want %+v", line, got, want)
		}
	}
}

func TestAWatchSharesItsAges(t *testing.T) {
	const token = "5d02c1f0-8a55-4c8e-9f0e-0b7c6f1be8aa"
	dir, now := t.TempDir(), time.Unix(1_800_000_000, 0)
	open := func() *Cache { return Open(dir, []string{"a"}, func() time.Time { return now }) }
	since := now.Add(-time.Hour)
	old := inspect.Lock{
		ID: inspect.ID{Key: "lock:a"}, Expiry: inspect.Expiry{At: now.Add(time.Minute)},
		Owners: []inspect.Owner{{Token: token, Holds: true}}, HeldSince: since, HeldIsMinimum: true,
	}
	young, anonymous := old, old
	young.HeldSince, anonymous.Owners = now.Add(-time.Minute), []inspect.Owner{{Token: "1", Holds: true}}
	first, second := open(), open()
	first.Share(inspect.Snapshot{At: now, Locks: []*inspect.Lock{&old, &anonymous}})
	now = now.Add(time.Second)
	second.Share(inspect.Snapshot{At: now, Locks: []*inspect.Lock{&young}})
	if own, word := open().Since(old.ID, token, old.Expiry, now); !own.Equal(since) || !word.Equal(since) {
		t.Errorf("the older age did not win: %v, %v", own, word)
	}

	renewed := inspect.Expiry{At: now.Add(time.Hour)}
	if own, word := open().Since(old.ID, token, renewed, now); !own.Equal(since) || !word.Equal(since) {
		t.Errorf("renewed during the watch: %v, %v", own, word)
	}
	if own, word := open().Since(old.ID, "1", renewed, now); !own.Equal(since) || !word.IsZero() {
		t.Errorf("a value that names no holder has a new TTL: %v, %v", own, word)
	}
	if !open().SeenSince(old.ID, token, judge.Sighting{Expiry: renewed, Used: now}).IsZero() {
		t.Error("a release relies on the time before the renewal")
	}
	now = now.Add(maxWatched)
	if own, _ := open().Since(old.ID, token, renewed, now); !own.IsZero() {
		t.Errorf("renewed after the watch: %v", own)
	}
}

func TestAReleaseTrustsNoSavedAgeOfANonUniqueValue(t *testing.T) {
	for _, idle := range []time.Duration{0, time.Second, 2 * time.Second} {
		now := time.Unix(1_800_000_000, 0)
		ages := Open(t.TempDir(), []string{"a"}, func() time.Time { return now })
		l := &inspect.Lock{
			ID: inspect.ID{Key: "lock:a"}, Expiry: inspect.Expiry{Never: true},
			Owners: []inspect.Owner{{Token: "worker-1", Holds: true}}, HeldSince: now.Add(-time.Hour), HeldIsMinimum: true,
		}
		ages.Record(now, []*inspect.Lock{l})
		now = now.Add(idle)
		word := ages.SeenSince(l.ID, "worker-1", judge.Sighting{Expiry: l.Expiry, Used: now.Add(-idle), Repeats: true})
		if !word.IsZero() {
			t.Errorf("with an idle time of %s, the age counts from %v", idle, word)
		}
	}
}

func TestRunsInQuickSuccessionDoNotMakeAPolledKeyIdle(t *testing.T) {
	now := time.Unix(1_800_000_000, 0)
	ages := Open(t.TempDir(), []string{"a"}, func() time.Time { return now })
	l := &inspect.Lock{ID: inspect.ID{Key: "lock:a"}, Expiry: inspect.Expiry{At: now.Add(time.Hour)}, Owners: []inspect.Owner{{Token: "worker", Holds: true}}}
	for run := range 30 {
		used := now.Add(-time.Duration(run%2) * time.Second)
		if before := ages.UsedBefore(l.ID, "worker", used); !before.IsZero() {
			used = before
		}
		l.Idle = inspect.Known(now.Sub(used))
		if l.Idle.Value > time.Second {
			t.Fatalf("at run %d it is idle for %v", run, l.Idle.Value)
		}
		ages.Record(now, []*inspect.Lock{l})
		now = now.Add(time.Second)
	}
}

func TestARenewalThatAWatchSawEndsTheProvenAge(t *testing.T) {
	dir, now := t.TempDir(), time.Unix(1_800_000_000, 0)
	clock := func() time.Time { return now }
	read := inspect.Lock{ID: inspect.ID{Key: "lock:a"}, Expiry: inspect.Expiry{At: now.Add(time.Hour)}, Owners: []inspect.Owner{{Token: "t", Holds: true}}}
	watched := read.SeenFrom(now.Add(-time.Hour))
	watched.LastRenewal, watched.RenewalPeriod = now.Add(-3*time.Second), 10*time.Second
	Open(dir, []string{"a"}, clock).Share(inspect.Snapshot{At: now, Locks: []*inspect.Lock{&watched}})

	now = now.Add(time.Second)
	ages := Open(dir, []string{"a"}, clock)
	ages.Strict = true
	since := ages.SeenSince(read.ID, "t", judge.Sighting{Expiry: read.Expiry, Used: now})
	if !since.Equal(watched.LastRenewal) {
		t.Errorf("a release takes the hold to be unchanged for %v", now.Sub(since))
	}
	ages.Record(now, []*inspect.Lock{&read})
	l := ages.WithRenewals(read)
	if !l.LastRenewal.Equal(watched.LastRenewal) || l.RenewalPeriod != watched.RenewalPeriod {
		t.Errorf("renewed at %v, every %v", l.LastRenewal, l.RenewalPeriod)
	}
}

// A renewal right after dlock's read looks like that read, so the next listing carries the old idle time forward.
func TestANewExpiryEndsTheProvenAgeWhateverTheIdleTime(t *testing.T) {
	dir, now := t.TempDir(), time.Unix(1_800_000_000, 0)
	ages := Open(dir, []string{"a"}, func() time.Time { return now })
	l := inspect.Lock{
		ID: inspect.ID{Key: "lock:a"}, Expiry: inspect.Expiry{At: now.Add(time.Hour)}, Owners: []inspect.Owner{{Token: "t", Holds: true}},
		HeldSince: now.Add(-time.Hour), HeldIsMinimum: true, Idle: inspect.Known(time.Hour),
	}
	ages.Record(now, []*inspect.Lock{&l})
	renewed := now.Add(time.Second)
	l.Expiry.At = renewed.Add(2 * time.Hour)
	now = now.Add(time.Minute)
	l.Idle = inspect.Known(time.Hour + time.Minute)
	ages.Record(now, []*inspect.Lock{&l})

	since := ages.SeenSince(l.ID, "t", judge.Sighting{Expiry: l.Expiry, Used: now})
	if !since.Equal(now) {
		t.Errorf("a release takes the hold to be unchanged for %v, and it was renewed %v ago", now.Sub(since), now.Sub(renewed))
	}
}

func TestTheTimeOfAYoungLockLastsUntilARunLacksIt(t *testing.T) {
	dir, now := t.TempDir(), time.Unix(1_800_000_000, 0)
	open := func() *Cache { return Open(dir, []string{"a"}, func() time.Time { return now }) }
	l := &inspect.Lock{ID: inspect.ID{Key: "lock:a"}, Expiry: inspect.Expiry{Never: true}, Owners: []inspect.Owner{{Token: "worker-7", Holds: true}}}
	ages, s, free := open(), entryOf(l, now), now.Add(-time.Second)
	s.young, ages.unsaved = free.UnixMilli(), s.last
	ages.known.put(hashOfHold(l.ID, "worker-7"), s)
	if err := ages.Save(); err != nil {
		t.Fatal(err)
	}
	ages = open()
	if !ages.YoungSince(l.ID, "worker-7").Equal(free) || !ages.YoungSince(l.ID, "worker-8").IsZero() {
		t.Errorf("young since %v", ages.YoungSince(l.ID, "worker-7"))
	}
	elsewhere := open()
	elsewhere.MarkUnidentified()
	if !elsewhere.YoungSince(l.ID, "worker-7").IsZero() {
		t.Error("the time applies to a server that may be another one")
	}
	now = now.Add(time.Minute)
	ages.Record(now, []*inspect.Lock{l})
	if err := ages.Save(); err != nil || !open().YoungSince(l.ID, "worker-7").IsZero() {
		t.Errorf("the time is still saved: %v", err)
	}
}

func TestTheLastRenewalFollowsTheExpiry(t *testing.T) {
	const s = time.Second
	seen := time.Unix(1_800_000_000, 0)
	now := seen
	ages := Open(t.TempDir(), []string{"a"}, func() time.Time { return now })
	l := &inspect.Lock{
		ID: inspect.ID{Key: "lock:a"}, Expiry: inspect.Expiry{At: seen.Add(28 * s)}, Owners: []inspect.Owner{{Token: "t", Holds: true}},
		HeldSince: seen.Add(-time.Hour), HeldIsMinimum: true, Renewals: 9, LastRenewal: seen.Add(-2 * s), RenewalPeriod: 10 * s,
	}
	ages.Record(now, []*inspect.Lock{l})
	now = seen.Add(14 * s)
	for name, c := range map[string]struct {
		expiry time.Duration
		want   time.Time
	}{
		"the same expiry":   {28 * s, l.LastRenewal},
		"one more renewal":  {38 * s, seen.Add(8 * s)},
		"a longer TTL":      {time.Hour, now},
		"an earlier expiry": {16 * s, time.Time{}},
	} {
		last, period := ages.RenewedBefore(l.ID, "t", inspect.Expiry{At: seen.Add(c.expiry)})
		if !last.Equal(c.want) || !last.IsZero() && period != 10*s {
			t.Errorf("%s: %v, every %v", name, last, period)
		}
	}

	// The same token may have been written again with a shorter TTL, later than the estimate says.
	l.Expiry.At, l.LastRenewal = seen.Add(38*s), seen.Add(8*s)
	ages.Record(now, []*inspect.Lock{l})
	since := ages.SeenSince(l.ID, "t", judge.Sighting{Expiry: l.Expiry, Used: now})
	if since.Before(now) {
		t.Errorf("a release takes the hold to be unchanged for %v", now.Sub(since))
	}
}

func TestAnAssumedAgeIsNotSaved(t *testing.T) {
	now := time.Unix(1_800_000_000, 0)
	assumed := now.Add(-11 * time.Hour)
	l := &inspect.Lock{
		ID: inspect.ID{Key: "lock:a"}, Expiry: inspect.Expiry{At: now.Add(13 * time.Hour)}, HeldSince: assumed, EstimatedSince: assumed,
		Owners: []inspect.Owner{{Token: "t", Holds: true, Since: assumed}},
	}
	for _, strict := range []bool{false, true} {
		ages := Open(t.TempDir(), []string{"a"}, func() time.Time { return now })
		ages.Strict = strict
		ages.Record(now, []*inspect.Lock{l})
		since, _ := ages.Since(l.ID, "t", l.Expiry, now)
		if !since.Equal(now) {
			t.Errorf("strict is %v: held since %v, first seen at %v", strict, since, now)
		}
	}
}
