package e2e

import (
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"sync/atomic"
	"time"

	"github.com/google/uuid"
	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/client_golang/prometheus/promhttp"

	"dlock/demo/lab"
	"dlock/demo/lab/labtest"
	"dlock/inspect"
	"dlock/inspect/agecache"
	"dlock/lockcore"
	lockmetrics "dlock/lockcore/metrics"
	"dlock/lockcore/node"
	"dlock/ui/cli/internal/clitest/harness"
	"dlock/ui/cli/internal/exit"
)

// Patterns for the rest of a series.
const (
	aboveZero = `.* [1-9]`
	atZero    = `.* 0$`
)

var alertIncidents = []alertIncident{
	{
		alert: "DlockBlind", nodes: 3, cause: killing(2, 3),
		metric: "dlock_snapshot_blind", series: aboveZero,
		says: `1 of 3`, cure: (*onCall).restoreNodes,
	},
	{
		alert: "DlockNodeDown", nodes: 3, cause: killing(3),
		metric: "dlock_node_votes", series: atZero,
		code: exit.Incomplete, says: `n3 +\S+ +down`, cure: (*onCall).restoreNodes,
	},
	{
		alert: "DlockNodeUnreadable", nodes: 3,
		cause:  func(o *onCall) { o.Do([]int{3}, "ACL", "SETUSER", "default", "-@all", "+acl") },
		metric: "dlock_node_info", series: `.*state="denied"`,
		says: `NOPERM`, isSlow: true,
		cure: func(o *onCall, _ harness.Result) { o.Do([]int{3}, "ACL", "SETUSER", "default", "+@all") },
	},
	{
		alert: "DlockLongQuarantine", nodes: 3, cause: (*onCall).quarantineThirdNode,
		metric: "dlock_node_quarantine_end_timestamp_seconds", series: aboveZero,
		code: exit.Trouble, says: `n3 is quarantined.*dlock doctor --probe`, cure: (*onCall).probeUntilAllVote, isSlow: true,
	},
	{
		alert: "DlockQuorumAtRisk", nodes: 3, cause: killing(3),
		metric: "dlock_nodes_up", series: `.* 2$`,
		code: exit.Incomplete, says: `n3 +\S+ +down`, cure: (*onCall).restoreNodes,
	},
	{
		alert: "DlockQuorumLost", nodes: 3, cause: killing(2, 3),
		metric: "dlock_nodes_voting", series: `.* 1$`,
		code: exit.Trouble, says: `n2 and n3 are unreachable.*Restore`, cure: (*onCall).restoreNodes,
	},
	{
		alert: "DlockQuorumWasLost", nodes: 3,
		cause: func(o *onCall) {
			killing(2, 3)(o)
			o.await("dlock_no_quorum_seconds_total", aboveZero)
			o.restoreNodes(harness.Result{})
		},
		metric: "dlock_no_quorum_seconds_total", series: aboveZero,
		says: `restarted.*n2 and n3`,
	},
	{
		alert: "DlockSlotsUncovered", server: []string{"--cluster-enabled", "yes", "--cluster-require-full-coverage", "no"},
		before: (*onCall).assignAllSlots, cause: sending("CLUSTER DELSLOTS 7"),
		metric: "dlock_findings", series: `.*id="slots-uncovered"` + aboveZero,
		code: exit.Trouble, says: `1 of 16384 slots.*Assign the slots`, cure: curedBy("CLUSTER ADDSLOTS 7"), isSlow: true,
	},
	{
		alert: "DlockClockJump", kind: lab.Embedded, cause: (*onCall).jumpClock,
		metric: "dlock_node_findings", series: `.*id="clock-jump".*severity="high"` + aboveZero,
		says: `The clock on n1 jumped forward.*no lock was saved from`,
	},
	{
		alert: "DlockNodeForgot", cause: (*onCall).loseALock,
		metric: "dlock_node_findings", series: `.*id="restarted".*severity="high"` + aboveZero,
		says: `lock:job.*` + harness.UniqueToken + `.*n1 restarted`,
	},
	{
		alert: "DlockNodeRefusesWrites", cause: sending("CONFIG SET min-replicas-to-write 1"),
		metric: "dlock_node_findings", series: `.*id="no-replicas"` + aboveZero,
		code: exit.Trouble, says: `lower min-replicas-to-write`, cure: curedBy("CONFIG SET min-replicas-to-write 0"), isSlow: true,
	},
	{
		alert: "DlockVotesNotIndependent", nodes: 3, server: []string{"--repl-diskless-sync-delay", "0"},
		cause: func(o *onCall) {
			host, port, _ := strings.Cut(o.Lab.Nodes()[0].Addr(), ":")
			o.Do([]int{3}, "REPLICAOF", host, port)
		},
		metric: "dlock_node_findings", series: `.*id="replica-voter"` + aboveZero,
		code: exit.Trouble, says: `n3 is a replica of n1`, cure: curedBy("REPLICAOF NO ONE"),
	},
	{
		alert: "DlockSplit", nodes: 3,
		cause: func(o *onCall) {
			for n := range 3 {
				o.Do([]int{n + 1}, "SET", "lock:pay:1", uuid.NewString(), "EX", 3000)
			}
		},
		metric: "dlock_locks", series: `.*state="split"` + aboveZero,
		code: exit.Trouble, says: `lock:pay:1 is split.*dlock release lock:pay:1`, cure: (*onCall).follow,
	},
	{
		alert: "DlockNoExpiry", before: abandoning(0, "lock:report:7"),
		metric: "dlock_locks_no_expiry_suspect", series: aboveZero,
		code: exit.Trouble, says: `dlock release lock:report:7`, cure: (*onCall).follow,
	},
	{
		alert: "DlockNoExpiry", variant: "of a label with a hash", before: abandoning(0, "lock:jane@example.com:cart"),
		metric: "dlock_locks_no_expiry_suspect", series: `\{[^}]*group="\*#[a-p]{6}"[^}]*\} [1-9]`,
		code: exit.Trouble, says: `dlock release lock:jane@example.com:cart`, cure: (*onCall).follow,
	},
	{
		alert: "DlockHeldTooLong", variant: "of a masked glob", export: []string{"--max-hold=lock:mail:jane@example.com:*=1h"},
		before: abandoning(5*time.Hour, "lock:mail:jane@example.com:7"),
		metric: "dlock_stated_overdue", series: aboveZero,
		code: exit.Trouble, says: `masks its statement.*lock:mail:jane@example.com:7 is OVERDUE`, isSlow: true,
	},
	{
		alert: "DlockHeldTooLong", export: []string{"--max-hold=lock:nightly=1h"}, before: abandoning(5*time.Hour, "lock:nightly"),
		metric: "dlock_stated_overdue", series: aboveZero,
		code: exit.Trouble, says: `past its stated limit.*dlock release lock:nightly`, cure: (*onCall).follow,
	},
	{
		alert: "DlockHeldTooLong", variant: "of a glob with only brackets", export: []string{"--max-hold=lock:shard:[0-2]=1h"},
		before: abandoning(5*time.Hour, "lock:shard:1"),
		metric: "dlock_stated_overdue", series: aboveZero,
		code: exit.Trouble, says: `past its stated limit.*dlock release lock:shard:1`, cure: (*onCall).follow,
	},
	{
		alert: "DlockHeldTooLong", variant: "of a PHP class", export: []string{`--max-hold=lock:App\Jobs\Sync=1h`},
		before: abandoning(5*time.Hour, `lock:App\Jobs\Sync`),
		metric: "dlock_stated_overdue", series: aboveZero,
		code: exit.Trouble, says: `past its stated limit.*dlock release 'lock:App`, cure: (*onCall).follow,
	},
	{
		alert: "DlockHeldTooLong", variant: "of two locks", export: []string{"--max-hold=lock:team#a:*=1h"},
		before: abandoning(5*time.Hour, "lock:team#a:1", "lock:team#a:2"),
		metric: "dlock_stated_overdue", series: aboveZero,
		code: exit.Trouble, says: `past its stated limit.*The same applies to lock:team#a:`,
		cure: func(o *onCall, answer harness.Result) {
			o.follow(answer)
			o.follow(o.paste(o.commands[0]))
		},
	},
	{
		alert: "DlockNoLeader", export: []string{"--leader=lock:region=eu:*=1"}, before: lackingLeader("lock:region=eu:*"),
		metric: "dlock_stated_leaders_missing", series: aboveZero,
		code: exit.Trouble, says: `lock:region=eu:\* has had no leader.*Start its service`,
		cure: curedBy("SET lock:region=eu:1 " + harness.UniqueToken + " EX 3000"),
	},
	{
		alert: "DlockNoLeader", variant: "whose lock stays", export: []string{"--leader=lock:scheduler"},
		before: func(o *onCall) {
			abandoning(20*time.Minute, "lock:scheduler")(o)
			lackingLeader("lock:scheduler")(o)
		},
		metric: "dlock_stated_leaders_missing", series: aboveZero,
		code: exit.Trouble, says: `has had no leader.*dlock release lock:scheduler`,
		cure: func(o *onCall, answer harness.Result) {
			o.follow(answer)
			o.Send("SET lock:scheduler " + uuid.NewString() + " NX EX 3000") // a standby
		},
	},
	{
		alert: "DlockBlocking", before: (*onCall).blockRedissonClient, repeated: endingHolds("lock:order:"),
		metric: "dlock_locks_problem", series: `.*status="blocking"` + aboveZero,
		code: exit.Trouble, says: `dlock release lock:order:42`, cure: (*onCall).follow,
	},
	{
		alert: "DlockHolderAtRisk", cause: (*onCall).loseALock,
		metric: "dlock_locks_problem", series: `.*status="lost\?"` + aboveZero,
		says: `LOST\? +lock:job`,
		cure: func(o *onCall, _ harness.Result) {
			e := o.pasteForKey("lock:job")
			harness.WantPrinted(o.T, e, exit.NotThere, harness.UniqueToken)
			harness.WantUnsaid(o.T, e, "dlock release")
			o.Send("SET lock:job " + harness.UniqueToken + " EX 3000") // its holder writes it back
		},
	},
	{
		alert: "DlockStuck", before: abandoning(5*time.Hour, "lock:order:42"), repeated: endingHolds("lock:order:"),
		metric: "dlock_locks_problem", series: `.*status="overdue\??"` + aboveZero,
		code: exit.Trouble, says: `dlock release lock:order:42`, cure: (*onCall).follow,
	},
	{
		alert: "DlockStuck", variant: "of a key without a lock word", export: []string{"billing:*"},
		before: abandoning(5*time.Hour, "billing:42"), repeated: endingHolds("billing:"),
		metric: "dlock_locks_problem", series: `.*status="overdue\??"` + aboveZero,
		code: exit.Trouble, says: `dlock release billing:42`, cure: (*onCall).follow,
	},
	{
		alert:    "DlockLeak",
		before:   abandoning(5*time.Hour, "lock:order:41", "lock:order:42", "lock:order:43", "lock:order:44", "lock:order:45"),
		repeated: endingHolds("lock:order:"),
		metric:   "dlock_locks_leaked", series: aboveZero,
		code: exit.Trouble, says: `is leaking.*dlock release --match`, cure: (*onCall).follow, isSlow: true,
	},
	{
		alert: "DlockDegraded", nodes: 3,
		cause:  func(o *onCall) { o.Do([]int{1, 2}, "SET", "lock:job:1", harness.UniqueToken, "EX", 3000) },
		metric: "dlock_locks_flagged", series: `.*flag="degraded"` + aboveZero,
		says: `lock:job:1 is DEGRADED, with 2 of 3 votes`, isSlow: true,
		cure: func(o *onCall, _ harness.Result) {
			harness.WantPrinted(o.T, o.pasteForKey("lock:job:1"), exit.OK, `n3[^\n]*free`)
			o.Send("DEL lock:job:1") // its holder finishes
		},
	},
	{
		alert: "DlockLockLost", nodes: 3,
		cause: func(o *onCall) {
			lock, err := o.scrapeHolder().Acquire(o.T.Context(), "order:1")
			o.must(err)
			o.Send("DEL lock:order:1")
			_ = lock.Release(o.T.Context()) // it reports the loss
		},
		metric: "dlock_client_losses_total", series: aboveZero,
		says: `checked 3 nodes`,
	},
	{
		alert: "DlockNoQuorumForHolders", nodes: 3,
		cause: func(o *onCall) {
			locker := o.scrapeHolder()
			killing(2, 3)(o)
			_, _ = locker.TryAcquire(o.T.Context(), "order:1") // the series counts its failure
		},
		metric: "dlock_client_acquisitions_total", series: `.*outcome="no_quorum"` + aboveZero,
		code: exit.Trouble, says: `n2 and n3 are unreachable.*Restore`,
	},
}

