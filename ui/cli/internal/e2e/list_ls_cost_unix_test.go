//go:build unix

package e2e

import (
	"bytes"
	"context"
	"flag"
	"fmt"
	"math/rand/v2"
	"os"
	"runtime"
	"runtime/debug"
	"runtime/pprof"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/redis/go-redis/v9"

	"dlock/demo/lab"
	"dlock/demo/lab/labtest"
	"dlock/ui/cli"
	"dlock/ui/cli/internal/exit"
)

var floorLocks = flag.Int("cli.plainlocks", 200_000, "how many locks BenchmarkListAgainstFloor lists")

// BenchmarkListAgainstFloor compares the CPU time of ls with its floor: a bare client
// that scans for the same keys and reads them with pipelined PTTL and GET. The locks are
// plain ones, with a UUID as the value. The table also needs OBJECT IDLETIME, for AGE;
// idletime-server-x-floor is what that costs the server when the bare client sends it.
// Each metric is the median over the iterations:
//
//	go test ./ui/cli/internal/e2e -run - -bench ListAgainstFloor -benchtime 5x
//
// In a CPU profile, the label "run" is floor, idletime, jsonl or table.
//
// On two cores, jsonl takes 6.4 times the CPU time of the floor. The table takes 8.3 times, and 1.4 times on the server.
func BenchmarkListAgainstFloor(b *testing.B) {
	l := labtest.Start(b, lab.Config{Nodes: 1, Kind: lab.Process})
	client := labtest.Client(b, l.Nodes()[0])
	setPlainLocks(b, client, *floorLocks)
	defer debug.SetGCPercent(debug.SetGCPercent(100)) // GOGC would change only the floor

	env := []string{"DLOCK_NODES=" + l.URLs()[0], "XDG_STATE_HOME=" + b.TempDir()}
	ls := func(format string, headerLines int) cpuUse {
		return measureCPU(b, client, format, func() {
			var lines lineCounter
			code := cli.Main(context.Background(), []string{"ls", "lock:*", "-o", format}, env, strings.NewReader(""), &lines, os.Stderr)
			if code != exit.OK || int(lines) != *floorLocks+headerLines {
				b.Fatalf("ls -o %s: %d lines, exit code %d", format, lines, code)
			}
		})
	}
	ls("jsonl", 0) // fills the age cache, which every later run has to load

	metrics := make(map[string][]float64)
	for b.Loop() {
		// The floor is short and therefore noisy, so it runs around each list.
		floor := func() cpuUse {
			return measureCPU(b, client, "floor", func() { scanAndRead(b, client, *floorLocks, false) })
		}
		first, jsonl, second, table := floor(), ls("jsonl", 0), floor(), ls("table", 1)
		idle := measureCPU(b, client, "idletime", func() { scanAndRead(b, client, *floorLocks, true) })
		third := floor()
		own, server := (first.own+second.own+third.own)/3, (first.server+second.server+third.server)/3
		for unit, value := range map[string]float64{
			"floor-cpu-s":             own,
			"jsonl-x-floor":           jsonl.own / own,
			"table-x-floor":           table.own / own,
			"table-server-x-floor":    table.server / server,
			"idletime-x-floor":        idle.own / own,
			"idletime-server-x-floor": idle.server / server,
		} {
			metrics[unit] = append(metrics[unit], value)
		}
	}
	for unit, values := range metrics {
		slices.Sort(values)
		b.ReportMetric((values[(len(values)-1)/2]+values[len(values)/2])/2, unit)
	}
}

func setPlainLocks(b *testing.B, client *redis.Client, locks int) {
	random := rand.New(rand.NewPCG(1, 1))
	pipe := client.Pipeline()
	for n := range locks {
		uuid := fmt.Sprintf("%08x-%04x-4%03x-%04x-%012x", random.Uint32(), random.IntN(1<<16),
			random.IntN(1<<12), 1<<15|random.IntN(1<<14), random.Int64N(1<<48))
		pipe.SetNX(b.Context(), "lock:order:"+strconv.Itoa(n), uuid, 10*time.Hour)
		if pipe.Len() == 5000 || n == locks-1 {
			if _, err := pipe.Exec(b.Context()); err != nil {
				b.Fatal(err)
			}
		}
	}
}

// scanAndRead is the floor. Its pages are as large as those of ls.
func scanAndRead(b *testing.B, client *redis.Client, locks int, idleTime bool) {
	ctx, read := context.Background(), 0
	for cursor, more := uint64(0), true; more; more = cursor != 0 {
		keys, next, err := client.Scan(ctx, cursor, "lock:*", 500).Result()
		if err != nil {
			b.Fatal(err)
		}
		pipe := client.Pipeline()
		for _, key := range keys {
			pipe.PTTL(ctx, key)
			if idleTime {
				pipe.ObjectIdleTime(ctx, key)
			}
			pipe.Get(ctx, key)
		}
		if _, err := pipe.Exec(ctx); err != nil {
			b.Fatal(err)
		}
		cursor, read = next, read+len(keys)
	}
	if read < locks {
		b.Fatalf("read %d of %d locks", read, locks)
	}
}

// cpuUse is CPU time in seconds, of this process and of the server.
type cpuUse struct{ own, server float64 }

func measureCPU(b *testing.B, server *redis.Client, label string, run func()) cpuUse {
	runtime.GC() // the garbage of the run before is not this one's cost
	before := usedCPU(b, server)
	pprof.Do(context.Background(), pprof.Labels("run", label), func(context.Context) { run() })
	after := usedCPU(b, server)
	return cpuUse{after.own - before.own, after.server - before.server}
}

func usedCPU(b *testing.B, server *redis.Client) cpuUse {
	var usage syscall.Rusage
	if err := syscall.Getrusage(syscall.RUSAGE_SELF, &usage); err != nil {
		b.Fatal(err)
	}
	used := cpuUse{own: time.Duration(usage.Utime.Nano() + usage.Stime.Nano()).Seconds()}
	info := server.InfoMap(b.Context(), "cpu")
	for _, field := range []string{"used_cpu_user", "used_cpu_sys"} {
		seconds, err := strconv.ParseFloat(info.Item("CPU", field), 64)
		if err != nil {
			b.Fatalf("INFO cpu has no %s: %v", field, info.Err())
		}
		used.server += seconds
	}
	return used
}

type lineCounter int

func (c *lineCounter) Write(p []byte) (int, error) {
	*c += lineCounter(bytes.Count(p, []byte{'\n'}))
	return len(p), nil
}
