// Package tuitest has the locks, snapshots and drawing contexts that the tests of the live view
// share. Only tests import it.
package tuitest

import (
	"errors"
	"fmt"
	"strings"
	"time"

	"pgregory.net/rapid"

	"dlock/inspect"
	"dlock/inspect/dialect"
)

// Several are n healthy locks of one owner.
func Several(n int) []inspect.Lock {
	var locks []inspect.Lock
	for i := range n {
		locks = append(locks, LockOf(fmt.Sprintf("lock:batch:%02d", i), "hhhhh", inspect.Held, 20*time.Second))
	}
	return locks
}

// Taken is a lock as its next owner has it.
func Taken(l inspect.Lock) inspect.Lock {
	next := LockOf(l.ID.Key, "ooooo", inspect.Held, 20*time.Second)
	for i := range next.Copies {
		next.Copies[i].Answer = inspect.AnswerHeld
	}
	return next
}

// RenewedOften has a lock that was taken 90 s ago and has only renewals in its history.
func RenewedOften() (inspect.Snapshot, *inspect.Lock) {
	s := Incident()
	l := HeldBy(90*time.Second, false, "a")
	s.Events = []inspect.Event{Event(90*time.Second, inspect.Taken, "a", "")}
	for back := 89; back > 0; back-- {
		s.Events = append(s.Events, Event(time.Duration(back)*time.Second, inspect.Renewed, "a", ""))
	}
	s.Locks = []*inspect.Lock{l}
	l.History = s.Events[len(s.Events)-32:] // as many as a lock keeps
	return s, l
}

// Now is the time of every fixed screen.
var Now = time.Date(2026, 3, 14, 12, 4, 31, 400e6, time.UTC)

func Ago(d time.Duration) time.Time { return Now.Add(-d) }

func ExpiresIn(d time.Duration) inspect.Expiry { return inspect.Expiry{At: Now.Add(d)} }

const (
	TokenA = "a91f52c7-6d7e-4a07-9a5e-1f6b0c2d3c0d 1773489751400000 worker-7f9c:4411"
	TokenB = "77be0012-93aa-4c1e-8e0b-55d1c02f0142 1773489869100000 api-2:88"
)

// LockOf builds a lock from one letter per node: h the first owner's token, o
// another, f free, u unreachable, d denied.
func LockOf(key, answers string, state inspect.State, ttl time.Duration, flags ...inspect.Flag) inspect.Lock {
	l := inspect.Lock{
		ID: inspect.ID{Key: key}, Resource: key, Library: "dlock", Kind: "mutex", Type: "string",
		State: state, Flags: flags, Expiry: ExpiresIn(ttl), FullTTL: 30 * time.Second,
		Votes: inspect.Votes{Need: len(answers)/2 + 1, Of: len(answers)},
	}
	l = l.SeenFrom(Ago(24 * time.Hour)) // so that any age which a test gives it is proven
	l.HeldSince = Ago(17700 * time.Millisecond)
	l.HeldIsMinimum = false
	a := inspect.Owner{
		Token:  TokenA,
		Name:   "worker-7f9c:4411",
		Count:  1,
		Expiry: ExpiresIn(ttl),
		Since:  Ago(20 * time.Second),
	}
	b := inspect.Owner{Token: TokenB, Name: "api-2:88", Count: 1, Expiry: ExpiresIn(28700 * time.Millisecond)}
	if state == inspect.Expired {
		l.Expiry = inspect.Expiry{}
		l.GoneAt = Ago(3 * time.Second)
	}
	for i, c := range answers {
		cp := inspect.Copy{
			Node:      "n" + string(rune('1'+i)),
			SampledAt: Ago(300 * time.Millisecond),
			RTT:       400 * time.Microsecond,
		}
		switch c {
		case 'h':
			cp.Answer = inspect.AnswerHeld
			cp.Token = TokenA
			cp.HasToken = true
			cp.Expiry = ExpiresIn(ttl + time.Duration(i)*time.Millisecond)
			cp.Type = "string"
			cp.ChangedAt = Ago(17700 * time.Millisecond)
			cp.Change = inspect.Taken
			a.Votes = append(a.Votes, cp.Node)
			l.Votes.Agree++
		case 'o':
			cp.Answer = inspect.AnswerOther
			cp.Token = TokenB
			cp.HasToken = true
			cp.Expiry = ExpiresIn(28700 * time.Millisecond)
			cp.Type = "string"
			b.Votes = append(b.Votes, cp.Node)
		case 'u':
			cp.Answer = inspect.AnswerUnreachable
			cp.Token = TokenA
			cp.Expiry = ExpiresIn(ttl)
			cp.Error = "timed out"
			cp.SampledAt = Ago(14 * time.Second)
			l.Votes.Unreachable++
		case 'd':
			cp.Answer = inspect.AnswerDenied
			cp.Error = "NOPERM No permissions to access a key"
			l.Votes.Unreachable++
		default:
			cp.Answer = inspect.AnswerFree
		}
		l.Copies = append(l.Copies, cp)
	}
	if len(a.Votes) > 0 {
		a.Holds = state == inspect.Held
		a.Loss = ExpiresIn(ttl)
		l.Owners = append(l.Owners, a)
	}
	if len(b.Votes) > 0 {
		l.Owners = append(l.Owners, b)
	}
	return l
}

