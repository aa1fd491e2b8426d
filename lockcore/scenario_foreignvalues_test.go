package lockcore_test

import (
	"errors"
	"fmt"
	"strings"
	"testing"
	"time"

	"dlock/demo/lab"
	"dlock/demo/lab/labtest"
	"dlock/lockcore"
	"dlock/lockcore/node"
)

// huge is larger than what a node may send or read in the time that it has.
const huge = 50 << 20

// A value that a client has stored under a lock's key may be of any size. It is in the
// way, and neither read as a whole nor sent.
func TestAHugeValueIsAHolder(t *testing.T) {
	l := labtest.Start(t, lab.Config{Nodes: 1, Kind: lab.Process})
	client := labtest.Client(t, l.Nodes()[0])
	// This user may read all of a companion and not all of a lock, so that the server
	// notes it when a client tries.
	readable := "(+get ~lock:fence:* ~" + singleMarker + ")"
	if err := client.Do(background, "ACL", "SETUSER", "thrifty", "on", ">pw", "~*", "&*", "+@all", "-get", readable).Err(); err != nil {
		t.Fatal(err)
	}
	nodes, err := node.OpenAll(l.URLs(), node.Options{Timeout: patient, DialTimeout: patient, Username: "thrifty", Password: "pw"})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { node.CloseAll(nodes) })
	d := &deployment{t: t, lab: l, nodes: nodes}
	locker := d.locker(lockcore.WithWatchdog(false))
	k := d.acquire(locker, "big")
	mine := k.Token()
	overwrite := func() {
		t.Helper()
		// SETRANGE makes a long value of a short command.
		if err := client.Del(background, "lock:big").Err(); err != nil {
			t.Fatal(err)
		}
		if err := client.SetRange(background, "lock:big", huge-1, "x").Err(); err != nil {
			t.Fatal(err)
		}
		if err := client.SetRange(background, "lock:big", 0, mine.String()).Err(); err != nil {
			t.Fatal(err)
		}
	}
	overwrite()

	var held *lockcore.NotAcquiredError
	if _, err := locker.TryAcquire(background, "big"); !errors.As(err, &held) || len(held.Holder) != 4096 || held.Remaining >= 0 || held.Type != "" {
		t.Errorf("TryAcquire: %.300v", err)
	}
	var lost *lockcore.LostError
	if _, err := locker.Attach(background, "big", mine, 0); !errors.As(err, &lost) || lost.Reason != lockcore.LossTaken || len(lost.Holder) != 4096 {
		t.Errorf("Attach: %.300v", err)
	}
	if err := locker.ReleaseToken(background, "big", mine); !errors.As(err, &lost) || len(lost.Holder) != 4096 {
		t.Errorf("ReleaseToken: %.300v", err)
	}
	if log := client.Do(background, "ACL", "LOG").Val(); len(log.([]any)) > 0 {
		t.Errorf("the value was to be read as a whole: %v", log)
	}
	if err := k.Extend(background); !errors.Is(err, lockcore.ErrLost) {
		t.Errorf("Extend: %.300v", err)
	}
	if n := client.StrLen(background, "lock:big").Val(); n != huge {
		t.Errorf("%d bytes are left of somebody else's value", n)
	}
}

// Evicting a holder compares all of its value, however long that is.
func TestALongValueCanBeEvicted(t *testing.T) {
	onEach(t, 1, func(t *testing.T, d *deployment) {
		long := strings.Repeat("x", 5000)
		d.do([]int{0}, "SET", "lock:job", long+"y")
		for value, want := range map[string]int64{long: -1, long + "z": -1, long + "yy": -1} {
			if n := d.evict(lockcore.Evict(lockcore.DefaultPrefix, "lock:job", value, 0, true), 0)[0]; n != want {
				t.Errorf("another value of %d bytes: %d", len(value), n)
			}
		}
		if n := d.evict(lockcore.Evict(lockcore.DefaultPrefix, "lock:job", long+"y", 0, true), 0)[0]; n != 1 {
			t.Errorf("the value itself: %d", n)
		}
	})
}

func TestAKeyOfAnotherTypeIsNamed(t *testing.T) {
	t.Parallel()
	onEach(t, 3, func(t *testing.T, d *deployment) {
		n := 0
		for kind, words := range map[string][]any{
			"list": {"RPUSH", "x"}, "set": {"SADD", "x"}, "hash": {"HSET", "x", "y"}, "zset": {"ZADD", 1, "x"}, "": {"SET", ""},
		} {
			// A request of the last case may still be on its way, so each has its own key.
			n++
			job := fmt.Sprint("job", n)
			d.do([]int{0, 1, 2}, append([]any{words[0], "lock:" + job}, words[1:]...)...)
			var lost *lockcore.LostError
			if _, err := d.locker().Attach(background, job, lockcore.Token{Owner: "a:1"}, 0); !errors.As(err, &lost) || lost.Reason != lockcore.LossTaken {
				t.Errorf("%q: Attach: %v", kind, err)
			}
			for _, wait := range []time.Duration{0, time.Millisecond} {
				_, err := d.locker().Acquire(background, job, lockcore.WithWait(wait))
				var held *lockcore.NotAcquiredError
				if !errors.As(err, &held) || held.Type != kind || held.Holder != "" || !strings.Contains(err.Error(), kind) {
					t.Errorf("%q: %v", kind, err)
				}
			}
		}
	})
}
