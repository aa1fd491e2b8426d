package lockcore_test

import (
	"bytes"
	"cmp"
	"context"
	"fmt"
	"math"
	"math/rand/v2"
	"net"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/alicebob/miniredis/v2/server"
	"github.com/redis/go-redis/v9"
	"github.com/redis/go-redis/v9/maintnotifications"

	"dlock/demo/lab/labtest"
	"dlock/lockcore"
)

const faultSnapshot = "restart from a snapshot"

// snapshot is the commands that write a node's data again. As in an RDB file, keys
// expire at absolute times.
type snapshot [][]any

const snapshotScript = `
local time, commands = redis.call('TIME'), {}
for _, key in ipairs(redis.call('KEYS', '*')) do
  local kind, left = redis.call('TYPE', key).ok, redis.call('PTTL', key)
  if kind == 'string' then
    table.insert(commands, {'SET', key, redis.call('GET', key)})
  elseif kind == 'hash' then
    table.insert(commands, {'HSET', key, unpack(redis.call('HGETALL', key))})
  elseif kind == 'zset' then
    for _, member in ipairs(redis.call('ZRANGE', key, 0, -1)) do
      table.insert(commands, {'ZADD', key, redis.call('ZSCORE', key, member), member})
    end
  end
  if left >= 0 then
    table.insert(commands, {'PEXPIREAT', key, string.format('%.0f', time[1] * 1000 + math.floor(time[2] / 1000) + left)})
  end
end
return commands`

func takeSnapshot(c *redis.Client) (snapshot, error) {
	commands, err := c.Eval(background, snapshotScript, nil).Slice()
	s := snapshot{{"FLUSHALL"}}
	for _, command := range commands {
		s = append(s, command.([]any))
	}
	return s, err
}

func (s snapshot) load(c *redis.Client) error {
	for _, command := range s {
		if err := c.Do(background, command...).Err(); err != nil {
			return err
		}
	}
	return nil
}

// identified counts the nodes that report a run ID, so that each has its own.
var identified atomic.Int64

// identify has the node report a run id and an uptime, which miniredis does not. Without
// them no client notices a restart with data.
func (n *bubbleNode) identify() {
	conn, err := n.redis.Dial() // starts the server
	if err != nil {
		panic(err)
	}
	_ = conn.Close()
	n.run, n.started = 1_000_000*int(identified.Add(1)), time.Now()
	n.redis.Server().SetPreHook(func(peer *server.Peer, command string, args ...string) bool {
		n.runMu.Lock()
		refusal, run, up := n.refusal, n.run, time.Since(n.started)
		info := cmp.Or(n.info, "second_repl_offset:-1\r\n")
		hook := n.hook
		n.runMu.Unlock()
		switch {
		case refusal != "" && !n.site.isDown():
			peer.WriteError(refusal)
		case hook != nil && hook(peer, command, args...):
		case command == "SCAN" && args[0] != wholeScan:
			n.scanPage(peer, args)
		case command == "INFO":
			peer.WriteBulk(fmt.Sprintf("# Server\r\nrun_id:%d\r\nuptime_in_seconds:%d\r\nmaster_replid2:0000\r\n%s", run, up/time.Second, info))
		default:
			return false
		}
		return true
	})
}

func (s *site) isDown() bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.down
}

// refuse has the node answer each command with an error, or none for "".
func (n *bubbleNode) refuse(text string) {
	n.runMu.Lock()
	hasRunID := n.run > 0
	n.refusal = text
	n.runMu.Unlock()
	if !hasRunID {
		n.redis.SetError(text) // replaces the hook of identify
	}
}

// start begins a new run of a node that has crashed, with the data of a snapshot if one is given.
func (n *bubbleNode) start(from snapshot) {
	if from != nil {
		c := n.admin()
		defer func() { _ = c.Close() }()
		if err := from.load(c); err != nil {
			panic(err)
		}
	}
	n.runMu.Lock()
	if n.run > 0 {
		n.run, n.started = n.run+1, time.Now()
	}
	n.runMu.Unlock()
	n.site.recover()
}

// admin connects to the node past the network and its faults.
func (n *bubbleNode) admin() *redis.Client {
	n.tick()
	return redis.NewClient(&redis.Options{
		Addr:     "127.0.0.1:1", // only a name: the dialer connects
		Protocol: 2, DisableIdentity: true, MaxRetries: -1,
		MaintNotificationsConfig: &maintnotifications.Config{Mode: maintnotifications.ModeDisabled},
		Dialer:                   func(context.Context, string, string) (net.Conn, error) { return n.redis.Dial() },
	})
}

// save takes a snapshot; nil if the node refuses commands.
func (n *bubbleNode) save() snapshot {
	c := n.admin()
	defer func() { _ = c.Close() }()
	s, err := takeSnapshot(c)
	if err != nil {
		return nil
	}
	return s
}

// restart crashes the node and starts it from a snapshot.
func (n *bubbleNode) restart(from snapshot) {
	n.site.crash()
	n.forgetScripts()
	time.Sleep(20 * time.Millisecond)
	n.start(from)
}

// anySnapshot picks the newest snapshot, which has live leases and waiters, an early one,
// which predates the longest TTL, or any.
func anySnapshot(rng *rand.Rand, all []snapshot) snapshot {
	if len(all) == 0 {
		return snapshot{{"FLUSHALL"}}
	}
	return all[[]int{len(all) - 1, rng.IntN(min(len(all), 6)), rng.IntN(len(all))}[rng.IntN(3)]]
}

