package lockcache

import (
	"math/rand/v2"
	"slices"
	"testing"
	"time"

	"dlock/inspect/judge"
	"dlock/inspect/testdata/churntest"
)

func TestTableDerivesOnlyChangedLocks(t *testing.T) {
	t.Parallel()
	for seed := range uint64(20) {
		var table Table[*judge.Lock]
		var before []*judge.Lock
		for s := range churntest.Snapshots(seed, 60) {
			var derived []*judge.Lock
			edit := table.Update(s.Locks, nil, func(l *judge.Lock) *judge.Lock {
				derived = append(derived, l)
				return l
			})
			want := slices.DeleteFunc(slices.Clone(s.Locks), func(l *judge.Lock) bool { return slices.Contains(before, l) })
			if !slices.Equal(table.Values, s.Locks) || !slices.Equal(derived, want) || len(edit.Added) != len(want) {
				t.Fatalf("seed %d, snapshot %d: %d values derived, want %d; edit %v", seed, s.Seq, len(derived), len(want), edit)
			}
			before = s.Locks
		}
	}
}

func TestTableTakesAnyOrder(t *testing.T) {
	t.Parallel()
	var table Table[*judge.Lock]
	random := rand.New(rand.NewPCG(1, 1))
	for s := range churntest.Snapshots(1, 100) {
		locks := slices.Clone(s.Locks)
		random.Shuffle(len(locks)/2, func(i, j int) { locks[i], locks[j] = locks[j], locks[i] })
		table.Update(locks, nil, func(l *judge.Lock) *judge.Lock { return l })
		if !slices.Equal(table.Values, locks) {
			t.Fatalf("snapshot %d: values and locks are not parallel", s.Seq)
		}
	}
}

func TestClassesFollowSilence(t *testing.T) {
	t.Parallel()
	for seed := range uint64(20) {
		var classes Classes[judge.State]
		for s := range churntest.Snapshots(seed, 100) {
			classes.Update(s.Locks, s.At, func(l *judge.Lock) (judge.State, bool) { return l.State, l.State != judge.Split })
			type kind struct {
				state  judge.State
				silent bool
			}
			missing := make(map[kind]int)
			for _, l := range s.Locks {
				missing[kind{l.State, l.Silent(s.At)}]++
			}
			for l, n := range classes.Representatives() {
				missing[kind{l.State, l.Silent(s.At)}] -= n
			}
			for k, n := range missing {
				if n != 0 {
					t.Fatalf("seed %d, snapshot %d: %d too few of %+v", seed, s.Seq, n, k)
				}
			}
		}
	}
}

func TestUnchangedLocksAreNotRead(t *testing.T) {
	t.Parallel()
	now := time.Now()
	locks := make([]*judge.Lock, 1000)
	for i := range locks {
		locks[i] = &judge.Lock{State: judge.Held, HeldSince: now.Add(-time.Duration(i) * time.Second)}
	}
	var classes Classes[bool]
	read := 0
	for second := range 600 {
		classes.Update(locks, now.Add(time.Duration(second)*time.Second), func(*judge.Lock) (bool, bool) {
			read++
			return true, true
		})
	}
	var picked []*judge.Lock
	for l := range classes.Representatives() {
		picked = append(picked, l)
	}
	if read != len(locks) || !slices.Equal(picked, []*judge.Lock{locks[0], locks[999]}) {
		t.Errorf("%d locks read, %d representatives", read, len(picked))
	}
}
