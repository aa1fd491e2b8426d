package lockinfo

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"math/rand/v2"
	"slices"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"dlock/demo/lab/labtest"
	"dlock/inspect"
	"dlock/inspect/metrics"
	"dlock/lockcore/testdata/seedtest"
	"dlock/ui/internal/diagnosis"
	"dlock/ui/internal/document"
	"dlock/ui/internal/testdata/agreetest"
)

// The view and the exporter have watched the trouble, while ls, get and why start after it. All must give a lock the
// same status, except where only watching can show more.

// statusesIn returns the status of each stored lock, after checking that all outputs of the snapshot have it.
func statusesIn(t *testing.T, s inspect.Snapshot) map[string]inspect.Status {
	t.Helper()
	var written bytes.Buffer
	var doc struct {
		Locks []struct{ Key, Status string }
	}
	if err := errors.Join(document.WriteSnapshot(&written, s), json.Unmarshal(written.Bytes(), &doc)); err != nil {
		t.Fatal(err)
	}
	exporter := metrics.New(10)
	exporter.Observe(s)

	statuses := make(map[string]inspect.Status)
	for i, l := range s.Locks {
		status := l.Status()
		why := diagnosis.NewSurvey(s, diagnosis.Run{Began: s.At, Keys: []string{l.ID.Key}}, s.Assess)
		if doc.Locks[i].Status != status.String() || why.Asked.Status != status {
			t.Errorf("%s is %s, in JSON %s, and in why %s", l.ID.Key, status, doc.Locks[i].Status, why.Asked.Status)
		}
		isExported := func(p metrics.Problem) bool { return p.Lock == l && p.Status == status }
		isScanned := s.Scan.Passes > 0 // the exporter counts nothing before that
		if isScanned && slices.ContainsFunc(exporter.Problems(), isExported) != status.Problem() {
			t.Errorf("%s is %s, and the exporter has %v", l.ID.Key, status, exporter.Problems())
		}
		if l.State != inspect.Expired || l.CopyVerdict() != inspect.CopiesSufficient {
			statuses[l.ID.Key] = status
		}
	}
	return statuses
}

// showsMore reports whether a watcher's status rests on events that a later process cannot know: a loss, or a release or
// a write that rules out a restart as the cause of a lone copy. The later process then has the cautious status.
func showsMore(watched, later inspect.Status, isHeld bool) bool {
	switch watched.Name {
	case inspect.StatusLost, inspect.StatusTwoHolders:
		return later.Name != inspect.StatusStray
	case inspect.StatusDegraded: // only the watcher has counted the holds beside a stale copy
		return !isHeld && (later.Name == inspect.StatusStray || later.Name == inspect.StatusPartial)
	case inspect.StatusStray, "":
		return later.Name == inspect.StatusPartial
	}
	return watched.Name == inspect.StatusUnknown && later.Name == "" // only a node that is down has the key
}

func TestAllOutputsGiveALockOneStatusAfterNodeTrouble(t *testing.T) {
	agreed := make(map[inspect.StatusName]int)
	for run := range labtest.Size[uint64](12, 100) {
		r := rand.New(rand.NewPCG(seedtest.Seed(t), run))
		synctest.Test(t, func(t *testing.T) { compareOutputs(t, agreetest.NewRedlock(3+2*int(run%2), r), agreed) })
		if t.Failed() {
			t.Fatalf("run %d", run)
		}
	}
	for _, name := range []inspect.StatusName{inspect.StatusHeld, inspect.StatusDegraded, inspect.StatusStray} {
		if agreed[name] == 0 {
			t.Errorf("no lock was %s: %v", name, agreed)
		}
	}
}

func compareOutputs(t *testing.T, d *agreetest.Redlock, agreed map[inspect.StatusName]int) {
	const betweenChanges, racesEnd = 4 * time.Second, 12 * time.Second
	ctx, stop := context.WithCancel(t.Context())
	var watcher sync.WaitGroup
	defer watcher.Wait()
	defer stop()
	var mu sync.Mutex
	var view inspect.Snapshot
	watcher.Go(func() {
		_ = d.Connect(inspect.Config{}).Watch(ctx, func(s inspect.Snapshot) {
			mu.Lock()
			defer mu.Unlock()
			view = s
		})
	})

	for round := range 8 {
		for range 4 {
			synctest.Sleep(betweenChanges)
			d.Change()
		}
		synctest.Sleep(racesEnd)
		mu.Lock()
		last := view
		mu.Unlock()
		watched := statusesIn(t, last)

		ls, lsErr := d.Connect(inspect.Config{}).Look(ctx)
		get, getErr := d.Connect(inspect.Config{}).Get(ctx, agreetest.Keys...)
		var why inspect.Snapshot
		short, cancel := context.WithTimeout(ctx, 3*time.Second)
		_ = d.Connect(inspect.Config{}).Watch(short, func(s inspect.Snapshot) { why = s })
		cancel()
		if err := errors.Join(lsErr, getErr); err != nil {
			t.Fatal(err)
		}

		later := []map[string]inspect.Status{statusesIn(t, ls), statusesIn(t, get), statusesIn(t, why)}
		for _, key := range agreetest.Keys {
			status := later[0][key]
			isHeld := slices.ContainsFunc(last.Locks, func(l *inspect.Lock) bool { return l.ID.Key == key && l.State == inspect.Held })
			if later[1][key] != status || later[2][key] != status || watched[key] != status && !showsMore(watched[key], status, isHeld) {
				t.Errorf("round %d: %s with %s is %s in the view, %s in ls, %s in get and %s in why",
					round, key, d.Votes(key), watched[key], status, later[1][key], later[2][key])
			} else if watched[key] == status {
				agreed[status.Name]++
			}
		}
	}
}
