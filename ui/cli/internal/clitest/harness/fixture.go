package harness

import (
	"time"

	"dlock/inspect"
	"dlock/inspect/dialect"
	"dlock/ui/cli/internal/clitest"
)

const HostileKey = "lock:x\x1b[31mRED\nsecond\tline\r\u202eabc\\"

// EveryKind is a snapshot with one lock of each kind that is shown differently.
func EveryKind() inspect.Snapshot {
	split := clitest.Lock("lock:orders:settle:eu-west", clitest.ExpiresIn(9100*time.Millisecond),
		clitest.TokenA, clitest.TokenA, clitest.TokenB, clitest.TokenB, "!")
	split.Library = "redsync"
	split.Findings = []inspect.Finding{{ID: "split", Severity: inspect.High,
		Text: "two holders; neither has a quorum (3 of 5 nodes)", Advice: "wait 9.1s, or release one of them"}}

	forever := clitest.Lock("lock:billing:invoice:run", clitest.Never, "cron-01", "cron-01", "cron-01", "cron-01", "!")
	forever.Flags = []inspect.Flag{inspect.NoExpiry, inspect.Stuck}
	forever.HeldSince = clitest.Now.Add(-62 * time.Minute)
	forever.HeldIsMinimum = true
	forever.Idle = inspect.Known(62 * time.Minute)
	forever.Findings = []inspect.Finding{{ID: "no-expiry", Severity: inspect.High, Text: "the key has no TTL",
		Advice: "release it after confirming that its holder is gone"}}

	held := clitest.Lock("lock:orders:42", clitest.ExpiresIn(8123*time.Millisecond), clitest.TokenA, clitest.TokenA, clitest.TokenA, clitest.TokenA, "!")
	held.Resource = "orders:42"
	held.Library = "dlock"
	held.FullTTL = 10 * time.Second
	held.HeldSince = clitest.Now.Add(-12044 * time.Millisecond)
	held.Owners[0].Since = clitest.Now.Add(-13 * time.Second)
	held.Fence = inspect.Known[int64](12)
	held.Waiters = inspect.Known(3)
	held.Renewals = 4
	held.LastRenewal = clitest.Now.Add(-time.Second)

	partial := clitest.Lock("lock:cart:checkout:88120", clitest.ExpiresIn(2200*time.Millisecond), "api-9", "", "", "", "!")
	unknown := clitest.Lock("lock:quota:reset:hourly", inspect.Expiry{}, "#", "#", "#", "", "!")
	unknown.Type = ""

	hash := clitest.Lock("lock:redisson", clitest.ExpiresIn(time.Minute), "", "", "", "", "!")
	hash.State = inspect.Held
	hash.Type = "hash"
	hash.Kind = ""
	hash.Votes.Agree = 4
	for i := range 4 {
		hash.Copies[i].Answer = inspect.AnswerHeld
		hash.Copies[i].Type = "hash"
		hash.Copies[i].Expiry = clitest.ExpiresIn(time.Minute)
	}

	// A lock with the fields that only some libraries store, and the history that only a watch has.
	shared := clitest.Lock("lock:rw", clitest.ExpiresIn(20*time.Second), clitest.TokenA, clitest.TokenA, clitest.TokenA, clitest.TokenA, "!")
	shared.Library = "redisson"
	shared.Kind = "read-write"
	shared.Type = "hash"
	shared.Shared = true
	shared.Candidates = []string{"redisson", "redissonlike"}
	shared.Confidence = dialect.Likely
	shared.Owners[0].Holds = true
	shared.Owners[0].Loss = clitest.ExpiresIn(20 * time.Second)
	shared.Owners[0].Thread = "77"
	shared.Owners[0].Mode = "read"
	shared.Owners[0].Count = 2
	shared.Owners[0].Until = clitest.Now.Add(19 * time.Second)
	shared.Owners = append(shared.Owners, inspect.Owner{
		Token: clitest.TokenB, Name: "api-2:9", Host: "api-2", PID: 9, Count: 1, Mode: "read", Votes: []string{"n1", "n2", "n3"},
		Holds: true, Loss: clitest.ExpiresIn(9 * time.Second), Expiry: clitest.ExpiresIn(10 * time.Second),
	})
	shared.Waiters = inspect.Known(3)
	shared.WaitersAreProcesses = true
	shared.WaiterList = []dialect.Waiter{
		{Token: "w1", Owner: "web-1:1", Since: clitest.Now.Add(-3 * time.Second)},
		{Token: "w\x1b2", Until: clitest.Now.Add(time.Second)},
	}
	shared.Companions = []inspect.Companion{{Key: "redisson_rwlock_timeout:{lock:rw}\n", Of: "lock:rw", Role: dialect.RoleInfo, Type: "zset"}}
	shared.Stats = &inspect.Stats{Holds: 12, Total: 36 * time.Second, Longest: 9 * time.Second, Waits: 2,
		WaitTotal: 4 * time.Second, LongestWait: 3 * time.Second}
	shared.History = []inspect.Event{
		{At: clitest.Now.Add(-2 * time.Second), Kind: inspect.Taken, Key: "lock:rw", Token: clitest.TokenA, Owner: "web-3:4711", Text: "4 of 5 nodes"},
		{At: clitest.Now.Add(-time.Second), Kind: inspect.LostNode, Key: "lock:rw", Node: "n5", Token: "bare\x1b", Text: "now on 4 of 5 nodes; missing on n5"},
	}

	orphan := clitest.Lock("redisson_lock_queue:{lock:gone}", clitest.ExpiresIn(time.Minute), "", "", "", "", "!")
	orphan.Library = "redisson"
	orphan.Type = "list"
	orphan.Companion = &inspect.Companion{Key: orphan.ID.Key, Of: "lock:gone", Role: dialect.RoleQueue, Type: "list"}
	for i := range 4 {
		orphan.Copies[i].Answer = inspect.AnswerOther
		orphan.Copies[i].Type = "list"
		orphan.Copies[i].Expiry = clitest.ExpiresIn(time.Minute)
	}
	orphan.Findings = []inspect.Finding{{ID: "orphan", Severity: inspect.Medium,
		Text: "a wait queue whose lock does not exist", Advice: "delete it when no clients are waiting"}}

	s := clitest.Snapshot(5, []inspect.Lock{
		split, forever, partial, unknown, held, hash,
		clitest.Lock(HostileKey, clitest.ExpiresIn(time.Second), "t\x1b]0;owned\a", "t\x1b]0;owned\a", "t\x1b]0;owned\a", "", "!"),
		clitest.Lock("lock:\xff\xfe", clitest.ExpiresIn(time.Second), "\x80tok", "\x80tok", "\x80tok", "\x80tok", "!"),
		clitest.Lock("lock:注文:42:مفتاح", clitest.ExpiresIn(26*time.Hour), `"quoted"`, `"quoted"`, `"quoted"`, `"quoted"`, "!"),
		clitest.Lock("-n", clitest.ExpiresIn(time.Second), "--token", "--token", "--token", "--token", "!"),
		shared, orphan,
	}, 4)
	s.Target.Nodes[1].Denied = []string{"CONFIG", "INFO"}
	s.Findings = []inspect.NodeFinding{
		{Finding: inspect.Finding{ID: "same-server", Severity: inspect.High,
			Text: "n1, n2 are the same server, so its vote counts twice.", Advice: "Use an independent primary for each node."}, Nodes: []string{"n1", "n2"}},
		{Finding: inspect.Finding{ID: "clock-offset", Severity: inspect.Medium, Text: "The clocks are out of sync\x1b[2J.", Advice: "Sync them with NTP."}},
		{Finding: inspect.Finding{ID: "no-persistence", Severity: inspect.Low, Text: "n3 has persistence off.",
			Advice: "Set appendonly yes."}, Nodes: []string{"n3"}},
	}
	return s
}

// ManyKeys have different outcomes when they are released together.
var ManyKeys = []string{"lock:billing:invoice:run", "lock:orders:42", "nowhere", "lock:redisson", `"lock:\xff\xfe"`, "lock:orders:settle:eu-west"}

const UniqueToken = "5d02c1f0-8a55-4c8e-9f0e-0b7c6f1be8aa"
