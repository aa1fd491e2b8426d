package demo

// Steps are the stops of the tour.
var Steps = []Step{
	{
		Name: "acquire", Title: "Take a lock: the quorum", main: 1, do: showAcquire,
		Text: "Alice and Bob are programs that must not work on the same order at once. Five independent Redis servers, the nodes, each have one vote. Who gets a majority, 3 of 5, holds the lock. That majority is called a quorum.",
	},
	{
		Name: "refuse", Title: "Keep others out", main: 0, do: showRefusal,
		Text: "Bob asks for the same lock. A node votes for one client at a time, and two quorums would take six votes of five. So while Alice has her quorum, Bob cannot have one.",
	},
	{
		Name: "ttl", Title: "A lock is a lease", main: 0, do: showLease,
		Text: "A lock is only lent, for a set time: a lease. Each node counts that time down and then drops its vote. So a holder that never comes back cannot keep the others out for ever.",
	},
	{
		Name: "watchdog", Title: "The watchdog renews it", main: 1, do: showRenewal,
		Text: "Work may take longer than a lease. So a timer in Alice's program, the watchdog, asks the nodes for a full lease again whenever a third of it has passed. That shows that her program runs, not that her work gets on.",
	},
	{
		Name: "dead-holder", Title: "A holder is cut off", main: 0, do: showDeadHolder,
		Text: "Alice's machine is cut off in the middle of her work. The nodes cannot tell whether she is dead or only out of reach. They need not know: her lease runs out, and Bob goes on.",
	},
	{
		Name: "minority", Title: "Nodes die", main: 1, do: showMinority,
		Text: "Two of the five nodes are killed. Three are still a quorum, so the lock stays held and other locks can be taken. That is why a lock needs a majority of the votes and not all of them.",
	},
	{
		Name: "no-quorum", Title: "Too many die", main: 1, do: showNoQuorum,
		Text: "Three nodes are killed. Two are no quorum: nobody gets or renews a lock. The holder is told before her votes end, but only if her program runs and the clocks keep the same pace. Later steps break both.",
	},
	{
		Name: "late-votes", Title: "Votes must come in time", main: 1, do: showLateVotes,
		Text: "A quorum counts only if its votes arrive within the lease: else the first vote could be over before the last is given. Alice cannot know when a node voted, so she counts her lease from the moment she asked.",
	},
	{
		Name: "failover", Title: "Why not one Redis", main: 3, do: showFailover,
		Text: "One Redis could keep the lock, with a replica that takes over when it dies: a fail-over. But the primary says yes before the replica has a copy. This is why Redlock, the voting of this tour, asks independent nodes.",
	},
	{
		Name: "empty-node", Title: "A node comes back empty", main: 2, do: showEmptyNode,
		Text: "A quorum keeps others out only while the nodes remember their votes. A node that restarts without its data can vote a second time. dlock's guard against that is turned off for this step.",
	},
	{
		Name: "quarantine", Title: "What helps: the node waits", main: 2, do: showQuarantine,
		Text: "The same, with the guard on, as it is outside the demo. A node that has lost its data gives no vote until the leases it may have forgotten are over: a quarantine.",
	},
	{
		Name: "clock-jump", Title: "A clock jumps", main: 2, do: showClockJump,
		Text: "Each node ends a lease by its own clock. If that clock is set forward, the vote ends early and the holder does not know. No quarantine helps: the node has lost no data.",
	},
	{
		Name: "two-steps", Title: "Why not SETNX and then EXPIRE", main: 0, do: showTwoSteps,
		Text: "Mallory makes her own lock on one Redis, with two commands: SETNX stores her name if the lock is free, and EXPIRE then sets the lease. She dies between the two.",
	},
	{
		Name: "bare-del", Title: "Why DEL is wrong", main: 1, do: showBareDel,
		Text: "Mallory releases her lock with DEL, which deletes whatever is stored. But her work took longer than her lease. Then Alice is just as late, with a release that first checks whose lock is stored.",
	},
	{
		Name: "paused-holder", Title: "What no lock can help", main: 2, do: showPausedHolder,
		Text: "The lock guards a stock of phones in a database, the store. Alice reads the stock, and her whole program is paused, by a garbage collection say, until after her lease. A paused program cannot be told anything.",
	},
	{
		Name: "fence", Title: "What helps: the fencing token", main: 2, do: showFence,
		Text: "Each new holder gets a higher number, its fencing token, and sends it with every read and write. The store keeps the highest it has seen and refuses a smaller one. Redlock as published has no fencing tokens: dlock adds them.",
	},
	{
		Name: "summary", Title: "Three words to keep", main: 2, do: showSummary,
		Text: "The quorum decides who holds the lock. The lease frees the lock when its holder is gone. The fencing token protects the data when two still believe that they hold the lock, provided that the store checks it.",
	},
}
