package lockcore

import (
	"context"
	"errors"
	"sync/atomic"

	"github.com/redis/go-redis/v9"

	"dlock/lockcore/node"
)

// A restart gives a server a new run ID. Each new connection compares that with the one in the node's marker.
// pipeline_checkin.go covers the connections on which that is not enough, and single_checkin.go a single server.

// runID is what is known of the present run of a node's server.
type runID struct{ seen atomic.Value }

func (r *runID) load() string {
	s, _ := r.seen.Load().(string)
	return s
}

// checkIn identifies a server, and starts its quarantine if it has restarted. It runs on each new connection
// to the node, before anything else is sent on it. The connections of before a restart die
// with the server, so a client that sends something after a restart has checked in first.
func (l *Locker) checkIn(ctx context.Context, server redis.Cmdable, v voter) error {
	if l.single != nil {
		return l.single.checkIn(clientConn{ctx, server})
	}

	// INFO is read whole, since servers before 7.0 return only one section or all.
	info, err := server.Info(ctx).Result()
	run := infoField(info, "run_id")
	if err != nil || run == "" {
		return passRefusal(err)
	}
	// go-redis sets up its connections to sentinels with the same function.
	isSentinel := infoField(info, "sentinel_masters") != ""
	if isSentinel {
		return nil
	}

	v.recordRun(run)
	if isReplica(info) {
		return errReplica
	}
	if l.marker == "" {
		return nil
	}
	reply := server.Eval(ctx, birthScript.load().source, []string{l.marker}, 0, 0, run, 1, l.cfg.trustRestarts)
	return passRefusal(reply.Err())
}

// errReplica is also for a writable replica, whose writes no other client of the primary would see.
const errReplica = callError("READONLY this server is a replica")

func isReplica(info string) bool { return infoField(info, "role") == "slave" }

// checksIn reports whether the Locker must know which run of a server it talks to.
func (l *Locker) checksIn(v voter) bool { return !v.alone || l.marker != "" }

func (v voter) recordRun(run string) {
	if v.run.seen.Load() != run {
		v.servers.recordRun(v.index, run) // first, since other connections skip it after the next line
		v.run.seen.Store(run)
	}
}

// checkConnections has each connection to a node check in. Connections that are open already
// lead to the server's current run or are dead, so one check-in covers them all.
func (l *Locker) checkConnections(v voter) {
	node.DriverOf(v.Node).OnConnect(func(ctx context.Context, cn *redis.Conn) error { return l.checkIn(ctx, cn, v) })
	if v.Connections() > 0 {
		v.pipeliner.checkIn.Store(new(func(ctx context.Context) error { return l.checkIn(ctx, v.Client(), v) }))
	}
}

func infoField(info, name string) string { return node.InfoField(info, name) }

// passRefusal drops the error of a server that does not let us look, which
// must not keep us from connecting, and keeps that of a broken connection. It also
// keeps a refusal that passes, such as LOADING or READONLY: the connection would vote unchecked afterwards.
func passRefusal(err error) error {
	var reply redis.Error
	if errors.As(err, &reply) && !mayPass(err) {
		return nil
	}
	return err
}
