package dialect

import (
	"slices"
	"strconv"
	"strings"
	"time"

	"dlock/lockcore"
)

// Dlock is the name of this project's own dialect.
const Dlock = "dlock"

// DlockInDoubt is the owner of a lock that dlock's clients have blocked after a restart.
const DlockInDoubt = lockcore.DoubtOwner

// DlockClusterQuarantine is the uptime from which a cluster's primary grants locks to dlock's clients.
const DlockClusterQuarantine = lockcore.ClusterQuarantine

// What dlock's own locks have unless the application chooses otherwise.
const (
	DlockPrefix = lockcore.DefaultPrefix
	DlockTTL    = lockcore.DefaultTTL
)

// dlock recognises the locks of package lockcore by their token, under
// whatever name they are. What stands beside a lock it knows only under its
// prefix.
type dlock struct {
	unique
	prefix string
	alone  bool // there is one node only
}

// Dlocks is the dialect of package lockcore for an application that has chosen
// a prefix of its own, on a deployment of that many independent nodes. Ask it
// before [Recognise], which knows the default prefix and any number of nodes,
// except that what it finds cannot be released on a cluster.
func Dlocks(prefix string, nodes int) Dialect { return dlock{prefix: prefix, alone: nodes == 1} }

func (dlock) Name() string { return Dlock }

func (dlock) naming() Naming { return NamesProcess }

func (d dlock) Patterns() []string { return []string{globbed(d.prefix) + "*"} }

// globbed writes a text so that it stands for itself in a pattern.
func globbed(s string) string {
	return strings.NewReplacer(`\`, `\\`, `*`, `\*`, `?`, `\?`, `[`, `\[`).Replace(s)
}

func (dlock) Recognise(e Entry) (Decoded, bool) {
	t, ok := lockcore.ParseToken(e.text())
	if !ok {
		return Decoded{}, false
	}
	host, pid := splitOwner(t.Owner)
	return Decoded{
		Confidence: Certain, Kind: Mutex,
		Holders: []Holder{{Token: e.Value, Owner: t.Owner, Host: host, PID: pid, Since: t.Asked(), Count: 1}},
	}, true
}

func (d dlock) LockOf(key string) (Place, bool) {
	if rest, ok := strings.CutPrefix(key, d.prefix); ok && rest == lockcore.NodeKey("") {
		return Place{Role: RoleMarker, Type: "string", Wrote: lockcore.IsMarker}, true
	}
	lock, kind, ok := lockcore.CompanionOf(d.prefix, key)
	if ok && key == lockcore.ObstacleKey(d.prefix) {
		return Place{Role: RoleMarker, Type: "string"}, true
	}
	if !ok {
		return Place{}, false
	}
	switch kind {
	case lockcore.FenceCompanion:
		return Place{Lock: lock, Role: RoleFence, Type: "string", Wrote: isFence}, true
	case lockcore.QueueCompanion:
		return Place{Lock: lock, Role: RoleQueue, Type: "zset"}, true
	default:
		return Place{Lock: lock, Role: RoleWait, Type: "hash"}, true
	}
}

func isFence(value string) bool {
	_, _, ok := lockcore.ParseFence(value)
	return ok
}

// named is how many of those who wait are asked for by name.
const named = 16

// Questions asks for the fencing token and for who waits.
func (d dlock) Questions(e Entry, _ Decoded) [][]string {
	if !strings.HasPrefix(e.Key, d.prefix) {
		return nil
	}
	fence := lockcore.CompanionKey(d.prefix, lockcore.FenceCompanion, e.Key)
	queue := lockcore.CompanionKey(d.prefix, lockcore.QueueCompanion, e.Key)
	return [][]string{
		{"GET", fence},
		{"ZCARD", queue},
		{"ZRANGE", queue, "0", strconv.Itoa(named - 1), "WITHSCORES"},
	}
}

func (d dlock) Learn(_ Entry, decoded *Decoded, answers []any) Extra {
	var x Extra
	if len(answers) != 3 {
		return x
	}
	if one, ok := answers[0].(string); ok {
		if fence, since, ok := lockcore.ParseFence(one); ok {
			x.Fence, x.FenceKnown = fence, true
			if at, ok := millis(strconv.FormatInt(since, 10)); ok {
				x.Granted = at
			}
		}
	}
	if x.FenceKnown && len(decoded.Holders) == 1 {
		decoded.Holders[0].Fence = x.Fence
	}
	x.Waiting, x.WaitingKnown = countIn(answers[1])
	queue := wordsIn(answers[2])
	for i := 0; i+1 < len(queue) && len(x.Waiters) < named; i += 2 {
		if holds := func(h Holder) bool { return h.Token == queue[i] }; slices.ContainsFunc(decoded.Holders, holds) {
			// It was granted the lock elsewhere while this node was away.
			x.Waiting--
			continue
		}
		w := Waiter{Token: queue[i]}
		if t, ok := lockcore.ParseToken(w.Token); ok {
			w.Owner, w.Since = t.Owner, t.Asked()
		} else if ticket, err := strconv.ParseFloat(queue[i+1], 64); err == nil && 0 < ticket && ticket < 1<<53 {
			w.Since = time.UnixMicro(int64(ticket))
		}
		x.Waiters = append(x.Waiters, w)
	}
	return x
}

// Release evicts, so that the next waiter is served at once. What lies under
// another prefix has companions that are not known, and is only deleted; so is
// a token under a name that this project's own locks never have.
func (d dlock) Release(e Entry, h Holder) (Release, error) {
	r, err := compareAndDelete(e, h)
	if _, ours := lockcore.ParseToken(h.Token); err != nil || !ours || !strings.HasPrefix(e.Key, d.prefix) {
		return r, err
	}
	if _, reserved := d.LockOf(e.Key); reserved {
		return r, nil
	}
	v := lockcore.Evict(d.prefix, e.Key, h.Token, h.Fence, d.alone)
	alone := r
	r = Release{script: evictScript, keys: v.Keys, args: v.Args, alone: &alone}
	if !d.alone {
		r.reads = 1 // the node's marker
	}
	return r, nil
}

// evictScript is made once; its text does not depend on the lock.
var evictScript = scriptOf(evictSource).withStrict(func() string {
	return "if compare(ARGV[1], 'GET') == -3 then return -3 end\n" + evictSource()
})

func evictSource() string { return lockcore.Evict("", "", "", 0, true).Script }
