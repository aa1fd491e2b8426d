package benchmark

import (
	"context"
	"flag"
	"fmt"
	"net"
	"runtime"
	"slices"
	"strings"
	"testing"
	"time"

	"dlock/demo/lab"
	"dlock/demo/lab/labtest"
	"dlock/lockcore/testdata/leaktest"
)

var chosen = flag.String("contestants", "", "comma-separated libraries to measure (default all)")

func TestMain(m *testing.M) { leaktest.Main(m) }

// scenario is one measurement of all contestants.
type scenario struct {
	clients int           // more than one contend for a lock
	delay   time.Duration // added to each round trip
	far     time.Duration // added to each round trip to the last of three nodes
	hung    bool          // the last node is paused
	ttl     time.Duration // see connect
	// run measures for about span. The ratios are of its first figure.
	run func(t *turn, span time.Duration) []figure
}

type figure struct {
	unit  string
	value float64
}

// turn is one contestant's part in a scenario.
type turn struct {
	testing.TB
	contestant
	lab     *lab.Lab
	clients []locker
	rounds  [][]figure
}

const (
	warmUp   = 300 * time.Millisecond
	turnSpan = 1500 * time.Millisecond
)

// sizes are the numbers of nodes that the scenario runs on.
func (s scenario) sizes() []int {
	switch {
	case s.far > 0:
		return []int{3}
	case s.hung:
		return []int{5}
	}
	return []int{1, 5}
}

func (s scenario) benchmark(b *testing.B) {
	for _, nodes := range s.sizes() {
		b.Run(fmt.Sprint("nodes=", nodes), func(b *testing.B) {
			turns := s.open(b, nodes, warmUp)
			for round := 0; b.Loop(); round++ {
				for i := range turns {
					t := turns[(i+round)%len(turns)]
					// The previous turn's background requests and garbage must not slow this one.
					_ = sleep(b.Context(), 50*time.Millisecond)
					runtime.GC()
					t.rounds = append(t.rounds, s.run(t, turnSpan))
				}
			}
			report(b, turns)
		})
	}
}

// open starts the servers, and connects and warms up the contestants that can take part.
func (s scenario) open(tb testing.TB, nodes int, warm time.Duration) []*turn {
	l := labtest.Start(tb, lab.Config{Nodes: nodes, Kind: lab.Process, Args: []string{"--appendonly", "no"}})
	c := connect{pool: 10 * runtime.GOMAXPROCS(0), ttl: s.ttl}
	for _, n := range l.Nodes() {
		c.addrs = append(c.addrs, n.Addr())
	}
	if s.delay > 0 {
		link := new(lab.Link)
		link.Slow(s.delay)
		c.dial = link.Dial
	}
	if s.far > 0 {
		link, farAddr := new(lab.Link), c.addrs[nodes-1]
		link.Slow(s.far)
		c.dial = func(ctx context.Context, network, addr string) (net.Conn, error) {
			if addr == farAddr {
				return link.Dial(ctx, network, addr)
			}
			return new(net.Dialer).DialContext(ctx, network, addr)
		}
	}
	var turns []*turn
	for _, who := range contestants() {
		unfit := who.most > 0 && nodes > who.most || s.clients > 1 && !who.waits
		if unfit || *chosen != "" && !slices.Contains(strings.Split(*chosen, ","), who.name) {
			continue
		}
		t := &turn{TB: tb, contestant: who, lab: l}
		for range s.clients {
			client, err := who.open(c)
			if err != nil {
				tb.Fatalf("%s: %v", who.name, err)
			}
			tb.Cleanup(func() { _ = client.close() })
			t.clients = append(t.clients, client)
		}
		s.run(t, warm)
		turns = append(turns, t)
	}
	if len(turns) == 0 {
		tb.Skipf("none of the contestants %q can take part", *chosen)
	}
	if s.hung {
		last := l.Nodes()[nodes-1]
		if err := last.Pause(); err != nil {
			tb.Fatal(err)
		}
		tb.Cleanup(func() { _ = last.Resume() })
	}
	return turns
}

func report(b *testing.B, turns []*turn) {
	b.ReportMetric(0, "ns/op") // of a round, which is fixed
	median := func(of func(round int) float64) float64 {
		values := make([]float64, len(turns[0].rounds))
		for round := range values {
			values[round] = of(round)
		}
		return percentile(values, 50)
	}
	for _, t := range turns {
		for i, f := range t.rounds[0] {
			b.ReportMetric(median(func(round int) float64 { return t.rounds[round][i].value }), t.name+"-"+f.unit)
		}
		if first := turns[0]; first.name == dlock && t != first {
			b.ReportMetric(median(func(round int) float64 { return first.rounds[round][0].value / t.rounds[round][0].value }), "x-"+t.name)
		}
	}
}

// percentile is by nearest rank. It sorts values, which must not be empty.
func percentile(values []float64, percent int) float64 {
	slices.Sort(values)
	return values[(len(values)*percent+99)/100-1]
}

func sleep(ctx context.Context, d time.Duration) error {
	select {
	case <-time.After(d):
		return nil
	case <-ctx.Done():
		return context.Cause(ctx)
	}
}

func millis(d time.Duration) float64 { return d.Seconds() * 1000 }

func TestPercentile(t *testing.T) {
	for percent, want := range map[int]float64{1: 1, 50: 3, 99: 5, 100: 5} {
		if got := percentile([]float64{5, 1, 4, 2, 3}, percent); got != want {
			t.Errorf("p%d is %v, want %v", percent, got, want)
		}
	}
}

// Each contestant must also exclude the others, which the contended scenarios check.
func TestEveryScenarioMeasuresEveryContestant(t *testing.T) {
	all := map[string]scenario{"parallel": parallel, "serial": serial, "remote": remote, "handover": handover, "waiters": waiters, "far node": farNode}
	for name, s := range all {
		for _, nodes := range s.sizes() {
			t.Run(fmt.Sprint(name, "/nodes=", nodes), func(t *testing.T) {
				for _, turn := range s.open(t, nodes, 10*time.Millisecond) {
					if first := s.run(turn, 20*time.Millisecond)[0]; !(first.value > 0) {
						t.Errorf("%s: %v %s", turn.name, first.value, first.unit)
					}
				}
			})
		}
	}
}
