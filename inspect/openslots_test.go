package inspect

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"dlock/demo/lab/labtest"
	"dlock/lockcore"
	"dlock/lockcore/node"
)

func TestAnOpenSlotIsFoundAndClosed(t *testing.T) {
	t.Parallel()
	d := labtest.StartCluster(t, 3)
	f := fieldOn(t, d, Config{})
	d.OpenSlot(t, 100, 0, 2)
	snap := f.look()
	at := slices.IndexFunc(snap.Findings, func(f NodeFinding) bool { return f.ID == "open-slot" })
	if at < 0 {
		t.Fatalf("%+v", snap.Findings)
	}
	if got := snap.Findings[at]; !slices.Equal(got.Nodes, []string{"n1", "n3"}) || !strings.HasPrefix(got.Text, "Slot 100 is migrating from n1 to n3: ") {
		t.Errorf("%+v", got)
	}
	d.CloseSlot(t, 100, 2)
	if snap := fieldOn(t, d, Config{}).look(); slices.ContainsFunc(snap.Findings, func(f NodeFinding) bool { return f.ID == "open-slot" }) {
		t.Error(fmt.Sprint(snap.Findings))
	}
}

// What the role lock permits is enough to lock in an open slot. Who may not
// follow the keys to the other server gets an error that says so.
func TestLeastUserLocksInAnOpenSlot(t *testing.T) {
	t.Parallel()
	const user = "dlock-lock"
	g := grantsFor(t, user)
	d := labtest.StartCluster(t, 2)
	slot := node.Slot("lock:job")
	from := slot * 2 / node.SlotCount
	d.OpenSlot(t, slot, from, 1-from)
	for _, c := range []struct {
		more []string
		says string // "" if all goes well
	}{
		{[]string{"+cluster|slots"}, "asking"}, {[]string{"+cluster|slots", "+asking"}, ""},
	} {
		for _, n := range d.Lab.Nodes() {
			permit(t, labtest.Client(t, n), user, append(slices.Clone(g.needed), c.more...)...)
		}
		locker, err := lockcore.New(as(t, user, d.URL), lockcore.WithNodeTimeout(patient), lockcore.WithTrustedRestarts())
		if err != nil {
			t.Fatal(err)
		}
		t.Cleanup(func() { _ = locker.Close() })
		k, err := locker.TryAcquire(t.Context(), "job")
		if c.says != "" {
			if err == nil || !strings.Contains(strings.ToLower(err.Error()), c.says) {
				t.Errorf("%q: %v", c.more, err)
			}
			continue
		}
		if err != nil {
			t.Fatal(err)
		}
		if err := k.Extend(t.Context()); err != nil {
			t.Error(err)
		}
		if err := k.Release(t.Context()); err != nil {
			t.Error(err)
		}
		for _, n := range d.Lab.Nodes() {
			if log := fmt.Sprint(labtest.Client(t, n).Do(t.Context(), "acl", "log").Val()); strings.Contains(log, "lua") {
				t.Errorf("refused: %s", log)
			}
		}
	}
}

// A forced release needs no more than the lock's own key. A waiter finds the lock
// free by asking.
func TestReleaseInAnOpenSlot(t *testing.T) {
	t.Parallel()
	d := labtest.StartCluster(t, 2)
	f := fieldOn(t, d, Config{})
	locker, err := lockcore.New(f.nodes, lockcore.WithNodeTimeout(patient), lockcore.WithTTL(time.Minute), lockcore.WithWatchdog(false),
		lockcore.WithTrustedRestarts()) // the cluster has just started
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = locker.Close() })
	slot := node.Slot("lock:job")
	from := slot * 2 / node.SlotCount
	for _, waits := range []bool{false, true} {
		k, err := locker.Acquire(t.Context(), "job")
		if err != nil {
			t.Fatal(err)
		}
		next := make(chan error, 1)
		if waits { // all keys are there, so the server begins the script
			go func() {
				k, err := locker.Acquire(t.Context(), "job", lockcore.WithWait(time.Minute))
				if err == nil {
					err = k.Release(t.Context())
				}
				next <- err
			}()
			queue := lockcore.CompanionKey(lockcore.DefaultPrefix, lockcore.QueueCompanion, k.Key())
			labtest.Eventually(t, "the waiter is queued", func() bool { return f.nodes[0].Client().ZCard(t.Context(), queue).Val() == 1 })
		} else {
			next <- nil
		}
		d.OpenSlot(t, slot, from, 1-from)
		if r := f.Execute(t.Context(), f.plan(k.Key(), k.Token().String()), false); r.Outcome != OutReleased {
			t.Errorf("%s %+v", r.Outcome, r.Nodes)
		}
		if err := <-next; err != nil {
			t.Error(err)
		}
		d.CloseSlot(t, slot, from)
	}
}
