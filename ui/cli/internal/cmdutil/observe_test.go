package cmdutil

import (
	"context"
	"io"
	"runtime"
	"testing"
	"testing/synctest"
	"time"
	"weak"

	"dlock/inspect"
	"dlock/inspect/who"
)

// slowNodeInspector has three nodes, of which the last replies only after a delay.
type slowNodeInspector struct {
	Inspector
	delay time.Duration
}

func (i slowNodeInspector) Watch(ctx context.Context, emit func(inspect.Snapshot)) error {
	emitWith := func(last inspect.NodeState) {
		nodes := []inspect.NodeStatus{{State: inspect.NodeUp}, {State: inspect.NodeUp}, {State: last}}
		emit(inspect.Snapshot{At: time.Now(), Target: inspect.Target{Quorum: 2, Nodes: nodes}})
	}
	emitWith(inspect.NodePending)
	select {
	case <-time.After(i.delay):
		emitWith(inspect.NodeUp)
		<-ctx.Done()
	case <-ctx.Done():
	}
	return ctx.Err()
}

func TestAnObservationBeginsWithAQuorum(t *testing.T) {
	for delay, upInTheEnd := range map[time.Duration]int{1500 * time.Millisecond: 3, time.Hour: 2} {
		synctest.Test(t, func(t *testing.T) {
			f := NewFactory(nil, nil, io.Discard, io.Discard)
			f.Settings.Timeout = 2 * time.Second
			in := &Connection{Inspector: slowNodeInspector{delay: delay}, Holds: new(inspect.HoldLog)}
			upAtFirst := 0
			r, err := f.Observe(t.Context(), in, Observation{
				Limit:     time.Second,
				Interval:  time.Second,
				Connected: func(s inspect.Snapshot) { upAtFirst = s.Target.Up() },
				Update:    func(who.Report) (bool, error) { return false, nil },
			})
			if err != nil {
				t.Fatal(err)
			}
			if up := r.Polling.Last.Target.Up(); upAtFirst != 2 || up != upInTheEnd {
				t.Errorf("with a delay of %v: %d nodes up at first, and %d in the end", delay, upAtFirst, up)
			}
		})
	}
}

// rereadingInspector emits another version of one lock each second.
type rereadingInspector struct {
	Inspector
	versions chan weak.Pointer[inspect.Lock]
}

func (i rereadingInspector) Watch(ctx context.Context, emit func(inspect.Snapshot)) error {
	target := inspect.Target{Quorum: 1, Nodes: []inspect.NodeStatus{{State: inspect.NodeUp}}}
	for range cap(i.versions) {
		l := &inspect.Lock{ID: inspect.ID{Key: "lock:a"}, State: inspect.Held}
		i.versions <- weak.Make(l)
		emit(inspect.Snapshot{At: time.Now(), Target: target, Locks: []*inspect.Lock{l}})
		time.Sleep(time.Second)
	}
	<-ctx.Done()
	runtime.KeepAlive(emit) // as a running Watch does
	return ctx.Err()
}

func TestAnObservationKeepsNoEarlierSnapshot(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		versions := make(chan weak.Pointer[inspect.Lock], 4)
		in := &Connection{Inspector: rereadingInspector{versions: versions}, Holds: new(inspect.HoldLog)}
		_, err := NewFactory(nil, nil, io.Discard, io.Discard).Observe(t.Context(), in, Observation{
			Limit:    time.Hour,
			Interval: time.Minute,
			Update: func(who.Report) (bool, error) {
				runtime.GC()
				for n := 1; len(versions) > 1; n++ {
					if (<-versions).Value() != nil {
						t.Errorf("the lock of snapshot %d is still in memory", n)
					}
				}
				return true, nil
			},
		})
		if err != nil || len(versions) != 1 {
			t.Fatalf("%d snapshots were not checked: %v", len(versions), err)
		}
	})
}
