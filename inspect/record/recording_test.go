package record

import (
	"fmt"
	"path/filepath"
	"reflect"
	"slices"
	"testing"
	"time"

	"pgregory.net/rapid"

	"dlock/inspect"
	"dlock/inspect/evidence"
)

// recorded writes a history to a file and returns its name with the snapshots.
func recorded(t testing.TB, rt *rapid.T, steps, jitters int) (string, []inspect.Snapshot) {
	name := filepath.Join(t.TempDir(), "r.jsonl")
	w, err := Create(name, DefaultMax, "test")
	if err != nil {
		t.Fatal(err)
	}
	defer w.Close()
	world := newWorld(rt, jitters)
	var live []inspect.Snapshot
	for range steps {
		live = append(live, world.step())
		if len(live) > 1 && world.chance(9) {
			continue // nobody had time to record it
		}
		if world.chance(15) {
			w.since = segmentLeast + 1 + w.frame // a key frame is due
		}
		if err := w.Add(live[len(live)-1]); err != nil {
			t.Fatal(err)
		}
	}
	return name, live
}

func opened(t testing.TB, name string) *Recording {
	t.Helper()
	r, err := Open(name)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { r.Close() })
	return r
}

// What is shown of a moment is what was live, in whatever order one goes to the
// moments.
func TestShowsWhatWasLive(t *testing.T) {
	rapid.Check(t, func(rt *rapid.T) {
		name, live := recorded(t, rt, rapid.IntRange(1, 30).Draw(rt, "steps"), 0)
		r, err := Open(name)
		if err != nil {
			rt.Fatal(err)
		}
		defer r.Close()
		bySeq := map[uint64]inspect.Snapshot{}
		for _, s := range live {
			bySeq[s.Seq] = s
		}
		for range 20 {
			n := rapid.IntRange(0, r.Len()-1).Draw(rt, "at")
			got, err := r.At(n)
			if err != nil {
				rt.Fatal(err)
			}
			if d := difference(bySeq[got.Seq], got, 0); d != "" {
				rt.Fatalf("picture %d of %d (Seq %d): live%s", n, r.Len(), got.Seq, d)
			}
			if got.At.UnixMilli() != r.lines[n].at {
				rt.Fatalf("picture %d is of %v and stands at %v", n, got.At, r.Time(n))
			}
		}
		if r.Damaged() > 0 {
			rt.Fatalf("%d lines cannot be read", r.Damaged())
		}
	})
}

// Moments at which keys end tremble; what is shown is never further from the
// truth than that.
func TestTremblingEndsAreOne(t *testing.T) {
	rapid.Check(t, func(rt *rapid.T) {
		name, live := recorded(t, rt, 15, 8)
		r, err := Open(name)
		if err != nil {
			rt.Fatal(err)
		}
		defer r.Close()
		for n := range r.Len() {
			got, err := r.At(n)
			if err != nil {
				rt.Fatal(err)
			}
			for _, s := range live {
				if s.Seq == got.Seq {
					if d := difference(s, got, 2*jitter); d != "" {
						rt.Fatalf("picture %d: live%s", n, d)
					}
				}
			}
		}
	})
}

// A snapshot stays as it is, whatever the recording is asked for after it.
func TestSnapshotsDoNotChange(t *testing.T) {
	rapid.Check(t, func(rt *rapid.T) {
		name, _ := recorded(t, rt, 20, 0)
		r, err := Open(name)
		if err != nil {
			rt.Fatal(err)
		}
		defer r.Close()
		at := func(n int) inspect.Snapshot {
			s, err := r.At(n)
			if err != nil {
				rt.Fatal(err)
			}
			return s
		}
		first := rapid.IntRange(0, r.Len()-1).Draw(rt, "first")
		kept := at(first)
		again := opened(t, name)
		want, _ := again.At(first)
		for range 10 {
			at(rapid.IntRange(0, r.Len()-1).Draw(rt, "n"))
		}
		if d := difference(want, kept, 0); d != "" {
			rt.Fatalf("it has changed%s", d)
		}
	})
}

