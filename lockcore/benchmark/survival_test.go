package benchmark

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"dlock/lockcore"
)

const (
	survivalTTL = 9 * time.Second
	longJobs    = 4
	shortJobs   = 2
	// survivalClients counts the holder and the rival of each long job, and the short jobs.
	survivalClients = 2*longJobs + shortJobs
	jobPause        = 100 * time.Millisecond
	// newcomers is how many new clients want each long job's lock, if the event has any. They start newcomerPause apart.
	newcomers     = 8
	newcomerPause = 300 * time.Millisecond
)

// BenchmarkSurvival counts what each of the serverEvents costs healthy holders: how many are told that
// they have lost their lock, and how many rivals are granted it before that. One iteration plays all
// events, each on its own servers. With -v it logs each event's result.
func BenchmarkSurvival(b *testing.B) {
	for _, library := range renewingLibraries {
		if *chosen != "" && !slices.Contains(strings.Split(*chosen, ","), library.name) {
			continue
		}
		b.Run(library.name, func(b *testing.B) {
			var total damage
			for b.Loop() {
				for i, d := range playAllEvents(b, library) {
					b.Logf("%-29s %d stopped, %d overlaps, no grant for %.1f s",
						serverEvents[i].name, d.stopped, d.overlaps, d.noGrant.Seconds())
					total.add(d)
				}
			}

			b.ReportMetric(0, "ns/op")
			b.ReportMetric(float64(longJobs*len(serverEvents)), "holders")
			b.ReportMetric(float64(total.stopped)/float64(b.N), "stopped")
			b.ReportMetric(float64(total.crowdStopped)/float64(b.N), "crowd-stopped")
			b.ReportMetric(float64(total.overlaps)/float64(b.N), "overlaps")
			if library.name == dlock && total.overlaps > 0 {
				b.Errorf("dlock had %d overlaps", total.overlaps)
			}
		})
	}
}

// damage is the cost of an event.
type damage struct {
	stopped      int
	crowdStopped int
	overlaps     int
	noGrant      time.Duration // the longest time between two grants to a short job
}

func (d *damage) add(other damage) {
	d.stopped += other.stopped
	d.crowdStopped += other.crowdStopped
	d.overlaps += other.overlaps
}

// playAllEvents runs the events side by side, since they mostly wait.
func playAllEvents(b *testing.B, library renewingLibrary) []damage {
	stages := make([]stage, len(serverEvents))
	for i, event := range serverEvents {
		stages[i] = event.setUp(b)
	}

	results := make([]damage, len(serverEvents))
	playEvent := func(i int) {
		defer stages[i].close()
		var err error
		results[i], err = play(b.Context(), library.open, serverEvents[i], stages[i])
		if err != nil {
			b.Errorf("%s: %v", serverEvents[i].name, err)
		}
	}

	var playing sync.WaitGroup
	var crowded []int
	for i, event := range serverEvents {
		if event.crowd > 0 {
			crowded = append(crowded, i)
			continue
		}
		playing.Go(func() {
			// Events at the same instant would compete for the processor.
			time.Sleep(time.Duration(i) * time.Second)
			playEvent(i)
		})
	}
	playing.Wait()
	for _, i := range crowded {
		playEvent(i)
	}
	return results
}

type opener func(s stage, prefix string) (renewingClient, error)

// prefixOf returns the key prefix of a long job. Higher numbers are the short jobs.
func (e serverEvent) prefixOf(job int) string {
	if e.newcomersAfter == 0 {
		return lockcore.DefaultPrefix
	}
	return fmt.Sprint("app", job, ":")
}

// play starts the jobs, causes the event, and counts the damage.
func play(ctx context.Context, open opener, event serverEvent, s stage) (damage, error) {
	w := new(workload)
	ctx, cancel := context.WithCancel(ctx)
	defer w.close(cancel)
	for i := range survivalClients {
		client, err := open(s, event.prefixOf(i/2))
		if err != nil {
			return damage{}, err
		}
		w.clients = append(w.clients, client)
	}

	if err := w.startCrowd(ctx, event.crowd, open, s); err != nil {
		return damage{}, err
	}
	w.startShortJobs(ctx)
	if err := w.runEarlierJobs(ctx); err != nil {
		return damage{}, err
	}
	time.Sleep(time.Second)
	if event.before != nil {
		if err := event.before(ctx, s); err != nil {
			return damage{}, err
		}
	}
	if err := w.startLongJobs(ctx, event); err != nil {
		return damage{}, err
	}
	if d := w.damage(); d.stopped+d.overlaps > 0 {
		return damage{}, errors.New("a lock was lost before the event")
	}

	w.startNewcomers(ctx, open, event, s.nearby())
	if err := event.cause(ctx, s); err != nil {
		return damage{}, err
	}
	// By then each lease has been renewed or has expired, and a quarantine has ended.
	time.Sleep(survivalTTL + 4*time.Second + event.aftermath)
	return w.damage(), nil
}

// workload is the jobs of one event. Each has its own client, like a separate process.
type workload struct {
	clients    []renewingClient
	crowd      []renewingClient
	running    sync.WaitGroup
	holds      []renewedHold
	crowdHolds []renewedHold
	overlaps   atomic.Int64

	mu        sync.Mutex
	lastGrant [shortJobs]time.Time
	noGrant   time.Duration
}