// Incident is the snapshot of the fixed screens: something of everything.
func Incident() inspect.Snapshot {
	split := LockOf("lock:orders:settle:eu-west", "hhuof", inspect.Split, 9100*time.Millisecond)
	split.HeldSince = Ago(2*time.Minute + 10*time.Second)
	split.Findings = []inspect.Finding{{
		ID:       "split",
		Severity: inspect.High,
		Text: "The nodes disagree: a token from worker-7f9c:4411 on n1 and n2, another from api-2:88 on n4; " +
			"none has a quorum (3 of 5 nodes).",
		Advice: "To release it now, stop its holders, which may still be running. Then release the lock " +
			"with X in the live view or with dlock release KEY and the same connection options.",
	}}

	noTTL := LockOf("lock:billing:invoice:run", "hhuhh", inspect.Held, 0, inspect.NoExpiry, inspect.Stuck)
	noTTL.Expiry = inspect.Expiry{Never: true}
	for i := range noTTL.Copies {
		if noTTL.Copies[i].Answer == inspect.AnswerHeld {
			noTTL.Copies[i].Expiry = inspect.Expiry{Never: true}
		}
	}
	noTTL.Owners[0].Name = "cron-01:4411"
	noTTL.Owners[0].Expiry = inspect.Expiry{Never: true}
	noTTL.HeldSince = Ago(62 * time.Minute)
	noTTL.HeldIsMinimum = true
	noTTL.Library = "unknown"
	noTTL.Idle = inspect.Known(41 * time.Minute)
	noTTL.Waiters = inspect.Known(14)
	noTTL.Findings = []inspect.Finding{{
		ID:       "no-expiry",
		Severity: inspect.Medium,
		Text:     "It has no TTL and has been idle for 41m: it stays until it is deleted.",
		Advice:   "Check whether cron-01:4411 is still running; if not, release it.",
	}}

	stuck := LockOf("lock:search:reindex", "hhuhh", inspect.Held, 27800*time.Millisecond, inspect.Stuck)
	stuck.HeldSince = Ago(62 * time.Minute)
	stuck.HeldIsMinimum = true
	stuck.Renewals = 388
	stuck.LastRenewal = Ago(2200 * time.Millisecond)
	stuck.Owners[0].Name = "idx-3:991"
	stuck.Waiters = inspect.Known(6)
	stuck.Fence = inspect.Known(int64(212))
	weak := LockOf("lock:cart:checkout:88120", "hhuff", inspect.Partial, 2200*time.Millisecond)
	unknown := LockOf("lock:quota:reset:hourly", "dduff", inspect.Unknown, 0)
	unknown.Expiry = inspect.Expiry{}
	unknown.HeldSince = time.Time{}
	exp := LockOf("lock:mail:digest:tue", "hhuhh", inspect.Held, 900*time.Millisecond, inspect.Expiring)
	left := LockOf("lock:report:daily:finance", "hhuho", inspect.Held, 19900*time.Millisecond,
		inspect.Leftover, inspect.Degraded)
	held := LockOf("lock:orders:settle:us-east", "hhuhh", inspect.Held, 12300*time.Millisecond)
	held.Waiters = inspect.Known(3)
	held.Fence = inspect.Known(int64(4711))
	long := LockOf("lock:inventory:warehouse:north-rhine-westphalia:aisle-44:sku:55-0192",
		"hhuhh", inspect.Held, 4400*time.Millisecond)
	hostile := LockOf("lock:\x1b[2J\x1b]52;c;aGk=\x07evil\r\n\u202e\x9b注文:42", "hhuhh", inspect.Held, 7*time.Second)
	hostile.Owners[0].Name = "ho\x00st\u202e:1"
	cjk := LockOf("lock:注文:決済:🔒", "hhuhh", inspect.Held, 24*time.Second)

	split.History = []inspect.Event{
		{At: Ago(130 * time.Second), Kind: inspect.Taken, Token: TokenA, Owner: "worker-7f9c:4411", Text: "5 of 5 nodes"},
		{At: Ago(110 * time.Second), Kind: inspect.Renewed, Token: TokenA, Owner: "worker-7f9c:4411", Text: "30s left"},
		{At: Ago(90 * time.Second), Kind: inspect.Renewed, Token: TokenA, Owner: "worker-7f9c:4411", Text: "30s left"},
		{At: Ago(21 * time.Second), Kind: inspect.Renewed, Token: TokenA, Owner: "worker-7f9c:4411", Text: "30s left"},
		{At: Ago(1300 * time.Millisecond), Kind: inspect.WentSplit, Token: TokenA, Owner: "worker-7f9c:4411", Text: "the nodes disagree"}}
	held.History = []inspect.Event{
		{At: Ago(200 * time.Second), Kind: inspect.Taken, Token: "t1", Owner: "api-2:88"},
		{At: Ago(100 * time.Second), Kind: inspect.HandedOver, Token: "t2", Owner: "api-4:12", Text: "from api-2:88"},
		{At: Ago(60 * time.Second), Kind: inspect.Ended, Token: "t2", Owner: "api-4:12"},
		{At: Ago(40 * time.Second), Kind: inspect.Taken, Token: "t3", Owner: "api-2:88"},
		{At: Ago(17700 * time.Millisecond), Kind: inspect.HandedOver, Token: TokenA, Owner: "worker-7f9c:4411", Text: "from api-2:88"}}
	held.Stats = &inspect.Stats{
		Holds:       3,
		Total:       163 * time.Second,
		Longest:     100 * time.Second,
		Waits:       2,
		WaitTotal:   3 * time.Second,
		LongestWait: 2 * time.Second,
	}
	held.WaiterList = []dialect.Waiter{
		{Token: TokenB, Owner: "api-2:88", Since: Ago(4 * time.Second), Until: Now.Add(6 * time.Second)},
		{Token: "0b13cc41-93aa-4c1e-8e0b-55d1c02f0142", Owner: "api-4:12", Since: Ago(2 * time.Second)},
		{Token: "77be"},
	}
	held.Companions = []inspect.Companion{
		{Key: "lock:fence:{lock:orders:settle:us-east}", Of: held.ID.Key, Role: dialect.RoleFence, Type: "string"},
		{Key: "lock:queue:{lock:orders:settle:us-east}", Of: held.ID.Key, Role: dialect.RoleQueue, Type: "zset"},
	}

	gone := LockOf("lock:cart:checkout:88017", "ffuff", inspect.Expired, 0)
	gone.HeldSince = time.Time{}
	gone.History = []inspect.Event{{
		At:    Ago(40 * time.Second),
		Kind:  inspect.Released,
		Key:   gone.ID.Key,
		Owner: "api-4:12",
		Text:  "held for 8.2s",
	}}

	nodes := []inspect.NodeStatus{
		{
			Name:        "n1",
			Addr:        "redis-a.prod:6379",
			State:       inspect.NodeUp,
			Since:       Ago(2 * time.Hour),
			Role:        "master",
			Version:     "7.4.2",
			RTT:         inspect.Known(400 * time.Microsecond),
			ClockOffset: inspect.Known(2 * time.Millisecond),
			Eviction:    "noeviction",
			Locks:       inspect.Known(12),
			SampledAt:   Ago(300 * time.Millisecond),
			Commands:    26,
			LookTime:    3 * time.Millisecond,
		},
		{
			Name:        "n2",
			Addr:        "redis-b.prod:6379",
			State:       inspect.NodeUp,
			Since:       Ago(2 * time.Hour),
			Role:        "master",
			Version:     "7.4.2",
			RTT:         inspect.Known(500 * time.Microsecond),
			ClockOffset: inspect.Known(-1 * time.Millisecond),
			Eviction:    "noeviction",
			Locks:       inspect.Known(12),
			SampledAt:   Ago(300 * time.Millisecond),
			Commands:    26,
			LookTime:    3 * time.Millisecond,
		},
		{
			Name:      "n3",
			Addr:      "redis-c.prod:6379",
			State:     inspect.NodeDown,
			Since:     Ago(14 * time.Second),
			Error:     "timed out",
			Version:   "7.4.2",
			SampledAt: Ago(14 * time.Second),
			NextTry:   Now.Add(4 * time.Second),
		},
		{
			Name:        "n4",
			Addr:        "redis-d.prod:6379",
			State:       inspect.NodeUp,
			Since:       Ago(2 * time.Hour),
			Role:        "master",
			Version:     "7.4.2",
			RTT:         inspect.Known(400 * time.Microsecond),
			ClockOffset: inspect.Known(time.Duration(0)),
			Eviction:    "noeviction",
			Locks:       inspect.Known(12),
			SampledAt:   Ago(300 * time.Millisecond),
			Commands:    26,
			LookTime:    3 * time.Millisecond,
		},
		{
			Name:        "n5",
			Addr:        "redis-e.prod:6379",
			State:       inspect.NodeReplica,
			Since:       Ago(90 * time.Second),
			Role:        "replica",
			Version:     "7.2.5",
			RTT:         inspect.Known(2100 * time.Microsecond),
			ClockOffset: inspect.Known(380 * time.Millisecond),
			Eviction:    "allkeys-lru",
			Locks:       inspect.Known(9),
			SampledAt:   Ago(300 * time.Millisecond),
			Commands:    20,
			LookTime:    9 * time.Millisecond,
			Denied:      []string{"INFO", "OBJECT"},
		},
	}
	return inspect.Snapshot{
		Seq: 7, At: Ago(200 * time.Millisecond), Interval: 2 * time.Second,
		Target: inspect.Target{Topology: inspect.Redlock, Quorum: 3, Nodes: nodes},
		Locks:  Refs(split, noTTL, stuck, weak, unknown, exp, left, long, held, hostile, cjk, gone),
		Findings: []inspect.NodeFinding{
			{
				Finding: inspect.Finding{
					ID:       "replica-voter",
					Severity: inspect.High,
					Text: "n5 is a replica of n1: it only mirrors its primary's vote. " +
						"Of 5 votes, only 4 are independent, so the quorum of 3 is misleading.",
					Advice: "Replace it with a server that is not a replica.",
				}, Nodes: []string{"n5"},
			},
			{
				Finding: inspect.Finding{
					ID:       "eviction",
					Severity: inspect.High,
					Text: "n5 evicts any key (allkeys-lru) when memory is full: " +
						"a lock can be evicted before it expires.",
					Advice: "Set maxmemory-policy noeviction, or keep locks on a dedicated server.",
				}, Nodes: []string{"n5"},
			},
			{
				Finding: inspect.Finding{
					ID:       "clock-offset",
					Severity: inspect.Medium,
					Text: "The clock on n5 is 381ms (± 2ms) ahead of n2; a TTL of 10s allows for " +
						"102ms of drift.",
					Advice: "A constant offset does not expire locks early, but a sudden correction does, so keep the clocks in sync.",
				}, Nodes: []string{"n2", "n5"},
			},
			{
				Finding: inspect.Finding{
					ID:       "no-persistence",
					Severity: inspect.Medium,
					Text: "n1 has persistence disabled (no AOF or RDB): a restart loses its locks, " +
						"which can result in two holders.",
					Advice: "Set appendonly yes, or keep the node offline for the longest TTL after each restart.",
				}, Nodes: []string{"n1"},
			},
		},
		Scan: inspect.Progress{Match: []string{"lock:*"}, Keys: 12400, Passes: 3},
		Events: []inspect.Event{
			{At: Ago(51 * time.Second), Kind: inspect.NodeWentUp, Node: "n5"},
			gone.History[0],
			{At: Ago(33 * time.Second), Kind: inspect.WentNoTTL, Key: "lock:billing:invoice:run", Owner: "cron-01:4411"},
			{
				At: Ago(29 * time.Second), Kind: inspect.LostNode, Key: "lock:cart:checkout:88120",
				Node: "n5", Owner: "api-9:3", Text: "now on 2 of 5 nodes; missing on n5",
			},
			{At: Ago(14 * time.Second), Kind: inspect.NodeFell, Node: "n3", Text: "timed out"},
			{At: Ago(2200 * time.Millisecond), Kind: inspect.Renewed, Key: "lock:search:reindex", Owner: "idx-3:991"},
			{
				At: Ago(1300 * time.Millisecond), Kind: inspect.WentSplit, Key: "lock:orders:settle:eu-west",
				Node: "n4", Owner: "api-2:88", Text: "worker-7f9c:4411 lost n4",
			},
		},
	}
}