func (o *onCall) must(err error) {
	o.T.Helper()
	if err != nil {
		o.T.Fatal(err)
	}
}

func (o *onCall) await(metric, series string) {
	o.T.Helper()
	labtest.Eventually(o.T, metric+series, func() bool { return o.labelsOf(metric, series) != nil })
}

func (o *onCall) awaitListed(key string) {
	o.T.Helper()
	labtest.Eventually(o.T, key, func() bool { return strings.Contains(bodyOf(o.T, o.metrics+"/locks"), `"`+key+`"`) })
}

func sending(commands string) func(*onCall) { return func(o *onCall) { o.Send(commands) } }

func curedBy(commands string) func(*onCall, harness.Result) {
	return func(o *onCall, _ harness.Result) { o.Send(commands) }
}

// killing takes the numbers of nodes, counted from 1.
func killing(nodes ...int) func(*onCall) {
	return func(o *onCall) {
		for _, n := range nodes {
			o.must(o.Lab.Nodes()[n-1].Kill())
		}
	}
}

func (o *onCall) restoreNodes(harness.Result) {
	for _, n := range o.Lab.Nodes() {
		if n.State() == lab.Down {
			o.must(n.Restart(o.T.Context(), true))
		}
	}
}

func (o *onCall) quarantineThirdNode() {
	harness.WantCode(o.T, o.Run("acquire", "before", "--ttl", "1h"), exit.OK)
	killing(3)(o)
	o.restoreNodes(harness.Result{})
	harness.WantCode(o.T, o.Run("acquire", "after", "--ttl", "1h"), exit.OK)
}

