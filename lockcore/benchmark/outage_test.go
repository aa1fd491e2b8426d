package benchmark

import (
	"context"
	"flag"
	"fmt"
	"strconv"
	"testing"
	"time"
)

var outageSpan = flag.Duration("outage", time.Minute, "how long the node of BenchmarkNodeDown stays down")

// BenchmarkNodeDown has the contestants take turns on one lock with a TTL of ten minutes while one of
// three nodes is down. It reports what a grant costs the other servers at the start and at the end of
// the outage. Each grant is by a new client, as in dlock run, so no limit of a client bounds that cost.
func BenchmarkNodeDown(b *testing.B) {
	const rounds = 10
	s := scenario{clients: 1, run: latency, ttl: 10 * time.Minute}
	for b.Loop() {
		turns := s.open(b, 3, warmUp)
		nodes := turns[0].lab.Nodes()
		if err := nodes[2].Kill(); err != nil {
			b.Fatal(err)
		}
		c := connect{addrs: []string{nodes[0].Addr(), nodes[1].Addr(), nodes[2].Addr()}, ttl: s.ttl}
		for round := range rounds {
			for _, t := range turns {
				cost := t.oneGrantPerClient(c, *outageSpan/time.Duration(rounds*len(turns)))
				if round == 0 {
					b.ReportMetric(cost, t.name+"-first-server-µs/op")
				}
				b.ReportMetric(cost, t.name+"-last-server-µs/op")
			}
		}
	}
	b.ReportMetric(0, "ns/op")
}

// oneGrantPerClient returns the CPU time of the first node per grant, in µs.
func (t *turn) oneGrantPerClient(c connect, span time.Duration) float64 {
	server := peerClient(c.addrs[0], connect{pool: 1})
	defer server.Close()
	cpu := func() (seconds float64) {
		info, err := server.InfoMap(t.Context(), "cpu").Result()
		if err != nil {
			t.Fatal(err)
		}
		for _, field := range []string{"used_cpu_user", "used_cpu_sys"} {
			used, _ := strconv.ParseFloat(info["CPU"][field], 64)
			seconds += used
		}
		return seconds
	}
	before, grants := cpu(), 0
	for start := time.Now(); time.Since(start) < span; grants++ {
		if err := t.oneGrant(c); err != nil {
			t.Logf("%s: %v", t.name, err) // on a busy machine some of the libraries time out now and then
		}
	}
	return (cpu() - before) * 1e6 / float64(grants)
}

func (t *turn) oneGrant(c connect) error {
	ctx, cancel := context.WithTimeout(t.Context(), patience)
	defer cancel()
	client, err := t.open(c)
	if err != nil {
		return fmt.Errorf("cannot connect: %w", err)
	}
	defer func() { _ = client.close() }()
	g, err := client.acquire(ctx, t.name)
	if err != nil {
		return err
	}
	return g.release(ctx)
}