var ErrBoom = errors.New("boom")

// Refs are locks as a snapshot has them.
func Refs(locks ...inspect.Lock) []*inspect.Lock {
	out := make([]*inspect.Lock, len(locks))
	for i := range locks {
		out[i] = &locks[i]
	}
	return out
}

const PlainToken = "7613c2aa-0d4e-4c57-b1f0-52a7c0dde9fb"

// PlainLock is a lock as SET key UUID NX EX 30 writes it, first seen 2 s ago.
func PlainLock(key, answers string, ttl time.Duration) *inspect.Lock {
	l := LockOf(key, answers, inspect.Held, ttl)
	l.Library = "unknown"
	l.HeldSince = Ago(2 * time.Second)
	l.HeldIsMinimum = true
	l.Owners[0].Name = ""
	l.Owners[0].Token = PlainToken
	l.Owners[0].Since = time.Time{}
	for i := range l.Copies {
		l.Copies[i].Token = PlainToken
	}
	return &l
}

var hostilePieces = []string{
	"lock:", "orders", ":", "\x1b[2J", "\x1b]52;c;aGk=\x07", "\x1b]0;x\x1b\\", "\r\n", "\x00",
	"\x7f", "\x9b31m", "\u009b", "\u202e", "\u2028", "\u200b",
	"注文", "🔒", "👩‍👩‍👧", "e\u0301", "\u0301", "مفتاح", "①", "🇩🇪",
	"\xff\xfe", "\\", "\"", " ", "\t", "%s", strings.Repeat("a", 300), "\U000e0041",
}

