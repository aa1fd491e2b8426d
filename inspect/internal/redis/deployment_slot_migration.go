package redis

import (
	"context"
	"slices"
	"strconv"
	"strings"
	"sync"

	"github.com/redis/go-redis/v9"

	"dlock/lockcore/node"
)

// Departed returns which of the given slots this server has given away or is migrating. It maps each such slot to the
// address of its destination, or to "" if that is unknown.
// Only the server itself knows this in time. The slot map does not show a migration in progress, and other servers
// learn of a finished migration with a delay.
//
// For each slot it sends PTTL for a missing key, and a MOVED or ASK reply names the destination. If CLUSTER NODES is
// permitted, no PTTL is sent for the slots that, according to its reply, stay on this server.
func (srv *server) Departed(ctx context.Context, slots []int) (map[int]string, error) {
	c := &cost{answered: true}
	departed := make(map[int]string)
	b := srv.batch()
	var nodes *redis.Cmd
	if srv.allowed("CLUSTER") {
		nodes = b.ask(ctx, "cluster", "nodes")
	}
	trial := b.ask(ctx, "pttl", srv.keyInSlot(0))
	if _, _, err := srv.send(ctx, c, b); err != nil {
		return nil, err
	}

	if stays := readStayingSlots(nodes); stays != nil {
		slots = slices.DeleteFunc(slices.Clone(slots), func(slot int) bool { return stays[slot] })
		for _, slot := range slots {
			departed[slot] = ""
		}
	}
	if node.Classify(trial.Err()) == node.Forbidden {
		return departed, nil
	}

	for part := range slices.Chunk(slots, chunk) {
		b = srv.batch()
		for _, slot := range part {
			b.ask(ctx, "pttl", srv.keyInSlot(slot))
		}
		if _, _, err := srv.send(ctx, c, b); err != nil {
			return nil, err
		}
		for n, cmd := range b.cmds {
			if to, ok := srv.node.Redirected(cmd.Err()); ok {
				departed[part[n]] = to.Addr
			}
		}
	}
	return departed, nil
}

// readStayingSlots parses a reply to CLUSTER NODES. The result is true at the index of each slot that the server is
// importing, and of each slot that it owns and is not migrating away. It is nil if the reply is unusable.
func readStayingSlots(nodes *redis.Cmd) []bool {
	if nodes == nil {
		return nil
	}
	text, _ := nodes.Text()
	for line := range strings.Lines(text) {
		words := strings.Fields(line)
		if len(words) < 8 || !slices.Contains(strings.Split(words[2], ","), "myself") {
			continue
		}
		stays := make([]bool, node.SlotCount)
		for _, word := range words[8:] { // migrations come last
			if m, ok := readSlotMove(word); ok {
				stays[m.Slot] = !m.Leaves
				continue
			}
			first, last, isRange := strings.Cut(word, "-")
			if !isRange {
				last = first
			}
			from, err1 := strconv.Atoi(first)
			to, err2 := strconv.Atoi(last)
			if err1 != nil || err2 != nil {
				continue
			}
			for slot := from; slot <= min(to, node.SlotCount-1); slot++ {
				stays[slot] = true
			}
		}
		return stays
	}
	return nil
}

// keyInSlot returns the name of a missing key in a slot. The name has the lock prefix, so that an ACL for that prefix
// permits it. A prefix with its own hash tag would decide the slot, and is then left out.
func (srv *server) keyInSlot(slot int) string {
	key := "{" + strconv.Itoa(int(slotTags()[slot])) + "}:dlock-slot-check"
	if node.Slot(srv.Prefix+key) == slot {
		return srv.Prefix + key
	}
	return key
}

// slotTags has, for each cluster slot, a number N for which keys with the hash tag {N} belong to that slot.
var slotTags = sync.OnceValue(func() []int32 {
	tags := make([]int32, node.SlotCount)
	for n, missing := 1, len(tags); missing > 0; n++ {
		if slot := node.Slot(strconv.Itoa(n)); tags[slot] == 0 {
			tags[slot] = int32(n)
			missing--
		}
	}
	return tags
})
