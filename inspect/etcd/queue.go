package etcd

import (
	"cmp"
	"fmt"
	"slices"

	"dlock/inspect/dialect"
	"dlock/inspect/evidence"
	"dlock/inspect/internal/ensemble"
	"dlock/inspect/internal/recipe"
	"dlock/lockcore/consensus"
)

// lockQueue has the keys under one lock's name.
type lockQueue struct {
	contenders []consensus.KV // the oldest first
	// foreignKey is the oldest other key under the name. Clients wait for all older keys there,
	// even for data and for the keys of a lock with a longer name.
	foreignKey *consensus.KV
	// unknown is why the lock's state cannot be determined.
	unknown string
	// unrecognised describes the keys of a name that has no contenders.
	unrecognised string
	patroni      bool
	// isLeased says that unknown describes a key with a lease.
	isLeased bool
}

func (l *lockQueue) add(name string, kv consensus.KV) {
	if of, _, ok := lockOf(kv); ok && of == name {
		at, _ := slices.BinarySearchFunc(l.contenders, kv, func(a, b consensus.KV) int {
			return cmp.Compare(a.Created, b.Created)
		})
		l.contenders = slices.Insert(l.contenders, at, kv)
	} else if l.foreignKey == nil || kv.Created < l.foreignKey.Created {
		l.foreignKey = &kv
	}
}

// holder is the first contender, unless that waits for a foreign key.
func (l *lockQueue) holder() (kv consensus.KV, ok bool) {
	if len(l.contenders) == 0 || l.foreignKey != nil && l.foreignKey.Created < l.contenders[0].Created {
		return kv, false
	}
	return l.contenders[0], true
}

// tokenOf includes the key's create revision, since a session writes the same key each time that it locks.
func tokenOf(kv consensus.KV) string { return fmt.Sprintf("%x/%d", kv.Lease, kv.Created) }

func waiting(waiters []consensus.KV) dialect.Extra {
	x := dialect.Extra{Waiting: len(waiters), WaitingKnown: true}
	for _, kv := range waiters[:min(len(waiters), ensemble.WaitersNamed)] {
		x.Waiters = append(x.Waiters, dialect.Waiter{Token: tokenOf(kv), Owner: ensemble.Owner(kv.Value)})
	}
	return x
}

// findProcessHint contains no lease ID, so that doctor can print it once for many locks.
const findProcessHint = "To find the process, search for the lease ID (the holder's token up to the slash) " +
	"in the client logs, or in ETCD_LOCK_KEY of a command run by etcdctl lock."

// listing describes a queue that has contenders. first is the lease of its oldest key.
func (l *lockQueue) listing(first lease) *evidence.Listing {
	name, decoded, _ := lockOf(l.contenders[0])
	if l.patroni {
		decoded = recipe.Patroni()
	}
	out := &evidence.Listing{Store: dialect.Etcd, Decoded: decoded, Life: first.ttl}
	kv, held := l.holder()
	if !held {
		l.describeBlocked(name, out)
		return out
	}

	out.Holders = []dialect.Holder{{
		Token: tokenOf(kv),
		Owner: ensemble.Owner(recipe.Printable(kv.Value)),
		Count: 1,
		Fence: kv.Created,
	}}
	out.Extra = waiting(l.contenders[1:])
	out.Extra.Fence = kv.Created
	out.Extra.FenceKnown = true

	out.Details = []evidence.Detail{{Label: "key", Text: string(kv.Key)}}
	if len(kv.Value) == 0 && kv.Lease != 0 && decoded.Library == "etcd" {
		describeUnnamedHolder(kv, out)
	}

	single := string(kv.Key) == name // its clients do not queue
	out.Extra.WaitingKnown = !single
	isPatroni := decoded.Library == "patroni"
	switch {
	case kv.Lease != 0:
		first.describe(kv, out)
	case isPatroni:
		describeLeaselessPatroni(out)
	default:
		describeLeaseless(kv, out)
	}

	if isPatroni {
		out.Refusal = ensemble.PatroniRefusal
	} else if single && kv.Lease == 0 {
		recipe.Doubt(out, "it is named like a lock, but has no lease")
	}
	return out
}

func describeUnnamedHolder(kv consensus.KV, out *evidence.Listing) {
	find := fmt.Sprintf("on the client hosts, for a command run by etcdctl lock: grep -ls %x /proc/*/environ", kv.Lease)
	out.Trace = findProcessHint
	out.Details = append(out.Details,
		evidence.Detail{Label: "client", Text: "unknown: etcd's mutex stores no name or address"},
		evidence.Detail{Label: "find", Text: find})
}

func describeLeaselessPatroni(out *evidence.Listing) {
	out.Remarks = []evidence.Remark{{
		ID:       evidence.FindingNoExpiry,
		Severity: evidence.Low,
		Text: "Patroni's leader key has no lease, so it never expires and there is no automatic failover. " +
			"That is normal in pause mode.",
		Advice: "Do not delete the key. Check with patronictl list whether the cluster is paused; " +
			"patronictl resume ends the pause.",
	}}
}

func describeLeaseless(kv consensus.KV, out *evidence.Listing) {
	key := recipe.ShellWord(string(kv.Key), "KEY")
	advice := "Make sure that its process has exited, then run etcdctl del " + key + "."
	out.Refusal = "the key has no lease, and deleting it would allow two holders if its process is still running. " +
		advice
	out.Remarks = append(out.Remarks, evidence.Remark{
		ID:       evidence.FindingNoExpiry,
		Severity: evidence.High,
		Text:     "The holder's key has no lease, so it never expires.",
		Advice:   advice,
	})
}

// describeBlocked describes a lock without a holder, whose clients all wait for a foreign key.
func (l *lockQueue) describeBlocked(name string, out *evidence.Listing) {
	key := string(l.foreignKey.Key)
	advice := "Use a lock name with no data under it, " +
		"or change the application that owns that key to store it elsewhere."
	if other, _, ok := lockOf(*l.foreignKey); ok {
		advice = "That key belongs to the lock " + other + "; check that lock."
	}

	out.Anonymous = true
	out.Extra = waiting(l.contenders)
	out.Refusal = "no client holds this lock: all are waiting for the key " + key + ". " + advice
	out.Remarks = []evidence.Remark{{
		ID:       evidence.FindingKeyInTheWay,
		Severity: evidence.High,
		Advice:   advice,
		Text: fmt.Sprintf("No client holds this lock. All are waiting for the key %s, "+
			"because etcd clients wait for every older key under %s/.", key, name),
	}}
	if l.foreignKey.Lease == 0 {
		out.Remarks = append(out.Remarks, evidence.Remark{
			ID:       evidence.FindingNoExpiry,
			Severity: evidence.High,
			Advice:   advice,
			Text:     "The key " + key + " has no lease, so the clients wait until it is deleted.",
		})
	}
}