// Hostile generates text that would harm a terminal or a layout if it were not cleaned.
func Hostile() *rapid.Generator[string] {
	return rapid.Custom(func(t *rapid.T) string {
		return strings.Join(rapid.SliceOfN(rapid.SampledFrom(hostilePieces), 0, 5).Draw(t, "pieces"), "")
	})
}

// Fresh is an answer to a fresh read: the lock, as up of five nodes tell it.
func Fresh(up int, locks ...inspect.Lock) inspect.Snapshot {
	s := inspect.Snapshot{Locks: Refs(locks...), Target: inspect.Target{Topology: inspect.Redlock, Quorum: 3}}
	for i := range 5 {
		st := inspect.NodeUp
		if i >= up {
			st = inspect.NodeDown
		}
		s.Target.Nodes = append(s.Target.Nodes, inspect.NodeStatus{Name: fmt.Sprintf("n%d", i+1), State: st})
	}
	return s
}

// HeldLock is held on all of five nodes.
func HeldLock() inspect.Lock {
	return LockOf("lock:search:reindex", "hhhhh", inspect.Held, 20*time.Second)
}

// OtherOwner is HeldLock after another client has taken it.
func OtherOwner() inspect.Lock {
	l := LockOf("lock:search:reindex", "ooooo", inspect.Held, 20*time.Second)
	for i := range l.Copies {
		l.Copies[i].Answer = inspect.AnswerHeld
	}
	return l
}

