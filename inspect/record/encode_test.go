package record

import (
	"bytes"
	"os"
	"path/filepath"
	"slices"
	"testing"
	"time"

	"pgregory.net/rapid"

	"dlock/inspect"
	"dlock/inspect/evidence"
)

// reread returns a copy of a lock that was read again at this time.
func reread(l *inspect.Lock, at time.Time) *inspect.Lock {
	out := *l
	out.Copies = slices.Clone(l.Copies)
	for c := range out.Copies {
		out.Copies[c].SampledAt = at
	}
	return &out
}

// sharedStep returns a snapshot that shares most of its locks with the one before, as those of a Watch do.
func (w *world) sharedStep(before inspect.Snapshot) inspect.Snapshot {
	if len(before.Locks) == 0 || w.chance(4) {
		s := w.step()
		for i, l := range s.Locks {
			at := slices.IndexFunc(before.Locks, func(old *inspect.Lock) bool { return old.ID == l.ID })
			if at >= 0 && !w.chance(3) {
				s.Locks[i] = before.Locks[at]
			}
		}
		return s
	}

	w.at = w.at.Add(time.Duration(w.n(1000)) * time.Millisecond)
	s := before
	s.At = w.at
	s.Locks = slices.Clone(s.Locks)
	i := w.n(len(s.Locks) - 1)
	changed := *s.Locks[i]
	switch w.n(11) {
	case 0:
		s.Locks[i] = reread(&changed, w.ago(1500))
	case 1:
		s.Interval = time.Duration(1+w.n(50)) * 100 * time.Millisecond
	case 2:
		changed.Idle = inspect.Known(time.Duration(w.n(60_000)) * time.Millisecond)
		s.Locks[i] = &changed
	case 3: // The recording rounds the time of this finding.
		changed.Findings = []inspect.Finding{{ID: "stuck", At: evidence.MomentOf(w.at.Add(time.Microsecond))}}
		s.Locks[i] = &changed
	case 4: // The lock's history lacks this event.
		w.happens(inspect.Event{At: w.at, Kind: inspect.Renewed, Key: changed.ID.Key})
		s.Events, s.EventsApart, s.EventsDropped = slices.Clone(w.events), w.apart, w.dropped
	case 5:
		s.Locks = slices.Delete(s.Locks, i, i+1)
	case 6: // The key is there twice.
		changed.Renewals++
		s.Locks = slices.Insert(s.Locks, i+w.n(1), &changed)
	default:
		s.Locks = before.Locks
	}
	return s
}

// The encoder skips comparisons for a lock that it has seen before. It has never seen a copy, and compares all of it.
func TestSharedLocksAreRecordedLikeCopies(t *testing.T) {
	rapid.Check(t, func(rt *rapid.T) {
		dir := t.TempDir()
		shared, err := Create(filepath.Join(dir, "shared"), DefaultMax, "test")
		must(t, err)
		defer shared.Close()
		copied, err := Create(filepath.Join(dir, "copied"), DefaultMax, "test")
		must(t, err)
		defer copied.Close()

		w := newWorld(rt, 40)
		var s inspect.Snapshot
		for range 60 {
			s = w.sharedStep(s)
			if w.chance(25) { // A key frame is due.
				shared.since = DefaultMax
				copied.since = DefaultMax
			}
			must(t, shared.Add(s))
			unshared := s
			unshared.Locks = nil
			for _, l := range s.Locks {
				unshared.Locks = append(unshared.Locks, new(*l))
			}
			must(t, copied.Add(unshared))
		}

		got, err := os.ReadFile(shared.name)
		must(t, err)
		want, err := os.ReadFile(copied.name)
		must(t, err)
		if !bytes.Equal(got, want) {
			rt.Fatalf("with shared locks:\n%s\nwith copies:\n%s", got, want)
		}
	})
}

func TestUnchangedLocksAreNotComparedAgain(t *testing.T) {
	w, err := Create(filepath.Join(t.TempDir(), "r"), DefaultMax, "test")
	must(t, err)
	defer w.Close()
	s := steady(0)
	for range 3 {
		s.At = s.At.Add(time.Second)
		must(t, w.Add(s))
	}
	s.Locks = slices.Clone(s.Locks)
	s.Locks[7] = new(*s.Locks[7])
	must(t, w.Add(s))
	if got := w.enc.unsettled; len(got) != 1 || got[0].lock != s.Locks[7] {
		t.Errorf("%d of %d locks were compared, want only the new one", len(got), len(s.Locks))
	}
}
