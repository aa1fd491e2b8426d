package poll

import (
	"errors"
	"fmt"
	"reflect"
	"slices"
	"testing"
	"time"

	"pgregory.net/rapid"

	"dlock/inspect/dialect"
	"dlock/inspect/evidence"
	"dlock/inspect/judge"
	"dlock/inspect/store"
)

// Classifying only the keys that have changed or reached a deadline gives the same locks as classifying all keys, in
// each snapshot or once at the end.
func TestKeptLocksEqualRecomputedOnes(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		now := time.Now()
		i := inspectorOf(3, Config{StuckAfter: 20 * time.Second})
		i.now = func() time.Time { return now }
		kept, plain := schedulerOf(i).inspection, newInspection(i, forWatch)
		keys := []string{"lock:a", "lock:b", "lock:c", "lock:d", "lock:part"}
		values := []*evidence.Reading{text("one"), text("two"), text("three")}
		renewing := values[0].Decoded()
		renewing.Habits.Renews = 3 * time.Second
		values[0].Take(values[0].Entry(), renewing, values[0].Recognised().Dialect)
		ends := make(map[string]time.Time)
		used := make(map[string]*evidence.Trip)
		// Expiries are equal or far apart, since a reused lock's expiry may be slightly off.
		began := now
		ttl := func(d time.Duration) time.Duration { return d - now.Sub(began)%(100*time.Millisecond) }
		both := func(do func(s *inspection)) {
			do(kept)
			do(plain)
		}
		for range rapid.IntRange(1, 40).Draw(t, "steps") {
			now = now.Add(time.Duration(rapid.IntRange(1, 8000).Draw(t, "after")) * time.Millisecond)
			switch at := rapid.IntRange(0, 2).Draw(t, "node"); rapid.IntRange(0, 9).Draw(t, "what") {
			case 0:
				both(func(s *inspection) {
					sendReport(s, at, store.Report{Err: errors.New("gone")})
				})
			case 1:
				companion := evidence.Sighting{
					Companion: evidence.Companion{Key: "lock:queue", Of: rapid.SampledFrom(keys).Draw(t, "of"), Role: dialect.RoleQueue},
				}
				if rapid.Bool().Draw(t, "part") {
					companion = evidence.Sighting{Companion: evidence.Companion{Key: "lock:part", Of: "lock:a", Role: dialect.RolePart}}
				}
				both(func(s *inspection) {
					sendReport(s, at, store.Report{Companions: []evidence.Sighting{companion}})
				})
			case 2:
				e := judge.Event{At: now, Kind: judge.Operator, Key: rapid.SampledFrom(keys).Draw(t, "key")}
				both(func(s *inspection) { s.history.Add(e) })
			default:
				some := rapid.SliceOfDistinct(rapid.SampledFrom(keys), rapid.ID).Draw(t, "keys")
				samples := make(map[string]evidence.Sample)
				asked := when(now)
				for _, key := range some {
					one := evidence.Sample{Asked: asked}
					switch rapid.IntRange(0, 7).Draw(t, "answer") {
					case 0:
					case 1:
						one.Presence = evidence.Forbidden
					case 2:
						one.Presence, one.Never, one.Reading = evidence.Present, true, rapid.SampledFrom(values).Draw(t, "value")
					case 3, 4, 5:
						one.Presence, one.Reading = evidence.Present, values[0]
						one.Life = ends[key].Sub(now)
						if one.Life <= 0 {
							one.Life = ttl(10 * time.Second)
							ends[key] = now.Add(one.Life)
						}
					default:
						one.Presence, one.Reading = evidence.Present, rapid.SampledFrom(values).Draw(t, "value")
						one.Life = ttl(time.Duration(rapid.IntRange(1, 300).Draw(t, "life")) * 100 * time.Millisecond)
					}
					if one.Presence == evidence.Present && rapid.Bool().Draw(t, "idle") {
						if used[key] == nil || rapid.IntRange(0, 9).Draw(t, "used") == 0 {
							used[key] = asked
						}
						one.IdleAsked, one.Touched = true, used[key]
					}
					if one.Presence == evidence.Present && rapid.IntRange(0, 3).Draw(t, "fenced") == 0 {
						one.Beside = evidence.BesideOf(dialect.Extra{Fence: int64(rapid.IntRange(1, 2).Draw(t, "fence")), FenceKnown: true})
					}
					samples[key] = one
				}
				every := rapid.Bool().Draw(t, "all nodes")
				both(func(s *inspection) {
					for n := range s.members {
						if n == at || every {
							sendReport(s, n, store.Report{Answers: sampled(samples)})
						}
					}
				})
			}
			if rapid.IntRange(0, 3).Draw(t, "rest") == 0 {
				continue
			}
			a, b := kept.compose().Snapshot, plain.compose().Snapshot
			sameLocks(t, a, b)
			for n := range a.Target.Nodes {
				if a.Target.Nodes[n].Locks != b.Target.Nodes[n].Locks {
					t.Fatalf("locks on a node: %v, want %v", a.Target.Nodes[n].Locks, b.Target.Nodes[n].Locks)
				}
			}
			a.Scan.Keys, b.Scan.Keys = 0, 0
			if a.Complete != b.Complete || a.Scan.Pending != b.Scan.Pending {
				t.Fatalf("complete %v with %d pending, want %v with %d", a.Complete, a.Scan.Pending, b.Complete, b.Scan.Pending)
			}
			if !reflect.DeepEqual(a.Events, b.Events) {
				t.Fatalf("events %+v, want %+v", a.Events, b.Events)
			}
		}
		kept.compose() // what it finds to have happened is in the next one
		last := kept.compose().Snapshot
		for _, k := range kept.known {
			kept.mark(k)
		}
		sameLocks(t, last, kept.compose().Snapshot)
	})
}

