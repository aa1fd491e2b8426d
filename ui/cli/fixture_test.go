package cli

import (
	"time"

	"dlock/inspect"
	"dlock/inspect/dialect"
	"dlock/ui/cli/internal/clitest"
)

const hostileKey = "lock:x\x1b[31mRED\nsecond\tline\r\u202eabc\\"

// everyKind is a picture with one lock of each kind that is shown differently.
func everyKind() inspect.Snapshot {
	split := lockOf("lock:orders:settle:eu-west", in(9100*time.Millisecond), tokenA, tokenA, tokenB, tokenB, "!")
	split.Library = "redsync"
	split.Findings = []inspect.Finding{{ID: "split", Severity: inspect.High, Text: "two holders; neither has a quorum (3 of 5 nodes)", Advice: "wait 9.1s, or release one of them"}}

	forever := lockOf("lock:billing:invoice:run", never, "cron-01", "cron-01", "cron-01", "cron-01", "!")
	forever.Flags = []inspect.Flag{inspect.NoExpiry, inspect.Stuck}
	forever.HeldSince, forever.HeldIsMinimum = fixedNow.Add(-62*time.Minute), true
	forever.Idle = inspect.Known(62 * time.Minute)
	forever.Findings = []inspect.Finding{{ID: "no-expiry", Severity: inspect.High, Text: "the key has no TTL", Advice: "release it after confirming that its holder is gone"}}

	held := lockOf("lock:orders:42", in(8123*time.Millisecond), tokenA, tokenA, tokenA, tokenA, "!")
	held.Resource, held.Library = "orders:42", "dlock"
	held.FullTTL = 10 * time.Second
	held.HeldSince = fixedNow.Add(-12044 * time.Millisecond)
	held.Owners[0].Since = fixedNow.Add(-13 * time.Second)
	held.Fence, held.Waiters = inspect.Known[int64](12), inspect.Known(3)
	held.Renewals, held.LastRenewal = 4, fixedNow.Add(-time.Second)

	partial := lockOf("lock:cart:checkout:88120", in(2200*time.Millisecond), "api-9", "", "", "", "!")
	unknown := lockOf("lock:quota:reset:hourly", inspect.Expiry{}, "#", "#", "#", "", "!")
	unknown.Type = ""

	hash := lockOf("lock:redisson", in(time.Minute), "", "", "", "", "!")
	hash.State, hash.Type, hash.Kind = inspect.Held, "hash", ""
	hash.Votes.Agree = 4
	for i := range 4 {
		hash.Copies[i].Answer, hash.Copies[i].Type, hash.Copies[i].Expiry = inspect.AnswerHeld, "hash", in(time.Minute)
	}

	// A lock with everything that only some libraries tell, and the past that
	// only somebody who has watched knows.
	shared := lockOf("lock:rw", in(20*time.Second), tokenA, tokenA, tokenA, tokenA, "!")
	shared.Library, shared.Kind, shared.Type, shared.Shared = "redisson", "read-write", "hash", true
	shared.Candidates, shared.Confidence = []string{"redisson", "redissonlike"}, dialect.Likely
	shared.Owners[0].Holds, shared.Owners[0].Loss = true, in(20*time.Second)
	shared.Owners[0].Thread, shared.Owners[0].Mode, shared.Owners[0].Count = "77", "read", 2
	shared.Owners[0].Until = fixedNow.Add(19 * time.Second)
	shared.Owners = append(shared.Owners, inspect.Owner{
		Token: tokenB, Name: "api-2:9", Host: "api-2", PID: 9, Count: 1, Mode: "read", Votes: []string{"n1", "n2", "n3"},
		Holds: true, Loss: in(9 * time.Second), Expiry: in(10 * time.Second),
	})
	shared.Waiters, shared.WaitersAreProcesses = inspect.Known(3), true
	shared.WaiterList = []dialect.Waiter{
		{Token: "w1", Owner: "web-1:1", Since: fixedNow.Add(-3 * time.Second)},
		{Token: "w\x1b2", Until: fixedNow.Add(time.Second)},
	}
	shared.Companions = []inspect.Companion{{Key: "redisson_rwlock_timeout:{lock:rw}\n", Of: "lock:rw", Role: dialect.RoleInfo, Type: "zset"}}
	shared.Stats = &inspect.Stats{Holds: 12, Total: 36 * time.Second, Longest: 9 * time.Second, Waits: 2, WaitTotal: 4 * time.Second, LongestWait: 3 * time.Second}
	shared.History = []inspect.Event{
		{At: fixedNow.Add(-2 * time.Second), Kind: inspect.Taken, Key: "lock:rw", Token: tokenA, Owner: "web-3:4711", Text: "4 of 5 nodes"},
		{At: fixedNow.Add(-time.Second), Kind: inspect.LostNode, Key: "lock:rw", Node: "n5", Token: "bare\x1b", Text: "now on 4 of 5 nodes; missing on n5"},
	}

	orphan := lockOf("redisson_lock_queue:{lock:gone}", in(time.Minute), "", "", "", "", "!")
	orphan.Library, orphan.Type = "redisson", "list"
	orphan.Companion = &inspect.Companion{Key: orphan.ID.Key, Of: "lock:gone", Role: dialect.RoleQueue, Type: "list"}
	for i := range 4 {
		orphan.Copies[i].Answer, orphan.Copies[i].Type, orphan.Copies[i].Expiry = inspect.AnswerOther, "list", in(time.Minute)
	}
	orphan.Findings = []inspect.Finding{{ID: "orphan", Severity: inspect.Medium, Text: "a wait queue whose lock does not exist", Advice: "delete it when no clients are waiting"}}

	s := picture(5, []inspect.Lock{
		split, forever, partial, unknown, held, hash,
		lockOf(hostileKey, in(time.Second), "t\x1b]0;owned\a", "t\x1b]0;owned\a", "t\x1b]0;owned\a", "", "!"),
		lockOf("lock:\xff\xfe", in(time.Second), "\x80tok", "\x80tok", "\x80tok", "\x80tok", "!"),
		lockOf("lock:注文:42:مفتاح", in(26*time.Hour), `"quoted"`, `"quoted"`, `"quoted"`, `"quoted"`, "!"),
		lockOf("-n", in(time.Second), "--token", "--token", "--token", "--token", "!"),
		shared, orphan,
	}, 4)
	s.Target.Nodes[1].Denied = []string{"CONFIG", "INFO"}
	s.Findings = []inspect.NodeFinding{
		{Finding: inspect.Finding{ID: "same-server", Severity: inspect.High, Text: "n1, n2 are the same server, so its vote counts twice.", Advice: "Use an independent primary for each node."}, Nodes: []string{"n1", "n2"}},
		{Finding: inspect.Finding{ID: "clock-offset", Severity: inspect.Medium, Text: "The clocks are out of sync\x1b[2J.", Advice: "Sync them with NTP."}},
		{Finding: inspect.Finding{ID: "no-persistence", Severity: inspect.Low, Text: "n3 has persistence off.", Advice: "Set appendonly yes."}, Nodes: []string{"n3"}},
	}
	return s
}

// Short names for the fixtures that most tests here use.
var (
	checkPrintable = clitest.CheckPrintable
	contentOf      = clitest.ReadFile
	fileHolding    = clitest.TempFile
	fixedNow       = clitest.Now
	in             = clitest.ExpiresIn
	lockOf         = clitest.Lock
	never          = clitest.Never
	picture        = clitest.Snapshot
)

const tokenA, tokenB = clitest.TokenA, clitest.TokenB
