package lockcore

import (
	"maps"
	"slices"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"

	"dlock/lockcore/node"
)

// A program that locks each order once would leave a counter per order for the whole retention.
// So a Locker retires the counters of the names that it has not used lately: a node deletes such
// a counter, and keeps the largest of them as its floor, above which it grants every name.
//
// A release does not do that at once. A name that is used again then costs nothing more, and a
// client whose ACL or proxy rejects the floor's key still finds the counter while its clock may be
// behind. For the same reason Close leaves the counters for a minute. model/fence.pml and retire.pml
// check that tokens increase.

// recentNames is how many names a Locker uses before it retires the earlier ones. More would allow
// for slower clocks, but each name costs a node about 190 bytes until then.
const recentNames = 1024

// ProbeResource is the lock with which dlock doctor tests the nodes. It protects nothing, so
// Close deletes its fencing counter at once, and keeps no record of it. Nor does it give the
// nodes of a new deployment their markers.
const ProbeResource = "dlock-doctor"

// retirement is how a counter is retired. The numbers are those of retire.lua.
type retirement int64

const (
	deleteCounter  retirement = 0
	expireCounter  retirement = 1
	discardCounter retirement = 2
)

var (
	retireScript = lockScript([]string{"token", "fence", "how"}, 0, prelude{always: []string{"floor"}}, "retire")
	floorScript  = newScript(func() string {
		return "local MARKER\n" + body("floor") + "return string.format('%.0f', floor)"
	})
)

// usedNames has the last fencing token by lock key, in two generations.
type usedNames struct {
	mu            sync.Mutex
	recent, older map[string]int64
}

// add notes a use, and returns the names that have gone unused for a generation, if one ends.
func (u *usedNames) add(key string, fence int64, generation int) (idle map[string]int64) {
	u.mu.Lock()
	defer u.mu.Unlock()
	if u.recent == nil {
		u.recent = make(map[string]int64)
	}
	u.recent[key] = max(fence, u.recent[key], u.older[key])
	if len(u.recent) <= generation {
		return nil
	}

	idle = u.older
	u.older = u.recent
	u.recent = nil
	maps.DeleteFunc(idle, func(key string, _ int64) bool { return u.older[key] != 0 })
	return idle
}

func (u *usedNames) all() map[string]int64 {
	u.mu.Lock()
	defer u.mu.Unlock()
	all := make(map[string]int64, len(u.older)+len(u.recent))
	maps.Copy(all, u.older)
	maps.Copy(all, u.recent)
	return all
}

// recordUse records that a lock or an attempt has ended, and has counted up to fence.
func (l *Locker) recordUse(key string, fence int64) {
	if fence == 0 || l.cfg.durable {
		return
	}
	idle := l.used.add(key, fence, l.cfg.recentNames)
	if len(idle) > 0 {
		for _, v := range l.voters {
			l.background.Go(func() { l.retire(v, idle, deleteCounter, maxBatchSize) })
		}
	}
}

// retireAll is the last step of Close, after the releases. It does not wait again for a node that hangs.
func (l *Locker) retireAll() {
	if l.cfg.durable {
		return
	}
	names := l.used.all()
	for _, v := range l.voters {
		if len(names) > 0 && !v.floor.rejected.Load() && !v.isAnySlow(l.cfg.nodeTimeout) {
			l.background.Go(func() { l.retire(v, names, expireCounter, largestPipe) })
		}
	}
	l.background.Wait()
}

// retire sends one batch at a time, so that it delays no lock for longer than that. It gives up
// when the node does not reply: a counter that stays expires with the retention.
func (l *Locker) retire(v voter, idle map[string]int64, how retirement, batch int) {
	replies := make(chan error, batch)
	testLockKey := Key(l.cfg.prefix, ProbeResource)
	for keys := range slices.Chunk(slices.Collect(maps.Keys(idle)), batch) {
		for _, key := range keys {
			e := &entry{keys: lockKeys(l.cfg.prefix, key)}
			c := e.call(retireScript, idle[key], int64(how))
			if key == testLockKey {
				c.numbers[1] = int64(discardCounter)
			}
			c.floor = v.floor.keyFor(key)
			c.done = func(_ string, _ bool, err error) { replies <- err }
			v.send(c, 0)
		}
		if node.Classify(firstError(replies, len(keys))).Unanswered() {
			return
		}
	}
}

// floorKeys names a node's floor. A script cannot reach another slot, so a cluster has one per slot.
type floorKeys struct {
	prefix  string
	first   string // the only one outside a cluster
	perSlot bool
	// rejected is set once the node has served an acquire only without the floor.
	rejected atomic.Bool
}

// newFloorKeys returns nil if counters are never retired.
func newFloorKeys(cfg *config, topology node.Topology) *floorKeys {
	if cfg.durable {
		return nil
	}
	return &floorKeys{prefix: cfg.prefix, first: floorKey(cfg.prefix, 0), perSlot: topology == node.Cluster}
}

func floorKey(prefix string, tag int) string { return internalCounter(prefix, strconv.Itoa(tag)) }

// keyFor returns the key of a lock's floor, or "" if it has none.
func (f *floorKeys) keyFor(lock string) string {
	if f == nil || f.rejected.Load() {
		return ""
	}
	if !f.perSlot || hasHashTag(f.prefix) {
		return f.first
	}
	if strings.Contains(f.prefix, "{") {
		return "" // the tag would begin in the prefix
	}
	return floorKey(f.prefix, int(slotTags()[node.Slot(lock)]))
}

// slotTags has, for each slot, the smallest number that is a hash tag of that slot.
var slotTags = sync.OnceValue(func() []int32 {
	tags := slices.Repeat([]int32{-1}, node.SlotCount)
	for tag, missing := 0, len(tags); missing > 0; tag++ {
		if slot := node.Slot(strconv.Itoa(tag)); tags[slot] < 0 {
			tags[slot] = int32(tag)
			missing--
		}
	}
	return tags
})

// mayRejectFloor reports whether an acquire may succeed without the floor's key: an ACL may
// allow only certain names, and a cluster may stand behind a single address.
func mayRejectFloor(err error) bool {
	kind := node.Classify(err)
	return kind == node.Forbidden || kind == node.Refused && strings.Contains(err.Error(), "same slot")
}

// acquireWithoutFloor repeats an acquire whose floor's key the node may have rejected.
func (v *voter) acquireWithoutFloor(c *call, done func(vote)) {
	c.floor = ""
	c.done = func(reply string, sent bool, err error) {
		if err == nil {
			v.floor.rejected.Store(true)
		}
		v.voted(c, reply, sent, err, done)
	}
	v.send(c, 0)
}

// readFloor is the step of an open slot that reads a lock's floor.
func (v voter) readFloor(lock string) (int64, error) {
	key := v.floor.keyFor(lock)
	if key == "" {
		return 0, nil
	}
	r, err := v.stepOn(key, floorScript)()
	if err != nil {
		return 0, err
	}
	floor := r.int()
	return floor, r.err
}
