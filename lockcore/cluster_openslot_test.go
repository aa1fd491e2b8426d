package lockcore_test

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"dlock/demo/lab"
	"dlock/demo/lab/labtest"
	"dlock/lockcore"
	"dlock/lockcore/node"
)

// keysOf are a lock's keys, all in one slot.
func keysOf(key string) []string {
	keys := []string{key}
	for _, kind := range []lockcore.Companion{lockcore.FenceCompanion, lockcore.QueueCompanion, lockcore.WaitCompanion} {
		keys = append(keys, lockcore.CompanionKey(lockcore.DefaultPrefix, kind, key))
	}
	return keys
}

// A slot that is on its way to another server serves no script with several keys.
// Locks in it are held, renewed, released and taken all the same, wherever their
// keys are, and when the slot has arrived they are as they were.
func TestLocksInAnOpenSlot(t *testing.T) {
	t.Parallel()
	set := labtest.StartCluster(t, 3)
	d := openOneWithTimeout(t, set.URL, stallTimeout)
	for _, c := range []struct {
		what  string
		moved func(keys []string) []string
	}{
		{"no key has moved", func([]string) []string { return nil }},
		{"all keys have moved", func(keys []string) []string { return keys }},
		{"the lock has moved", func(keys []string) []string { return keys[:1] }},
		{"the counter has moved", func(keys []string) []string { return keys[1:] }},
	} {
		t.Run(c.what, func(t *testing.T) {
			d := &deployment{t: t, nodes: d.nodes}
			refused := make(chan struct{}, 1)
			l := d.stallProofLocker()
			other := d.stallProofLocker(lockcore.WithOwner("other:1"), lockcore.WithObserver(lockcore.Observer{Refused: func(string, error) {
				select {
				case refused <- struct{}{}:
				default:
				}
			}}))
			fence := int64(0)
			renew := func(k *lockcore.Lock) {
				t.Helper()
				if err := k.Extend(background); err != nil {
					t.Errorf("renewing: %v", err)
				}
				if got := d.stored(k.Key())[0]; got != k.Token().String() {
					t.Errorf("%s holds what is stored as %q", k.Token(), got)
				}
			}
			granted := func(k *lockcore.Lock) {
				t.Helper()
				if k.Fence() <= fence {
					t.Errorf("fence %d after %d", k.Fence(), fence)
				}
				fence = k.Fence()
				renew(k)
			}
			// handOver releases a lock that another client waits for by then.
			handOver := func(k *lockcore.Lock) *lockcore.Lock {
				t.Helper()
				for len(refused) > 0 {
					<-refused
				}
				got := make(chan *lockcore.Lock, 1)
				go func() { got <- d.acquire(other, k.Resource()) }()
				<-refused
				if err := k.Release(background); err != nil {
					t.Errorf("releasing: %v", err)
				}
				return <-got
			}

			k := d.acquire(l, c.what)
			slot := node.Slot(k.Key())
			from := slot * 3 / node.SlotCount
			to := (from + 1) % 3
			set.OpenSlot(t, slot, from, to)
			if moved := c.moved(keysOf(k.Key())); len(moved) > 0 {
				set.MoveKeys(t, from, to, moved...)
			}
			granted(k)
			var taken *lockcore.NotAcquiredError
			if _, err := other.TryAcquire(background, c.what); !errors.As(err, &taken) || taken.Owner != "tester:1" || taken.Remaining <= 0 {
				t.Errorf("a lock that is held: %v", err)
			}
			k = handOver(k)
			granted(k)
			if err := k.Release(background); err != nil {
				t.Errorf("releasing: %v", err)
			}
			if err := l.ReleaseToken(background, c.what, k.Token()); !errors.Is(err, lockcore.ErrLost) {
				t.Errorf("releasing what was released: %v", err)
			}
			k = d.acquire(l, c.what, lockcore.WithMinHold(time.Hour))
			kept := k.Release(background)
			h, err := other.Holder(background, c.what)
			if err = errors.Join(kept, err, l.ReleaseToken(background, c.what, k.Token())); err != nil ||
				h.Owner != "tester:1" || h.Remaining <= stallProofTTL {
				t.Errorf("a least hold: %+v, %v", h, err)
			}
			k = d.acquire(l, c.what)
			granted(k)

			set.MoveKeys(t, from, to, keysOf(k.Key())...)
			set.CloseSlot(t, slot, to)
			renew(k)
			k = handOver(k)
			granted(k)
			if err := k.Release(background); err != nil {
				t.Errorf("releasing: %v", err)
			}
			for i, key := range keysOf(k.Key()) {
				if n := d.nodes[0].Client().Exists(background, key).Val(); n != 0 && i != 1 {
					t.Errorf("%s is left behind", key)
				}
			}
		})
	}
}

