package lockcore

import (
	"context"
	"sync"
	"time"

	"github.com/redis/go-redis/v9"
	"github.com/redis/go-redis/v9/maintnotifications"

	"dlock/lockcore/node"
)

// After a planned failover behind one address, the open connections stay on the old primary, which is now a replica.
// A node retires its own connections at once (node/reconnect_demotion.go). In a program's pool, go-redis discards a connection
// only if the first command of a request gets READONLY, so each idle connection would fail at least one request.

const (
	// movePause is the least time between two attempts to leave a replica. Rejected calls wait for the next
	// attempt, so it also slows down callers that retry at once.
	movePause = 100 * time.Millisecond
	// blindDrainPause is the least time between two drains while the address cannot be checked, as when
	// only the program's hooks can connect.
	blindDrainPause = 2 * time.Second
	// maxReplicaResends is more than one, since a drain misses the connections that are in use.
	maxReplicaResends = 3
)

// borrowedPool moves the pool of a program's client to the new primary.
type borrowedPool struct {
	client     *redis.Client
	timeout    time.Duration // of a command on a new connection
	background *background

	mu        sync.Mutex
	current   *poolMove // nil unless one is scheduled or running
	notBefore time.Time

	drainedAt time.Time // used only by the running move
}

// poolMove is one attempt to leave a replica, which all rejected calls share.
type poolMove struct {
	done    chan struct{}
	drained bool // set before done is closed
}

// newBorrowedPool returns nil for a node with its own connections, and for a cluster, which follows its slot map.
func newBorrowedPool(v voter, b *background) *borrowedPool {
	client, isOneServer := v.Client().(*redis.Client)
	if !v.Borrowed() || !isOneServer {
		return nil
	}
	return &borrowedPool{client: client, timeout: v.Timeout() + v.DialTimeout(), background: b}
}

// resendToPrimary sends the batches that a replica has rejected to the new primary, if the address leads there.
func (p *pipeliner) resendToPrimary(ctx context.Context, pl *pipeline, batches []*scriptBatch) {
	for range maxReplicaResends {
		batches = rejectedByReplica(batches)
		if len(batches) == 0 || !p.borrowedPool.leaveReplica(ctx, batches[0].calls[0].allowedKey()) {
			return
		}
		for _, b := range batches {
			p.prepare(ctx, b, true) // Scripts are not replicated since Redis 7.0.
		}
		p.execOnce(ctx, pl, batches)
	}
}

// rejectedByReplica returns the batches that got READONLY. They have written nothing, since a server's role
// cannot change during a script. After any other error a batch may have run.
func rejectedByReplica(batches []*scriptBatch) (rejected []*scriptBatch) {
	for _, b := range batches {
		if node.Classify(b.cmd.Err()) == node.Replica {
			rejected = append(rejected, b)
		}
	}
	return rejected
}

// allowedKey returns one of the call's keys, because an ACL that allows the call allows that key.
func (c *call) allowedKey() any {
	if c.entry != nil {
		return c.entry.keys[3]
	}
	return c.args[1] // Every script has a key.
}

// sendNoopWrite sends a write that changes nothing. A replica rejects it all the same.
func sendNoopWrite(ctx context.Context, client *redis.Client, key any) error {
	return client.Do(ctx, "hdel", key, "dlock probe").Err()
}

// leaveReplica reports whether the pool has been drained, so that the next request can reach the primary.
func (p *borrowedPool) leaveReplica(ctx context.Context, key any) bool {
	move := p.joinMove(key)
	select {
	case <-move.done:
		return move.drained
	case <-ctx.Done():
		return false
	}
}

// joinMove starts a move unless there is one. It runs in the background, since on a slow link it can
// take longer than any caller waits.
func (p *borrowedPool) joinMove(key any) *poolMove {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.current == nil {
		move := &poolMove{done: make(chan struct{})}
		pause := time.Until(p.notBefore)
		p.current = move
		p.background.Go(func() { p.run(move, pause, key) })
	}
	return p.current
}

func (p *borrowedPool) run(move *poolMove, pause time.Duration, key any) {
	time.Sleep(pause)
	if p.isDrainDue(p.checkAddress(key)) {
		p.drain(key)
		p.drainedAt = time.Now()
		move.drained = true
	}

	p.mu.Lock()
	defer p.mu.Unlock()
	p.current = nil
	p.notBefore = time.Now().Add(movePause)
	close(move.done)
}

// isDrainDue takes the result of checkAddress. A pool that is drained too early only fills up with
// new connections to the replica.
func (p *borrowedPool) isDrainDue(result error) bool {
	isPrimary := result == nil || redis.HasErrorPrefix(result, "WRONGTYPE")
	if isPrimary {
		return true
	}
	return node.Classify(result) != node.Replica && time.Since(p.drainedAt) >= blindDrainPause
}

// checkAddress sends the no-op write on a new connection. It needs another client,
// since a pool does not dial while it has idle connections.
func (p *borrowedPool) checkAddress(key any) error {
	ctx, cancel := context.WithTimeout(context.Background(), p.timeout)
	defer cancel()
	fresh := redis.NewClient(loginOptions(p.client, p.timeout))
	defer fresh.Close()
	return node.CatchHugeReply(func() error { return sendNoopWrite(ctx, fresh, key) })
}

// loginOptions connect and log in as a client does, but only once.
func loginOptions(client *redis.Client, timeout time.Duration) *redis.Options {
	theirs := client.Options()
	return &redis.Options{
		Network:                      theirs.Network,
		Addr:                         theirs.Addr,
		Dialer:                       theirs.Dialer,    // It includes TLS and the query to the sentinels.
		TLSConfig:                    theirs.TLSConfig, // It only says what a new connection costs.
		OnConnect:                    theirs.OnConnect,
		Protocol:                     theirs.Protocol,
		DB:                           theirs.DB,
		Username:                     theirs.Username,
		Password:                     theirs.Password,
		AuthEmptyPassword:            theirs.AuthEmptyPassword,
		CredentialsProvider:          theirs.CredentialsProvider,
		CredentialsProviderContext:   theirs.CredentialsProviderContext,
		StreamingCredentialsProvider: theirs.StreamingCredentialsProvider,

		DialTimeout:              timeout,
		ReadTimeout:              timeout,
		ContextTimeoutEnabled:    true,
		MaxRetries:               -1,
		DialerRetries:            1,
		PipelinePoolSize:         -1,
		DisableIdentity:          true,
		MaintNotificationsConfig: &maintnotifications.Config{Mode: maintnotifications.ModeDisabled},
	}
}

// drain makes go-redis discard the idle connections that lead to a replica. It writes on all of them at once:
// one after the other, a large pool on a slow link would outlast a lease.
func (p *borrowedPool) drain(key any) {
	var writes sync.WaitGroup
	for range p.client.PoolStats().IdleConns {
		// The node limits the time of each command.
		writes.Go(func() { _ = sendNoopWrite(context.Background(), p.client, key) })
	}
	writes.Wait()
}