// The events of a scan are those that happened, once each, in order.
func TestScanTellsEachEventOnce(t *testing.T) {
	rapid.Check(t, func(rt *rapid.T) {
		name, live := recorded(t, rt, 20, 0)
		r, err := Open(name)
		if err != nil {
			rt.Fatal(err)
		}
		defer r.Close()
		last := live[len(live)-1]
		total, told, missed := last.EventsDropped+uint64(len(last.Events)), uint64(0), uint64(0)
		var end uint64
		if err := r.Scan(0, func(f *Frame) error {
			told, missed = told+uint64(len(f.Events)), missed+f.Missed
			end = f.state.total
			return nil
		}); err != nil {
			rt.Fatal(err)
		}
		first, _ := r.At(0)
		if told+missed+first.EventsDropped != end || end > total {
			rt.Fatalf("%d told, %d missed, %d before, of %d", told, missed, first.EventsDropped, end)
		}
	})
}

// Of more events in one look than are kept, those that are rare are told when the
// recording is gone through, and the others counted.
func TestScanTellsRareEventsOfMany(t *testing.T) {
	name := filepath.Join(t.TempDir(), "r")
	w, err := Create(name, MinMax, "test")
	if err != nil {
		t.Fatal(err)
	}
	defer w.Close()
	before, after := steady(0), steady(1)
	before.Events = []inspect.Event{{At: start, Kind: inspect.NodeFell, Node: "n1"}, {At: start, Kind: inspect.Taken, Key: "k"}}
	after.Events = []inspect.Event{before.Events[0], {At: start, Kind: inspect.NodeWentUp, Node: "n1"}, {At: start, Kind: inspect.LostNode, Key: "k"}}
	after.EventsApart, after.EventsDropped = []uint64{0, 2}, 100
	for _, s := range []inspect.Snapshot{before, after} {
		if err := w.Add(s); err != nil {
			t.Fatal(err)
		}
	}
	var told []inspect.EventKind
	missed := uint64(0)
	if err := opened(t, name).Scan(0, func(f *Frame) error {
		missed += f.Missed
		for _, e := range f.Events {
			told = append(told, e.Kind)
		}
		return nil
	}); err != nil {
		t.Fatal(err)
	}
	if want := []inspect.EventKind{inspect.NodeFell, inspect.Taken, inspect.NodeWentUp, inspect.LostNode}; !slices.Equal(told, want) || missed != 99 {
		t.Errorf("%v and %d missed, want %v and 99", told, missed, want)
	}
}

// fill gives every exported field below v a value that is not its zero value, and
// no other field has.
func fill(v reflect.Value, n *int) {
	*n++
	switch x := v.Addr().Interface().(type) {
	case *time.Time:
		*x = start.Add(time.Duration(*n) * time.Second)
		return
	case *evidence.Moment:
		*x = evidence.MomentOf(start.Add(time.Duration(*n) * time.Second))
		return
	case *time.Duration:
		*x = time.Duration(*n) * time.Second
		return
	case *inspect.Expiry:
		x.At = start.Add(time.Duration(*n) * time.Second)
		return
	}
	switch v.Kind() {
	case reflect.Struct:
		for i := range v.NumField() {
			if v.Type().Field(i).IsExported() && v.Type().Field(i).Name != "Entry" && v.Type().Field(i).Name != "Parts" {
				fill(v.Field(i), n)
			}
		}
	case reflect.Slice:
		v.Set(reflect.MakeSlice(v.Type(), 1, 1))
		fill(v.Index(0), n)
	case reflect.Map: // the companions at the end of a Stream, which is never recorded
	case reflect.Pointer:
		v.Set(reflect.New(v.Type().Elem()))
		fill(v.Elem(), n)
	case reflect.String:
		v.SetString(fmt.Sprint("text ", *n))
	case reflect.Bool:
		v.SetBool(true)
	case reflect.Uint8:
		v.SetUint(uint64(*n % 256))
	case reflect.Uint32, reflect.Uint64:
		v.SetUint(uint64(*n))
	default:
		v.SetInt(int64(*n))
	}
}

