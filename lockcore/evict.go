package lockcore

import (
	"strconv"
	"sync"
)

// evictSource is the text of the eviction. It is made of the release's own, so
// that an eviction does what a release does.
var evictSource = sync.OnceValue(func() string {
	return "local LOCK, FENCE, QUEUE, WAIT, MARKER = KEYS[1], KEYS[2], KEYS[3], KEYS[4], KEYS[5]\nlocal CLOCK, LIFE\n" +
		body("common", "gap", "list") + "local function release(token, fence, late, gap)\n" + body("release") + "end\n" + body("evict")
})

// largestFence is the LARGEST of the scripts.
const largestFence = 1<<53 - 1

// Eviction is what takes a lock from a holder that does not release it. It is
// to be sent to every node; each decides by what it stores itself.
type Eviction struct {
	// Script is the text for EVAL. It answers an integer: 1 the lock was
	// taken from the token, 0 the key is free, -1 it is somebody else's, -2
	// it is not a string.
	Script string
	Keys   []string
	Args   []string
}

// Evict returns the eviction of a token from a lock's key under a prefix. Like
// the holder's own release it compares, and hands the lock to whoever has
// waited longest.
//
// fence is the largest fencing token that any node tells for the lock, 0 if
// none does. Later grants have larger tokens than the evicted one in any case:
// it counted only once a quorum stored its number, and each later grant needs
// a node of that quorum. What the eviction adds is to store fence+1, so that a
// holder which still has a quorum on nodes that were not reached does not put
// the entry back for a TTL where it was evicted. A node that has no counter gets none.
//
// One of several nodes also records the eviction of a long lease, if the user may run HSET and
// PEXPIRE. A recovery then does not copy the entry back from a node that was not reached.
//
// alone says that there is only one node, such as a cluster: then there is no
// node marker, which a cluster would keep in another slot.
func Evict(prefix, key, token string, fence int64, alone bool) Eviction {
	keys := []string{
		key,
		CompanionKey(prefix, FenceCompanion, key),
		CompanionKey(prefix, QueueCompanion, key),
		CompanionKey(prefix, WaitCompanion, key),
	}
	if !alone {
		keys = append(keys, NodeKey(prefix))
	}
	raised := int64(0)
	if 0 < fence && fence < largestFence {
		raised = fence + 1
	}
	return Eviction{Script: evictSource(), Keys: keys, Args: []string{token, strconv.FormatInt(raised, 10)}}
}

// UndoEviction returns the text of the script that gives an evicted token its entry back
// on a node that has granted the lock to nobody since. It is for nodes that answered 1 to
// an [Eviction] whose fencing token was known.
//
// The script takes the keys of that eviction. Its arguments are when the lease ends, in
// milliseconds by the node's clock or 0 for never, and then those of the eviction. It
// answers 1 written, 0 the lease is over, -1 the key is not free, -3 the lock was granted
// since, or the node has lost its counter.
func UndoEviction() string {
	return "local LOCK, FENCE, QUEUE, WAIT, MARKER = KEYS[1], KEYS[2], KEYS[3], KEYS[4], KEYS[5]\nlocal CLOCK\n" + body("common", "undo")
}