// longLeaseSnapshots is a plan in which the longest TTL first appears after some snapshots.
// Only the snapshots fail: the quarantine of such a TTL needs a working majority.
func longLeaseSnapshots(p *plan) {
	*p = plan{
		seed: p.seed, nodes: 3 + 2*int(p.seed%3/2), clients: 4, resources: 1, rounds: 3, longTTL: 4800 * time.Millisecond,
		ttl: 400 * time.Millisecond, brief: time.Duration(p.seed%2) * 400 * time.Millisecond,
		nodeTimeout: 50 * time.Millisecond, latency: time.Millisecond, weights: map[string]int{faultSnapshot: 1},
	}
}

// singleNodeSnapshots is a plan with many waiters on one node, which keeps only the fence.
func singleNodeSnapshots(p *plan) {
	*p = plan{
		seed: p.seed, nodes: 1, clients: 8, resources: 1, rounds: 6, brisk: true, ttl: time.Second,
		nodeTimeout: 200 * time.Millisecond, latency: time.Millisecond, weights: map[string]int{faultSnapshot: 1},
	}
}

// losesExclusion reports whether the only node loses data.
func (p plan) losesExclusion() bool { return p.nodes == 1 && p.weights[faultSnapshot] > 0 }

// longRound holds a lock under the plan's long TTL, without renewing it.
func (c *client) longRound() {
	p := c.w.plan
	called := time.Now()
	k, err := c.locker.Acquire(background, c.resource(0), lockcore.WithTTL(p.longTTL), lockcore.WithWait(5*p.ttl), lockcore.WithWatchdog(false))
	if err != nil {
		c.expect(err)
		return
	}
	h := c.w.book.granted(c, called, k)
	time.Sleep(p.longTTL * 9 / 10)
	h.releasing()
	_ = k.Release(background) // it may be lost, or reach too few nodes
}

func TestRandomSchedulesWithSnapshots(t *testing.T) {
	labtest.NotQuick(t)
	t.Parallel()
	for name, change := range map[string]func(*plan){
		"long leases": longLeaseSnapshots, "released leases": releasedLeaseSnapshots, "one node": singleNodeSnapshots,
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			var total summary
			for seed := range uint64(max(1, *seeds/50)) {
				p := plan{seed: seed}
				change(&p)
				for _, what := range p.run(t, &total) {
					t.Errorf("seed %d: %s", seed, what)
				}
			}
			t.Log(&total)
		})
	}
}

// tornWaiter is a token whose ZADD was in the unfinished transaction at which a node's append-only file was cut.
// Redis skips that half of a transaction when it starts, but leaves it in the file, and runs it at the next
// start as part of the transaction that follows. The queue then has no TTL if the PEXPIREAT was cut off. No script
// can prevent that; the next acquisition removes the queue (TestAQueueWithoutATTLIsRemovedByTheNextAcquisition).
type tornWaiter struct {
	node  int
	token string
}

// queueWrite matches ZADD with its key, score and member.
var queueWrite = regexp.MustCompile(`\r\nZADD\r\n(?:\$\d+\r\n\S+\r\n){2}\$\d+\r\n([^\r]+)\r\n`)

// recordTornWaiters records the waiters of the unfinished transaction at the end of node i's append-only file.
func (h *history) recordTornWaiters(i int, file string) error {
	commands, err := os.ReadFile(file)
	if err != nil {
		return err
	}
	unfinished := commands[max(0, bytes.LastIndex(commands, []byte("\r\nEXEC\r\n"))):]
	for _, match := range queueWrite.FindAllSubmatch(unfinished, -1) {
		h.torn.Store(tornWaiter{i, string(match[1])}, true)
	}
	return nil
}

// isTornQueue reports whether a key on node i is a queue without a TTL that has only torn waiters.
func (h *history) isTornQueue(i int, key string) bool {
	tokens := h.admin[i].ZRange(background, key, 0, -1).Val()
	for _, token := range tokens {
		if _, isTorn := h.torn.Load(tornWaiter{i, token}); !isTorn {
			return false
		}
	}
	return len(tokens) > 0 && h.admin[i].PTTL(background, key).Val() == -1
}

// restartFromSnapshot kills node i and starts it with the data of an earlier moment, by
// cutting its append-only file. share, from 0 to 1, selects the age. It returns when the
// node votes again.
func (h *history) restartFromSnapshot(i int, share float64, down time.Duration) error {
	n, admin := h.lab.Nodes()[i], h.admin[i]
	config, err := admin.ConfigGet(background, "dir").Result()
	if err != nil {
		return err
	}
	files, _ := filepath.Glob(filepath.Join(config["dir"], "appendonlydir", "*.incr.aof"))
	file := append(files, filepath.Join(config["dir"], "appendonly.aof"))[0] // before Redis 7
	if err := n.Kill(); err != nil {
		return err
	}
	info, err := os.Stat(file)
	if err != nil {
		return err
	}
	// From the last few commands to all of them, each order of magnitude equally often.
	lost := int64(math.Pow(float64(info.Size()), 0.4+0.6*share))
	if err := os.Truncate(file, info.Size()-lost); err != nil {
		return err
	}
	if err := h.recordTornWaiters(i, file); err != nil {
		return err
	}
	h.pause(down)
	if err := n.Restart(background, false); err != nil {
		return err
	}
	for !h.pause(20 * time.Millisecond) {
		m, ok := lockcore.ParseMarker(admin.Get(background, "lock:node").Val())
		if ok && m.Until.IsZero() && strings.Contains(admin.Info(background, "server").Val(), "run_id:"+m.Run) {
			break
		}
	}
	return nil
}
