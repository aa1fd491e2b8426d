package agreetest

import (
	"context"
	"fmt"
	"regexp"
	"testing"
	"time"

	"github.com/redis/go-redis/v9"
)

// HandMade is a lock on three real servers, with the facts that every place must give it.
type HandMade struct {
	Key, Status, Votes string
	// Name is "" if the value names no holder. Holder is a pattern for the column HOLDER.
	Name, Holder string
	// Held says that it has a quorum, and so the age [Age].
	Held  bool
	NoTTL bool

	values [3]string // by node
	grants int       // the number of nodes that have the time of its grant, as dlock's scripts write it
}

const (
	age = 5*time.Minute + 10*time.Second
	ttl = 50 * time.Minute
	// Age is a pattern for the age of a held lock, which allows for a slow machine.
	Age = `[5-9]m`
)

// TTL is a pattern for the column TTL.
func (h HandMade) TTL() string {
	if h.NoTTL {
		return "none"
	}
	return `(50|4\d)m`
}

// Expires is a pattern for what follows the label "expires".
func (h HandMade) Expires() string {
	if h.NoTTL {
		return "never"
	}
	return `(at [^,]*, )?in ` + h.TTL()
}

// Servers is what the three servers store.
type Servers struct {
	Name  string
	Locks []HandMade

	quarantine bool // of the second and third node
	// isFlushed makes a lone copy PARTIAL. Otherwise that would depend on how far apart the servers have started.
	isFlushed bool
}

func onAll(value string) [3]string { return [3]string{value, value, value} }

func ownToken(owner string) string {
	return fmt.Sprint("f5e34356-bc3e-8003-a4b3-690ec9b384dc/", time.Now().Add(-age).UnixMicro(), "/", owner)
}

// AllServers returns the cases.
func AllServers() []Servers {
	const uuid = "1ba2c3d4-1111-4222-8333-44445555582e"
	const pod = "billing-7d9f8c6b5-x2k4q"
	return []Servers{
		{Name: "plain", Locks: []HandMade{
			{Key: "lock:name", Status: "HELD", Votes: "3/3", Name: "worker-7", Holder: "worker-7", Held: true, values: onAll("worker-7")},
			{Key: "lock:uuid", Status: "HELD", Votes: "3/3", Holder: `(token )?1ba2\S*582e`, Held: true, values: onAll(uuid)},
			{Key: "lock:constant", Status: "HELD", Votes: "3/3", Holder: `(value ")?locked"?`, Held: true, values: onAll("locked")},
			{Key: "lock:forever", Status: "NO-EXPIRY", Votes: "3/3", Name: pod, Holder: pod, Held: true, NoTTL: true, values: onAll(pod)},
		}},
		{Name: "votes", isFlushed: true, Locks: []HandMade{
			{
				Key: "lock:leftover", Status: "DEGRADED", Votes: "2/3", Name: "cron-2", Holder: "cron-2", Held: true,
				values: [3]string{"cron-2", "cron-2", "cron-1"},
			},
			{Key: "lock:minority", Status: "PARTIAL", Votes: "1/3", Name: "api-9", Holder: "api-9", values: [3]string{"api-9"}},
			{Key: "lock:split", Status: "SPLIT", Votes: "1/3", Name: "web-1", Holder: `web-1 \+ web-2`, values: [3]string{"web-1", "web-2"}},
		}},
		{Name: "quarantine", quarantine: true, Locks: []HandMade{
			{
				Key: "lock:earlier", Status: "HELD", Votes: "3/3", Name: "web-3", Holder: "web-3", Held: true,
				values: onAll(ownToken("web-3")), grants: 3,
			},
			{
				Key: "lock:wanted", Status: "PARTIAL", Votes: "1/3", Name: "web-4", Holder: `attempt\? web-4`,
				values: onAll(ownToken("web-4")), grants: 1,
			},
		}},
	}
}

// Client is the part of a go-redis client that [Write] needs.
type Client interface {
	Do(ctx context.Context, args ...any) *redis.Cmd
}

// Write stores the locks. Call it before each reader: a read resets the idle time, which shows their age.
func Write[C Client](t testing.TB, s Servers, nodes []C) {
	t.Helper()
	for i, c := range nodes {
		do := func(args ...any) string {
			reply, err := c.Do(t.Context(), args...).Text()
			if err != nil {
				t.Fatalf("%s: %v: %v", node(i), args[0], err)
			}
			return reply
		}
		if s.isFlushed {
			do("FLUSHDB")
		}
		if s.quarantine {
			began := time.Now().UnixMilli()
			if i == 0 {
				began = 0
			}
			runID := regexp.MustCompile(`run_id:(\w+)`).FindStringSubmatch(do("INFO", "server"))[1]
			do("SET", "lock:node", fmt.Sprintf("%d %d %s", began, ttl.Milliseconds(), runID))
		}
		for _, h := range s.Locks {
			h.write(i, do)
		}
	}
}

func (h HandMade) write(node int, do func(...any) string) {
	left := ttl
	switch {
	case h.values[node] == "":
		return
	case h.NoTTL:
		left = 0
	case node < h.grants:
		do("SET", "lock:fence:{"+h.Key+"}", fmt.Sprint("7 ", time.Now().Add(-age).UnixMilli()))
	case h.grants > 0: // a recovery's copy, which the waiter's retries do not extend
		left -= 2 * time.Minute
	}
	do("SET", h.Key, h.values[node])
	do("RESTORE", h.Key, left.Milliseconds(), do("DUMP", h.Key), "REPLACE", "IDLETIME", int(age.Seconds()))
}
