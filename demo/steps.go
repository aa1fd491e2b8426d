package demo

// Steps are the stops of the tour.
var Steps = []Step{
	{
		Name: "one-key", Title: "One key on one server", main: 1, oneServer: true, do: new(showOneKey),
		Text: "Alice and Bob are programs that must not work on the same order at once: that would be a race condition. " +
			"Their lock is one key in Redis. Only the client that has stored it, the holder, may do the work: the critical section.",
	},
	{
		Name: "ttl", Title: "A lock expires after its TTL", main: 0, oneServer: true, do: new(showLease),
		Text: "Every lock has a time to live, the TTL. The server counts it down and then deletes the key. This keeps a crashed holder from blocking other clients forever.",
	},
	{
		Name: "watchdog", Title: "A watchdog renews the lock", main: 1, oneServer: true, do: new(showRenewal),
		Text: "Work may take longer than the TTL, so a timer in Alice's program, the watchdog, resets the TTL whenever a third of it has passed. This shows that her program is running, not that it is making progress.",
	},
	{
		Name: "failover", Title: "A failover loses a lock", main: 3, do: new(replay("failover", false)),
		Text: "One server can fail, so this one has a replica. But the primary replies OK before the replica has a copy. " +
			"Alice and Bob each sell one of 10 phones under the lock. What follows is the reason for five independent nodes.",
	},
	{
		Name: "refuse", Title: "Mutual exclusion", main: 0, do: new(showRefusal),
		Text: "The algorithm Redlock stores the key on five independent nodes, and each has one vote. " +
			"A majority, the quorum, makes Alice the holder. Two quorums need six votes, so while she has one, Bob cannot.",
	},
	{
		Name: "dead-holder", Title: "A holder is partitioned", main: 0, do: new(showDeadHolder),
		Text: "Alice is partitioned from the nodes while in the critical section. The nodes cannot tell whether she has crashed or is just unreachable. Either way, her lock expires and Bob acquires it.",
	},
	{
		Name: "acquire", Title: "Quorum and validity", main: 6, do: new(inSlowMotion(false)),
		Text: "Collecting the votes takes time, and the TTL is already running. " +
			"So Alice may rely on her lock for less than the TTL: for its validity time. This is one acquisition in slow motion.",
	},
	{
		Name: "minority", Title: "Two nodes fail", main: 1, do: new(showMinority),
		Text: "Two of the five nodes are killed. Three are still a quorum, so the lock stays held and other locks can be acquired. That is why a lock needs a majority of the votes rather than all of them.",
	},
	{
		Name: "no-quorum", Title: "Three nodes fail", main: 1, do: new(showNoQuorum),
		Text: "Three nodes are killed. The other two are not a quorum, so no lock can be acquired or renewed. Alice detects the loss before her keys expire if her program is running and clocks run at the same rate. Later steps show a process pause and a clock jump.",
	},
	{
		Name: "late-votes", Title: "A failed attempt", main: 6, do: new(inSlowMotion(true)),
		Text: "Three nodes do not reply to Alice in time. Two votes are not a quorum, but two nodes now have her key, so she must release it.",
	},
	{
		Name: "split-vote", Title: "Two clients race", main: 3, do: new(replay("split-vote", true)),
		Text: "Alice and Bob request a free lock at the same time, while n3 is down. Each node votes for the request that arrives first, " +
			"so the votes can split 2 to 2. This step delays their requests to set the order of arrival.",
	},
	{
		Name: "empty-node", Title: "A node loses its data", main: 3, do: new(showEmptyNode),
		Text: "A quorum guarantees mutual exclusion only while the nodes keep their keys. A node that restarts without its data can vote a second time. dlock's protection against this is disabled for this step.",
	},
	{
		Name: "quarantine", Title: "The fix: quarantine", main: 2, do: new(showQuarantine),
		Text: "The same failure occurs with quarantine enabled, the default outside the demo. A node that has lost its data does not vote until any locks it lost would have expired.",
	},
	{
		Name: "clock-jump", Title: "A clock jumps", main: 3, do: new(replay("clock", false)),
		Text: "Each node expires a key by its own clock. If that clock is set forward, the key expires early without the holder noticing. Quarantine does not help: the node has lost no data. Fencing tokens, in step 18, protect the stock.",
	},
	{
		Name: "two-steps", Title: "SETNX and then EXPIRE", main: 1, oneServer: true, do: new(showTwoSteps),
		Text: "Carol implements her own lock on one node, with two commands: SETNX stores her name if the key does not exist, and EXPIRE then sets the TTL. She crashes between the two.",
	},
	{
		Name: "bare-del", Title: "Release with a plain DEL", main: 2, oneServer: true, do: new(replay("plain-del", false)),
		Text: "Alice releases her lock with DEL, which does not check the value. But her work took longer than her TTL. Bob and Carol each sell a phone under the same lock.",
	},
	{
		Name: "paused-holder", Title: "A holder is paused", main: 5, do: new(replay("paused-holder", false)),
		Text: "The lock protects the phone stock in a database. Alice reads the stock. Then her whole program pauses for longer than the TTL, as in a long GC pause. A lock alone cannot prevent what follows.",
	},
	{
		Name: "fence", Title: "The fix: fencing tokens", main: 5, do: new(replay("paused-holder", true)),
		Text: "Each new holder gets a higher number, its fencing token, and sends it with every read and write. The database records the highest token and rejects lower ones. Standard Redlock has no fencing tokens; dlock adds them.",
	},
	{
		Name: "summary", Title: "Summary", main: 2, do: new(showSummary),
		Text: "The quorum decides who holds the lock. The lock expires when its holder stops renewing it. The fencing token protects the data when two clients both believe that they hold the lock, if the database checks it.",
	},
}
