//go:build unix

package who

import (
	"context"
	"fmt"
	"maps"
	"os"
	"runtime"
	"slices"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"

	"github.com/google/uuid"

	"dlock/demo/lab/labtest"
	"dlock/inspect"
	"dlock/lockcore/node"
)

// simulation is a server and its clients, with a clock of their own.
type simulation struct {
	mu     sync.Mutex
	now    time.Time
	steps  int
	stored map[string]simulatedHold
	due    map[int][]func() // by step
	output strings.Builder  // of MONITOR
	reads  int              // of keys, by dlock
}

type simulatedHold struct {
	token  string
	expiry time.Time
}

const simulationStep = 50 * time.Millisecond

func (s *simulation) log(client string, words ...string) {
	fmt.Fprintf(&s.output, "+%d.%06d [0 %s] \"%s\"\r\n", s.now.Unix(), s.now.Nanosecond()/1000, client, strings.Join(words, `" "`))
}

func (s *simulation) get(key string) (simulatedHold, bool) {
	h := s.stored[key]
	return h, h.expiry.After(s.now)
}

// hold tries to acquire a lock, and releases it with a script after the work.
func (s *simulation) hold(key string, ttl, work time.Duration) {
	const release = "return redis.call('get', KEYS[1]) == ARGV[1] and redis.call('del', KEYS[1])"
	client, token := fmt.Sprintf("10.0.0.%d:40000", 1+s.steps%7), uuid.NewString()
	s.log(client, "SET", key, token, "NX", "PX", fmt.Sprint(ttl.Milliseconds()))
	if _, held := s.get(key); held {
		return
	}
	s.stored[key] = simulatedHold{token, s.now.Add(ttl)}
	end := s.steps + int(work/simulationStep)
	s.due[end] = append(s.due[end], func() {
		s.log(client, "EVAL", release, "1", key, token)
		s.log("lua", "get", key)
		if h, held := s.get(key); held && h.token == token {
			s.log("lua", "del", key)
			delete(s.stored, key)
		}
	})
}

// second returns the MONITOR output of the next second. Of its 15 holds, 5 are of keys that are never used
// again. One lock is overrun each minute.
func (s *simulation) second() (began time.Time, output string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.output.Reset()
	began = s.now
	for range time.Second / simulationStep {
		s.now = s.now.Add(simulationStep)
		s.steps++
		for _, release := range s.due[s.steps] {
			release()
		}
		delete(s.due, s.steps)
		switch {
		case s.steps%2 == 0:
			s.hold(fmt.Sprint("lock:stock:", s.steps/2%20), 10*time.Second, 200*time.Millisecond)
		case s.steps%1200 == 1:
			s.hold("lock:invoices", 2*time.Second, 4*time.Second)
		case s.steps%60 == 1:
			s.hold("lock:invoices", 2*time.Second, time.Second)
		}
		if s.steps%4 == 0 {
			s.hold(fmt.Sprint("lock:order:", s.steps), 10*time.Second, 700*time.Millisecond)
		}
	}
	return began, s.output.String() + "_\r\n"
}

// answer replies to the commands that a session sends beside its samples.
func (s *simulation) answer(words []string) (string, bool) {
	s.mu.Lock()
	defer s.mu.Unlock()
	switch strings.ToUpper(words[0]) {
	case "TIME":
		return fmt.Sprintf("*2\r\n$10\r\n%d\r\n$6\r\n%06d\r\n", s.now.Unix(), s.now.Nanosecond()/1000), true
	case "PTTL":
		s.reads++
		if h, held := s.get(words[1]); held {
			return fmt.Sprintf(":%d\r\n", h.expiry.Sub(s.now).Milliseconds()), true
		}
		return ":-2\r\n", true
	case "HELLO":
		return "-ERR unknown command 'HELLO'\r\n", true
	}
	return "+OK\r\n", true
}

// Get stands for the inspector.
func (s *simulation) Get(_ context.Context, keys ...string) (inspect.Snapshot, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.reads += len(keys)
	return s.snapshot(keys), nil
}

func (s *simulation) snapshot(keys []string) inspect.Snapshot {
	snapshot := inspect.Snapshot{At: time.Now()}
	for _, key := range keys {
		l := &inspect.Lock{ID: inspect.ID{Key: key}, State: inspect.Expired}
		if h, held := s.get(key); held {
			l.State, l.Owners, l.Expiry.At = inspect.Held, []inspect.Owner{{Token: h.token, Holds: true}}, snapshot.At.Add(h.expiry.Sub(s.now))
		}
		snapshot.Locks = append(snapshot.Locks, l)
	}
	return snapshot
}