// Clients contend while the slot of their lock goes round the cluster, key by key.
// No client ever holds the lock beside another client, and fences grow from grant to
// grant.
func TestALockIsNobodyElsesWhileItsSlotMoves(t *testing.T) {
	t.Parallel()
	set := labtest.StartCluster(t, 3)
	d := openOneWithTimeout(t, set.URL, stallTimeout)
	var held, grants atomic.Int32
	var fence atomic.Int64
	var clients sync.WaitGroup
	arrived := make(chan struct{})
	for range 4 {
		l := d.stallProofLocker()
		clients.Go(func() {
			for {
				select {
				case <-arrived:
					return
				default:
				}
				k, err := l.Acquire(background, "job")
				if err != nil {
					t.Error(err)
					return
				}
				if n := held.Add(1); n != 1 {
					t.Errorf("%d hold the lock", n)
				}
				if before := fence.Swap(k.Fence()); before >= k.Fence() {
					t.Errorf("fence %d after %d", k.Fence(), before)
				}
				grants.Add(1)
				if err := k.Extend(background); err != nil {
					t.Errorf("renewing: %v", err)
				}
				held.Add(-1)
				if err := k.Release(background); err != nil {
					t.Errorf("releasing: %v", err)
				}
			}
		})
	}
	defer clients.Wait()
	defer close(arrived)
	goOn := func() {
		t.Helper()
		before := grants.Load()
		eventually(t, "two more grants", func() bool { return grants.Load() > before+1 })
	}
	keys := keysOf(lockcore.Key(lockcore.DefaultPrefix, "job"))
	slot := node.Slot(keys[0])
	from := slot * 3 / node.SlotCount
	for _, order := range [][]int{{0, 1, 2, 3}, {3, 2, 1, 0}, {1, 0, 3, 2}} {
		to := (from + 1) % 3
		set.OpenSlot(t, slot, from, to)
		goOn()
		for _, i := range order {
			set.MoveKeys(t, from, to, keys[i])
			goOn()
		}
		// The server creates no key in a slot that leaves, so none is there.
		set.CloseSlot(t, slot, to)
		goOn()
		from = to
	}
}

// A waiter that was queued before the slot opened finds the lock by asking. It must
// not stay in line: its own release would hand the lock to it.
func TestAWaiterLeavesTheLineThatItFindsInAnOpenSlot(t *testing.T) {
	t.Parallel()
	set := labtest.StartCluster(t, 2)
	d := openOne(t, set.URL)
	l := d.locker(lockcore.WithTTL(time.Minute))
	k := d.acquire(l, "job")
	got := make(chan *lockcore.Lock, 1)
	go func() { got <- d.acquire(l, "job", lockcore.WithWait(time.Minute)) }()
	ctx, giveUp := context.WithCancel(background)
	gone := make(chan error, 1)
	go func() {
		_, err := l.Acquire(ctx, "job", lockcore.WithWait(time.Minute))
		gone <- err
	}()
	eventually(t, "both to be queued", func() bool { return d.waiting(0, k.Key()) == 2 })
	slot := node.Slot(k.Key())
	from := slot * 2 / node.SlotCount
	set.OpenSlot(t, slot, from, 1-from)
	set.MoveKeys(t, from, 1-from, k.Key())
	giveUp()
	if err := <-gone; !errors.Is(err, context.Canceled) {
		t.Error(err)
	}
	eventually(t, "the one who gave up to leave", func() bool { return d.waiting(0, k.Key()) == 1 })
	if err := k.Release(background); err != nil {
		t.Fatal(err)
	}
	k = <-got
	if n := d.waiting(0, k.Key()); n != 0 {
		t.Errorf("%d are queued, and nobody waits", n)
	}
	set.MoveKeys(t, from, 1-from, keysOf(k.Key())...)
	set.CloseSlot(t, slot, 1-from)
	if err := k.Release(background); err != nil {
		t.Fatal(err)
	}
	if left := d.stored(k.Key())[0]; left != "" {
		t.Errorf("the lock is kept by %q, which was released", left)
	}
}

