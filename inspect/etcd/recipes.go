package etcd

import (
	"path"
	"strconv"
	"strings"

	"dlock/inspect/dialect"
	"dlock/inspect/internal/ensemble"
	"dlock/inspect/internal/recipe"
	"dlock/lockcore/consensus"
)

// lockOf returns the lock for which a key contends. A key in a queue ends in its own lease. Any
// other lock is one key, whose name is the lock's.
func lockOf(kv consensus.KV) (name string, d dialect.Decoded, ok bool) {
	key := string(kv.Key)
	// Objects of Kubernetes may have any name, so only a key that ends in its own lease is a lock there.
	inKubernetes := strings.HasPrefix(key, "/registry/")
	if inKubernetes && kv.Lease == 0 {
		return key, d, false
	}

	if prefix, last, found := strings.CutLast(key, "/"); found {
		if d, ok := queued(prefix, last, kv); ok {
			return prefix, d, true
		}
	}
	if d, ok := ensemble.Patroni(key); ok {
		return key, d, true
	}

	switch {
	case inKubernetes:
		return key, d, false
	case kv.Lease == 0:
		return key, recipe.Unnamed(dialect.Mutex), recipe.MayBeLock(key)
	}
	kind := recipe.Kind(key)
	return key, recipe.Unnamed(kind), kind != ""
}

// queued decodes the key name/id if it is in the queue of the lock name.
func queued(name, id string, kv consensus.KV) (d dialect.Decoded, ok bool) {
	d = dialect.Decoded{Library: "etcd", Confidence: dialect.Certain, Kind: dialect.Mutex}
	if len(kv.Value) > 0 {
		d.Kind = dialect.Election
	}
	switch {
	case kv.Lease == 0:
		// A put without the lease detaches a holder's key from it. Directly below locks/, an ID names a lock instead.
		d.Confidence = dialect.Likely
		if !looksLikeLeaseID(id) || recipe.Kind(name) == "" {
			return d, false
		}
		dir := path.Base(name)
		isLocksFolder := recipe.SaysLock(dir) && strings.HasSuffix(dir, "s")
		return d, !isLocksFolder
	case id == strconv.FormatInt(kv.Lease, 16):
		return d, true
	case id != strconv.FormatInt(kv.Lease, 10):
		return d, false
	case strings.HasSuffix(name, "/locks"):
		return dialect.Decoded{Library: "vitess", Confidence: dialect.Likely, Kind: dialect.Mutex}, true
	}
	kind := recipe.Kind(name) // service registries write such keys too
	return recipe.Unnamed(kind), kind != ""
}

// looksLikeLeaseID reports whether id has the form of a lease that etcd has chosen, in hex.
func looksLikeLeaseID(id string) bool {
	return len(id) >= 12 && len(id) <= 16 && strings.Trim(id, "0123456789abcdef") == ""
}
