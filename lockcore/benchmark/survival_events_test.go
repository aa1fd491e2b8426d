package benchmark

import (
	"cmp"
	"context"
	"errors"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/redis/go-redis/v9"

	"dlock/demo/lab"
	"dlock/demo/lab/labtest"
)

const (
	downtime = time.Second
	// longestFailover is what a lease outlasts with certainty. A longer outage is not the lock's fault.
	longestFailover = survivalTTL*2/3 - 500*time.Millisecond
	primaryName     = "mymaster"
)

// serverEvent is something that happens to a single server, or to the primary behind a sentinel.
type serverEvent struct {
	name  string
	setUp func(b *testing.B) stage
	// before runs before the long jobs start. It may be nil.
	before func(ctx context.Context, s stage) error
	// cause returns when the event is over.
	cause func(ctx context.Context, s stage) error
	// aftermath lengthens the time for which the jobs are observed.
	aftermath time.Duration
	// newcomersAfter, unless 0, replaces the rivals by new clients, which start from that time into the event. Each
	// long job then has its own prefix, so that no other job's client can start the quarantine for it.
	newcomersAfter time.Duration
	// crowd is the number of further holders. An event with any needs the processor, and is played after the others.
	crowd int
}

var serverEvents = []serverEvent{
	{name: "nothing", setUp: oneServer(), cause: func(context.Context, stage) error { return nil }},
	{name: "clean restart", setUp: oneServer(), cause: shutDown},
	{name: "crash, AOF", setUp: oneServer("--appendonly", "yes"), cause: crash},
	{name: "crash, crowd, weak TLS server", setUp: tlsServer, cause: crashAndReturnWeak, crowd: tlsCrowd},
	{name: "crash, old snapshot", setUp: oneServer(), before: save, cause: crash},
	{name: "crash, no data", setUp: oneServer(), cause: crash},
	{name: "crash, over maxmemory", setUp: oneServer("--appendonly", "yes", "--maxmemory", "8mb"), cause: crashWhileFull},
	{name: "crash of the primary", setUp: behindSentinel, cause: crashPrimary, aftermath: 2 * time.Second},
	// The sentinel demotes the old primary only after about 10 s.
	{name: "SENTINEL FAILOVER", setUp: behindSentinel, cause: failOver, aftermath: survivalTTL + 2*time.Second},
	{name: "CLIENT KILL", setUp: oneServer(), cause: closeConnections},
	{name: "CLIENT KILL, one free place", setUp: oneServer(), cause: limitConnections(func(used int) int { return used + 1 })},
	{name: "CLIENT KILL, two per client", setUp: oneServer(), cause: limitConnections(func(int) int { return 2 * survivalClients })},
	{name: "dropped packets, no data", setUp: oneServer(), cause: crashSilently, newcomersAfter: 2 * time.Second},
	{name: "crash, loading for 33 s", setUp: slowLoadingServer, before: saveSlowKeys, cause: crashAndLoadSlowly, newcomersAfter: 31 * time.Second},
	{name: "crash, no data, 300 ms away", setUp: distantServer, cause: crash, newcomersAfter: downtime / 2},
}

// stage is the servers of one event.
type stage struct {
	servers      *lab.Lab
	primary      *lab.Node
	operator     *redis.Client // of the primary
	sentinelAddr string        // "" for a single server
	routeAddr    string        // by which clients reach the primary from a distance, or ""
	ttl          time.Duration
	tlsAddr      string // "" if clients connect without TLS
}

// addr is where a client connects to a single server.
func (s stage) addr() string { return cmp.Or(s.routeAddr, s.primary.Addr()) }

func oneServer(args ...string) func(*testing.B) stage {
	return func(b *testing.B) stage {
		config := lab.Config{Nodes: 1, Kind: lab.Process, Args: append([]string{"--appendonly", "no"}, args...)}
		return newStage(b, labtest.Start(b, config), "")
	}
}

func behindSentinel(b *testing.B) stage {
	d := labtest.StartSentinel(b, "--appendonly", "no")
	return newStage(b, d.Lab, d.Sentinel)
}

func newStage(b *testing.B, servers *lab.Lab, sentinelAddr string) stage {
	primary := servers.Nodes()[0]
	return stage{servers: servers, primary: primary, operator: labtest.Client(b, primary), sentinelAddr: sentinelAddr, ttl: survivalTTL}
}

// close frees the servers before the next iteration. The benchmark's cleanup reports a failure.
func (s stage) close() { _ = s.servers.Close() }

func save(ctx context.Context, s stage) error { return s.operator.Save(ctx).Err() }

func shutDown(ctx context.Context, s stage) error {
	if err := s.operator.ShutdownSave(ctx).Err(); err != nil {
		return err
	}
	return crash(ctx, s)
}

// crash restarts the server with whatever files it has written.
func crash(ctx context.Context, s stage) error {
	if err := s.primary.Kill(); err != nil {
		return err
	}
	time.Sleep(downtime)
	return s.primary.Restart(ctx, false)
}

func crashWhileFull(ctx context.Context, s stage) error {
	if err := s.operator.SetRange(ctx, "ballast", 12<<20, "x").Err(); err != nil {
		return err
	}
	if err := crash(ctx, s); err != nil {
		return err
	}
	time.Sleep(survivalTTL)
	return s.operator.Del(ctx, "ballast").Err()
}

func crashPrimary(ctx context.Context, s stage) error {
	return s.awaitPromotion(ctx, func(sentinel *redis.SentinelClient) error {
		if err := sentinel.Set(ctx, primaryName, "down-after-milliseconds", "1500").Err(); err != nil {
			return err
		}
		return s.primary.Kill()
	})
}

func failOver(ctx context.Context, s stage) error {
	return s.awaitPromotion(ctx, func(sentinel *redis.SentinelClient) error {
		return sentinel.Failover(ctx, primaryName).Err()
	})
}

func (s stage) awaitPromotion(ctx context.Context, begin func(*redis.SentinelClient) error) error {
	sentinel := redis.NewSentinelClient(&redis.Options{Addr: s.sentinelAddr})
	defer sentinel.Close()
	if err := begin(sentinel); err != nil {
		return err
	}

	for start := time.Now(); time.Since(start) < longestFailover; time.Sleep(50 * time.Millisecond) {
		hostAndPort := sentinel.GetMasterAddrByName(ctx, primaryName).Val()
		if strings.Join(hostAndPort, ":") == s.servers.Nodes()[1].Addr() {
			return nil
		}
	}
	return errors.New("the failover took longer than a lease lasts; repeat the run")
}

func closeConnections(ctx context.Context, s stage) error {
	return s.operator.ClientKillByFilter(ctx, "USER", "default", "SKIPME", "yes").Err()
}

// limitConnections sets maxclients before it closes all connections. The operator's own does not count.
func limitConnections(limit func(used int) int) func(context.Context, stage) error {
	return func(ctx context.Context, s stage) error {
		list, err := s.operator.ClientList(ctx).Result()
		if err != nil {
			return err
		}
		used := strings.Count(list, "\n") - 1
		if err := s.operator.ConfigSet(ctx, "maxclients", strconv.Itoa(limit(used)+1)).Err(); err != nil {
			return err
		}
		return closeConnections(ctx, s)
	}
}
