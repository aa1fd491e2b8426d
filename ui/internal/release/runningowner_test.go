package release

import (
	"testing"
	"time"

	"dlock/inspect"
)

func ofWeb3(l *inspect.Lock) { l.Owners[0].Name = "web-3" }

func TestWhatShowsThatAnOwnerIsRunning(t *testing.T) {
	inAnHour := start.Add(time.Hour)
	end := start.Add(maxRenewalWait)
	job := stored{"job", unique, inAnHour, 0}
	for name, c := range map[string]struct {
		then *inspect.Lock
		want Reason
	}{
		"nothing changes":          {with(stored{"a", unique, inAnHour, 0}.read(end), ofWeb3), Selected},
		"a hold expires":           {stored{key: "short"}.read(end), Selected},
		"another holder acquires":  {stored{"b", otherUnique, inAnHour, 0}.read(end), Selected},
		"a scan finds an old hold": {with(stored{"b", otherUnique, inAnHour, time.Hour}.read(end), ofWeb3), Selected},
		"a renewal":                {stored{"a", unique, inAnHour.Add(time.Minute), 0}.read(end), OwnerRunning},
		"a release":                {stored{key: "a"}.read(end), OwnerRunning},
		"a new token":              {with(stored{"short", otherUnique, inAnHour, 0}.read(end), ofWeb3), OwnerRunning},
		"a new key":                {with(stored{"b", otherUnique, inAnHour, 0}.read(end), ofWeb3), OwnerRunning},
	} {
		var w Watch
		for _, s := range []stored{
			job, {"a", unique, inAnHour, 0}, {"short", unique, start.Add(time.Second), 0}, {"old", unique, inAnHour, time.Hour},
		} {
			w.AddOwned(with(s.read(start), ofWeb3), unique, nil, start)
		}
		w.Read([]*inspect.Lock{job.read(end), c.then}, end)
		w.NoteAcquisitions([]*inspect.Lock{c.then}, end)
		young, _ := w.EvidenceOf("job", unique)
		old, _ := w.EvidenceOf("old", unique)
		if young.LeftOut != c.want || old.LeftOut != c.want {
			t.Errorf("%s: reasons %d and %d, want %d for both", name, young.LeftOut, old.LeftOut, c.want)
		}
	}
}

func TestPollingProvesNoAgeOfAConstantWithoutATTL(t *testing.T) {
	for token, want := range map[string]time.Duration{constant: time.Second, unique: time.Hour} {
		l := stored{key: "a", token: token, idle: time.Second}.read(start)
		l.HeldSince = start.Add(-time.Hour)
		got := ageOfHold(l, token, start)
		if got != want {
			t.Errorf("%s: %v, want %v", token, got, want)
		}
	}
}

func TestAYoungHoldWaitsForASignOfItsOwner(t *testing.T) {
	for lock, want := range map[stored]time.Duration{
		{"no TTL", unique, time.Time{}, 5 * time.Second}:                maxRenewalWait,
		{"not renewed", unique, start.Add(time.Hour), 40 * time.Second}: 20 * time.Second,
		{"short TTL", unique, start.Add(10 * time.Second), 0}:           9 * time.Second,
	} {
		var w Watch
		w.AddOwned(with(lock.read(start), ofWeb3), unique, nil, start)
		got := w.End().Sub(start)
		if got != want {
			t.Errorf("%s: it waits for %v, want %v", lock.key, got, want)
		}
	}
}

func TestAnOldHoldWaitsBrieflyAndIsNotReadAgain(t *testing.T) {
	for lock, want := range map[stored]time.Duration{
		{"no TTL", unique, time.Time{}, time.Hour}:                     minOwnerWait,
		{"long TTL", unique, start.Add(time.Hour), 65 * time.Second}:   minOwnerWait,
		{"late in its TTL", unique, start.Add(time.Minute), time.Hour}: minOwnerWait,
	} {
		var w Watch
		w.AddOwned(with(lock.read(start), ofWeb3), unique, nil, start)
		w.Read(nil, start.Add(want-time.Millisecond))
		if w.Done() || w.End().Sub(start) != want || w.Keys() != nil {
			t.Errorf("%s: it reads %q until %v", lock.key, w.Keys(), w.End())
		}
		w.Read(nil, start.Add(want))
		e, _ := w.EvidenceOf(lock.key, unique)
		if !w.Done() || e.LeftOut != Selected {
			t.Errorf("%s: done: %t, reason %d", lock.key, w.Done(), e.LeftOut)
		}
	}
}

func TestALongSearchDoesNotShortenTheWaitForTheOwner(t *testing.T) {
	for search, want := range map[time.Duration]time.Duration{
		20 * time.Second: 20*time.Second + maxRenewalWait,
		45 * time.Second: shortTime, // the hold is old by then
	} {
		w := Watch{SearchEnded: start.Add(search)}
		w.AddOwned(with(stored{key: "a", token: unique}.read(start), ofWeb3), unique, nil, start)
		got := w.End().Sub(start)
		if got != want {
			t.Errorf("after a search of %v, the watch ends at %v, want %v", search, got, want)
		}
	}
}

func TestAListByAgeHasNoRunningOwner(t *testing.T) {
	w, _ := watchAmongBusy([]string{"busy", "dead"}, map[string]int{"busy": 1}, 0)
	busy, _ := w.Evidence("busy")
	if busy.LeftOut != Changed || w.OwnerIsRunning() {
		t.Errorf("reason %d, owner running: %t", busy.LeftOut, w.OwnerIsRunning())
	}
}
