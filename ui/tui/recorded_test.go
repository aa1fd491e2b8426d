package tui

import (
	"path/filepath"
	"reflect"
	"testing"
	"time"

	"pgregory.net/rapid"

	"dlock/inspect"
	"dlock/inspect/record"
)

// asRecorded cuts what a snapshot tells to what a recording keeps of it, and
// sorts its locks as those of an inspection are.
func asRecorded(s inspect.Snapshot) inspect.Snapshot {
	shorten(reflect.ValueOf(&s).Elem(), time.Millisecond)
	s.Interval = min(s.Interval, 10*time.Second)
	for i := range s.Locks {
		shorten(reflect.ValueOf(s.Locks[i]).Elem(), time.Millisecond)
		for c := range s.Locks[i].Copies {
			// When a node was asked is kept to half an interval, and the round
			// trip with it.
			one := &s.Locks[i].Copies[c]
			if one.RTT = 0; !one.SampledAt.IsZero() {
				one.SampledAt, one.RTT = one.SampledAt.Truncate(10*time.Second), 3*time.Millisecond
			}
		}
	}
	inspect.SortLocks(s.Locks, func(l *inspect.Lock) *inspect.Lock { return l })
	return s
}

func shorten(v reflect.Value, to time.Duration) {
	switch x := v.Addr().Interface().(type) {
	case *time.Time:
		if !x.IsZero() {
			*x = time.UnixMilli(x.UnixMilli())
		}
		return
	case *time.Duration:
		*x = x.Truncate(to)
		return
	case *inspect.Expiry:
		if x.Never {
			x.At = time.Time{}
		}
		if !x.At.IsZero() {
			// Ends that are close to one another count as one.
			x.At = x.At.Truncate(100 * time.Millisecond)
		}
	}
	switch v.Kind() {
	case reflect.Struct:
		if known := v.FieldByName("Known"); known.IsValid() && !known.Bool() {
			v.SetZero()
		}
		for i := range v.NumField() {
			f := v.Type().Field(i)
			if !f.IsExported() {
				continue
			}
			unit := to
			if f.Name == "RTT" || f.Name == "ClockOffset" || f.Name == "LookTime" {
				unit = time.Microsecond
			}
			shorten(v.Field(i), unit)
		}
	case reflect.Slice:
		for i := range v.Len() {
			shorten(v.Index(i), to)
		}
	}
}

// The screens over a recording are those that were shown live.
func TestRecordedScreensAreTheLiveOnes(t *testing.T) {
	t.Parallel()
	rapid.Check(t, func(rt *rapid.T) {
		name := filepath.Join(t.TempDir(), "r")
		w, err := record.Create(name, record.DefaultMax, "test")
		if err != nil {
			rt.Fatal(err)
		}
		live := []inspect.Snapshot{asRecorded(kinds())}
		for range rapid.IntRange(0, 3).Draw(rt, "more") {
			next := asRecorded(randomSnapshot().Draw(rt, "snapshot"))
			last := live[len(live)-1]
			next.At = last.At.Add(time.Second) // a recording shows what is earlier first
			// A recording identifies events by their numbers, which an inspection never reuses.
			next.EventsDropped += last.EventsDropped + uint64(len(last.Events))
			live = append(live, next)
		}
		for _, s := range live {
			if err := w.Add(s); err != nil {
				rt.Fatal(err)
			}
		}
		w.Close()
		r, err := record.Open(name)
		if err != nil {
			rt.Fatal(err)
		}
		defer r.Close()
		n := rapid.IntRange(0, len(live)-1).Draw(rt, "n")
		then, err := r.At(n)
		if err != nil {
			rt.Fatal(err)
		}
		keys := []string{"2", "3", "6", "1", "enter"}
		for _, k := range keys {
			show := func(s inspect.Snapshot) string {
				one := newScreen(t, 120, 36, plain, Config{})
				one.now = s.At.Add(300 * time.Millisecond)
				one.load(s)
				one.press(k)
				return one.view()
			}
			if want, got := show(live[n]), show(then); want != got {
				rt.Fatalf("after %s the live screen was\n%s\nand is now\n%s", k, want, got)
			}
		}
	})
}
