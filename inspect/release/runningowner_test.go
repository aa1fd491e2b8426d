package release

import (
	"slices"
	"testing"
	"time"

	"dlock/inspect"
	"dlock/inspect/evidence"
)

func ofWeb3(l *inspect.Lock) { l.Owners[0].Name = "web-3" }

// watchOfWeb3 returns a watch of one lock, whose first holder it calls web-3.
func watchOfWeb3(l *inspect.Lock) *Watch {
	w := new(Watch)
	w.AddOwned(with(l, ofWeb3), l.Owners[0].Token, nil, start)
	return w
}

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
		"a new key may be data":    {with(with(stored{"b", otherUnique, inAnHour, 0}.read(end), ofWeb3), onlyPossible), Selected},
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
		w.DetectAcquisitions([]*inspect.Lock{c.then}, end)
		young, _ := w.EvidenceOf("job", unique)
		old, _ := w.EvidenceOf("old", unique)
		if young.LeftOut != c.want || old.LeftOut != c.want {
			t.Errorf("%s: reasons %d and %d, want %d for both", name, young.LeftOut, old.LeftOut, c.want)
		}
	}
}

func TestTheReleaseOfAHoldWithoutATTLShowsARunningOwner(t *testing.T) {
	w := watchOfWeb3(stored{key: "a", token: unique}.read(start))
	w.Read([]*inspect.Lock{stored{key: "a"}.read(start)}, start)
	if !w.OwnerIsRunning() {
		t.Error("the release counts as an expiry")
	}
}

func TestWhichHoldsOfAnOwnerAreGuarded(t *testing.T) {
	young := stored{key: "a", token: "web-3"}
	for name, c := range map[string]struct {
		lock *inspect.Lock
		want []string
	}{
		"young, without a TTL":     {young.read(start), []string{"a"}},
		"old":                      {stored{key: "a", token: unique, idle: time.Hour}.read(start), nil},
		"old, but it may repeat":   {stored{key: "a", token: "web-3", idle: time.Hour}.read(start), []string{"a"}},
		"its expiry shows a write": {stored{key: "a", token: "web-3", expires: start.Add(time.Hour)}.read(start), nil},
		"other holders write it":   {with(young.read(start), sharedWithWeb4), nil},
	} {
		got := watchOfWeb3(c.lock).OwnedKeysToGuard()
		if !slices.Equal(got, c.want) {
			t.Errorf("%s: %q, want %q", name, got, c.want)
		}
	}
}

func TestAWriteThatAGuardSawShowsARunningOwner(t *testing.T) {
	for name, c := range map[string]struct {
		change    inspect.Change
		isRunning bool
	}{
		"a write to the key":   {inspect.ChangeWritten, true},
		"a write to its batch": {inspect.ChangeInBatch, true},
		"a lost connection":    {inspect.ChangeUnknown, false},
	} {
		l := stored{key: "a", token: "web-3"}.read(start)
		w := watchOfWeb3(l)
		w.Written(new(inspect.Guard), map[string]inspect.Change{"a": c.change}, start)
		if w.Spares("a", "web-3") != c.isRunning || w.OwnerIsInDoubt() == c.isRunning {
			t.Errorf("%s: spared is %t, in doubt is %t", name, w.Spares("a", "web-3"), w.OwnerIsInDoubt())
		}
		if w.Done() != c.isRunning {
			t.Errorf("%s: done is %t", name, w.Done())
		}
		isSuggested := len(w.Suggested([]*inspect.Lock{l})) == 1
		if isSuggested == c.isRunning {
			t.Errorf("%s: suggested is %t", name, isSuggested)
		}
	}
}

func TestPollingProvesAnAgeOnlyIfItWouldShowAHandover(t *testing.T) {
	const idle, polled = time.Second, time.Hour
	lock := func(token string) *inspect.Lock { return stored{key: "a", token: token, idle: idle}.read(start) }
	timestamp := func(l *inspect.Lock) { l.Owners[0].Since = start.Add(-polled) }
	declaredData := func(l *inspect.Lock) { l.Findings = []inspect.Finding{{ID: evidence.FindingDeclaredData}} }
	for name, c := range map[string]struct {
		lock  *inspect.Lock
		token string
		want  time.Duration
	}{
		"a unique token":              {lock(unique), unique, polled},
		"a constant":                  {lock(constant), constant, 0},
		"a constant with a TTL":       {stored{"a", constant, start.Add(time.Hour), idle}.read(start), constant, polled},
		"a constant with a timestamp": {with(lock(constant), timestamp), constant, 0},
		"a constant without a plan":   {with(lock(constant), declaredData), constant, 0},
		"a session":                   {with(lock(constant), inPostgres), constant, polled},
		"a second holder":             {with(lock(unique), sharedWithWeb4), "web-4", 0},
	} {
		*c.lock = c.lock.SeenFrom(start.Add(-polled))
		got := ageOfHold(c.lock, c.token, start)
		if got != c.want {
			t.Errorf("%s: %v, want %v", name, got, c.want)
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
