package lockcore

import (
	"context"
	"strconv"
	"sync/atomic"
	"time"

	"github.com/redis/go-redis/v9"

	"dlock/lockcore/node"
)

// A primary of a cluster that has restarted may have lost locks. So it grants none until its uptime
// exceeds singleLimit. That needs no marker, and so pauses no slot that moves.

// ClusterQuarantine is the uptime from which a cluster's primary grants locks. INFO counts the starts of seconds,
// so it takes one more to show that singleLimit has elapsed.
const ClusterQuarantine = singleLimit + time.Second

var (
	youngAcquireScript = lockScript([]string{"token", "least"}, 4,
		prelude{always: []string{"floor", "votes", "uptime"}, many: []string{"quiet"}},
		"free", "common", "young", "gap", "acquire")
	uptimeScript = newScript(func() string { return "local votes\n" + body("uptime") + "return young .. ''" })
)

// youngPrimaries knows whether a server of a cluster may have just started. Only then does an acquire read
// the uptime, since INFO would add much to its cost. A restart closes the connections, so new ones show that.
type youngPrimaries struct {
	// isBlind is for a borrowed client, which connects without the Locker's knowledge.
	isBlind bool
	until   atomic.Pointer[time.Time] // nil if all servers are old enough
}

// watchUptimes returns nil for a node whose primaries grant locks from their start.
func watchUptimes(n *node.Node, cfg *config) *youngPrimaries {
	if n.Topology() != node.Cluster || cfg.durable || cfg.trustRestarts {
		return nil
	}

	y := &youngPrimaries{isBlind: n.Borrowed()}
	if !y.isBlind {
		node.DriverOf(n).OnConnect(y.checkIn)
	}
	if n.Connections() > 0 {
		y.recordUptime(0) // those connections have had no check-in
	}
	return y
}

// checkIn fails only a connection that has broken.
func (y *youngPrimaries) checkIn(ctx context.Context, cn *redis.Conn) error {
	info, err := cn.Info(ctx, "server").Result()
	if node.Classify(err).Unanswered() {
		return err
	}

	seconds, unknown := strconv.ParseUint(infoField(info, "uptime_in_seconds"), 10, 32)
	if unknown == nil || mayPass(err) {
		y.recordUptime(time.Duration(seconds) * time.Second)
	}
	return nil
}

// recordUptime takes a server's uptime, for which INFO counts the starts of seconds.
func (y *youngPrimaries) recordUptime(uptime time.Duration) {
	if uptime > singleLimit {
		return
	}
	until := time.Now().Add(ClusterQuarantine - uptime)
	for {
		known := y.until.Load()
		if known != nil && known.After(until) || y.until.CompareAndSwap(known, &until) {
			return
		}
	}
}

// mayRefuse reports whether an acquire must read its server's uptime. y may be nil.
func (y *youngPrimaries) mayRefuse(e *entry) bool {
	if y == nil {
		return false
	}
	until := y.until.Load()
	if until != nil && time.Now().After(*until) && y.until.CompareAndSwap(until, nil) {
		until = nil
	}
	return (y.isBlind || until != nil) && e.keys[0] != Key(e.prefix, ProbeResource) // which protects nothing
}

// acquireScript is the script with which to ask for a lock. y may be nil.
func (y *youngPrimaries) acquireScript(e *entry) *luaScript {
	if y.mayRefuse(e) {
		return youngAcquireScript
	}
	return acquireScript
}

// youthInSteps is the step of an open slot that reads how long the lock's server still grants nothing.
// It follows the claim, which a later restart would lose or outlast.
func (v voter) youthInSteps(e *entry) (time.Duration, error) {
	if !v.young.mayRefuse(e) {
		return 0, nil
	}
	r, err := v.stepOn(e.keys[0], uptimeScript)()
	if err != nil {
		return 0, err
	}
	left := r.ms()
	return left, r.err
}