// simulatedRun is a persistent session that gets its samples from a simulation.
type simulatedRun struct {
	*simulation
	session *Session
	server  *server
	results Results
}

func newSimulatedRun(t testing.TB) *simulatedRun {
	sim := &simulation{now: time.Now(), stored: make(map[string]simulatedHold), due: make(map[int][]func())}
	addr := labtest.Answering(t, sim.answer)
	n, err := node.Open("redis://"+addr, node.Options{Timeout: 10 * time.Second, DialTimeout: 10 * time.Second})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = n.Close() })
	s := NewSession([]*node.Node{n}, sim, new(inspect.HoldLog))
	srv := s.newServer("n1", addr, 0)
	srv.node, srv.next, srv.replay.Continued = n, new(sample), true
	s.servers[addr] = srv
	return &simulatedRun{simulation: sim, session: s, server: srv}
}

// minute does what dlock who --for and the live view do in a minute, apart from polling and printing.
func (r *simulatedRun) minute(t testing.TB) (last Report) {
	s, srv := r.session, r.server
	for range 60 {
		request := s.Polled.addKeys(Request{Any: true, Retried: true, Persistent: true})
		s.sampleTargets(request)
		began, output := r.second()
		if _, _, err := srv.replay.ReadSample(strings.NewReader(output)); err != nil {
			t.Fatal(err)
		}
		srv.began, srv.sampled, srv.Samples, srv.TracedFor = began, began.Add(time.Second), srv.Samples+1, srv.TracedFor+time.Second
		srv.stats = srv.replay.EndSample(srv.began, srv.sampled, slices.Collect(maps.Values(srv.readings)))
		srv.index()
		if err := s.evaluate(t.Context(), request, []*server{srv}, func(string) *server { return srv }); err != nil {
			t.Fatal(err)
		}
		polled, report := r.snapshot(slices.Collect(maps.Keys(r.stored))), s.report()
		s.Polled.Observe(polled)
		r.results.Set(report)
		r.results.AddNewHolds(polled, &s.Recent)
		r.results.AddTraced(r.results.AddTo(polled))
		last = s.Polled.Join(report, nil)
	}
	return last
}

func heapInUse() int64 {
	var stats runtime.MemStats
	runtime.GC()
	runtime.ReadMemStats(&stats)
	return int64(stats.HeapAlloc)
}

// The tables of keys reach their size within half an hour, at 5 new keys a second.
func TestMemoryIsLevelAfterAnHourOfTracing(t *testing.T) {
	if os.Getenv("DLOCK_SOAK") == "" {
		t.Skip("simulates 90 minutes; set DLOCK_SOAK")
	}
	run, before := newSimulatedRun(t), heapInUse()
	var peaks [3]int64 // of each half hour
	for minute := range 90 {
		run.minute(t)
		peaks[minute/30] = max(peaks[minute/30], heapInUse()-before)
	}
	runtime.KeepAlive(run)
	t.Logf("most bytes in use in each half hour: %d", peaks)
	if peaks[2] > peaks[1]+peaks[1]/20 {
		t.Errorf("memory keeps growing: %d bytes", peaks)
	}
}

func processTime(t testing.TB) time.Duration {
	var usage syscall.Rusage
	if err := syscall.Getrusage(syscall.RUSAGE_SELF, &usage); err != nil {
		t.Fatal(err)
	}
	return time.Duration(usage.Utime.Nano() + usage.Stime.Nano())
}

// BenchmarkAnHourOfTracing reports the CPU time per simulated minute, and the keys that are read in it. Both must
// stay level. The time includes that of the simulation.
//
// On two cores, a minute takes 0.5 to 0.9 s.
func BenchmarkAnHourOfTracing(b *testing.B) {
	for b.Loop() {
		run, from := newSimulatedRun(b), 0
		for _, to := range []int{2, 10, 20, 30, 40, 50, 60} {
			before, reads := processTime(b), run.reads
			for range to - from {
				run.minute(b)
			}
			minutes := float64(to - from)
			b.ReportMetric(float64((processTime(b)-before).Milliseconds())/minutes, fmt.Sprintf("cpu-ms/min@%02d-%02d", from, to))
			b.ReportMetric(float64(run.reads-reads)/minutes, fmt.Sprintf("reads/min@%02d-%02d", from, to))
			from = to
		}
	}
}
