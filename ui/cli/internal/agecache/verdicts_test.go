package agecache

import (
	"os"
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
		"unchanged":            {read(token, inAnHour), read(token, inAnHour), time.Minute, true, true},
		"looks like data":      {read("1", inAnHour), read("1", inAnHour, inspect.Data), 0, true, true},
		"token without TTL":    {read(token, never), read(token, never), 0, true, true},
		"constant without TTL": {read("1", never), read("1", never), 0, true, false},
		"renewed":              {read(token, inAnHour), read(token, inspect.Expiry{At: inAnHour.At.Add(time.Minute)}), 0, true, false},
		"waiters have left":    {read(token, inAnHour), withEmptyQueue, 0, true, false},
		"new holder":           {read(token, inAnHour), read("other", inAnHour), 0, false, false},
		"other database":       {read(token, inAnHour), inOtherDatabase, 0, false, false},
		"outdated":             {read(token, inAnHour), read(token, inAnHour), 6 * time.Minute, false, false},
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
		State:    inspect.Held,
		Owners:   []inspect.Owner{{Token: "worker-7", Holds: true}},
		Findings: []inspect.Finding{{ID: evidence.FindingOverdue, Severity: inspect.High}},
		Refused:  58,
		Heard:    &inspect.Heard{FailedAttempts: 64},
	}
	v, _ := verdictOf(l, time.Now())
	if v.Refused != 64 {
		t.Errorf("%d attempts were saved, want 64", v.Refused)
	}
}
