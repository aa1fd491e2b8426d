package benchmark

import (
	"context"
	"fmt"
	"strconv"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"dlock/demo/lab/labtest"
)

var (
	parallel = scenario{clients: 1, run: throughput}
	serial   = scenario{clients: 1, run: latency}
	remote   = scenario{clients: 1, run: latency, delay: 10 * time.Millisecond}
	hung     = scenario{clients: 1, run: latency, hung: true}
	farNode  = scenario{clients: 1, run: newNames, far: 100 * time.Millisecond}
)

// BenchmarkParallel has 64 callers acquire and release locks of their own.
func BenchmarkParallel(b *testing.B) { parallel.benchmark(b) }

// BenchmarkSerial has one caller acquire and release.
func BenchmarkSerial(b *testing.B) { serial.benchmark(b) }

// BenchmarkRemote is BenchmarkSerial with a round trip of 10 ms.
func BenchmarkRemote(b *testing.B) { remote.benchmark(b) }

// BenchmarkHungNode is BenchmarkSerial while one of five nodes does not reply.
func BenchmarkHungNode(b *testing.B) { hung.benchmark(b) }

// BenchmarkFarNode has one caller acquire a new name each time, with one of three nodes 100 ms away.
//
// On two cores, its p50 is 0.46 ms, or 1.2 times that of redsync with fail-fast.
func BenchmarkFarNode(b *testing.B) { farNode.benchmark(b) }

// newNames measures only the acquisitions. It pauses between them, or the requests that
// the far node has not answered yet would use up the other libraries' connection pools.
func newNames(t *turn, span time.Duration) []figure {
	const pause = 20 * time.Millisecond
	ctx, cancel := context.WithTimeout(t.Context(), labtest.Patience)
	defer cancel()
	var took []float64
	for start := time.Now(); len(took) == 0 || time.Since(start) < span; {
		began := time.Now()
		g, err := t.clients[0].acquire(ctx, fmt.Sprint(t.name, "-", began.UnixNano()))
		if err == nil {
			took = append(took, millis(time.Since(began)))
			err = g.release(ctx)
		}
		if err != nil {
			t.Logf("%s: %v", t.name, err)
		}
		if err := sleep(ctx, pause); err != nil {
			t.Fatalf("%s acquired no lock", t.name)
		}
	}
	return []figure{{"p50-ms", percentile(took, 50)}, {"p99-ms", percentile(took, 99)}}
}

// namesPerCaller is how many locks a caller takes in turn. With a single one it
// would meet its own release on the nodes that the quorum did not need.
const namesPerCaller = 16

// cycle acquires and releases for span, and at least once. It calls done after each release.
// Errors are logged: on a busy machine some of the libraries time out now and then.
func (t *turn) cycle(caller int, span time.Duration, done func(began time.Time)) {
	ctx, cancel := context.WithTimeout(t.Context(), labtest.Patience)
	defer cancel()
	var names [namesPerCaller]string
	for i := range names {
		names[i] = fmt.Sprintf("%s-%d-%d", t.name, caller, i)
	}
	start, succeeded := time.Now(), false
	for i := 0; (!succeeded || time.Since(start) < span) && ctx.Err() == nil; i++ {
		began := time.Now()
		g, err := t.clients[0].acquire(ctx, names[i%len(names)])
		if err == nil {
			err = g.release(ctx)
		}
		if err != nil {
			t.Logf("%s: %v", t.name, err)
			_ = sleep(ctx, retryPause)
			continue
		}
		succeeded = true
		done(began)
	}
	if !succeeded {
		t.Errorf("%s acquired and released no lock", t.name)
	}
}

// retryPause follows an error.
const retryPause = 50 * time.Millisecond

func latency(t *turn, span time.Duration) []figure {
	var took []float64
	t.cycle(0, span, func(began time.Time) { took = append(took, millis(time.Since(began))) })
	if t.Failed() {
		t.FailNow()
	}
	return []figure{{"p50-ms", percentile(took, 50)}, {"p99-ms", percentile(took, 99)}}
}

// throughput also reports CPU time, which changes little when other programs compete for the CPUs.
func throughput(t *turn, span time.Duration) []figure {
	const callers = 64
	serverCPU := func() float64 {
		return t.sumOfInfo("cpu", func(field map[string]string) float64 {
			user, _ := strconv.ParseFloat(field["used_cpu_user"], 64)
			system, _ := strconv.ParseFloat(field["used_cpu_sys"], 64)
			return user + system
		})
	}
	server, client, start := serverCPU(), cpuTime(), time.Now()
	var cycles atomic.Int64
	var all sync.WaitGroup
	for caller := range callers {
		all.Go(func() { t.cycle(caller, span, func(time.Time) { cycles.Add(1) }) })
	}
	all.Wait()
	n := float64(cycles.Load())
	return []figure{
		{"ops/s", n / time.Since(start).Seconds()},
		{"client-µs/op", (cpuTime() - client).Seconds() * 1e6 / n},
		{"server-µs/op", (serverCPU() - server) * 1e6 / n},
	}
}

// sumOfInfo adds up a value of one section of INFO over all nodes.
func (t *turn) sumOfInfo(section string, value func(field map[string]string) float64) (sum float64) {
	for _, n := range t.lab.Nodes() {
		c := peerClient(n.Addr(), connect{pool: 1})
		info, err := c.InfoMap(t.Context(), section).Result()
		_ = c.Close()
		if err != nil {
			t.Fatal(err)
		}
		for _, fields := range info {
			sum += value(fields)
		}
	}
	return sum
}
