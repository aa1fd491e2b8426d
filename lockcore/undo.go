package lockcore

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