// startShortJobs has each short job take a new name every time, so that a failed release does not block it.
func (w *workload) startShortJobs(ctx context.Context) {
	for i, client := range w.clients[2*longJobs:] {
		w.recordGrant(i)
		w.running.Go(func() {
			for n := 0; sleep(ctx, jobPause) == nil; n++ {
				hold, err := client.acquire(ctx, fmt.Sprint("short:", i, ":", n))
				if err == nil {
					w.recordGrant(i)
					hold.release()
				}
			}
		})
	}
}

func (w *workload) recordGrant(job int) {
	w.mu.Lock()
	defer w.mu.Unlock()
	if !w.lastGrant[job].IsZero() {
		w.noGrant = max(w.noGrant, time.Since(w.lastGrant[job]))
	}
	w.lastGrant[job] = time.Now()
}

// runEarlierJobs has each holder use a lock once, so that a snapshot has what its library keeps on a server.
func (w *workload) runEarlierJobs(ctx context.Context) error {
	for i := range longJobs {
		hold, err := w.clients[2*i].acquire(ctx, fmt.Sprint("earlier:", i))
		if err != nil {
			return err
		}
		hold.release()
	}
	return nil
}

func longJobName(job int) string { return fmt.Sprint("long:", job) }

// startLongJobs spaces the holders, so that an event meets each at another point between two renewals.
func (w *workload) startLongJobs(ctx context.Context, event serverEvent) error {
	for i := range longJobs {
		name := longJobName(i)
		hold, err := w.clients[2*i].acquire(ctx, name)
		if err != nil {
			return err
		}
		w.holds = append(w.holds, hold)
		w.running.Go(func() { hold.keep(ctx) })
		if event.newcomersAfter == 0 {
			w.running.Go(func() { w.contend(ctx, w.clients[2*i+1], name, hold) })
		}
		time.Sleep(survivalTTL / 3 / longJobs)
	}
	time.Sleep(survivalTTL / 3 / longJobs / 2)
	return nil
}

// startNewcomers starts clients that have never reached the server, as scheduled jobs do.
func (w *workload) startNewcomers(ctx context.Context, open opener, event serverEvent, s stage) {
	if event.newcomersAfter == 0 {
		return
	}
	for job, hold := range w.holds {
		for i := range time.Duration(newcomers) {
			w.running.Go(func() {
				// rueidislock cannot be opened while its server is down.
				for pause := event.newcomersAfter + i*newcomerPause; sleep(ctx, pause) == nil; pause = jobPause {
					client, err := open(s, event.prefixOf(job))
					if err == nil {
						w.contend(ctx, client, longJobName(job), hold)
						client.close()
						return
					}
				}
			})
		}
	}
}

// contend waits for a lock, and counts an overlap if its holder has not been stopped by then.
func (w *workload) contend(ctx context.Context, rival renewingClient, name string, first renewedHold) {
	for sleep(ctx, jobPause) == nil {
		hold, err := rival.acquire(ctx, name)
		if err != nil {
			continue
		}
		if first.work.Err() == nil {
			w.overlaps.Add(1)
		}
		hold.keep(ctx)
		return
	}
}

func (w *workload) damage() damage {
	w.mu.Lock()
	defer w.mu.Unlock()
	d := damage{overlaps: int(w.overlaps.Load()), noGrant: w.noGrant}
	for _, last := range w.lastGrant {
		d.noGrant = max(d.noGrant, time.Since(last))
	}
	for _, hold := range w.holds {
		if hold.work.Err() != nil {
			d.stopped++
		}
	}
	for _, hold := range w.crowdHolds {
		if hold.work.Err() != nil {
			d.crowdStopped++
		}
	}
	return d
}

func (w *workload) close(stopJobs context.CancelFunc) {
	stopJobs()
	w.running.Wait()
	for _, client := range slices.Concat(w.clients, w.crowd) {
		client.close()
	}
}

// forgetfulLocks is a library without a server, whose losses a test decides.
type forgetfulLocks struct{ held sync.Map }

func (f *forgetfulLocks) open(stage, string) (renewingClient, error) {
	return renewingClient{acquire: f.acquire, close: func() {}}, nil
}

func (f *forgetfulLocks) acquire(_ context.Context, name string) (renewedHold, error) {
	work, stop := context.WithCancel(context.Background())
	if _, isTaken := f.held.LoadOrStore(name, stop); isTaken {
		stop()
		return renewedHold{}, errors.New("taken")
	}
	return renewedHold{work: work, release: stop}, nil
}

// lose frees a lock, and stops its holder some time before or after that.
func (f *forgetfulLocks) lose(name string, noticeAfter time.Duration) {
	stop, _ := f.held.Load(name)
	time.AfterFunc(time.Second+noticeAfter, stop.(context.CancelFunc))
	time.AfterFunc(time.Second, func() { f.held.Delete(name) })
}

func TestSurvivalCountsStoppedHoldersAndOverlaps(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		locks := new(forgetfulLocks)
		event := serverEvent{cause: func(context.Context, stage) error {
			locks.lose("long:0", -time.Second)
			locks.lose("long:1", time.Second)
			return nil
		}}

		got, err := play(t.Context(), locks.open, event, stage{})
		if want := (damage{stopped: 2, overlaps: 1, noGrant: jobPause}); err != nil || got != want {
			t.Errorf("got %+v, %v; want %+v", got, err, want)
		}
	})
}
