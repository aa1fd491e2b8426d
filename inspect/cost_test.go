package inspect

import (
	"context"
	"flag"
	"os"
	"runtime"
	"slices"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"dlock/demo/lab"
	"dlock/demo/lab/labtest"
	"dlock/lockcore/node"
)

// What watching costs, on redis-server processes:
//
//	go test ./inspect -run - -bench Live -benchtime 1x
var benchLocks = flag.Int("inspect.locks", 100_000, "how many locks the benchmark of what watching costs makes on each node")

// BenchmarkLive measures what watching costs five servers by their own account,
// and this process, and how long a change of a visible lock takes to be seen.
func BenchmarkLive(b *testing.B) {
	const watched, changes = 30 * time.Second, 10
	l := labtest.Start(b, lab.Config{Nodes: 5, Kind: lab.Process})
	labtest.Fill(b, l, *benchLocks)
	opened, err := node.OpenAll(l.URLs(), node.Options{Timeout: 5 * time.Second, DialTimeout: 5 * time.Second})
	if err != nil {
		b.Fatal(err)
	}
	defer node.CloseAll(opened)
	used := func() (sum float64) {
		for _, n := range opened {
			info, err := n.Client().Info(context.Background(), "cpu").Result()
			if err != nil {
				b.Fatal(err)
			}
			for line := range strings.Lines(info) {
				if name, value, _ := strings.Cut(strings.TrimSpace(line), ":"); name == "used_cpu_sys" || name == "used_cpu_user" {
					seconds, _ := strconv.ParseFloat(value, 64)
					sum += seconds
				}
			}
		}
		return sum / float64(len(opened))
	}
	for b.Loop() {
		i := New(opened, Config{})
		const shown = "lock:order:77"
		i.SetVisible([]string{shown})
		ctx, cancel := context.WithCancel(context.Background())
		settled, seen := make(chan struct{}), make(chan string, 1)
		var once sync.Once
		done := make(chan error, 1)
		var snaps atomic.Int64
		var age time.Duration
		go func() {
			last := ""
			done <- i.Watch(ctx, func(s Snapshot) {
				snaps.Add(1)
				if !s.Scan.Oldest.IsZero() {
					age = max(age, s.At.Sub(s.Scan.Oldest))
				}
				if len(s.Locks) != *benchLocks {
					return
				}
				once.Do(func() { close(settled); age = 0 })
				at := slices.IndexFunc(s.Locks, func(l *Lock) bool { return l.ID.Key == shown })
				if o, ok := s.Locks[at].Holder(); ok && o.Holds && o.Token != last {
					last = o.Token
					select {
					case seen <- last:
					default:
					}
				}
			})
		}()
		<-settled
		cpu, own, start, first := used(), processTime(), time.Now(), snaps.Load()
		time.Sleep(watched)
		took := time.Since(start).Seconds()
		b.ReportMetric(100*(used()-cpu)/took, "%core/server")
		b.ReportMetric(100*(processTime()-own).Seconds()/took, "%core")
		b.ReportMetric(float64(snaps.Load()-first)/took, "looks/s")
		var m runtime.MemStats
		runtime.ReadMemStats(&m)
		b.ReportMetric(float64(m.HeapInuse)/float64(*benchLocks), "B/lock")
		var delay, longest time.Duration
		for n := range changes {
			select {
			case <-seen:
			default:
			}
			token := labtest.Token(*benchLocks + n)
			start := time.Now()
			for _, one := range opened {
				if err := one.Client().Set(context.Background(), shown, token, 10*time.Hour).Err(); err != nil {
					b.Fatal(err)
				}
			}
			for got := ""; got != token; got = <-seen {
			}
			delay += time.Since(start)
			longest = max(longest, time.Since(start))
		}
		b.ReportMetric(delay.Seconds()/changes, "s-to-see")
		b.ReportMetric(longest.Seconds(), "s-to-see-max")
		cancel()
		<-done
		b.ReportMetric(age.Seconds(), "s-oldest")
	}
}

// processTime is what this process has used of the processor so far, 0 where
// that is not known.
func processTime() time.Duration {
	stat, err := os.ReadFile("/proc/self/stat")
	if err != nil {
		return 0
	}
	_, after, _ := strings.Cut(string(stat), ") ")
	fields := strings.Fields(after)
	if len(fields) < 13 {
		return 0
	}
	user, _ := strconv.Atoi(fields[11])
	system, _ := strconv.Atoi(fields[12])
	return time.Duration(user+system) * time.Second / 100
}