func (o *onCall) probeUntilAllVote(harness.Result) {
	labtest.Eventually(o.T, "the end of the quarantine", func() bool {
		return !strings.Contains(o.paste(o.commands[0]+" --probe").Out, "quarantined")
	})
}

func (o *onCall) assignAllSlots() {
	o.must(o.Database(0).ClusterAddSlotsRange(o.T.Context(), 0, 16383).Err())
	labtest.Eventually(o.T, "the cluster", func() bool {
		return strings.Contains(o.Database(0).ClusterInfo(o.T.Context()).Val(), "cluster_state:ok")
	})
}

func (o *onCall) jumpClock() {
	o.await("dlock_node_clock_offset_seconds", "")
	o.must(o.Lab.Nodes()[0].JumpClock(time.Hour))
}

func (o *onCall) loseALock() {
	o.Send("SET lock:job " + harness.UniqueToken + " EX 3000")
	o.awaitListed("lock:job")
	killing(1)(o)
	o.restoreNodes(harness.Result{})
	o.await("dlock_locks_problem", `.*status="lost`) // the restart can be known a poll earlier
}

// abandoning leaves locks that are two hours old.
func abandoning(ttl time.Duration, keys ...string) func(*onCall) {
	return func(o *onCall) {
		for _, key := range keys {
			o.SetIdle(key, uuid.NewString(), ttl)
		}
	}
}

