package lockcore

import (
	"fmt"
	"net"
	"testing"
	"time"

	"github.com/google/uuid"

	"dlock/demo/lab"
	"dlock/demo/lab/labtest"
	"dlock/lockcore/node"
)

// On redis-server, since it is the server that words the errors of scripts.
func TestBatchedAndSingleCallsFailAlike(t *testing.T) {
	t.Parallel()
	servers := labtest.Start(t, lab.Config{Nodes: 2, Kind: lab.Process})
	admin, primary := labtest.Client(t, servers.Nodes()[0]), servers.Nodes()[1]
	host, port, err := net.SplitHostPort(primary.Addr())
	if err != nil {
		t.Fatal(err)
	}
	n, err := node.Open(servers.URLs()[0], node.Options{Timeout: labtest.Patience, DialTimeout: labtest.Patience, PoolSize: 1})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = n.Close() })
	p, cfg := newPipeliner(voter{Node: n}, nil), defaults()
	acquire := func(calls int) []error {
		errs := make([]error, calls)
		pl := new(pipeline)
		for i := range calls {
			c := newEntry(&cfg, "", "lock:job", Token{UUID: uuid.New(), Ticket: 1, Owner: "a"}).call(acquireScript, cfg.seed(), 0)
			c.queued, c.done = time.Now(), func(_ string, _ bool, err error) { errs[i] = err }
			pl.calls = append(pl.calls, c)
		}
		p.flush(pl, labtest.Patience)
		return errs
	}
	type command []any
	for _, c := range []struct {
		name        string
		cause, cure command
		want        node.Kind
	}{
		{"OOM", command{"config", "set", "maxmemory", 1}, command{"config", "set", "maxmemory", 0}, node.NotServing},
		{"NOREPLICAS", command{"config", "set", "min-replicas-to-write", 1}, command{"config", "set", "min-replicas-to-write", 0}, node.NotServing},
		{"WRONGTYPE", command{"set", "lock:queue:{lock:job}", "x"}, command{"flushall"}, node.WrongType},
		{"the script's own", command{"set", "lock:fence:{lock:job}", "x"}, command{"flushall"}, node.Refused},
		{"ACL", command{"acl", "setuser", "default", "-set"}, command{"acl", "setuser", "default", "+set"}, node.Forbidden},
		{"READONLY", command{"replicaof", host, port}, command{"replicaof", "no", "one"}, node.Replica},
	} {
		if err := admin.Do(t.Context(), c.cause...).Err(); err != nil {
			t.Fatal(err)
		}
		// A client must not stay on a replica: its address may lead to a new primary.
		run := func(calls int) (errs []error, reconnected bool) {
			before := n.Client().ClientID(t.Context()).Val()
			errs = acquire(calls)
			return errs, n.Client().ClientID(t.Context()).Val() != before
		}
		single, singleReconnected := run(1)
		batched, reconnected := run(3)
		for _, err := range append(batched, single...) {
			if node.Classify(err) != c.want || node.Explain(err) != node.Explain(single[0]) {
				t.Errorf("%s: %q is of kind %d, want %q of kind %d", c.name, fmt.Sprint(err), node.Classify(err), node.Explain(single[0]), c.want)
			}
		}
		if reconnected != singleReconnected {
			t.Errorf("%s: reconnected after a batch: %v, after a single call: %v", c.name, reconnected, singleReconnected)
		}
		if err := admin.Do(t.Context(), c.cure...).Err(); err != nil {
			t.Fatal(err)
		}
	}
}
