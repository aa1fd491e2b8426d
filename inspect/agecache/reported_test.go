package agecache

import (
	"testing"
	"time"

	"dlock/inspect"
	"dlock/inspect/dialect"
)

func TestAHiddenHolderKeepsItsAgeThroughARenewalAfterTheExportersPoll(t *testing.T) {
	const key, token = "lock:session", "web-1:4242"
	polled := time.UnixMilli(1_800_000_000_000)
	since := polled.Add(-time.Hour)
	r := NewReported(func() time.Time { return polled.Add(time.Second) })
	r.Add(polled, ReportedHold{
		Key:         key,
		Token:       dialect.HideHashes(dialect.Mask(token)),
		Since:       since,
		Expiry:      inspect.Expiry{At: polled.Add(5 * time.Second)},
		LastRenewal: polled.Add(-2 * time.Second),
		Period:      2500 * time.Millisecond,
	})

	renewed := inspect.Expiry{At: polled.Add(7500 * time.Millisecond)}
	got := r.Of(inspect.ID{Key: key}, token, renewed, time.Time{})
	if !got.Since.Equal(since) || !got.SinceIfRepeated.Equal(since) {
		t.Errorf("held since %v: %+v", since, got)
	}
	// The next holder of a value such as 1 looks like a renewal.
	got = r.Of(inspect.ID{Key: key}, "1", renewed, time.Time{})
	if !got.SinceIfRepeated.IsZero() {
		t.Errorf("for the value 1: %+v", got)
	}
}

// A command may see a hold before the exporter does. A later bound would contradict that, and so be ignored.
func TestAReportedStartAllowsForTheExportersInterval(t *testing.T) {
	since := time.UnixMilli(1_800_000_000_000)
	for _, c := range []struct {
		isSeen          bool
		notBefore, want time.Time
	}{
		{true, since.Add(-5 * time.Second), since.Add(-5 * time.Second)},
		{true, since.Add(-100 * time.Millisecond), since.Add(-time.Second)},
		{true, time.Time{}, since.Add(-time.Second)},
		{false, since.Add(-5 * time.Second), since.Add(-5 * time.Second)},
		{false, time.Time{}, time.Time{}},
	} {
		r := NewReported(func() time.Time { return since })
		never := inspect.Expiry{Never: true}
		r.Add(since, ReportedHold{Key: "lock:a", Token: "web-1:7", Since: since, StartSeen: c.isSeen, NotBefore: c.notBefore, Expiry: never})
		got := r.Of(inspect.ID{Key: "lock:a"}, "web-1:7", never, time.Time{})
		if got.StartSeen != c.isSeen || !got.NotBefore.Equal(c.want) {
			t.Errorf("with %+v: %+v", c, got)
		}
	}
}