func sameLocks(t *rapid.T, got, want judge.Snapshot) {
	if len(got.Locks) != len(want.Locks) {
		t.Fatalf("%d locks, want %d", len(got.Locks), len(want.Locks))
	}
	for n := range got.Locks {
		if diff := differ(*got.Locks[n], *want.Locks[n]); diff != "" {
			t.Fatalf("%s: %s", got.Locks[n].ID.Key, diff)
		}
		undecided := *got.Locks[n] // a copy decides its status again
		if got.Locks[n].Status() != undecided.Status() {
			t.Fatalf("%s has kept the status %v, want %v", undecided.ID.Key, got.Locks[n].Status(), undecided.Status())
		}
	}
}

// differ returns how two locks differ. It ignores the texts and figures that depend on the time of their
// classification.
func differ(a, b judge.Lock) string {
	for _, l := range []*judge.Lock{&a, &b} {
		l.Idle.Value, l.Copies, l.Findings = 0, slices.Clone(l.Copies), slices.Clone(l.Findings)
		for n := range l.Copies {
			l.Copies[n].SampledAt, l.Copies[n].RTT = time.Time{}, 0
		}
		for n := range l.Findings {
			l.Findings[n].Text, l.Findings[n].Advice = "", ""
		}
	}
	va, vb := reflect.ValueOf(a), reflect.ValueOf(b)
	for n := range va.NumField() {
		if va.Type().Field(n).Name == "settled" { // the lock's own address
			continue
		}
		if !va.Field(n).CanInterface() {
			if fmt.Sprint(reflect.Indirect(va.Field(n))) != fmt.Sprint(reflect.Indirect(vb.Field(n))) {
				return va.Type().Field(n).Name + " differs"
			}
		} else if x, y := va.Field(n).Interface(), vb.Field(n).Interface(); !reflect.DeepEqual(x, y) {
			return fmt.Sprintf("%s is %+v, want %+v", va.Type().Field(n).Name, x, y)
		}
	}
	return ""
}

// A lock in an emitted snapshot never changes, and an unchanged lock is not built again.
func TestLocksThatWereHandedOutStay(t *testing.T) {
	s, keys := crew(3, 1000)
	s.compose()
	first := s.compose().Snapshot
	copied := slices.Clone(first.Locks)
	reportKeys(s, time.Now(), keys[:10])
	second := s.compose().Snapshot
	if !reflect.DeepEqual(first.Locks, copied) {
		t.Error("a snapshot has changed since")
	}
	fresh := 0
	for n := range second.Locks {
		if &second.Locks[n].Copies[0] != &first.Locks[n].Copies[0] {
			fresh++
		}
	}
	if fresh != 10 {
		t.Errorf("%d of %d locks were made anew, where there was something new about 10", fresh, len(keys))
	}
}

