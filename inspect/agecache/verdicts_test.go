package agecache

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"dlock/inspect"
	"dlock/inspect/dialect"
	"dlock/inspect/evidence"
)

func TestAVerdictIsRestoredOnlyForTheSameHold(t *testing.T) {
	const token = "1ba2c3d4-1111-4222-8333-44445555582e"
	start := time.Now()
	inAnHour := inspect.Expiry{At: start.Add(time.Hour)}
	never := inspect.Expiry{Never: true}
	read := func(value string, end inspect.Expiry, flags ...inspect.Flag) *inspect.Lock {
		return &inspect.Lock{
			ID: inspect.ID{Key: "billing:run"}, Library: dialect.Unknown, State: inspect.Held, Flags: flags, Expiry: end,
			Owners: []inspect.Owner{{Token: value, Holds: true}},
		}
	}
	withEmptyQueue := read(token, inAnHour)
	withEmptyQueue.Waiters = inspect.Known(0)
	inOtherDatabase := read(token, inAnHour)
	inOtherDatabase.ID.DB = 1

	for name, c := range map[string]struct {
		first, second   *inspect.Lock
		after           time.Duration
		found, restored bool
	}{
		"unchanged":             {read(token, inAnHour), read(token, inAnHour), time.Minute, true, true},
		"looks like data":       {read(token, inAnHour), read(token, inAnHour, inspect.Data), 0, true, true},
		"constant, same expiry": {read("1", inAnHour), read("1", inAnHour), 0, true, false},
		"name, same expiry":     {read("web-3:812", inAnHour), read("web-3:812", inAnHour), 0, true, false},
		"token without TTL":     {read(token, never), read(token, never), 0, true, false},
		"constant without TTL":  {read("1", never), read("1", never), 0, true, false},
		"renewed":               {read(token, inAnHour), read(token, inspect.Expiry{At: inAnHour.At.Add(time.Minute)}), 0, true, false},
		"waiters have left":     {read(token, inAnHour), withEmptyQueue, 0, true, false},
		"new holder":            {read(token, inAnHour), read("other", inAnHour), 0, false, false},
		"other database":        {read(token, inAnHour), inOtherDatabase, 0, false, false},
		"outdated":              {read(token, inAnHour), read(token, inAnHour), 6 * time.Minute, false, false},
	} {
		t.Run(name, func(t *testing.T) {
			cache := Open(t.TempDir(), []string{"redis:6379"}, func() time.Time { return start.Add(c.after) })
			save := func(l *inspect.Lock) {
				if err := cache.SaveVerdicts(start, []*inspect.Lock{l}); err != nil {
					t.Fatal(err)
				}
			}
			stuck := *c.first
			stuck.Refused = 9
			stuck.Findings = []inspect.Finding{{ID: evidence.FindingOverdue, Severity: inspect.High, Text: token}}
			save(&stuck)
			saved, err := os.ReadFile(cache.currentFile(verdictsFile, 0))
			if err != nil || strings.Contains(string(saved), token) {
				t.Errorf("the file: %v, %s", err, saved)
			}

			v, found := cache.Verdicts().Of(c.second)
			restored := found && v.Restore(c.second, "Text.", "Advice.") != nil
			if found != c.found || restored != c.restored || c.second.Status().Problem() {
				t.Errorf("found %v, restored %v, and the read is %s", found, restored, c.second.Status())
			}
			save(c.first)
			if len(cache.Verdicts()) > 0 {
				t.Error("the verdict has outlasted a later run that found no problem")
			}
		})
	}
}

func TestAVerdictCountsTheAttemptsFromBeforeTheFirstRead(t *testing.T) {
	l := &inspect.Lock{
		State:       inspect.Held,
		Owners:      []inspect.Owner{{Token: "worker-7", Holds: true}},
		Findings:    []inspect.Finding{{ID: evidence.FindingOverdue, Severity: inspect.High}},
		Refused:     58,
		TraceResult: &inspect.TraceResult{FailedAttempts: 64},
	}
	v, _ := verdictOf(l, time.Now())
	if v.Refused != 64 {
		t.Errorf("%d attempts were saved, want 64", v.Refused)
	}
}

func stuckLock(key, token string) *inspect.Lock {
	return &inspect.Lock{
		ID:       inspect.ID{Key: key},
		State:    inspect.Held,
		Owners:   []inspect.Owner{{Token: token, Holds: true}},
		Findings: []inspect.Finding{{ID: evidence.FindingOverdue, Severity: inspect.High}},
	}
}

func TestAReleaseDropsOnlyTheVerdictOfItsKey(t *testing.T) {
	dir := t.TempDir()
	open := func() *Cache { return Open(dir, []string{"redis:6379"}, time.Now) }
	view := open()
	view.Forget(inspect.ID{Key: "a"}, "1") // before there is a file

	locks := []*inspect.Lock{stuckLock("a", "1"), stuckLock("b", "1"), stuckLock("c", "1")}
	for range 2 { // a view outlasts several runs of why
		if err := open().SaveVerdicts(time.Now(), locks); err != nil {
			t.Fatal(err)
		}
		view.Forget(locks[0].ID, "1")
		view.Forget(locks[1].ID, "entry:0123456789abcdef")
		view.Forget(inspect.ID{Key: "c", DB: 1}, "1")
		for _, l := range locks {
			_, found := open().Verdicts().Of(l)
			if found != (l.ID.Key == "c") {
				t.Errorf("%s has a verdict: %v", l.ID.Key, found)
			}
		}
	}
}

func TestVerdictsOfTheLastReleaseOpen(t *testing.T) {
	// As 0.21.0 writes it. The hashes are those of the lock below.
	const saved = `{"17368215577629527305":{"at":"2027-01-01T00:38:44.883058534Z","status":"blocking","unconfirmed":true,` +
		`"findings":[{"id":"unrenewed","severity":"high","unconfirmed":true}],"key":8520497289926050557,` +
		`"expires":"2027-01-01T01:18:05.404479317Z","estimated":"2027-01-01T00:18:05.404479317Z","refused":26}}`
	const token = "1ba2c3d4-1111-4222-8333-44445555582e"
	now := time.Date(2027, 1, 1, 0, 39, 0, 0, time.UTC)
	expires := time.Date(2027, 1, 1, 1, 18, 5, 404479317, time.UTC)
	read := &inspect.Lock{
		ID:      inspect.ID{Key: "billing:run"},
		Library: dialect.Unknown,
		State:   inspect.Held,
		Expiry:  inspect.Expiry{At: expires},
		Owners:  []inspect.Owner{{Token: token, Holds: true}},
	}

	cache := Open(t.TempDir(), []string{"redis:6379"}, func() time.Time { return now })
	file := cache.currentFile(verdictsFile, 0)
	if err := os.MkdirAll(filepath.Dir(file), 0o700); err != nil {
		t.Fatal(err)
	}
	if err := os.WriteFile(file, []byte(saved), 0o600); err != nil {
		t.Fatal(err)
	}

	v, found := cache.Verdicts().Of(read)
	l := v.Restore(read, "Text.", "Advice.")
	if !found || l == nil {
		t.Fatalf("found %v, restored %v", found, l)
	}
	isWhole := l.Refused == 26 && l.EstimatedSince.Equal(expires.Add(-time.Hour))
	if l.Status().String() != "blocking?" || !isWhole {
		t.Errorf("%s, %d attempts, since %s", l.Status(), l.Refused, l.EstimatedSince)
	}
	cache.Forget(read.ID, token)
	if len(cache.Verdicts()) > 0 {
		t.Error("the verdict has outlasted a release")
	}
}