// A claim becomes a lock only while it stands: a client that was granted the lock after it
// has a larger number.
func TestAClaimThatIsOverBecomesNoLock(t *testing.T) {
	d := deploy(t, lab.Process, 1)
	c := d.nodes[0].Client()
	for _, step := range []struct{ what, source, claim, want, stored string }{
		{"a free lock is claimed", lockcore.ClaimSource, "claim 1", "1", "claim 1"},
		{"a claim is somebody else's", lockcore.ClaimSource, "claim 2", "0 claim 1", "claim 1"},
		{"another claim becomes no lock", lockcore.HoldSource, "claim 2", "-1 claim 1", "claim 1"},
		{"a claim becomes the lock", lockcore.HoldSource, "claim 1", "1", "token"},
		{"the lock is renewed", lockcore.HoldSource, "token", "1", "token"},
		{"the lock is ours already", lockcore.ClaimSource, "claim 3", "2", "token"},
		{"", "return redis.call('DEL', KEYS[1]) .. ''", "", "1", ""},
		{"a claim that is over becomes no lock", lockcore.HoldSource, "claim 1", "0", ""},
	} {
		got, err := c.Eval(background, step.source, []string{"lock:job"}, step.claim, "token", 60000).Text()
		if parts := strings.SplitN(got, " ", 3); len(parts) == 3 && parts[0] == "0" {
			got = "0 " + parts[2] // without the time that is left
		}
		if stored := d.stored("lock:job")[0]; err != nil || got != step.want || stored != step.stored {
			t.Errorf("%s: %q, %v, stored %q", step.what, got, err, stored)
		}
	}
}

// Without a number there is no grant, and no claim is left to keep others out.
func TestACounterThatCannotBeHadInAnOpenSlot(t *testing.T) {
	t.Parallel()
	set := labtest.StartCluster(t, 2)
	d := openOne(t, set.URL)
	l := d.locker()
	key := lockcore.Key(lockcore.DefaultPrefix, "job")
	slot := node.Slot(key)
	d.do([]int{0}, "SET", keysOf(key)[1], "no number")
	set.OpenSlot(t, slot, slot*2/node.SlotCount, 1-slot*2/node.SlotCount)
	if _, err := l.TryAcquire(background, "job"); err == nil || !strings.Contains(err.Error(), "fencing counter") {
		t.Errorf("got %v", err)
	}
	if left := d.stored(key)[0]; left != "" {
		t.Errorf("%q is left behind", left)
	}
	d.setFence(0, key, 1<<52)
	if k := d.acquire(l, "job"); k.Fence() != 1<<52+1 {
		t.Errorf("fence %d", k.Fence())
	}
}

// An acquire that was lost on its way may arrive when the slot is closed again.
func TestATokenThatWasReleasedInAnOpenSlotStaysReleased(t *testing.T) {
	t.Parallel()
	set := labtest.StartCluster(t, 2)
	d := openOne(t, set.URL)
	l := d.locker(lockcore.WithTTL(time.Minute))
	k := d.acquire(l, "job")
	slot := node.Slot(k.Key())
	from := slot * 2 / node.SlotCount
	set.OpenSlot(t, slot, from, 1-from)
	if err := lockcore.ReleaseLate(k, time.Minute); err != nil {
		t.Fatal(err)
	}
	set.MoveKeys(t, from, 1-from, keysOf(k.Key())...)
	set.CloseSlot(t, slot, 1-from)
	args := []any{"EVAL", lockcore.ScriptSource("acquire"), 4}
	for _, key := range keysOf(k.Key()) {
		args = append(args, key)
	}
	args = append(args, k.Token().String(), 0, 60000, 60000, 0, "")
	if reply, err := d.nodes[0].Client().Do(background, args...).Text(); err != nil || !strings.HasPrefix(reply, "4 ") {
		t.Errorf("a late acquire is answered %q, %v", reply, err)
	}
}

// The client of a cluster sends a pipeline again whose first command was answered
// TRYAGAIN. What else was in it must not be carried out twice.
func TestAReleaseBesideAnOpenSlotIsSentOnce(t *testing.T) {
	t.Parallel()
	set := labtest.StartCluster(t, 2)
	d := openOne(t, set.URL)
	l := d.locker(lockcore.WithTTL(time.Minute))
	k := d.acquire(l, "job")
	slot := node.Slot(k.Key())
	from := slot * 2 / node.SlotCount
	other := k
	for i := 0; other == k; i++ {
		if name := fmt.Sprint("other", i); node.Slot("lock:"+name)*2/node.SlotCount == from {
			if err := d.acquire(l, name).Release(background); err != nil { // the scripts are known now
				t.Fatal(err)
			}
			other = d.acquire(l, name)
		}
	}
	set.OpenSlot(t, slot, from, 1-from)
	if had, err := lockcore.ReleaseBehindARenewal(k, other); !had || err != nil {
		t.Errorf("the lock was there: %v, %v", had, err)
	}
}