// Whatever a snapshot tells is recorded, also what it has not told when this was
// written.
func TestKeepsEveryField(t *testing.T) {
	var s inspect.Snapshot
	fill(reflect.ValueOf(&s).Elem(), new(int))
	l := s.Locks[0]
	l.SetCountsUp(true)
	s.Scan.Percent, s.Scan.Tracking, s.Scan.Untracked = 0, false, "" // AsOf tells what may be missing
	s.Target.DB, s.Target.Databases = 0, nil                         // each lock has its database
	s.Scan.Others, s.Scan.Unread, s.Scan.Outside = 0, 0, 0           // hints for who can search again
	s.Scan.Unsurveyed = false                                        // likewise
	s.Scan.MatchPercent, s.Scan.LockNamesPercent = 0, 0              // like Percent
	s.Scan.Explicit = false                                          // a command that reads the recording has its own globs
	s.Scan.Capped = 0                                                // likewise
	s.Scan.BeyondMatch = false                                       // likewise
	s.Scan.SamplesDenied = false                                     // likewise
	s.Scan.LargestGroup = ""                                         // likewise
	s.Scan.Unsampled = false                                         // likewise
	s.Scan.MorePossible = 0                                          // likewise
	s.Scan.Denied = 0                                                // likewise
	s.Target.Nodes[0].QuarantineEnds = time.Time{}                   // a finding tells it
	s.Target.Nodes[0].RejectsLogin = false                           // advice for a live server
	s.Target.Nodes[0].RepliesLate = false                            // advice for a live server
	l.Copies[0].AbsentAt = 0                                         // only dlock why uses it
	s.Target.Nodes[0].NoMonitor, s.Scan.Misses = false, 0            // advice for a live server
	s.Target.Nodes[0].ReusesArguments = false                        // only a new verdict needs it
	s.Target.Nodes[0].Removed, s.Target.Nodes[0].Primary = nil, ""   // likewise
	s.Target.Nodes[0].RunID, s.Target.Nodes[0].ReplID = "", ""       // they compare live servers
	s.Target.Store = 1                                               // is kept by its name, so it must have one
	l.History[0].OnlyFound, s.Events[0].OnlyFound = false, false     // they follow from Scan.Chosen
	l.History[0].Key = l.ID.Key                                      // as in every history
	s.Groups[0].Recent, s.Endings = nil, nil                         // the totals and P50 follow from them
	s.Groups[0].Evidence = recordedEvidence(s.Groups[0].Evidence)    // the verdicts are recorded instead
	s.Groups[0].Election.LastPolled = time.Time{}                    // a replay learns nothing
	l.MayBeStated, s.MaskedScopes = false, nil                       // only a release needs them
	s.Leaders[0].Unwatched = 0                                       // only another process's leaders have it

	// These qualify the verdict of a live run. A replay has the events and the statistics of the groups instead.
	s.QuorumLostAt = time.Time{}
	s.Target.SlotsWithoutPrimary = nil
	s.Target.Nodes[0].EvictedAt = time.Time{}
	s.Target.Nodes[0].Errors = nil
	l.Traced.TakenOver = time.Time{}
	l.Traced.Holds[0].MayBeEvicted = false
	l.Traced.Holds[0].Overwritten = false

	name := filepath.Join(t.TempDir(), "r")
	w, err := Create(name, MinMax, "test")
	if err != nil {
		t.Fatal(err)
	}
	defer w.Close()
	if err := w.Add(s); err != nil {
		t.Fatal(err)
	}
	got, err := opened(t, name).At(0)
	if err != nil {
		t.Fatal(err)
	}
	if d := difference(s, got, 0); d != "" {
		t.Errorf("it is not what it was%s", d)
	}
	if !got.Locks[0].CountsUp() {
		t.Error("the rising count is missing")
	}
}
