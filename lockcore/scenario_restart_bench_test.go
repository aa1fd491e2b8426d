package lockcore_test

import (
	"context"
	"flag"
	"math/rand/v2"
	"strconv"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/google/uuid"

	"dlock/demo/lab"
	"dlock/demo/lab/labtest"
	"dlock/lockcore"
)

var (
	foreignKeys = flag.Int("lockcore.foreign", 0, "how many lock:* keys of another library each node has in BenchmarkRollingRestarts")
	rollingSeed = flag.Uint64("lockcore.rollingseed", 1, "the seed of the pauses in BenchmarkRollingRestarts")
)

// BenchmarkRollingRestarts restarts three nodes with their AOF, one after the other and 0.5 to 15 s
// apart, once per iteration. Meanwhile a leader holds a lock with a TTL of twelve hours, and two
// jobs contend for one with a TTL of an hour, each run with a new client. It reports the longest
// time without a grant of other names, and how often the jobs' own lock stayed blocked. It fails
// if the jobs overlap.
//
//	go test ./lockcore -run - -bench RollingRestarts -benchtime 20x -timeout 0
//
// With up to 10,001 keys of other libraries (-lockcore.foreign), the longest time is 13 s, and 3 of 20 rounds leave
// the lock blocked. With 200,000 it is 47 s, and all do.
func BenchmarkRollingRestarts(b *testing.B) {
	l := labtest.Start(b, lab.Config{Nodes: 3, Kind: lab.Process})
	addForeignLocks(b, l, *foreignKeys)
	service, err := lockcore.Open(l.URLs())
	if err != nil {
		b.Fatal(err)
	}
	ctx, stop := context.WithCancel(b.Context())
	var clients sync.WaitGroup
	defer func() {
		stop()
		clients.Wait()
		_ = service.Close()
	}()
	leader, err := service.Acquire(ctx, "leader", lockcore.WithTTL(12*time.Hour))
	if err != nil {
		b.Fatal(err)
	}

	grants := grantLog{last: time.Now(), next: make(chan struct{})}
	clients.Go(func() { grants.takeOtherNames(ctx, service) })

	random := rand.New(rand.NewPCG(*rollingSeed, 0))
	var jobNames []string
	for b.Loop() {
		// A blocked lock would leave the later rounds without jobs, so each round has its own.
		jobs := contendingJobs{name: "job:" + strconv.Itoa(len(jobNames))}
		jobNames = append(jobNames, jobs.name)
		jobsCtx, stopJobs := context.WithCancel(ctx)
		for range 2 {
			clients.Go(func() { jobs.repeat(jobsCtx, b, l.URLs()) })
		}
		time.Sleep(time.Second)
		for _, n := range l.Nodes() {
			if err := n.Restart(ctx, false); err != nil {
				b.Fatal(err)
			}
			// The pauses double, so that most are short: those leave several nodes in quarantine.
			pauses := []time.Duration{500, 1000, 2000, 4000, 8000, 15000}
			time.Sleep(pauses[random.IntN(len(pauses))] * time.Millisecond)
		}
		select {
		case <-grants.next:
		case <-time.After(5 * time.Minute):
			b.Fatal("no grant for five minutes")
		}
		time.Sleep(15 * time.Second) // so that the next stall is not a continuation of this one
		stopJobs()
	}
	if !leader.Valid() {
		b.Errorf("the leader lost its lock: %v", leader.Err())
	}
	stop()
	clients.Wait()
	blocked := 0
	for _, name := range jobNames {
		if _, err := service.Acquire(b.Context(), name, lockcore.WithWait(3*time.Second)); err != nil {
			blocked++
		}
	}
	b.ReportMetric(grants.longest.Seconds(), "longest-stall-s")
	b.ReportMetric(float64(blocked), "jobs-blocked")
	b.ReportMetric(0, "ns/op")
}

func addForeignLocks(b *testing.B, l *lab.Lab, count int) {
	for _, n := range l.Nodes() {
		pipe := labtest.Client(b, n).Pipeline()
		for i := range count {
			pipe.Set(b.Context(), "lock:foreign:"+strconv.Itoa(i), uuid.NewString(), 24*time.Hour)
		}
		if _, err := pipe.Exec(b.Context()); err != nil {
			b.Fatal(err)
		}
	}
}

// contendingJobs counts how many runs of one job are in progress.
type contendingJobs struct {
	name    string
	running atomic.Int64
}

// repeat runs the job as cron would with dlock run. A run may fail, or its lock be in doubt.
func (j *contendingJobs) repeat(ctx context.Context, b *testing.B, urls []string) {
	for ctx.Err() == nil {
		locker, err := lockcore.Open(urls, lockcore.WithTTL(time.Hour), lockcore.WithWait(2*time.Second))
		if err != nil {
			b.Error(err)
			return
		}
		_ = locker.Do(ctx, j.name, func(ctx context.Context, _ int64) error {
			if j.running.Add(1) > 1 {
				b.Error("two jobs hold the lock")
			}
			defer j.running.Add(-1)
			select {
			case <-ctx.Done():
			case <-time.After(700 * time.Millisecond):
			}
			return nil
		})
		_ = locker.Close()
		time.Sleep(100 * time.Millisecond)
	}
}

// grantLog has the longest time between two grants. A receive from next waits for a grant.
type grantLog struct {
	last    time.Time
	longest time.Duration
	next    chan struct{}
}

func (g *grantLog) takeOtherNames(ctx context.Context, locker *lockcore.Locker) {
	for n := 0; ctx.Err() == nil; n++ {
		time.Sleep(100 * time.Millisecond)
		lock, err := locker.Acquire(ctx, "order:"+strconv.Itoa(n), lockcore.WithTTL(5*time.Second))
		if err != nil {
			continue
		}
		g.longest, g.last = max(g.longest, time.Since(g.last)), time.Now()
		_ = lock.Release(ctx) // it expires if a node was down
		select {
		case g.next <- struct{}{}:
		default:
		}
	}
}