func Event(back time.Duration, kind inspect.EventKind, owner, more string) inspect.Event {
	return inspect.Event{At: Ago(back), Kind: kind, Key: "k", Token: "token of " + owner, Owner: owner, Text: more}
}

// HeldBy is a lock that is held at present.
func HeldBy(since time.Duration, minimum bool, owners ...string) *inspect.Lock {
	l := &inspect.Lock{
		ID:            inspect.ID{Key: "k"},
		State:         inspect.Held,
		HeldSince:     Ago(since),
		HeldIsMinimum: minimum,
		Copies:        []inspect.Copy{{Node: "n1", Answer: inspect.AnswerHeld, SampledAt: Now}},
	}
	for _, o := range owners {
		l.Owners = append(l.Owners, inspect.Owner{Token: "token of " + o, Name: o, Holds: true, Votes: []string{"n1"}})
	}
	return l
}

// CrowdedLock has 3000 holders and 5000 waiters.
func CrowdedLock() inspect.Lock {
	l := LockOf("lock:semaphore", "hhhhh", inspect.Held, 20*time.Second)
	l.Shared = true
	l.Owners = nil
	for i := range 3000 {
		l.Owners = append(l.Owners, inspect.Owner{
			Token: fmt.Sprintf("token-%d", i),
			Name:  fmt.Sprintf("worker-%d", i),
			Votes: []string{"n1", "n2", "n3"},
			Holds: true,
			Loss:  ExpiresIn(time.Second),
		})
		l.WaiterList = append(l.WaiterList, dialect.Waiter{Token: fmt.Sprintf("w-%d", i)})
	}
	l.Waiters = inspect.Known(5000)
	return l
}