// endingHolds shows the exporter that the holds of a group are short. One that begins during a stall does not count.
func endingHolds(prefix string) func(*onCall) {
	var ended atomic.Int64 // each hold needs a new key
	return func(o *onCall) {
		for range 4 {
			key := fmt.Sprint(prefix, 100+ended.Add(1))
			o.Send("SET " + key + " " + uuid.NewString() + " EX 3000")
			o.awaitListed(key)
			o.Send("DEL " + key)
		}
	}
}

func (o *onCall) blockRedissonClient() {
	const key = "lock:order:42"
	plantDead(o.T, o.Database(0), format{{"hset", key, uuid.NewString() + ":1", 1}, {"expire", key, 2400}})
	waiter := o.Database(0).Subscribe(o.T.Context(), "redisson_lock__channel:{"+key+"}")
	o.T.Cleanup(func() { _ = waiter.Close() })
	_, err := waiter.Receive(o.T.Context())
	o.must(err)
}

// lackingLeader saves the state of an exporter that has missed a leader for an hour, in place of five minutes' wait.
func lackingLeader(glob string) func(*onCall) {
	return func(o *onCall) {
		_, stop := o.startExporter()
		stop()
		files, _ := filepath.Glob(filepath.Join(o.State, "dlock", "leaders.*"))
		if len(files) != 1 {
			o.T.Fatalf("saved: %q", files)
		}
		missing := inspect.Leadership{Glob: glob, Stated: 1, MissingSince: time.Now().Add(-time.Hour)}
		if o.Database(0).Exists(o.T.Context(), glob).Val() > 0 {
			missing.Lapsed = []inspect.LapsedLeader{{Key: glob, Expiry: o.ExpiryOf(glob)}}
		}
		saved, err := json.Marshal(agecache.SeenLeaders{At: time.Now(), Leaders: []inspect.Leadership{missing}})
		o.must(err)
		o.must(os.WriteFile(files[0], saved, 0o600))
	}
}

// scrapeHolder returns the locker of a program whose client metrics are scraped in place of the exporter's.
func (o *onCall) scrapeHolder() *lockcore.Locker {
	nodes, err := node.OpenAll(o.URLs, node.Options{Timeout: labtest.Patience, DialTimeout: labtest.Patience})
	o.must(err)
	o.T.Cleanup(func() { node.CloseAll(nodes) })

	metrics := lockmetrics.New(lockmetrics.Options{})
	locker, err := lockcore.New(nodes,
		lockcore.WithTTL(time.Hour), lockcore.WithNodeTimeout(labtest.Patience), lockcore.WithObserver(metrics.Observer()))
	o.must(err)
	o.T.Cleanup(func() { _ = locker.Close() })

	registry := prometheus.NewRegistry()
	prometheus.WrapRegistererWith(prometheus.Labels{"deployment": o.profile}, registry).MustRegister(metrics)
	o.metrics = serve(o.T, promhttp.HandlerFor(registry, promhttp.HandlerOpts{}))
	return locker
}