func TestMerge(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		lock := rapid.Custom(func(t *rapid.T) *judge.Lock {
			return &judge.Lock{
				ID:    judge.ID{Key: rapid.StringMatching("[a-e]{1,2}").Draw(t, "key")},
				State: rapid.SampledFrom([]judge.State{judge.Held, judge.Split, judge.Partial, judge.Expired}).Draw(t, "state"),
			}
		})
		locks := rapid.SliceOfDistinct(lock, func(l *judge.Lock) string { return l.ID.Key })
		before, fresh := locks.Draw(t, "before"), locks.Draw(t, "fresh")
		judge.Sort(before)
		judge.Sort(fresh)
		changed := make(map[string]struct{})
		for _, l := range fresh {
			changed[l.ID.Key] = struct{}{}
		}
		for _, key := range rapid.SliceOf(rapid.StringMatching("[a-e]{1,2}")).Draw(t, "gone") {
			changed[key] = struct{}{}
		}
		var want, gone []*judge.Lock
		for _, l := range before {
			if _, again := changed[l.ID.Key]; again {
				gone = append(gone, l)
			} else {
				want = append(want, l)
			}
		}
		gone = rapid.Permutation(gone).Draw(t, "order")
		want = append(want, fresh...)
		judge.Sort(want)
		got := merge(before, gone, fresh)
		if !slices.Equal(got, want) {
			t.Fatalf("%d locks, want %d", len(got), len(want))
		}
	})
}

// When nodes fail among very many locks, the next snapshot updates the visible locks. All others follow at once.
func TestFallenNodesAreToldFirst(t *testing.T) {
	const locks = maxKeysEachPoll + 1000
	s, keys := crew(3, locks)
	visible := keys[locks-2:]
	s.inspector.SetVisible(visible)
	showTo(s, func(judge.Snapshot) {})
	for _, m := range s.members[1:] {
		s.setState(m, judge.NodeDown, "no answer", time.Now())
	}
	var got []judge.Snapshot
	showTo(s, func(snap judge.Snapshot) { got = append(got, snap) })
	if len(got) != 2 {
		t.Fatalf("%d snapshots, want the locks on screen first and then all", len(got))
	}
	for _, key := range visible {
		if l := lock(t, got[0], key); l.State != judge.Unknown || l.Votes.Unreachable != 2 {
			t.Errorf("%s is %s at first, and %+v", key, l.State, l.Votes)
		}
	}
	for n, snap := range got {
		if len(snap.Locks) != locks || snap.Target.Up() != 1 || snap.Complete {
			t.Errorf("snapshot %d: %d locks, %d nodes up, complete: %v", n, len(snap.Locks), snap.Target.Up(), snap.Complete)
		}
	}
	for _, l := range got[1].Locks {
		if l.State != judge.Unknown {
			t.Fatalf("%s is %s in the end", l.ID.Key, l.State)
		}
	}
	showTo(s, func(judge.Snapshot) { got = append(got, judge.Snapshot{}) })
	if len(got) != 3 {
		t.Errorf("%d snapshots where nothing is new, want 1", len(got)-2)
	}
}

// Companions of what is on screen are queried in each poll, and those of every other
// lock often enough.
func TestCompanionsHaveTheirTurn(t *testing.T) {
	s, keys := crew(1, 1000)
	s.compose()
	s.inspector.SetVisible([]string{"lock:7"})
	asked := make(map[string]int)
	const polls = int(companionsAge / time.Second)
	for range polls {
		s.markVisible(time.Second)
		for _, key := range keys {
			if s.companionsDue(s.known[key]) {
				asked[key]++
			}
		}
	}
	for _, key := range keys {
		want := 1
		if key == "lock:7" {
			want = polls
		}
		if asked[key] != want {
			t.Errorf("%s: %d times in %d looks, want %d", key, asked[key], polls, want)
		}
	}
}

// Whether a lock is degraded depends on when its nodes were away.
func TestOutageBetweenTwoSnapshotsHasAllLocksJudged(t *testing.T) {
	now := time.Now()
	i := inspectorOf(3, Config{})
	i.now = func() time.Time { return now }
	scheduler := schedulerOf(i)
	for n := range scheduler.members {
		sendReport(scheduler.inspection, n, store.Report{})
	}
	scheduler.compose()
	now = now.Add(time.Second)
	scheduler.compose()
	if scheduler.all {
		t.Fatal("all locks were judged although nothing changed")
	}
	sendReport(scheduler.inspection, 0, store.Report{Err: errors.New("gone")})
	sendReport(scheduler.inspection, 0, store.Report{})
	scheduler.compose()
	if !scheduler.all {
		t.Error("locks were not judged after the outage")
	}
}
