package harness

import (
	"context"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/google/uuid"
	"github.com/redis/go-redis/v9"

	"dlock/demo/lab"
	"dlock/demo/lab/labtest"
)

const CompareAndDelete = "return redis.call('get', KEYS[1]) == ARGV[1] and redis.call('del', KEYS[1])"

// ClientSite is a server whose clients repeat their commands until the test ends.
type ClientSite struct {
	*testing.T
	Server  *lab.Node
	Admin   *redis.Client
	Clients sync.WaitGroup
	// Evidence is what why awaits besides a scan and a trace.
	Evidence []Awaited
}

func NewClientSite(t *testing.T) *ClientSite {
	t.Parallel()
	in := &ClientSite{T: t, Server: labtest.Start(t, lab.Config{Nodes: 1, Kind: lab.Process}).Nodes()[0]}
	in.Admin = labtest.Client(t, in.Server)
	return in
}

// Repeat runs a client with a connection of its own.
func (in *ClientSite) Repeat(interval time.Duration, act func(ctx context.Context, c *redis.Conn)) {
	conn := labtest.Client(in.T, in.Server).Conn()
	act(in.Context(), conn)
	in.Cleanup(in.Clients.Wait)
	in.Clients.Go(func() {
		for tick := time.Tick(interval); in.Context().Err() == nil; <-tick {
			act(in.Context(), conn)
		}
	})
}

// Abandon leaves a lock of an hour that was acquired 20 minutes ago, and some clients that poll for it.
func (in *ClientSite) Abandon(key string, pollers int) (token string) {
	token = uuid.NewString()
	in.Admin.Set(in.Context(), key, token, 40*time.Minute)
	for range pollers {
		in.Poll(key)
	}
	return token
}

// Poll runs a client that keeps trying to acquire a lock for an hour.
func (in *ClientSite) Poll(key string) {
	own := uuid.NewString()
	in.Repeat(100*time.Millisecond, func(ctx context.Context, c *redis.Conn) { c.SetNX(ctx, key, own, time.Hour) })
}

// HoldAndWait runs a client that holds one lock and polls for another, with a job's ID as its value.
func (in *ClientSite) HoldAndWait(job, held, wanted string) {
	first := true
	in.Repeat(100*time.Millisecond, func(ctx context.Context, c *redis.Conn) {
		if first {
			first = false
			c.Set(ctx, held, job, 40*time.Minute)
			return
		}
		c.SetNX(ctx, wanted, job, time.Hour)
	})
}

func (in *ClientSite) Run(args ...string) Result { return in.RunAwaiting(args) }

func (in *ClientSite) RunAwaiting(args []string, evidence ...Awaited) Result {
	args = append(args, "--node", in.Server.URL(), "--timeout", "10s")
	return RunAwaiting(in.T, nil, args, evidence...)
}

// Why runs the command until it has the site's evidence. Its answer must have a phrase.
func (in *ClientSite) Why(phrase string, args ...string) Result {
	in.Helper()
	evidence := append([]Awaited{ScanFinished, TracedIfPossible}, in.Evidence...)
	e := in.RunAwaiting(append([]string{"why"}, args...), evidence...)
	if !strings.Contains(e.Out, phrase) {
		in.Fatalf("%q is missing from:\n%s%s", phrase, e.Out, e.Err)
	}
	return e
}
