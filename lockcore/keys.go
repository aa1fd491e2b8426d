package lockcore

import (
	"fmt"
	"strconv"
	"strings"
)

// DefaultPrefix stands before a resource's name in its key.
const DefaultPrefix = "lock:"

// Companion names what a key that stands beside a lock is for.
type Companion string

// The companions of a lock with key K. Their names share the lock's prefix, so
// that one ACL pattern covers all, and its cluster slot.
const (
	// FenceCompanion is a string, see ParseFence.
	FenceCompanion Companion = "fence"
	// QueueCompanion and WaitCompanion hold the waiters.
	QueueCompanion Companion = "queue"
	WaitCompanion  Companion = "wait"
)

// ParseFence reads what a fence companion holds: two decimal numbers and a
// space between them. The first is the newest fencing token that the node has
// granted or was told of, the second when it granted last, in milliseconds by
// the node's clock; 0 if it never did. It reports false for everything that
// the scripts do not write.
func ParseFence(value string) (fence, sinceMs int64, ok bool) {
	first, second, found := strings.Cut(value, " ")
	f, err := strconv.ParseUint(first, 10, 53)
	if !found || err != nil {
		return 0, 0, false
	}
	since, err := strconv.ParseUint(second, 10, 53)
	if err != nil {
		return 0, 0, false
	}
	return int64(f), int64(since), true
}

// IsMarker reports whether a value is one that the scripts write under a node's
// marker: its state and the longest time to live that the node was
// asked for, both as decimal numbers, and its server's run id, which may be
// empty.
func IsMarker(value string) bool {
	state, rest, _ := strings.Cut(value, " ")
	longest, _, found := strings.Cut(rest, " ")
	_, err1 := strconv.ParseUint(state, 10, 63)
	_, err2 := strconv.ParseUint(longest, 10, 63)
	return found && err1 == nil && err2 == nil
}

// nodeName is the resource part of the per-node marker's key, and wakeName
// that of the channels waiters listen on.
const (
	nodeName = "node"
	wakeName = "wake"
)

// floorName begins the reserved names whose counters are a node's own records.
const floorName = "dlock-floor:{"

// internalCounter has the form of a counter, which inspectors take for no lock.
func internalCounter(prefix, tag string) string {
	return CompanionKey(prefix, FenceCompanion, prefix+floorName+tag+"}")
}

// Key returns the key that locks a resource under a prefix.
func Key(prefix, resource string) string { return prefix + resource }

// NodeKey returns the key of the per-node marker under a prefix. It belongs to
// no lock.
func NodeKey(prefix string) string { return prefix + nodeName }

// SingleMarkerKey returns the key of a single server's marker. It is not [NodeKey], because the server may be
// a Redlock node of other clients, whose quarantine a client without witnesses must not end. It is the
// one other key that the inspector of 0.21.0 takes for no lock, whatever its value.
func SingleMarkerKey(prefix string) string { return ObstacleKey(prefix) }

// CompanionKey returns the name of a lock key's companion. A key without a
// hash tag becomes the tag, so lock:a has lock:fence:{lock:a}; a key that has
// one is used as it is and its own tag rules, so lock:{a}:b has
// lock:fence:lock:{a}:b. Either way both live in one cluster slot, except for
// keys that hold a '}' but no hash tag, for which no such name exists.
func CompanionKey(prefix string, kind Companion, key string) string {
	if hasHashTag(key) {
		return prefix + string(kind) + ":" + key
	}
	return prefix + string(kind) + ":{" + key + "}"
}

// lockKeys are a lock's key and those of its companions, by CompanionKey. They are
// parts of one text, since each lock that is taken needs them.
func lockKeys(prefix, key string) [4]string {
	begin, end := "{", "}"
	if hasHashTag(key) {
		begin, end = "", ""
	}
	text := make([]byte, 0, 256) // a constant size stays on the stack
	var ends [3]int
	for i, kind := range [...]Companion{FenceCompanion, QueueCompanion, WaitCompanion} {
		text = append(append(append(text, prefix...), kind...), ':')
		text = append(append(append(text, begin...), key...), end...)
		ends[i] = len(text)
	}
	all := string(text)
	return [4]string{key, all[:ends[0]], all[ends[0]:ends[1]], all[ends[1]:]}
}

// CompanionOf is the inverse of CompanionKey: it reports which lock's key a
// companion belongs to. The per-node marker is not a companion.
func CompanionOf(prefix, key string) (lockKey string, kind Companion, ok bool) {
	rest, found := strings.CutPrefix(key, prefix)
	if !found {
		return "", "", false
	}
	word, name, _ := strings.Cut(rest, ":")
	switch kind = Companion(word); kind {
	case FenceCompanion, QueueCompanion, WaitCompanion:
		if hasHashTag(name) && strings.HasPrefix(name, prefix) {
			return name, kind, true
		}
		if inner, bare := strings.CutPrefix(name, "{"); bare {
			if inner, bare = strings.CutSuffix(inner, "}"); bare && strings.HasPrefix(inner, prefix) && !hasHashTag(inner) {
				return inner, kind, true
			}
		}
	}
	return "", "", false
}

// hasHashTag applies Redis Cluster's rule: the tag is what stands between the
// first '{' and the first '}' after it, and an empty one does not count.
func hasHashTag(key string) bool {
	_, after, found := strings.Cut(key, "{")
	return found && strings.IndexByte(after, '}') > 0
}

// sharesSlot reports whether a cluster keeps a lock key's companions beside it.
func sharesSlot(key string) bool {
	return hasHashTag(key) || strings.IndexByte(key, '}') < 0
}

// checkResource refuses names whose key would be the marker or a companion of another
// lock, or whose counter would be a floor. Channels are no keys, so their names are free.
func checkResource(prefix, resource string) error {
	if resource == "" {
		return fmt.Errorf("the resource name is empty")
	}
	if resource == nodeName || strings.HasPrefix(resource, floorName) && strings.HasSuffix(resource, "}") {
		return fmt.Errorf("the resource name %q is reserved for dlock's internal use", resource)
	}
	// Every companion has a '{'. Other names need no key built for the test.
	if !strings.Contains(resource, "{") {
		return nil
	}
	if lock, kind, ok := CompanionOf(prefix, Key(prefix, resource)); ok {
		return fmt.Errorf("the resource name %q is reserved for the %s key of the lock %q; choose another name", resource, kind, lock)
	}
	return nil
}
